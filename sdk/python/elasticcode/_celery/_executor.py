"""Runs one Celery message in a worker process, with Celery's own request and tracer."""

from __future__ import annotations

import faulthandler
import os
import signal
import time
from collections.abc import Mapping
from typing import Any, Callable, NoReturn

from billiard.einfo import ExceptionInfo
from celery import exceptions, signals
from celery.utils.imports import symbol_by_name
from celery.worker import state
from kombu.serialization import prepare_accept_content
from kombu.utils import json

from ..call import this_call
from . import _messages

_KILL_DELAY = 5.0  # seconds after the hard time limit at which a task that has not stopped ends its process
_STDERR = 2


class _HardLimit(BaseException):
    """Unwinds a task at its hard time limit. `except Exception` does not catch it."""


class Executor:
    """The sender of Celery's worker signals, and the pool that a request runs on."""

    pool_cls, concurrency = "solo", 1

    def __init__(self, app: Any, hostname: str, prefix: str) -> None:
        self.app, self.hostname, self._prefix = app, hostname, prefix
        self._channel = app.connection_for_read().default_channel
        self._error: BaseException | None = None  # of the running request
        self._result: Any = None

    def run(self, message: dict[str, Any]) -> Any:
        """Returns the representation of the task's result, or raises its exception."""
        message["headers"] = json.loads(json.dumps(message["headers"]))  # restores dates and other tagged values
        if repeated := _messages.is_repeated():
            message["properties"]["delivery_info"]["redelivered"] = True
        request = self._request(message)
        self._error = self._result = None
        if reason := message.get("revoked"):
            terminated = reason == "terminated"
            request._announce_revoked(reason, terminated, signal.SIGTERM if terminated else None, False)
            return "revoked"
        if request.revoked():
            return "expired"
        signals.task_received.send(sender=self, request=request)
        try:
            if repeated and this_call().crashes:
                request.on_accepted(os.getpid(), time.monotonic())
                self._lost(request, "the worker crashed")
            else:
                self._execute(request)
        finally:
            state.task_ready(request)
        if self._error is not None:
            raise self._error
        return self._result

    def _request(self, message: Mapping[str, Any]) -> Any:
        def reject(logger: Any, errors: Any, requeue: bool = False) -> None:
            if requeue:
                message["properties"]["delivery_info"]["redelivered"] = True
                _messages.send(self._prefix, message, _messages.new_key(message["headers"]))
                self._error, self._result = None, "requeued"

        received = self._channel.Message(message, channel=self._channel)
        received.accept = prepare_accept_content(self.app.conf.accept_content)
        task = self.app.tasks[message["headers"]["task"]]
        return symbol_by_name(task.Request)(received, app=self.app, task=task, hostname=self.hostname, on_reject=reject, utc=self.app.uses_utc_timezone())

    def _execute(self, request: Any) -> None:
        try:
            request.execute_using_pool(self)
        except exceptions.TaskRevokedError:  # it expired just now
            self._result = "expired"
        except _HardLimit as limit:
            self._error = exceptions.TimeLimitExceeded(*limit.args)
            request.on_timeout(False, *limit.args)
        except exceptions.Reject as error:
            self._error = error
            request.on_failure(ExceptionInfo())
        except (SystemExit, KeyboardInterrupt, MemoryError) as error:
            if isinstance(error, SystemExit) and error.code == 128 + signal.SIGTERM:
                raise  # the node stops this attempt
            self._lost(request, f"the task raised {error!r}")

    def _lost(self, request: Any, reason: str) -> None:
        """Lets Celery decide whether a task that ended its process fails or is requeued."""
        try:
            raise exceptions.WorkerLostError(f"Worker exited prematurely: {reason}.")
        except exceptions.WorkerLostError as error:
            self._error = error
            request.on_failure(ExceptionInfo())

    def apply_async(
        self,
        target: Callable[..., Any],
        args: tuple[Any, ...],
        accept_callback: Callable[..., None],
        timeout_callback: Callable[..., None],
        callback: Callable[..., None],
        soft_timeout: float | None = None,
        timeout: float | None = None,
        **_: Any,
    ) -> None:
        """Runs a tracer on this thread. Request.execute_using_pool calls it."""
        accept_callback(os.getpid(), time.monotonic())
        if soft_timeout or timeout:
            with _TimeLimits(soft_timeout, timeout, timeout_callback):
                outcome = target(*args)
        else:
            outcome = target(*args)
        failed, value, _runtime = outcome
        error = getattr(value.exception, "exc", value.exception) if failed else None
        if isinstance(error, (exceptions.Retry, exceptions.Ignore)):
            self._result = str(error) if isinstance(error, exceptions.Retry) else "ignored"
        elif failed:
            self._error = error
        else:
            self._result = value
        callback(outcome)


class _TimeLimits:
    """Raises SoftTimeLimitExceeded and then _HardLimit in the running task."""

    def __init__(self, soft: float | None, hard: float | None, on_timeout: Callable[..., None]) -> None:
        self._soft = soft if soft and (not hard or soft < hard) else None
        self._hard, self._on_timeout = hard, on_timeout

    def __enter__(self) -> None:
        self._previous = signal.signal(signal.SIGALRM, self._expire)
        signal.setitimer(signal.ITIMER_REAL, self._soft or self._hard or 0)
        if self._hard:  # this timer also works in C code that holds the interpreter's lock
            faulthandler.dump_traceback_later(self._hard + _KILL_DELAY, exit=True, file=_STDERR)

    def __exit__(self, *_: object) -> None:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, self._previous)
        if self._hard:
            faulthandler.cancel_dump_traceback_later()

    def _expire(self, *_: object) -> NoReturn:
        soft, self._soft = self._soft, None
        if not soft:
            raise _HardLimit(self._hard)
        if self._hard:
            signal.setitimer(signal.ITIMER_REAL, self._hard - soft)
        self._on_timeout(True, soft)
        raise exceptions.SoftTimeLimitExceeded
