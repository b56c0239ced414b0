"""Live reads, which follow the result of an actor's read-only method."""

from __future__ import annotations

import asyncio
import contextvars
import threading
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any, Callable, Generic, TypeVar

from .. import _tagging, _worker
from .._background._outbox import fields_of
from .._transport import _client
from .._transport._encoding import UPLOADS
from ..errors import Refused
from . import _dispatch

if TYPE_CHECKING:
    from ..result import Result

R = TypeVar("R")

_FIELDS = ("socket", "data", "positional", "named", "order", "unset", "runTags", "protectedTags")  # of a LiveRequest


class Live(Generic[R]):
    """The endless iterator that `Socket.live` returns. It works with both `for` and `async for`, and continues after a
    failover.

    It raises the method's error. The iteration can continue after that, with the next different outcome.
    """

    def __init__(self, request: dict[str, Any], data: str | None, typed: Callable[[Result[Any]], Result[R]]) -> None:
        if UPLOADS in request:
            raise Refused("the arguments of a live read cannot contain files or large binary data")
        _tagging.add_to(request)
        self._network, self._typed, self._context = _client.current(), typed, contextvars.copy_context()
        if isinstance(self._network, _client.Here):
            self._request = request if data is None else {**request, "data": data}
        else:
            self._request = {name: value for name, value in fields_of(request, "", data).items() if name in _FIELDS}
        self._cursor = ""
        self._pending: Future[dict[str, Any]] | None = None  # the request of `async for`, which outlives a cancellation

    def __iter__(self) -> Live[R]:
        return self

    def __next__(self) -> R:
        while True:
            with _worker.lent_cpu(blocks=True):
                response = self._fetch()
            if "call" in response:
                return self._take(response).get()

    def __aiter__(self) -> Live[R]:
        return self

    async def __anext__(self) -> R:
        while True:
            if self._pending is None or self._pending.done() and self._pending.exception():
                self._pending = Future()
                self._pending.set_running_or_notify_cancel()
                # A few loops would occupy all threads of the event loop's executor.
                threading.Thread(target=self._fetch_into, args=(self._pending,), name="elasticcode-live", daemon=True).start()
            with _worker.lent_cpu():
                response = await asyncio.wrap_future(self._pending)
            self._pending = None
            if "call" in response:
                return await self._take(response)

    def _fetch(self) -> dict[str, Any]:
        request = {**self._request, "cursor": self._cursor, "timeout": int(1000 * _client.POLL_TIMEOUT)}
        return self._context.copy().run(self._network.ask, _client.LIVE, request, _client.POLL_TIMEOUT)

    def _fetch_into(self, future: Future[dict[str, Any]]) -> None:
        try:
            future.set_result(self._fetch())
        except Exception as error:
            future.set_exception(error)

    def _take(self, response: dict[str, Any]) -> Result[R]:
        self._cursor = response["cursor"]
        return self._typed(_dispatch._result_of(self._network, response["call"]))
