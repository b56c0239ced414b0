"""Errors of submitted calls. Each is logged, and kept until the program reads it or flush() raises it."""

from __future__ import annotations

import contextlib
import logging
import sys
import threading
import time
from collections import deque
from typing import Callable

from .._transport._client import warn_full
from ..errors import FlowError, Full
from ._group import Group

_MAX_UNREAD = 10_000  # errors kept for each owner; further ones are only logged
_MAX_OWNERS = 10_000  # an interrupted attempt never collects its errors
_LOG_INTERVAL = 1.0  # seconds between two log lines for one socket
_WRITE_TIMEOUT = 1.0  # seconds to wait for another thread's log lines; its handler may be waiting for this thread

logger = logging.getLogger("elasticcode")


def log(level: int, message: str, *args: object, exc_info: bool | BaseException = False) -> None:
    """Logs a line. A handler that raises or exits must not end a thread that unsent calls depend on."""
    try:
        logger.log(level, message, *args, exc_info=exc_info, stacklevel=2)
    except (Exception, SystemExit) as error:
        with contextlib.suppress(Exception):
            print(f"elasticcode: {message % args} (a log handler raised {error!r})", file=sys.stderr)


class Failures:
    def __init__(self, defer: Callable[[Callable[[], object]], object]) -> None:
        """defer runs a function on another thread. A log handler may wait for the I/O thread, so that must not log."""
        self._defer = defer
        self._lines: deque[tuple[str, tuple[object, ...]]] = deque()  # due, but not written yet
        self._writing = threading.RLock()
        self.repeats: dict[str, tuple[int, str, FlowError]] = {}  # by target: calls not logged yet, and the last key and error
        self._logged: dict[str, float] = {}  # by target: when its last line was logged
        self._unread: dict[str, deque[FlowError]] = {}  # by owner
        self._lock = threading.RLock()

    def add(self, group: Group, error: FlowError) -> None:
        """Records that a group was not accepted."""
        target = f"socket {group.request['socket']}" if "socket" in group.request else "a workflow"
        with self._lock:
            unread = self._unread.setdefault(group.owner, deque())
            while unread and unread[0]._seen:
                unread.popleft()
            if len(unread) < _MAX_UNREAD:
                unread.append(error)
            if len(self._unread) > _MAX_OWNERS:
                del self._unread[next(owner for owner in self._unread if owner)]
            self.repeats[target] = group.count + self.repeats.get(target, (0,))[0], group.key, error
        self.log()

    def delayed(self, error: Full) -> None:
        """Logs that a limit is delaying calls, on another thread."""
        self._defer(lambda: warn_full(error))

    def log(self, *, everything: bool = False) -> None:
        """Logs the failures of each target whose last line is at least a second old, on another thread.

        With everything, it logs all failures on this thread.
        """
        due = bool(self.repeats) and self._collect(everything)
        if everything:
            self._write()
        elif due:
            self._defer(self._write)

    def _collect(self, everything: bool) -> bool:
        """Queues the lines that are due, and reports whether there were any."""
        now = time.monotonic()
        with self._lock:
            self._logged = {target: at for target, at in self._logged.items() if now - at < _LOG_INTERVAL}
            due = {target: self.repeats.pop(target) for target in list(self.repeats) if everything or target not in self._logged}
            self._logged.update(dict.fromkeys(due, now))
            for target, (calls, key, error) in due.items():
                if calls == 1:
                    self._lines.append(("could not submit a call to %s (key %s): %s", (target, key, error)))
                else:
                    self._lines.append(("could not submit %d calls to %s (last key %s): %s", (calls, target, key, error)))
        return bool(due)

    def _write(self) -> None:
        if not self._writing.acquire(timeout=_WRITE_TIMEOUT):
            return  # the other thread writes all lines
        try:
            while self._lines:
                message, args = self._lines.popleft()
                log(logging.ERROR, message, *args)
        finally:
            self._writing.release()

    def take(self, owner: str, *, forget_others: bool = False) -> FlowError | None:
        """Returns an owner's first unread error, and marks it as read."""
        with self._lock:
            unread = self._unread.pop(owner, None)
            while unread:
                error = unread.popleft()
                if not error._seen:
                    error._seen = True
                    if unread and not forget_others:
                        self._unread[owner] = unread
                    return error
        return None
