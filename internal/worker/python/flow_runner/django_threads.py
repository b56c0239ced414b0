"""Gives each shared call its own thread for the queries of its coroutines, and so its own Django connections."""

from __future__ import annotations

import asyncio
from concurrent.futures import Executor, Future, ThreadPoolExecutor

from asgiref.sync import SyncToAsync, ThreadSensitiveContext
from django import db

from .django_connections import close_broken

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, AsyncIterator, Callable, Iterator

MAX_IDLE = 16  # unused threads that keep their persistent connections
IDLE: list[ThreadPoolExecutor] = []


class QueryThread(Executor):
    """The executor of sync_to_async in the current context. It takes a thread at its first use.

    Entering a ThreadSensitiveContext would start a new thread for each call, which defeats CONN_MAX_AGE.
    """

    def __init__(self) -> None:
        self.key = ThreadSensitiveContext()
        self.thread: ThreadPoolExecutor | None = None
        SyncToAsync.thread_sensitive_context.set(self.key)
        SyncToAsync.context_to_thread_executor[self.key] = self

    def submit(self, function: Callable[..., Any], /, *args: Any, **named: Any) -> Future[Any]:
        if self.thread is None:
            try:
                self.thread = IDLE.pop()
            except IndexError:
                self.thread = ThreadPoolExecutor(1, "flow-django")
            self.thread.submit(close_broken)
        return self.thread.submit(function, *args, **named)

    def release(self) -> Future[Any] | None:
        """Returns the job that frees the thread, if there is one. Tasks that outlive the call get another from asgiref."""
        del SyncToAsync.context_to_thread_executor[self.key]
        return self.thread.submit(recycle, self.thread) if self.thread else None


def recycle(thread: ThreadPoolExecutor) -> None:
    # A cancelled call may have left a transaction open.
    if len(IDLE) < MAX_IDLE and not any(connection.in_atomic_block for connection in db.connections.all()):
        db.close_old_connections()
        IDLE.append(thread)
    else:
        thread.shutdown(wait=False)
        db.connections.close_all()


def query_thread(_: Any) -> Iterator[None]:
    """A hook for synchronous functions, which can return or run a coroutine."""
    thread = QueryThread()
    try:
        yield
    finally:
        if job := thread.release():
            job.result()


async def async_query_thread(_: Any) -> AsyncIterator[None]:
    thread = QueryThread()
    try:
        yield
    finally:
        if job := thread.release():
            await asyncio.shield(asyncio.wrap_future(job))
