"""Tests the event loop of durable functions on its own."""

import asyncio
import contextlib
import contextvars
import gc
import sys
import unittest
import weakref
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode._durable._replay import VERSION, Execution, Program  # noqa: E402
from elasticcode._durable._turn_loop import TurnLoop  # noqa: E402


class Discard(unittest.TestCase):
    def test_finished_execution_is_freed_without_the_garbage_collector(self) -> None:
        async def function() -> None:
            pass

        gc.disable()
        self.addCleanup(gc.enable)
        program = Program(function, __file__, lambda: ([], {}, None), lambda *_: b"null", lambda _: [], contextlib.nullcontext)
        execution = Execution(program, "0" * 32, VERSION)
        self.assertEqual(execution.run({"number": 1, "time": 1}).state, "finished")
        execution.discard()
        reference = weakref.ref(execution)
        del execution
        self.assertIsNone(reference())

    def test_coroutines_that_never_started_are_freed_without_the_garbage_collector(self):
        async def compensate():
            pass

        async def saga():
            try:
                await asyncio.sleep(1)
            finally:
                await asyncio.gather(compensate(), compensate())

        loop = TurnLoop(0, __file__, VERSION)
        with loop:
            loop.create_task(saga())
            loop.settle()
        gc.disable()
        self.addCleanup(gc.enable)
        with self.assertWarnsRegex(RuntimeWarning, "compensate' was never awaited"):
            loop.discard()

    def test_inner_coroutines_clean_up_completely_in_their_own_context(self):
        variable, cleaned = contextvars.ContextVar("variable"), []

        async def library():
            token = variable.set(1)
            try:
                await asyncio.sleep(1)
            finally:
                try:
                    await asyncio.sleep(0)
                finally:
                    variable.reset(token)
                    cleaned.append(True)

        async def function():
            await inner

        loop, inner = TurnLoop(0, __file__, VERSION), library()  # this reference stands for a cycle
        with loop:
            loop.create_task(function())
            loop.settle()
        loop.discard()
        self.assertEqual(cleaned, [True])
