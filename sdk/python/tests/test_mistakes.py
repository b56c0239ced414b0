"""Common mistakes are rejected immediately, with a hint."""

import asyncio
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode import Result, Socket, event, parallel, pipeline  # noqa: E402
from elasticcode.errors import Refused  # noqa: E402

f = Socket("m.f")


class CommonMistakes(unittest.TestCase):
    def test_mistakes_are_reported(self):
        for slip, words in (
            (lambda: Result(None), "None is not a valid call ID"),
            (lambda: Result(""), "'' is not a valid call ID"),
            (lambda: f.options(key="k").map([1]), r"tree.run\(key"),
            (lambda: pipeline([f.options(key="k")]), "cannot have its own idempotency key"),
            (lambda: f.options(tracking="t").step(), "cannot have its own tracking"),
            (lambda: Socket(f), "already a Socket"),
            (lambda: pipeline([f, [f, f]]), r"write parallel\("),
        ):
            with self.subTest(words), self.assertRaisesRegex(Refused, words):
                slip()

    def test_wrong_arguments_get_a_hint(self):
        for slip, words in (
            (lambda: f.options(retry=3), "'retry'; retries= sets"),
            (lambda: f.options(retires=3), "did you mean retries"),
            (lambda: f.options(timeout=3), "time_limit= limits an attempt"),
            (lambda: f.options(colour=3), "valid arguments: key, priority"),
            (lambda: f.step().options(key="a"), r"tree.submit\(value, key"),
            (lambda: f.step().options(retries=3), r"socket.options\(retries"),
            (lambda: f.step().run(1, timeout=3), r"get\(timeout"),
            (lambda: f.step()(name="a"), "one positional value"),
            (lambda: pipeline(f, f), "parts in one list"),
            (lambda: parallel([f], max_workers=3), "concurrency= limits"),
            (lambda: f.map([1], to="bob"), r"socket.step\(…\).map"),
            (lambda: f.map([1], [2]), "each call receives one element"),
            (lambda: f.stream([1], retries=2), r"\.stream\("),
            (lambda: event("a", "3d"), "as keyword arguments"),
            (lambda: f | f.step(), "write pipeline"),
            (lambda: f.step() | f, "write pipeline"),
            (lambda: f.map(7), "^'int' object is not iterable$"),
        ):
            with self.subTest(words), self.assertRaisesRegex(TypeError, words):
                slip()

    def test_a_warning_names_the_line_that_was_written(self):
        for slip in (lambda: f.map("ab"), lambda: f.step().map("ab"), lambda: next(f.stream(""), None)):
            with self.assertWarns(UserWarning) as warned:
                slip()
            self.assertEqual(warned.filename, __file__)

    def test_a_tree_is_sent_before_it_is_awaited(self):
        async def wait():
            await f.step(1)

        with self.assertRaisesRegex(TypeError, r"await workflow.submit\(\)"):
            asyncio.run(wait())
