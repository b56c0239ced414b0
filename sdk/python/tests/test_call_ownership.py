"""this_call() and bind_call() stay with their call, in testing.local and in both kinds of worker."""

import contextlib
import re
import shutil
import unittest
from itertools import islice
from pathlib import Path

from deployment import Deployment

# isort: split
import ownership_actors
import ownership_calls as calls

from elasticcode import Actor, bind_call, testing, watch


class Anywhere:
    def room(self, name=""):
        return Actor(calls.Room, self.id() + name)

    def test_a_methods_call_works_in_another_context(self):
        self.room("other").leave()
        self.assertEqual(self.room().use_call(), [self.id(), ""])
        self.assertEqual(next(watch(self.room(), offset=0)), "own")

    def test_a_tasks_call_works_in_another_context(self):
        self.room().leave()
        result = calls.use_call.submit()
        self.assertEqual([*result.get(), *result.items()], [1, result.id, result.id, "own"])

    def test_an_ended_call_does_not_write_to_the_running_one(self):
        (first := calls.leave.submit()).get()
        self.assertEqual(calls.use_left_call.submit().get(), [first.id, None])

    def test_only_the_same_actor_can_reuse_a_call(self):
        self.room().leave()
        self.assertIn("already returned", self.room("other").use_left_call()[0])
        self.assertEqual([self.room().use_left_call()[0], self.room().use_constructors_call()], [None, ""])
        self.assertEqual(list(islice(watch(self.room(), offset=0), 2)), ["left", "kept"])

    def test_only_its_own_steps_can_use_a_durable_functions_call(self):
        calls.use_call_in_step.submit().get()
        result = calls.use_call_in_step.submit()
        self.assertEqual([result.get()[0], *result.items()], [result.id, "own"])
        self.assertIn("runs in another call", result.get()[1])

    def test_every_kind_of_callback_can_be_bound(self):
        self.room().leave()
        result = self.room().use_bound.submit()
        self.assertEqual(result.get(), [[result.id] * 6, 6])

    def test_a_cancelled_callback_cleans_up_in_its_call(self):
        calls.leave.submit().get()
        result = calls.cancel_bound.submit()
        self.assertEqual(result.get(), [True, result.id])


class Locally(Anywhere, unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.network = stack.enter_context(testing.local(calls))

    def test_nothing_is_bound_outside_a_call(self):
        self.assertIs(bind_call(print), print)
        self.assertRaisesRegex(TypeError, "needs a function", bind_call, None)

    def test_the_subject_stays_with_its_call_except_in_a_constructor(self):
        with self.network.as_subject("ada"):
            self.room().leave()
        with self.network.as_subject("bob"):
            self.assertEqual([self.room().use_call()[1], self.room().use_left_call()[1], self.room().use_constructors_call()], ["bob", "ada", "bob"])


class InAWorker(Anywhere, Deployment):
    node_flags, settings, options = ("--cpus=1",), "", ("-w", "1")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        (code := cls.directory / "code").mkdir()
        for module in (calls, ownership_actors):
            shutil.copy(module.__file__, code)
        (code / "pyproject.toml").write_text('[tool.elasticcode]\napp = "ownership_calls"\n' + cls.settings)
        cls.node.spawn(None, *cls.options, directory=code)


class InASharedWorker(InAWorker):
    settings, options = "concurrency = 8\n", ()

    def test_only_unbound_code_in_a_task_that_outlives_its_call_gets_a_warning(self):
        def warned():
            return re.findall(r"[^/]ownership_calls.py:(\d+): an asyncio task that outlives .*bind_call", (self.node.directory / "node.log").read_text())

        expected = [str(n) for n, line in enumerate(Path(calls.__file__).read_text().splitlines(), 1) if line.endswith("# warning")]
        for n, method in enumerate(("first", "later", "later")):
            getattr(Actor(calls.Sender, n), method)()
        self.until(lambda: expected[-1] in warned())
        self.assertEqual(warned(), expected)
