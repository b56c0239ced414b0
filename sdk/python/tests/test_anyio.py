"""anyio in durable functions. `make frameworks` installs it, and runs this file."""

import asyncio
import contextlib
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode import Cancelled, Socket, durable, event, testing  # noqa: E402
from elasticcode._durable._replay import VERSION, Execution, Program  # noqa: E402
from elasticcode._durable._turn_loop import Stall  # noqa: E402

try:
    import anyio
except ImportError:
    anyio = None


@durable
async def stubborn():
    """Ends a minute after it is cancelled."""
    try:
        await event("never")
    finally:
        await asyncio.sleep(60)


@unittest.skipIf(anyio is None, "SKIPPED: needs anyio")
class AnyIO(unittest.TestCase):
    def submit(self, function):
        local = testing.local({"app.f": durable(function), "app.stubborn": stubborn})
        local.__enter__()
        self.addCleanup(local.__exit__, None, None, None)
        return Socket("app.f").submit()

    def test_a_timeout_waits_for_the_cancelled_child(self):
        async def main():
            began = anyio.current_time()
            with anyio.move_on_after(5) as scope:
                try:
                    await Socket("app.stubborn").submit()
                finally:
                    await event("cancelled too")
            return scope.cancelled_caught, anyio.current_time() - began

        self.assertEqual(self.submit(main).get(), [True, 65])

    def test_a_task_group_cancels_its_children(self):
        async def child():
            await Socket("app.stubborn").submit()

        async def main():
            async with anyio.create_task_group() as group:
                group.start_soon(child)
                group.start_soon(child)
                await anyio.sleep(5)
                group.cancel_scope.cancel()
            return anyio.current_time()

        self.assertEqual(self.submit(main).get(), 65)

    def test_a_timeout_does_not_hide_the_cancellation_of_the_call(self):
        async def main():
            with anyio.move_on_after(5):
                await Socket("app.stubborn").submit()

        result = self.submit(main)
        result.cancel()
        self.assertRaises(Cancelled, result.get)

    def test_a_thread_stalls_the_call_before_it_starts(self):
        ran = []

        async def main():
            await anyio.to_thread.run_sync(ran.append, 1)

        # Unlike testing.local, a worker does not audit the function.
        execution = Execution(Program(main, __file__, lambda: ([], {}, None), None, None, contextlib.nullcontext), "00" * 16, VERSION)
        self.addCleanup(execution.discard)
        with self.assertRaisesRegex(Stall, f"test_anyio.py:{main.__code__.co_firstlineno + 1}: a durable function cannot use threads"):
            execution.run({"number": 1, "time": 1})
        self.assertEqual(ran, [])
