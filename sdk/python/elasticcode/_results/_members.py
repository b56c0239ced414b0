"""Iteration over the members of a workflow's result as they complete."""

from __future__ import annotations

import asyncio
import base64
import json
from collections.abc import AsyncIterator, Iterator
from typing import Any

from .. import _worker
from .._transport import _client, _encoding
from .._values import _tags
from ._pending import Pending

# Seconds for which a thread waits on behalf of a coroutine. A thread cannot be cancelled, and asyncio.run waits for it.
_ASYNC_TURN = 1.0


class Members:
    """An iterator of (index, value) pairs, for `for` and `async for`."""

    def __init__(self, result: Pending, ordered: bool) -> None:
        self._result, self._ordered = result, ordered
        self._known = bytearray()
        self._ready: dict[int, Any] = {}  # received but not yielded yet
        self._given = 0
        self._ended = False

    def __iter__(self) -> Iterator[tuple[int, Any]]:
        return self

    def __next__(self) -> tuple[int, Any]:
        while self._waits():
            with _worker.lent_cpu(blocks=True):
                self._keep(*self._ask(_client.POLL_TIMEOUT))
        return self._take(StopIteration)

    def __aiter__(self) -> AsyncIterator[tuple[int, Any]]:
        return self

    async def __anext__(self) -> tuple[int, Any]:
        while self._waits():
            with _worker.lent_cpu():
                self._keep(*await asyncio.to_thread(self._ask, _ASYNC_TURN))
        return self._take(StopAsyncIteration)

    def _has_next(self) -> bool:
        return self._given in self._ready if self._ordered else bool(self._ready)

    def _waits(self) -> bool:
        return not self._ended and not self._has_next()

    def _take(self, end: type[Exception]) -> tuple[int, Any]:
        if not self._has_next():
            raise self._result.exception() or end
        self._given += 1
        return (self._given - 1, self._ready.pop(self._given - 1)) if self._ordered else self._ready.popitem()

    def _ask(self, wait: float) -> tuple[list[tuple[int, Any]], bool]:
        """Fetches some members, and reports whether they are the last."""
        result = self._result
        if not result._local() and (result._call is None or result._error is not None):
            request = {"id": result.id, "known": base64.b64encode(self._known).decode(), "timeout": int(wait * 1000)}
            answer = result._ask("Workflows/Members", request, wait)
            if not answer.get("ended"):
                return [(int(m.get("index", 0)), _encoding.decode(m["result"], result._group.network)) for m in answer.get("members", ())], False
        if result.exception() is not None:
            return (result._call or {}).get("members", []), True  # set by testing.local
        if self._known and result._declared is None and _tags.STORED in (text := (result._call or {}).get("result", "")):  # downloads each member only once
            known = int.from_bytes(self._known, "little")
            return [(i, _encoding.decode(json.dumps(member), result._group.network)) for i, member in enumerate(json.loads(text)) if not known >> i & 1], True
        value = result.get()
        if not isinstance(value, list):
            raise TypeError(
                f"call {result.id} returned a value of type {type(value).__name__}, not a list; use get() to read the result instead of iterating over it, or items() to read what the call emits"
            )
        return list(enumerate(value)), True

    def _keep(self, members: list[tuple[int, Any]], ended: bool) -> None:
        self._ended = ended
        for index, value in reversed(members):  # popitem() takes the last first
            byte, bit = index // 8, 1 << index % 8
            self._known.extend(bytes(max(0, byte + 1 - len(self._known))))
            if not self._known[byte] & bit:
                self._known[byte] |= bit
                self._ready[index] = value
