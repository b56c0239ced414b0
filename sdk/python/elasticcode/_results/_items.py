"""Iteration over the items that a generator yields."""

from __future__ import annotations

import asyncio
from collections import deque
from typing import Any

from .. import _worker
from .._transport import _client, _encoding
from .._values import _tags
from ._pending import Pending

_ASYNC_WAIT = 1.0  # seconds; a thread cannot be cancelled, and asyncio.run waits for it


class Items:
    """An iterator over the values that a generator function yields. It works with both `for` and `async for`.

    If the call fails, the iterator raises the call's error after the last value.
    """

    def __init__(self, result: Pending, offset: int) -> None:
        self.offset: int = offset  # the number of the next item; pass it to `Result.items()` to resume there
        self._result = result
        self._ready: deque[str] = deque()
        self._ended = False

    def __iter__(self) -> Items:
        return self

    def __next__(self) -> Any:
        while not self._ready and not self._ended:
            with _worker.lent_cpu(blocks=True):
                self._keep(self._fetch(_client.POLL_TIMEOUT))
        return self._take(StopIteration)

    def __aiter__(self) -> Items:
        return self

    async def __anext__(self) -> Any:
        while not self._ready and not self._ended:
            with _worker.lent_cpu():
                self._keep(await asyncio.to_thread(self._fetch, _ASYNC_WAIT))
        if not self._ready:
            await self._result
        elif _tags.STORED in self._ready[0]:  # a download must not block the event loop
            return self._advance(await asyncio.to_thread(self._decode, self._ready[0]))
        return self._take(StopAsyncIteration)

    def _fetch(self, wait: float) -> dict[str, Any]:
        return self._result._ask("Generators/Items", {"id": self._result.id, "offset": self.offset, "timeout": int(wait * 1000)}, wait)

    def _keep(self, page: dict[str, Any]) -> None:
        self._ready.extend(page.get("items", ()))
        self._ended = page.get("ended", False)

    def _take(self, end: type[Exception]) -> Any:
        if not self._ready:
            raise self._result.exception() or end
        if _tags.STORED in self._ready[0]:  # after a failed download, the item is still the next one
            return self._advance(self._decode(self._ready[0]))
        self.offset += 1
        return self._decode(self._ready.popleft())

    def _advance(self, value: Any) -> Any:
        self._ready.popleft()
        self.offset += 1
        return value

    def _decode(self, text: str) -> Any:
        declared, network = self._result._declared, self._result._group.network
        return _encoding.decode(text, network) if declared is None else declared.decode(text, network, "item")
