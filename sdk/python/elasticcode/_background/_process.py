"""How this process will end, which decides whether submit() may return before a call is durable."""

from __future__ import annotations

import os
import sys

from .. import _worker

_IMPORTED_IN = os.getpid()
_PF_FORKNOEXEC = 0x40  # the Linux process flag for "forked but did not exec"


def joins_threads_at_exit() -> bool:
    """Reports whether this process waits for its non-daemon threads before it ends.

    A daemonic child of multiprocessing or billiard is terminated, and the child of a bare fork often calls os._exit().
    """
    for name in ("multiprocessing.process", "billiard.process"):
        if name in sys.modules and sys.modules[name].current_process().daemon:
            return False
    if os.getpid() == _IMPORTED_IN and not _is_fork() or _worker.is_forked_worker():
        return True
    parent = sys.modules["multiprocessing.process"].parent_process() if "multiprocessing.process" in sys.modules else None
    return parent is not None and parent.pid == os.getppid()


def _is_fork() -> bool:
    """Detects a fork that happened before this package was imported."""
    try:
        with open("/proc/self/stat", "rb") as stat:
            return bool(int(stat.read().rpartition(b")")[2].split()[6]) & _PF_FORKNOEXEC)
    except (OSError, ValueError, IndexError):
        return False
