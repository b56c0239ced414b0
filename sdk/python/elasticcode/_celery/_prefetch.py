"""Fetches results in batches for a caller that publishes many tasks and then reads their results one by one."""

from __future__ import annotations

from collections import OrderedDict
from itertools import islice
from time import monotonic
from typing import Any, Callable

from ._store import Store

_BATCH = 64  # results in one request
_MAX_UNREAD = 100_000  # task IDs; the ID of a task that could not be published is never released
_MAX_AGE = 1.0  # seconds for which a batch is used, since another process may forget its results
_SCAN_TIME = 0.005  # seconds for which a batch can report that a group's member has no result yet
_TASK_TIME = 0.004  # seconds that a very short task adds to a wait


class Prefetcher:
    """Tracks the tasks that have an AsyncResult in this process, and whose results have not been read yet.

    It uses no lock, because the finalizer of an AsyncResult can call release() at any point.
    """

    def __init__(self, store: Store, key_of: Callable[[str], str]) -> None:
        self._store, self._key_of = store, key_of
        self._unread: OrderedDict[str, int] = OrderedDict()  # oldest first, each with the `member` of expect()
        self._batch: dict[str, dict[str, Any]] = {}  # the store's states by task ID; empty for a task without a result
        self._fetched = self._scan_end = 0.0
        self._missing = 0  # the number of tasks in the batch that had no result

    def published(self, task_id: str) -> None:
        self.discard(task_id)  # a caller may reuse an ID
        self.expect(task_id)
        self._missing = 0  # earlier tasks must not slow down a wait for this one

    def expect(self, task_id: str, member: int = 0) -> None:
        """Adds a task. For a task in a group, `member` is the id() of the AsyncResult that the group holds."""
        if len(self._unread) < _MAX_UNREAD and not self._unread.get(task_id):
            self._unread[task_id] = member

    def release(self, task_id: str, result: int) -> None:
        """Handles the end of the AsyncResult with this id(). Celery also creates temporary ones for a group's tasks."""
        if self._unread.get(task_id) in (0, result):
            self._unread.pop(task_id, None)

    def discard(self, task_id: str) -> None:
        self._unread.pop(task_id, None)
        self._batch.pop(task_id, None)

    def end_scan(self) -> None:
        """Records that the caller has read something newer than the batch, so a missing result may exist by now."""
        self._scan_end = 0.0

    def backlog(self) -> float:
        """Estimates the seconds that the unfinished tasks of the batch need. A caller that polls sooner gets tiny batches."""
        return self._missing * _TASK_TIME if monotonic() - self._fetched < _MAX_AGE else 0.0

    def get(self, task_id: str, is_final: Callable[[str | bytes], bool]) -> str | bytes | None:
        """Returns a task's stored result, or None. A prefetched result is used only if it is final."""
        now = monotonic()
        state = self._batch.get(task_id) if now - self._fetched < _MAX_AGE else None
        in_group = self._unread.get(task_id)
        others = self._neighbours(task_id) if state is None or in_group else []
        self.discard(task_id)
        if state and (value := self._store.value_of(state)) and is_final(value):
            return value
        if state == {} and in_group and now < self._scan_end:
            return None  # before Celery waits for a chord, it checks each member of the header for a failure
        self.end_scan()
        return self._fetch(task_id, others) if others else self._store.get(self._key_of(task_id))

    def drop_missing(self) -> None:
        """Makes the next read of a task that had no result fetch a new batch."""
        self._batch = {task_id: state for task_id, state in self._batch.copy().items() if state}

    def _neighbours(self, task_id: str) -> list[str]:
        """Returns the tasks that were published next. There are none unless the caller reads roughly in order."""
        try:
            oldest = list(islice(self._unread, _BATCH))
        except RuntimeError:  # a finalizer released an ID meanwhile
            return []
        return oldest[oldest.index(task_id) + 1 :] if task_id in oldest else []

    def _fetch(self, task_id: str, others: list[str]) -> str | bytes | None:
        own, *states = self._store.read_some([self._key_of(each) for each in (task_id, *others)])
        self._batch, self._missing, self._fetched = dict(zip(others, states)), states.count({}), monotonic()
        self._scan_end = self._fetched + _SCAN_TIME
        for each, state in zip(others, states):
            if state:  # a result that the caller never reads must not be fetched again and again
                self._unread.pop(each, None)
        return self._store.value_of(own)
