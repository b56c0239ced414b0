"""Discards idle instances of actors before the worker runs out of memory."""

from __future__ import annotations

import gc
import os
from time import monotonic

from .cache import Cache

OWN_INTERVAL = 0.002  # seconds between checks of this process, in which it can fill only a few MiB
MACHINE_INTERVAL = 0.25
PAGE = os.sysconf("SC_PAGE_SIZE")


def number_in(path: str, label: bytes = b"", position: int = 0) -> int:
    """Returns a number that follows a label in a file, or 0 if there is none."""
    try:
        with open(path, "rb", buffering=0) as file:
            words = file.read(4096).split()
        return int(words[words.index(label) + 1 if label else position])
    except (OSError, ValueError, IndexError):
        return 0


def resident() -> int:
    return number_in("/proc/self/statm", position=1) * PAGE


def is_machine_short() -> bool:
    """Reports whether less than a tenth of the machine's or the container's memory is available."""
    limit = number_in("/sys/fs/cgroup/memory.max")
    if limit and number_in("/sys/fs/cgroup/memory.stat", b"anon") > 0.9 * limit:
        return True
    return 0 < number_in("/proc/meminfo", b"MemAvailable:") < 0.1 * number_in("/proc/meminfo", b"MemTotal:")


class Evictor:
    def __init__(self, cache: Cache):
        self.cache = cache
        self.own_due = self.machine_due = 0.0
        self.floor = 0  # resident bytes up to which evicting is known not to help

    def check(self, limit: int) -> None:
        """limit is in bytes, and is 0 if there is none. The newest instance always stays."""
        now = monotonic()
        if len(self.cache.entries) < 2:
            return
        if limit and now >= self.own_due:
            self.own_due = now + OWN_INTERVAL
            self.fit(limit)
        if now >= self.machine_due:
            self.machine_due = now + MACHINE_INTERVAL
            if is_machine_short():
                self.cache.drop_oldest(len(self.cache.entries) // 2)
                gc.collect()

    def fit(self, limit: int) -> None:
        target, used = limit * 3 // 4, resident()
        if target < used <= self.floor:
            return
        while used > target and len(self.cache.entries) > 1:
            self.cache.drop_oldest(max(len(self.cache.entries) // 4, 1))
            if resident() > target:
                gc.collect()  # an instance may be part of a cycle
            used = resident()
        # What remains belongs to the module or the allocator. Collecting after every call would not free it.
        self.floor = used + abs(limit - used) // 4 if used > target else 0
