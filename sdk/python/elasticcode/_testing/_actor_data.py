"""The stored maps and notifications of an actor in testing.local, and the recorded reads of testing.replay."""

from __future__ import annotations

import json
from bisect import bisect_left, bisect_right, insort
from collections import deque
from itertools import islice
from typing import Any

from .._durable._entries import MAX_PAGE, Order, key_of, order_of
from ..errors import Gone, Refused
from ._payloads import Json

_MAX_STREAM = 1 << 20  # bytes, as in messages/stored_map.go


class Maps:
    """One version of an actor's maps. Each has its sorted keys, and its values by key."""

    def __init__(self, original: Maps | None = None) -> None:
        self._maps: dict[str, tuple[list[Order], dict[Order, Any]]] = {}
        if original is not None:
            self._maps = {name: (keys.copy(), values.copy()) for name, (keys, values) in original._maps.items()}

    def info(self) -> tuple[Json, ...]:
        return tuple({"name": name, "entries": len(keys)} for name, (keys, _) in self._maps.items())

    def write(self, changes: Json) -> None:
        for name, writes in changes.items():
            keys, values = self._maps.setdefault(name, ([], {}))
            for key, *value in writes:
                if (order := order_of(key)) in values:
                    del keys[bisect_left(keys, order)], values[order]
                if value:
                    insort(keys, order)
                    values[order] = value[0]

    def read(self, query: Json) -> str:
        keys, values = self._maps.get(query["map"], ([], {}))
        low = bisect_left(keys, order_of(query["start"])) if "start" in query else 0
        high = bisect_left(keys, order_of(query["stop"])) if "stop" in query else len(keys)
        if "key" in query:
            low, high = (find(keys, order_of(query["key"])) for find in (bisect_left, bisect_right))
        elif "after" in query and query["reverse"]:
            high = bisect_left(keys, order_of(query["after"]))
        elif "after" in query:
            low = bisect_right(keys, order_of(query["after"]))
        page = range(low, high)[:: -1 if query.get("reverse") else 1][: query.get("limit", MAX_PAGE)]
        return json.dumps({"entries": [[key_of(keys[i]), values[keys[i]]] for i in page], "more": len(page) < high - low})


class Feed:
    """An actor's notifications."""

    def __init__(self) -> None:
        self._values: deque[str] = deque()
        self._generation = self._first = self._size = 0

    def append(self, value: Any) -> None:
        self._values.append(json.dumps(value, ensure_ascii=False, separators=(",", ":")))
        self._size += len(self._values[-1])
        while self._size > _MAX_STREAM:
            self._first, self._size = self._first + 1, self._size - len(self._values.popleft())

    def delete(self) -> None:
        if self._values:
            self._values, self._generation, self._first, self._size = deque(), self._generation + 1, 0, 0

    def page(self, offset: str) -> Json:
        """Returns the response of Actors/Watch."""
        end = self._first + len(self._values)
        try:
            generation, index = map(int, offset.split("-")) if offset not in ("", "0") else (self._generation, self._first if offset else end)
        except ValueError:
            raise Refused(f"invalid offset {offset!r}; use the offset of a notification, or 0 for the oldest stored one") from None
        if generation != self._generation or index > end:
            raise Gone(f"the actor was deleted or restored after offset {offset}")
        if index < self._first:
            raise Gone(f"{self._first - index} notifications after offset {offset} were dropped")
        values = enumerate(islice(self._values, index - self._first, None), index + 1)
        return {"notifications": [{"value": value, "offset": f"{generation}-{after}"} for after, value in values], "nextOffset": f"{generation}-{end}"}


def read_recorded(reads: list[Json], query: Json) -> str:
    """Returns the page that a recorded method got for a query."""
    for read in reads:
        recorded = {name: json.loads(value) if name in ("key", "start", "stop", "after") else value for name, value in read["range"].items()}
        if {"reverse": False, **recorded} == {"reverse": False, **query}:
            entries = ",".join(f"[{each['key']},{each['value']}]" for each in read["page"].get("entries", ()))  # keeps the spelling of numbers
            return f'{{"entries":[{entries}],"more":{json.dumps(read["page"].get("more", False))}}}'
    raise Refused(f"the recording has only the map entries that a failed call read, and lacks {json.dumps(query)}; test this code with testing.local")
