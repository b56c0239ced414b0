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


def is_container_short(cgroups: str = "/sys/fs/cgroup") -> bool:
    """Reports whether the container uses nine tenths of its memory limit, under either version of cgroups."""
    if limit := number_in(f"{cgroups}/memory.max"):
        return number_in(f"{cgroups}/memory.stat", b"anon") > 0.9 * limit
    stat = f"{cgroups}/memory/memory.stat"
    limit = number_in(stat, b"hierarchical_memory_limit")
    return limit > 0 and number_in(stat, b"total_rss") > 0.9 * limit


def is_machine_short() -> bool:
    """Reports whether less than a tenth of the machine's or the container's memory is available."""
    if is_container_short():
        return True
    return 0 < number_in("/proc/meminfo", b"MemAvailable:") < 0.1 * number_in("/proc/meminfo", b"MemTotal:")


def release() -> None:
    """Frees the instances that are part of a cycle, and returns free memory to the system."""
    gc.collect()
    try:
        import ctypes  # slow to import

        ctypes.CDLL(None).malloc_trim(0)
    except (ImportError, OSError, AttributeError):  # only glibc has the function
        pass


class Evictor:
    def __init__(self, cache: Cache):
        self.cache = cache
        self.own_due = self.machine_due = 0.0
        self.floor = 0  # resident bytes up to which evicting is known not to help
        self.capacity = 0  # the instances that fit in memory which the allocator has kept, or 0 if it keeps none
        self.used = self.growth = 0  # resident bytes after the last check, and their increase before it
        self.is_loading = False

    def make_room(self, limit: int) -> None:
        """Is called before a constructor. The new instance probably needs as much memory as the last one."""
        self.is_loading = True
        if limit and self.used + self.growth > limit:
            self.shrink(limit - self.growth * 9 // 8, 0)
        elif limit and not self.used:
            self.used = resident()

    def check(self, limit: int) -> None:
        """limit is in bytes, and is 0 if there is none. The newest instance always stays."""
        now = monotonic()
        if len(self.cache.entries) < 2 and not (limit and self.is_loading):
            return
        if limit and now >= self.own_due:
            self.is_loading = False
            self.own_due = now + OWN_INTERVAL
            self.fit(limit)
        if now >= self.machine_due:
            self.machine_due = now + MACHINE_INTERVAL
            if is_machine_short():
                self.cache.drop_oldest(len(self.cache.entries) // 2)
                release()

    def fit(self, limit: int) -> None:
        target, used, count = limit * 3 // 4, resident(), len(self.cache.entries)
        self.used, self.growth = used, used - (self.used or used)
        if used > max(target, self.floor):
            self.shrink(target, 1)
            # What remains belongs to the module or the allocator, so collecting after every call would not free it.
            # New instances reuse the allocator's part unnoticed, so their number must stay below the one that filled it.
            self.floor = self.used + abs(limit - self.used) // 4
            self.capacity = count * 3 // 4 if count > 2 else self.capacity
        if self.used <= target:
            self.floor = self.capacity = 0
        elif 0 < self.capacity < len(self.cache.entries):
            self.cache.drop_oldest(len(self.cache.entries) - max(self.capacity * 3 // 4, 1))
            gc.collect()

    def shrink(self, target: int, keep: int) -> None:
        while self.used > target and len(self.cache.entries) > keep:
            self.cache.drop_oldest(max(len(self.cache.entries) // 4, 1))
            if resident() > target:
                release()
            self.used = resident()
