"""What is easily written wrong is refused at once, with what to write."""

import asyncio
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode import Result, Socket, pipeline  # noqa: E402
from elasticcode.errors import Refused  # noqa: E402

f = Socket("m.f")


class Slips(unittest.TestCase):
    def test_they_are_named(self):
        for slip, words in (
            (lambda: Result(None), "None is no id"),
            (lambda: Result(""), "'' is no id"),
            (lambda: Socket(f), "a socket already"),
            (lambda: pipeline([f, [f, f]]), r"write parallel\("),
        ):
            with self.subTest(words), self.assertRaisesRegex(Refused, words):
                slip()

    def test_a_tree_is_sent_before_it_is_awaited(self):
        async def wait():
            await f.step(1)

        with self.assertRaisesRegex(TypeError, r"await tree.submit\(\)"):
            asyncio.run(wait())
