"""A progress bar for long transfers."""

from __future__ import annotations

import contextlib
import sys
import time

_DELAY = 1.0  # seconds before the bar appears
_INTERVAL = 0.2  # seconds between updates
_WIDTH = 20


class Meter:
    """Shows a transfer's progress on standard error, if that is a terminal. Leaving the context erases the bar."""

    def __init__(self, action: str, total: int) -> None:
        self.done = 0  # bytes
        self._action, self._total, self._shown = action, total, 0
        self._started = time.monotonic()
        self._due = self._started + _DELAY

    def add(self, count: int) -> None:
        self.done += count
        if (now := time.monotonic()) >= self._due and self._total:
            self._due = now + _INTERVAL
            bar, rate = "#" * (_WIDTH * self.done // self._total), self.done / max(now - self._started, 0.001)
            self._show(f"{self._action} [{bar:{_WIDTH}}] {self.done / 1e6:,.1f} of {self._total / 1e6:,.1f} MB, {rate / 1e6:,.1f} MB/s")

    def _show(self, line: str) -> None:
        with contextlib.suppress(AttributeError, OSError, ValueError):  # the stream is missing or closed
            if sys.stderr.isatty():
                sys.stderr.write(f"\r{line.ljust(self._shown)}\r")
                sys.stderr.flush()
                self._shown = len(line)

    def __enter__(self) -> Meter:
        return self

    def __exit__(self, *_: object) -> None:
        if self._shown:
            self._show("")
