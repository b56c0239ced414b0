"""An actor at its max_waiting fails calls immediately, while other limits delay them."""

import asyncio
import sys
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).parent))

from fake_node import WAIT, Rejection, WithFakeNode, one_request  # noqa: E402

from elasticcode import Full, Socket  # noqa: E402
from elasticcode._transport import _client  # noqa: E402

f = Socket("f")


class FullActors(WithFakeNode):
    def rejecting(self, times, **info):
        """Rejects the next requests with a call for ada."""
        store, left = self.node.SubmitBatch, iter(range(times))

        def submit(request):
            if "ada" in str(request["data"]) and next(left, None) is not None:
                error = Rejection("EXHAUSTED", "ada is full")
                error.info.update(info)
                raise error
            return store(request)

        return mock.patch.object(self.node, "SubmitBatch", submit)

    def test_a_call_is_not_retried(self):
        for send in f.run, f.enqueue, lambda value: asyncio.run(f.aenqueue(value)):
            with self.rejecting(1, actorFull=True):
                self.assertRaises(Full, send, "ada")
        self.assertEqual(self.node.arguments(), [])

    def test_other_actors_get_their_calls(self):
        with self.rejecting(2, actorFull=True):
            with one_request():
                bob, ada, eve = map(f.submit, ("bob", "ada", "eve"))
            self.assertRaises(Full, ada.get, WAIT)
            self.assertEqual([bob.get(WAIT), eve.get(WAIT)], ["bob", "eve"])

    def test_enqueue_timeout_waits_for_room(self):
        patient = f.options(enqueue_timeout=WAIT)
        for send in patient.enqueue, lambda value: asyncio.run(patient.aenqueue(value)):
            with self.rejecting(2, actorFull=True):
                send("ada")
        self.assertEqual(self.node.arguments(), ["ada", "ada"])
        self.assertNotIn("room", str(self.node.requests))

    def test_another_limit_is_retried_and_logged(self):
        with self.rejecting(2), mock.patch.multiple(_client, FULL_WARNING_DELAY=0, _next_full_warning=0), self.assertLogs("elasticcode") as logged:
            self.assertEqual(f.run("ada"), "ada")
        self.assertIn("waiting for capacity: ada is full", logged.output[0])


if __name__ == "__main__":
    unittest.main()
