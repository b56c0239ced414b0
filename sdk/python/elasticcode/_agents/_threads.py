"""Makes a cancelled step wait for the threads that its framework has started, so that compensation follows them."""

from __future__ import annotations

import asyncio
import contextlib
import functools
from collections.abc import AsyncIterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextvars import ContextVar
from typing import Any, Callable

_running: ContextVar[set[Future[None]]] = ContextVar("threads")  # of the current step


def tracked(function: Callable[..., Any]) -> Callable[..., Any]:
    """Wraps a function that a thread will call once. Outside joined(), it returns the function itself."""
    running = _running.get(None)
    if running is None:
        return function
    ended: Future[None] = Future()
    running.add(ended)
    ended.add_done_callback(running.discard)

    def run(*args: Any) -> Any:
        if not ended.set_running_or_notify_cancel():
            raise asyncio.CancelledError
        try:
            return function(*args)
        finally:
            ended.set_result(None)

    return run


@contextlib.asynccontextmanager
async def joined() -> AsyncIterator[None]:
    """Delays a cancellation until the tracked functions have returned. Those that have not started never will."""
    _track_executors()
    running: set[Future[None]] = set()
    _running.set(running)
    try:
        yield
    except asyncio.CancelledError:
        while started := [each for each in running.copy() if not each.cancel()]:
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.wait([asyncio.wrap_future(each) for each in started])
        raise


@functools.cache
def _track_executors() -> None:
    previous = asyncio.BaseEventLoop.run_in_executor

    @functools.wraps(previous)
    def run_in_executor(self: Any, executor: Any, func: Any, *args: Any) -> Any:
        return previous(self, executor, tracked(func) if executor is None or isinstance(executor, ThreadPoolExecutor) else func, *args)

    asyncio.BaseEventLoop.run_in_executor = run_in_executor  # type: ignore[assignment, method-assign]
