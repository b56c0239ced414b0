"""Signals a subprocess and its descendants. They are in the worker's process group, so they need a signal each."""

from __future__ import annotations

import os
import signal
import subprocess
import time
from contextlib import suppress

POLL = 0.01  # seconds


class ProcessTree:
    """It remembers the descendants that it has found, because they get another parent when theirs exits."""

    def __init__(self, root: int):
        self.pids = [root]
        self.signal(0)

    def signal(self, number: int) -> None:
        """Finds new descendants, and sends a signal to all processes. The signal 0 has no effect on them."""
        self.pids = pids = list(filter(is_running, self.pids))
        for pid in pids:  # the list grows during the loop
            send(pid, number and signal.SIGSTOP)  # so that it starts no more children
            pids += [child for child in children(pid) if child not in pids]
        for each in (number, number and signal.SIGCONT):
            for pid in pids:
                send(pid, each)

    def wait(self, seconds: float) -> None:
        """Waits until all processes have exited, for a limited time."""
        deadline = time.monotonic() + seconds
        while self.pids and time.monotonic() < deadline:
            time.sleep(POLL)
            self.pids = list(filter(is_running, self.pids))


def send(pid: int, number: int) -> bool:
    try:
        os.kill(pid, number)
    except OSError:
        return False  # it has exited, or belongs to another user
    return True


def is_running(pid: int) -> bool:
    try:
        with open(f"/proc/{pid}/stat", "rb") as status:
            return not status.read().rpartition(b") ")[2].startswith(b"Z")
    except OSError:
        return send(pid, 0)


def children(pid: int) -> list[int]:
    found: list[str] = []
    with suppress(OSError):
        if os.path.exists("/proc/thread-self/children"):
            for thread in os.listdir(f"/proc/{pid}/task"):
                with suppress(OSError), open(f"/proc/{pid}/task/{thread}/children") as listing:
                    found += listing.read().split()
        else:  # macOS, and some Linux kernels
            found = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, text=True).stdout.split()
    return list(map(int, found))
