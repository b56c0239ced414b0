"""Limits how often a reader of results checks the calls of unfinished tasks."""

from __future__ import annotations

from time import monotonic

_PERIOD = 1.0  # seconds
_MAX_CHECKS = 20  # in each period
_MAX_TASKS = 100_000


class Checks:
    """Gives each unfinished task one check in a round. A round lasts until a period has checks to spare."""

    def __init__(self) -> None:
        self._done: set[str] = set()  # the tasks that need no check in this round
        self._period_end, self._left = 0.0, _MAX_CHECKS

    def skip(self, task_id: str) -> None:
        """Postpones a task's check to the next round."""
        self._advance()
        self._done.add(task_id)

    def take(self, task_id: str) -> bool:
        """Reports whether a task should be checked now."""
        self._advance()
        if task_id in self._done or self._left <= 0:
            return False
        self._done.add(task_id)
        self._left -= 1
        return True

    def _advance(self) -> None:
        if (now := monotonic()) >= self._period_end:
            if self._left > 0 or len(self._done) > _MAX_TASKS:
                self._done.clear()
            self._period_end, self._left = now + _PERIOD, _MAX_CHECKS
