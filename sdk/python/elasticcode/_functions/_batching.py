"""The @batched decorator, which combines concurrent calls in one process."""

from __future__ import annotations

import asyncio
import functools
import inspect
import threading
from collections import deque
from collections.abc import Coroutine, Iterable, Mapping, Set
from contextvars import Context, copy_context
from datetime import timedelta
from typing import Any, Callable, NamedTuple, TypeVar

from .. import _tagging, _worker
from .._durable import _scope
from .._values import _time
from .._values._introspection import signature_of
from ..errors import Refused

T = TypeVar("T")
R = TypeVar("R")


def batched(*, size: int = 32, wait: float | str | timedelta = "10ms") -> Callable[[Callable[[list[T]], Coroutine[Any, Any, Iterable[R]]]], Callable[[T], Coroutine[Any, Any, R]]]:
    """A decorator that combines concurrent calls of an `async` function into batches.

    The function takes a list of items, and returns one result for each item, in the same order. Each caller passes one
    item and receives one result. A batch starts when it has `size` items, or when its first item has waited for `wait`.
    An event loop runs one batch at a time.

    If the function raises an exception, every caller in the batch receives it. To fail only one caller, return an
    exception as that caller's result. A running batch is cancelled when all its callers are cancelled.
    """
    if type(size) is not int or size < 1:
        raise ValueError(f"size must be a positive integer, not {size!r}")
    delay = _time.milliseconds(wait, "wait") / 1000

    def decorate(function: Any) -> Any:
        if not inspect.iscoroutinefunction(function) or len(signature_of(function).parameters) != 1:
            raise TypeError("@batched requires an `async def` function with one parameter, which is the list of items")
        thread = threading.local()

        @functools.wraps(function, assigned=("__module__", "__name__", "__qualname__", "__doc__"))
        async def call(item: Any) -> Any:
            if (running := _scope.current.get()) is not None and running.durable:
                raise Refused("a durable function cannot await a @batched function; call the @batched function from an ordinary task, and submit that task instead")
            if not hasattr(thread, "batcher") or thread.batcher.loop is not asyncio.get_running_loop():
                thread.batcher = _Batcher(function, size, delay)
            return await thread.batcher.add(item)

        vars(call)["__batched__"] = True  # the annotations describe lists of what a caller passes and receives
        return call

    return decorate


class _Request(NamedTuple):
    item: Any
    future: asyncio.Future[Any]
    due: float  # the event loop's time at which the request stops waiting for others
    context: Context


class _Batcher:
    """The waiting requests and the running batch of one function in one event loop."""

    def __init__(self, function: Callable[[list[Any]], Any], size: int, delay: float) -> None:
        self.loop = asyncio.get_running_loop()
        self._function, self._size, self._delay = function, size, delay
        self._waiting: deque[_Request] = deque()
        self._timer: asyncio.TimerHandle | None = None
        self._task: asyncio.Task[list[Any]] | None = None

    def add(self, item: Any) -> asyncio.Future[Any]:
        future = self.loop.create_future()
        self._waiting.append(_Request(item, future, self.loop.time() + self._delay, copy_context()))
        self._schedule()
        return future

    def _schedule(self) -> None:
        if self._task is not None or not self._waiting:
            return
        if len(self._waiting) >= self._size:
            self._start()
        elif self._timer is None:
            self._timer = self.loop.call_at(self._waiting[0].due, self._start)

    def _start(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        batch: list[_Request] = []
        while self._waiting and len(batch) < self._size:
            if not (request := self._waiting.popleft()).future.cancelled():
                batch.append(request)
        if not batch:
            return
        task = self._task = batch[0].context.run(self.loop.create_task, self._run(batch))
        task.add_done_callback(lambda _: self._finish(batch, task))
        callers = asyncio.gather(*(request.future for request in batch), return_exceptions=True)
        callers.add_done_callback(lambda _: task.cancel())

    async def _run(self, batch: list[_Request]) -> list[Any]:
        _scope.current.set(None)  # the batch is not part of its first caller's transaction
        _tagging.replace(_tagging.NONE)  # its callers can belong to different tenants
        _worker.in_batch.set(_worker.is_strict())  # so no caller gets its output, except in a commit from before 0.8.0
        with _worker.share_directory([request.context for request in batch]):
            return await self._call([request.item for request in batch])

    async def _call(self, items: list[Any]) -> list[Any]:
        count, returned = len(items), await self._function(items)
        # Iterating over a table would yield its columns.
        if not isinstance(returned, Iterable) or isinstance(returned, (str, bytes, Mapping, Set)) or hasattr(type(returned), "columns"):
            raise TypeError(f"{self._function.__name__} must return a list with one result for each item, not {type(returned).__name__}")
        if len(results := list(returned)) != count:
            raise ValueError(f"{self._function.__name__} returned {len(results)} results for {count} items")
        return results

    def _finish(self, batch: list[_Request], task: asyncio.Task[list[Any]]) -> None:
        error = asyncio.CancelledError() if task.cancelled() else task.exception()
        for request, result in zip(batch, task.result() if error is None else [error] * len(batch)):
            if request.future.cancelled():
                continue
            if isinstance(result, BaseException):  # a future rejects StopIteration
                request.future.set_exception(RuntimeError(repr(result)) if isinstance(result, StopIteration) else result)
            else:
                request.future.set_result(result)
        self._task = None
        self._schedule()
