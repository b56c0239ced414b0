"""The cache of actors' instances and suspended coroutines. Correctness never depends on it."""

from __future__ import annotations

from collections import OrderedDict
from time import monotonic

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Hashable

MAX_BYTES = 64 << 20  # as estimated by the callers
MAX_IDLE = 600.0  # seconds


class Cache:
    """Drops the least recently used values. A value is taken out while it is in use."""

    def __init__(self, dropped: Callable[[Any], object] = lambda _: None):
        self.entries: OrderedDict[Hashable, tuple[Any, int, float]] = OrderedDict()
        self.size, self.dropped = 0, dropped
        self.expiry = 0.0  # no value has been idle for too long before this time

    def take(self, key: Hashable) -> Any:
        """Removes and returns a value, or None."""
        value, size, _ = self.entries.pop(key, (None, 0, 0.0))
        self.size -= size
        return value

    def peek(self, key: Hashable) -> Any:
        """Returns a value without removing it, or None."""
        return self.entries.get(key, (None,))[0]

    def drop_oldest(self, count: int) -> None:
        for _ in range(count):
            self.dropped(self.take(next(iter(self.entries))))

    def put(self, key: Hashable, value: Any, size: int) -> None:
        """Adds a value, which is kept even if it alone exceeds the limit."""
        if key in self.entries:
            self.dropped(self.take(key))
        now = monotonic()
        while (now >= self.expiry or self.size + size > MAX_BYTES) and self.entries:
            oldest = next(iter(self.entries))
            self.expiry = self.entries[oldest][2] + MAX_IDLE
            if self.size + size <= MAX_BYTES and now < self.expiry:
                break
            self.dropped(self.take(oldest))
        self.entries[key] = value, size, now
        self.size += size

    def clear(self) -> None:
        for key in list(self.entries):
            self.dropped(self.take(key))
