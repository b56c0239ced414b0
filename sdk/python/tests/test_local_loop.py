"""The event loop and the hooks of testing.local."""

import asyncio
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextvars import ContextVar, copy_context
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode import Actor, RemoteError, Socket, _lifecycle, actor, around_call, durable, on_start, step, testing
from elasticcode._testing import _event_loop, _faults, _search

child, parent = Socket("child"), Socket("parent")


class Loop(unittest.TestCase):
    def setUp(self):
        self.loops, self.threads = [], set()
        self.wait_at_most(120)

    def wait_at_most(self, seconds):
        patch = mock.patch.object(_event_loop, "_STUCK", seconds)
        patch.start()
        self.addCleanup(patch.stop)

    async def note(self, value=None):
        await asyncio.to_thread(int)
        self.loops.append(asyncio.get_running_loop())
        self.threads.add(threading.current_thread())
        return value

    def run_parent(self, function, **others):
        with testing.local({"parent": function, "child": self.note, **others}):
            return parent()

    def test_all_calls_and_blocks_share_a_loop_in_the_tests_thread(self):
        @durable
        async def saga():
            await step("async", self.note)
            await step("plain", lambda: child())

        async def nest():
            await self.note()
            await Socket("saga").submit()
            await asyncio.to_thread(child)
            await child.submit()

        for _ in range(2):
            self.run_parent(nest, saga=saga)
        self.assertEqual((len(self.loops), len(set(self.loops)), self.threads), (10, 1, {threading.current_thread()}))

    def test_async_tests_and_threads_use_the_same_loop(self):
        async def test():
            await child.submit()

        with testing.local({"child": self.note}), ThreadPoolExecutor(4) as pool:
            asyncio.run(test())
            self.assertEqual(list(pool.map(child, range(8))), list(range(8)))
        self.assertEqual(len(set(self.loops)), 1)

    def test_gathered_calls_do_not_nest(self):
        async def one(n):
            return await child.submit(n)

        async def many():
            return await asyncio.gather(*map(one, range(100)))

        self.assertEqual(self.run_parent(many), list(range(100)))

    def test_a_child_can_wait_for_a_task_of_its_parent(self):
        tasks = []

        async def start():
            tasks.append(asyncio.create_task(self.note(7)))
            return await child.submit()

        async def join():
            return await tasks[0]

        self.wait_at_most(0.001)
        self.assertEqual(self.run_parent(start, child=join), 7)

    def test_a_call_that_blocks_the_loop_does_not_block_other_threads(self):
        async def block():
            with ThreadPoolExecutor() as pool:
                return [pool.submit(child, 1).result(), pool.submit(copy_context().run, child, 2).result()]

        self.wait_at_most(0.001)
        self.assertEqual(self.run_parent(block), [1, 2])

    def test_a_task_outlives_its_call_but_not_the_block_or_a_crash(self):
        tasks, crashes = [], []

        async def start():
            tasks.append(asyncio.create_task(asyncio.Event().wait()))
            try:
                len(tasks)
            except BaseException:
                crashes.append(tasks[-1])
                raise

        def run(plan):
            with _faults.following(plan), testing.local({"parent": start}):
                parent()
                return "" if not tasks[-1].done() and all(task.cancelled() for task in crashes) else "wrong tasks"

        self.assertEqual(_search.search(run, ["crash"], range(1, 30), "test"), _search.Verdict())
        self.assertTrue(crashes and tasks[-1].cancelled())

    def test_a_loop_whose_tasks_were_cancelled_is_replaced(self):
        consumers = {}

        async def use():
            if (loop := asyncio.get_running_loop()) not in consumers:
                consumers[loop] = asyncio.create_task(asyncio.Event().wait())
            return "the consumer has ended" if consumers[loop].done() else ""

        def run(plan):
            with _faults.following(plan):
                return self.run_parent(use)

        self.assertEqual(_search.search(run, ["crash"], range(1, 30), "test"), _search.Verdict())


class Hooks(unittest.TestCase):
    def setUp(self):
        patch = mock.patch.multiple(_lifecycle, STARTS=[], AROUND=[])
        patch.start()
        self.addCleanup(patch.stop)
        self.path, self.events = path, events = ContextVar("path", default=""), []

        @on_start
        async def pool():
            token = path.set("start")
            yield
            path.reset(token)
            events.append("stopped")

        @around_call
        async def outer(call):
            token = path.set(path.get() + " outer")
            try:
                yield
            except ValueError:
                events.append(call.socket + " failed")
                raise
            path.reset(token)

        @around_call
        def inner(call):
            token = path.set(path.get() + " inner")
            yield
            path.reset(token)

    def test_hooks_share_a_context_with_every_kind_of_function(self):
        path = self.path

        async def coroutine():
            return path.get()

        def generator():
            yield 1
            return path.get()

        @actor
        class Cart:
            def read(self):
                return path.get()

        @durable
        async def saga():
            return [path.get(), await step("plain", lambda: path.get()), await step("async", coroutine)]

        functions = {"plain": lambda: asyncio.run(coroutine()), "async": coroutine, "generator": generator, "nested": lambda: Socket("async")()}
        with testing.local([Cart, {**functions, "saga": saga}], hooks=True):
            self.assertEqual([*Socket("saga")(), Actor(Cart, 1).read(), *(Socket(name).submit().get() for name in functions)], ["start"] + ["start outer inner"] * 7)
        self.assertEqual((self.events, path.get()), (["stopped"], ""))

    def test_hooks_see_errors_and_are_off_by_default(self):
        for options, events in (({}, []), ({"hooks": True}, ["parent failed", "stopped"])):
            with self.assertRaises(RemoteError), testing.local({"parent": lambda: int("x")}, **options):
                parent()
            self.assertEqual(self.events, events)
