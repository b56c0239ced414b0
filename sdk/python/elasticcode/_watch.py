"""Iteration over the notifications of an actor."""

from __future__ import annotations

import asyncio
import threading
from collections import deque
from concurrent.futures import Future
from typing import Any

from . import _worker
from ._durable import _scope
from ._transport import _client, _encoding
from .actors import Actor
from .errors import Refused


def watch(actor: Actor[Any], offset: str | int | None = None) -> Watch:
    """Returns an endless iterator over the values that an actor's methods pass to `notify`.

    It starts at the stream's end as of this call, so a client that watches and then reads the actor misses nothing. To
    resume, pass the `offset` of an earlier `Watch`. The offset 0 starts with the oldest stored notification.
    """
    if not isinstance(actor, Actor):
        raise Refused(f'watch() needs an actor, such as Actor(Room, "lobby"), not {actor!r}')
    if (running := _scope.current.get()) is not None and running.durable:
        raise Refused("a @durable function cannot watch an actor; watch it in a step, or let the actor answer an event")
    return Watch(actor, "" if offset is None else str(offset))


class Watch:
    """The iterator that `watch` returns. It works with both `for` and `async for`, and continues after a failover.

    It raises `Gone` if the next notification was dropped, or if the actor was deleted.
    """

    def __init__(self, actor: Actor[Any], offset: str) -> None:
        self.offset: str = offset  # follows the last value that was returned; pass it to `watch` to resume there
        self._actor, self._network = actor, _client.current()
        self._ready: deque[dict[str, str]] = deque()
        self._pending: Future[dict[str, Any]] | None = None  # the request of `async for`, which outlives a cancellation
        self._keep(self._fetch(0))

    def __iter__(self) -> Watch:
        return self

    def __next__(self) -> Any:
        while not self._ready:
            with _worker.lent_cpu(blocks=True):
                self._keep(self._fetch(_client.POLL_TIMEOUT))
        return self._take()

    def __aiter__(self) -> Watch:
        return self

    async def __anext__(self) -> Any:
        while not self._ready:
            if self._pending is None or self._pending.done() and self._pending.exception():
                self._pending = Future()
                self._pending.set_running_or_notify_cancel()
                # A few watchers would occupy all threads of the loop's executor.
                threading.Thread(target=self._fetch_into, args=(self._pending,), name="elasticcode-watch", daemon=True).start()
            with _worker.lent_cpu():
                self._keep(await asyncio.wrap_future(self._pending))
        return self._take()

    def _fetch(self, wait: float) -> dict[str, Any]:
        request = {"class": self._actor._name, "actorId": str(self._actor._id), "offset": self.offset, "timeout": max(1, int(wait * 1000))}
        return self._network.ask("Actors/Watch", request, wait)

    def _fetch_into(self, future: Future[dict[str, Any]]) -> None:
        try:
            future.set_result(self._fetch(_client.POLL_TIMEOUT))
        except Exception as error:
            future.set_exception(error)

    def _keep(self, page: dict[str, Any]) -> None:
        self._pending, self._ready = None, deque(page.get("notifications", ()))
        if not self._ready:
            self.offset = page["nextOffset"]

    def _take(self) -> Any:
        first = self._ready.popleft()
        self.offset = first["offset"]
        return _encoding.decode(first["value"], self._network)
