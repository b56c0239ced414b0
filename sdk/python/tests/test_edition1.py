"""A project without the table [tool.elasticcode] gets the JSON that it always got."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import edition1_samples as samples  # noqa: E402

from elasticcode import Refused  # noqa: E402
from elasticcode._transport._encoding import encode  # noqa: E402
from elasticcode._values._codec import Encoder  # noqa: E402
from elasticcode._values._writer import Writer  # noqa: E402


class WorkerWriter(Writer):
    returns = True

    def tag(self, value):
        return Encoder().tag(value)


class Recorded(unittest.TestCase):
    maxDiff = None
    values = staticmethod(samples.standard)
    blobs_in_edition2 = ()

    def test_a_client_writes_the_recorded_json(self):
        self.assertEqual(samples.written(self.values(), lambda value: encode(value, request={}), Refused), samples.recorded("client", self.values()))

    def test_a_worker_writes_the_recorded_json(self):
        def write(value):
            return WorkerWriter(1).write(value).encode("utf-8", "backslashreplace").decode()

        self.assertEqual(samples.written(self.values(), write, (TypeError, ValueError)), samples.recorded("worker", self.values()))

    def test_edition_2_keeps_the_json_of_the_client(self):
        written = samples.written(self.values(), lambda value: encode(value, request={}, edition=2), Refused)
        differing = [name for name, text in samples.recorded("client", self.values()).items() if text not in (None, written[name])]
        self.assertCountEqual(differing, self.blobs_in_edition2)

    def test_a_client_needs_no_edition_for_the_values_that_it_always_sent(self):
        for name, text in samples.recorded("client", self.values()).items():
            if text is not None and name not in self.blobs_in_edition2:
                with self.subTest(name):
                    self.assertEqual(encode(self.values()[name], request={}, edition=self.fail), text)
