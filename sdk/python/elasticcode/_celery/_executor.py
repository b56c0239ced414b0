"""Runs one Celery message in a worker process, with Celery's own request and tracer."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Mapping
from typing import Any, Callable

from billiard.einfo import ExceptionInfo
from celery import exceptions, signals
from celery.utils.imports import symbol_by_name
from celery.worker import state
from kombu.serialization import prepare_accept_content
from kombu.utils import json

from .. import _worker
from .._durable._snoozes import snooze_in
from ..call import Call, this_call
from ..errors import Refused, Snooze, Unreachable
from . import _cancellation, _canvas, _messages
from ._time_limits import HardLimit, TimeLimits, caused_crash

_OUTAGE_DELAY = 10  # seconds between a task's checks for its revocation, while the network cannot answer them


def _is_revoked(task_id: str) -> bool:
    """Snoozes the call during an outage. A failure would lose the task, because Celery has not seen it yet."""
    try:
        return _cancellation.is_revoked(task_id)
    except Unreachable as error:
        raise Snooze(f"cannot check whether the task was revoked: {error}", after=_OUTAGE_DELAY) from error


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
        if message.get("skip"):
            return "skipped"
        message["headers"] = json.loads(json.dumps(message["headers"]))  # restores dates and other tagged values
        if repeated := _messages.is_repeated():
            message["properties"]["delivery_info"]["redelivered"] = True
        request = self._request(message)
        _canvas.inherit(message, request._context)
        self._error = self._result = None
        if failure := message.get("failed"):
            self._error = exceptions.WorkerLostError(failure)
            request.task.backend.mark_as_failure(request.id, self._error, request=request._context, store_result=request.store_errors)
            raise self._error
        is_retry = message["headers"].get("retries") or message["properties"]["delivery_info"].get("redelivered")
        may_be_revoked = is_retry or message.get(_canvas.FOLLOWS)
        if reason := message.get("revoked") or (may_be_revoked and _is_revoked(request.id) and "revoked"):
            terminated = reason == "terminated"
            request._announce_revoked(reason, terminated, signal.SIGTERM if terminated else None, False)
            return "revoked"
        if request.revoked():
            return "expired"
        signals.task_received.send(sender=self, request=request)
        try:
            if repeated and ((call := this_call()).crashes or call.retries):
                self._report_earlier_attempt(request, call)
            else:
                self._execute(request)
        finally:
            state.task_ready(request)
        if self._error is not None:
            if snooze_in(self._error) is not None:  # Celery has recorded a failure, and has called the errbacks
                raise Refused("a Celery task cannot snooze; use self.retry(countdown=…)") from self._error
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
        except HardLimit as limit:
            _worker.retire()  # only the end of the process stops the task's threads and child processes
            self._timed_out(request, *limit.args)
        except exceptions.Reject as error:
            self._error = error
            request.on_failure(ExceptionInfo())
        except (SystemExit, KeyboardInterrupt, MemoryError) as error:
            if isinstance(error, SystemExit) and error.code == 128 + signal.SIGTERM:
                raise  # the node stops this attempt
            _worker.retire()
            self._lost(request, f"the task raised {error!r}")

    def _report_earlier_attempt(self, request: Any, call: Call) -> None:
        """Records the outcome of an attempt that crashed, or that exceeded a limit of the processor."""
        request.on_accepted(os.getpid(), time.monotonic())
        note = next((event.get("note", "") for event in reversed(call._info().get("events", ())) if event["name"] == "retry"), "")
        if call.retries:
            kind, _, message = note.partition(": ")[2].partition(": ")  # the note is "in DELAY: TYPE: MESSAGE"
            (self._timed_out if kind in ("timeout", "cputime") else self._lost)(request, message)
        elif caused_crash(note):
            self._timed_out(request, request.time_limits[0] or request.task.time_limit)
        else:
            self._lost(request, "the worker crashed")

    def _timed_out(self, request: Any, limit: object) -> None:
        """Records a hard time limit, and sends task_failure once. Only recent versions of Celery send it in on_timeout()."""
        signalled = []

        def note(task_id: str = "", **_: Any) -> None:
            signalled.append(task_id)

        signals.task_failure.connect(note)
        try:
            raise exceptions.TimeLimitExceeded(limit)
        except exceptions.TimeLimitExceeded as error:
            self._error, info = error, ExceptionInfo()
            request.on_timeout(False, limit)
            if request.id not in signalled:
                signals.task_failure.send(sender=request.task, task_id=request.id, exception=error, args=request.args, kwargs=request.kwargs, traceback=info.traceback, einfo=info)
        finally:
            signals.task_failure.disconnect(note)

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
        if (soft_timeout or timeout) and not _worker.is_debugged():
            with TimeLimits(soft_timeout, timeout, timeout_callback):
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
