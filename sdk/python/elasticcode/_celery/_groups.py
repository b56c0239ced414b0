"""Publishes the messages of a Celery group together. Its apply_async() returns when all of them are durable."""

from __future__ import annotations

import contextlib
import functools
import threading
from collections import deque
from collections.abc import Mapping
from contextvars import Context, ContextVar, copy_context
from typing import Any, Callable

from celery import canvas
from kombu.exceptions import OperationalError

from ..errors import FlowError, Full, Unreachable
from . import _messages

_MAX_UNSENT = 8192  # messages, since a group can be a long generator
# Celery prepares a message about as fast as a node stores one, so messages sent one by one would share few log entries.
_BURST = 64
_MAX_HOLD = 0.05  # seconds, because a generator can pause between tasks, or wait for an earlier one


class _Buffer:
    """The messages of a group that may not be durable yet."""

    def __init__(self, attempts: float) -> None:
        self._attempts = attempts
        self._held: deque[tuple[Context, str, Mapping[str, Any], str]] = deque()
        self._waits: deque[Callable[[], None]] = deque()
        self._lock = threading.Lock()  # keeps the messages in order while the timer's thread releases them
        self._timer: threading.Timer | None = None

    def add(self, prefix: str, message: Mapping[str, Any], key: str) -> None:
        self._held.append((copy_context(), prefix, message, key))  # a generator can give each task other run tags
        if len(self._held) >= _BURST:
            self.release()
        elif self._timer is None:
            self._timer = timer = threading.Timer(_MAX_HOLD, copy_context().run, (self._release_late,))
            with contextlib.suppress(RuntimeError):  # no thread can start while the interpreter exits
                timer.start()
        if len(self._waits) > _MAX_UNSENT:
            self.wait(keep=_MAX_UNSENT // 2)

    def release(self) -> None:
        """Starts to send the messages that are held."""
        with self._lock:
            while self._held:
                context, prefix, message, key = self._held[0]
                self._waits.append(context.run(_messages.begin_send, prefix, message, key, self._attempts))
                self._held.popleft()

    def _release_late(self) -> None:
        self._timer = None
        with contextlib.suppress(Exception):  # the message stays, so the caller's thread gets the error
            self.release()

    def close(self) -> None:
        """Sends the remaining messages, and waits for all of them."""
        if timer := self._timer:
            timer.cancel()
        try:
            self.release()
        finally:
            self.wait()

    def wait(self, keep: int = 0) -> None:
        """Waits for all but the newest messages, and raises the first error as Celery would."""
        first = None
        while len(self._waits) > keep:
            try:
                self._waits.popleft()()
            except FlowError as error:
                first = first or error
        if isinstance(first, (Unreachable, Full)):
            raise OperationalError(str(first)) from first
        if first is not None:
            raise first


_buffer: ContextVar[_Buffer | None] = ContextVar("buffer", default=None)


def send(prefix: str, message: Mapping[str, Any], key: str) -> None:
    """Sends a message. It returns before the message is durable only while a group is being published."""
    if (buffer := _buffer.get()) is None:
        _messages.send(prefix, message, key)
    else:
        buffer.add(prefix, message, key)


def _attempts(conf: Any, options: Mapping[str, Any]) -> float:
    """Returns how often Celery would try to publish a message."""
    if not (conf.task_publish_retry if options.get("retry") is None else options["retry"]):
        return 1
    retries = {**(conf.task_publish_retry_policy or {}), **(options.get("retry_policy") or {})}.get("max_retries")
    return float("inf") if retries is None else 1 + float(retries)


def install() -> None:
    """Wraps group.apply_async(), which chords use too. It changes nothing for other transports."""
    apply_async = canvas.group.apply_async

    @functools.wraps(apply_async)
    def buffered(self: Any, *args: Any, **options: Any) -> Any:
        if self.app.conf.task_always_eager:  # the tasks run here, and expect their own messages to be durable
            return apply_async(self, *args, **options)
        buffer = _Buffer(_attempts(self.app.conf, {**self.options, **options}))
        if outer := _buffer.get():  # its messages come first
            outer.release()
        token = _buffer.set(buffer)
        try:
            return apply_async(self, *args, **options)
        finally:
            _buffer.reset(token)
            buffer.close()

    canvas.group.apply_async = buffered
