"""The event loop in which testing.local runs async functions. A process has one, as a worker has, so calls can share connections.

The loop runs in the caller's thread, and only during a call. submit() runs its call immediately, even in an async function,
so the loop must be able to run inside one of its own tasks. That needs private members of asyncio.BaseEventLoop.
"""

from __future__ import annotations

import asyncio
import atexit
import contextlib
import functools
import os
import threading
from collections.abc import Coroutine, Iterator
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextvars import ContextVar, copy_context
from typing import Any, Callable, TypeVar

from .._durable._warnings import warn

T = TypeVar("T")

_STUCK = 1.0  # seconds after which a wait is taken for a deadlock, and resolved
_POLL = 0.05  # seconds

_run: ContextVar[object] = ContextVar("run", default=None)  # identifies the coroutine from which a task descends


class SharedLoop:
    def __init__(self) -> None:
        self._loop: Any = None  # created for the first async function
        self._executor: ThreadPoolExecutor | None = None
        self._lock = threading.Lock()  # held by the thread that runs the loop
        self._thread = 0
        self._blocks: list[bool] = []  # whether each open block has hooks
        self._is_spoiled = False  # a library may expect a task in this loop that was cancelled, such as a queue's consumer
        self._runs: list[object] = []  # that have not ended
        self._tasks: set[asyncio.Task[Any]] = set()  # keeps the garbage collector from destroying them
        atexit.register(self._close, os.getpid())

    @contextlib.contextmanager
    def block(self, has_hooks: bool) -> Iterator[None]:
        """Encloses a testing.local block. The outermost one ends the tasks and threads that calls have left behind."""
        self._blocks.append(has_hooks)
        try:
            yield
        finally:
            self._blocks.remove(has_hooks)
            if not self._blocks and self._executor is not None and not self._runs:
                with self._lock:
                    outside_loop(self._clean)

    def _clean(self) -> None:
        self._thread = threading.get_ident()  # a task can make calls while it ends
        try:
            if (tasks := asyncio.all_tasks(self._loop)) or self._is_spoiled:
                self._loop.run_until_complete(_cancel(tasks))
                self._loop.run_until_complete(self._loop.shutdown_asyncgens())
            if self._executor is not None and not self._loop.is_closed():  # its threads may need the loop
                with ThreadPoolExecutor(1) as other:
                    self._loop.run_until_complete(self._loop.run_in_executor(other, self._executor.shutdown))
            if tasks or self._is_spoiled:
                self._loop.close()
        finally:
            self._thread, self._executor, self._is_spoiled = 0, None, False

    def run(self, coroutine: Coroutine[Any, Any, T], may_change_thread: bool = True) -> T:
        """Runs a coroutine to its end. The caller uses outside_loop."""
        is_child = _run.get() in self._runs
        self._runs.append(run := object())
        token, main = _run.set(run), self._supervised(coroutine)
        try:
            if self._thread == threading.get_ident():
                return self._run_nested(self._loop.create_task(main))  # type: ignore[no-any-return]
            if self._lock.acquire(timeout=0 if is_child else _STUCK):
                return self._run_locked(main)  # type: ignore[no-any-return]
            if is_child and may_change_thread and (task := self._post(main)) is not None:
                return self._join(task)  # type: ignore[no-any-return]
            warn("testing.local runs an async call in a separate event loop, because another thread is using the shared one; use testing.node for concurrent calls")
            return asyncio.run(main)
        finally:
            _run.reset(token)
            self._runs.remove(run)

    async def _supervised(self, coroutine: Coroutine[Any, Any, T]) -> T:
        """Awaits a call. Its other tasks continue during later calls, unless it has crashed or has cancelled them."""
        earlier, crashed = asyncio.all_tasks(), False
        try:
            return await coroutine
        except BaseException as error:
            crashed = not isinstance(error, Exception)
            raise
        finally:
            self._tasks = asyncio.all_tasks()
            left = self._tasks - earlier
            if crashed and left:
                self._is_spoiled = not any(self._blocks)  # the connections of on_start need their loop
                await _cancel(left)
            elif ending := [task for task in left if getattr(task, "cancelling", int)()]:  # from Python 3.11 on
                await asyncio.wait(ending, timeout=_STUCK)

    def _run_locked(self, awaitable: Any) -> Any:
        """Runs the loop, and releases the lock."""
        try:
            self._prepare()
            self._thread = threading.get_ident()
            task = asyncio.ensure_future(awaitable, loop=self._loop)
            try:
                return self._loop.run_until_complete(task)
            finally:
                if not task.done():  # after Ctrl-C, or SystemExit in another task
                    self._loop.run_until_complete(_cancel({task}))
        finally:
            self._thread = 0
            self._lock.release()

    def _prepare(self) -> None:
        if self._is_spoiled and len(self._runs) == 1:
            self._clean()
        if self._loop is None or self._loop.is_closed():
            self._loop, self._executor = getattr(asyncio, "ProactorEventLoop", asyncio.SelectorEventLoop)(), None
        if self._executor is None:
            self._executor = ThreadPoolExecutor(thread_name_prefix="asyncio")
            self._loop.set_default_executor(self._executor)

    def _close(self, pid: int) -> None:
        if pid == os.getpid() and self._loop is not None and not self._loop.is_running():
            self._loop.close()

    def _post(self, coroutine: Coroutine[Any, Any, Any]) -> asyncio.Task[Any] | None:
        """Starts a task from a thread of a running call. Returns None if that call blocks the loop."""
        started: Future[asyncio.Task[Any]] = Future()

        def start() -> None:
            if started.set_running_or_notify_cancel():
                started.set_result(self._loop.create_task(coroutine))

        self._loop.call_soon_threadsafe(start)
        wait([started], _STUCK)
        return None if started.cancel() else started.result()

    def _join(self, task: asyncio.Task[Any]) -> Any:
        done = threading.Event()
        self._loop.call_soon_threadsafe(task.add_done_callback, lambda _: done.set())
        while not done.wait(_POLL) and not task.done():
            if self._lock.acquire(blocking=False):  # the other thread's call has ended first
                return self._run_locked(task)
        return task.result()

    def _run_nested(self, task: asyncio.Task[Any]) -> Any:
        """Runs the loop inside a task. The tasks of outer calls wait, because each of their calls would nest deeper.

        They continue only if the inner call seems to need them, as when they hold a lock.
        """
        loop, own = self._loop, _run.get()
        pending, outer = len(loop._ready), set(self._runs) - {own}
        held: list[asyncio.Handle] = []
        timer: asyncio.TimerHandle

        def check() -> None:
            nonlocal timer
            if any(not each.cancelled() and each._context.get(_run) is own for each in loop._scheduled):
                timer = loop.call_later(_STUCK, check)
            else:
                outer.clear()
                loop._ready.extend(held)
                held.clear()

        timer = loop.call_later(_STUCK, check)
        asyncio._set_running_loop(loop)
        try:
            while not task.done():
                for handle in loop._ready.copy():
                    if handle._context.get(_run) in outer and isinstance(getattr(handle._callback, "__self__", None), asyncio.Task):
                        loop._ready.remove(handle)
                        held.append(handle)
                loop._run_once()
            return task.result()
        finally:
            asyncio._set_running_loop(None)
            timer.cancel()
            task.cancel()
            loop._ready.extendleft(reversed(held))
            while len(loop._ready) < pending:  # the interrupted iteration has counted its callbacks
                loop.call_soon(int)


async def _cancel(tasks: set[asyncio.Task[Any]]) -> None:
    for task in tasks:
        task.cancel()
    if tasks:
        await asyncio.wait(tasks)


@functools.cache
def _of_process(_pid: int) -> SharedLoop:
    return SharedLoop()


def shared_loop() -> SharedLoop:
    return _of_process(os.getpid())


def outside_loop(run: Callable[[], T]) -> T:
    """Calls a function that may run an event loop. A thread runs one at a time, so an async caller blocks."""
    loop = asyncio._get_running_loop()
    if loop is None:
        return run()
    if loop is not shared_loop()._loop:
        with ThreadPoolExecutor(1) as other:
            return other.submit(copy_context().run, run).result()
    if (task := asyncio.current_task()) is not None:
        asyncio._leave_task(loop, task)
    asyncio._set_running_loop(None)
    try:
        return run()
    finally:
        asyncio._set_running_loop(loop)
        if task is not None:
            asyncio._enter_task(loop, task)
