"""Decides when a pooled worker starts more threads."""

from __future__ import annotations

from time import monotonic, process_time, thread_time

INTERVAL = 0.002  # seconds between measurements
START_COST = 0.0003  # CPU seconds that a call may use before it waits, without counting as computing
MAX_BATCH = 128  # calls that get a thread in one interval


def cpu_of_threads() -> float:
    """Returns the CPU time of all threads except the caller's. Computation in the event loop needs no detection."""
    return process_time() - thread_time()


class Admission:
    """Allows twice as many new threads in each interval, until the running ones keep a CPU busy.

    Whether a call waits or computes is known only after it has started. So a burst of waiting calls starts within a few
    intervals, and a burst of computing calls hardly overlaps.
    """

    def __init__(self) -> None:
        self.at = self.cpu = 0.0  # of the last measurement
        self.started = 0  # calls since then
        self.added = 0  # those of them that needed another thread
        self.allowed = 0  # further calls that may get another thread
        self.computing = False  # no call may start

    def restart(self, now: float, cpu: float) -> None:
        self.at, self.cpu, self.started, self.added = now, cpu, 0, 0

    def reset(self) -> None:
        """Allows one call, because no thread is running."""
        self.restart(monotonic(), cpu_of_threads())
        self.allowed, self.computing = 1, False

    def measure(self) -> None:
        now = monotonic()
        if now - self.at >= INTERVAL:
            self.judge(now, cpu_of_threads())

    def judge(self, now: float, cpu: float) -> None:
        used = cpu - self.cpu
        self.computing = used > INTERVAL / 2 + START_COST * self.started
        saturated = used > 0.75 * (now - self.at) + START_COST * self.added  # by many short calls
        self.allowed = 0 if self.computing or saturated else min(2 * self.added or 1, MAX_BATCH)
        self.restart(now, cpu)

    def add(self) -> None:
        self.allowed -= 1
        self.added += 1
        self.started += 1
