"""The ways to send a call: pipelined, durable on return, or blocking until its end."""

from __future__ import annotations

import asyncio
import contextlib
import os
import sys
import threading
import time
from collections.abc import Iterator, Mapping
from functools import partial
from typing import Any, Callable

from .. import _tagging, _worker
from .._background import _mux
from .._background._group import Group
from .._background._loop import as_flow_error
from .._background._outbox import WAITS_FOR_ROOM, Lane, fields_of, size_of, trace_of
from .._durable import _pool_jobs, _scope
from .._transport import _client, _expected, _keywords
from .._transport._client import Here, Network, Request
from .._transport._encoding import UPLOADS
from ..errors import FlowError, Full, NotFound, Unreachable
from ..result import Result
from . import _children

ENQUEUE_TIMEOUT = 5.0  # seconds
_MAX_TRACE_HEADERS = 4096  # bytes; a proxy may reject longer headers, and with them the call


def submit(request: dict[str, Any], data: str | None, *, force: bool = False) -> Result[Any]:
    """Queues a call or a workflow. If the process might end before it is sent, it waits instead, unless force is set."""
    if (transaction := _scope.current.get()) is not None:
        return _children.submit(transaction, request, data)
    network, (parent, owner) = _client.current(), _add_context(request)
    if isinstance(network, Here):
        return _run_here(network, request, data)
    if "positional" in request and "key" not in request and UPLOADS not in request:
        data = _keywords.pack(request)
    size = _size(request) + (0 if data is None else size_of(data))
    if UPLOADS in request:
        return _submit_with_uploads(network, request, data, size, parent, owner, force)
    queued = _mux.current().submit(network, request, data, size, parent, owner, force=force)
    if queued is None:
        return _enqueue(network, request, data, parent, _client.RETRY_TIMEOUT)
    return Result._of(*queued)


def _submit_with_uploads(network: Network, request: dict[str, Any], data: str | None, size: int, parent: str, owner: str, force: bool) -> Result[Any]:
    """Queues a call with new blobs. On an event loop, the call waits in the outbox while a thread uploads them."""
    uploads, mux, loop = request[UPLOADS], _mux.current(), asyncio._get_running_loop()
    if loop is None:
        request, data = uploads.complete(network, request, data)
    for content in uploads.contents:
        content.detach()
    queued = mux.submit(network, request, data, size, parent, owner, force=force)
    if queued is None:
        return _enqueue(network, request, data, parent, _client.RETRY_TIMEOUT)
    group = queued[0]

    def upload() -> None:
        try:
            mux.uploaded(group, uploads.complete(network, request, data))
        except Exception as error:
            mux.uploaded(group, as_flow_error(error))

    def delete(_: FlowError | None) -> None:
        if not group.forked:
            mux.call_back(uploads.delete)

    if loop is not None:
        try:
            loop.run_in_executor(None, upload)
        except RuntimeError:  # the loop is shutting down
            upload()
    if not mux.listen(group, 0, delete, ended=False):
        delete(None)
    return Result._of(*queued)


@contextlib.contextmanager
def _uploaded(network: Network, request: Mapping[str, Any], data: str | None) -> Iterator[tuple[dict[str, Any], str | None]]:
    """Yields a request's final fields and data. Its new blobs are stored until the context exits."""
    fields = dict(request)
    uploads = fields.pop(UPLOADS)
    try:
        yield uploads.complete(network, fields, data) if uploads.contents else (fields, data)
    finally:
        uploads.delete()


def submit_all(request: dict[str, Any], data: list[str]) -> list[Result[Any]]:
    """Queues calls that differ only in their data, for a caller that waits for their results."""
    network, (parent, owner), mux = _client.current(), _add_context(request), _mux.current()
    if isinstance(network, Here):
        return [_run_here(network, request, text) for text in data]
    results: list[Result[Any]] = []
    for text in data:
        queued = mux.submit(network, request, text, size_of(text), parent, owner, force=True)
        assert queued is not None
        results.append(Result._of(*queued))
    return results


def enqueue(request: dict[str, Any], data: str | None, timeout: float, waits_for_room: bool = False) -> Result[Any]:
    """Sends a call or a workflow from this thread, and returns once it is durable."""
    if (transaction := _scope.current.get()) is not None:
        return _children.submit(transaction, request, data)
    network, (parent, _) = _client.current(), _add_context(request)
    if isinstance(network, Here):
        return _run_here(network, request, data)
    if waits_for_room:
        request[WAITS_FOR_ROOM] = True
    return _enqueue(network, request, data, parent, timeout)


def _enqueue(network: Network, request: Mapping[str, Any], data: str | None, parent: str, timeout: float) -> Result[Any]:
    if UPLOADS in request:
        with _uploaded(network, request, data) as final:
            return _enqueue(network, *final, parent, timeout)
    deadline, key, mux = time.monotonic() + timeout, request.get("key") or _client.new_key(), _mux.current()
    for lane, group, index in mux.unsent(threading.get_ident()):
        if not mux.wait_unless_parked(group, index, deadline - time.monotonic()):
            raise _held_back(lane, key, timeout)
    try:
        if mux.has_parked(network, request.get("socket", "")):
            return _send_behind_parked(network, request, data, parent, deadline - time.monotonic())
        response = _send(request, key, data, lambda fields: Request(network, "Tasks/Submit", fields, deadline=deadline, limit=timeout, parent=parent, trace=trace_of(request)))
    except NotFound as error:
        return _enqueue_expected(network, {**request, "key": key}, data, parent, timeout, error)
    return Result(response["id"], network=network)


def _send_behind_parked(network: Network, request: Mapping[str, Any], data: str | None, parent: str, timeout: float, blocking: bool = False) -> Result[Any]:
    """Sends a call through the outbox, where it waits only if earlier calls to its own shard are parked."""
    mux = _mux.current()
    group = mux.enqueue(network, request, data, _size(request) + size_of(data or ""), parent, "", timeout, blocking=blocking)
    if (error := _wait_durable(mux, group)) is not None:
        raise error
    return Result._of(group, 0)


def _wait_durable(mux: _mux.Mux, group: Group) -> FlowError | None:
    """Waits for a group from Mux.enqueue(), and returns its error."""
    try:
        while (left := mux.time_left(group)) > 0:
            mux.wait_accepted(group, 0, min(left, _client.POLL_TIMEOUT))
    finally:
        error = mux.finish(group)
    return error


def _enqueue_expected(network: Network, request: Mapping[str, Any], data: str | None, parent: str, timeout: float, missing: NotFound) -> Result[Any]:
    """Resends a call whose socket is missing, if it can wait for its code. Otherwise it raises missing."""
    return _enqueue(network, {**request, "socket": _expected.socket_id(request.get("socket"), network, missing, timeout)}, data, parent, timeout)


def _send(request: Mapping[str, Any], key: str, data: str | None, build: Callable[[dict[str, Any]], Request]) -> dict[str, Any]:
    """Sends one call from this thread."""
    sent = build(fields_of(request, key, data))
    sent.waits_for_room, sent.new_keys = WAITS_FOR_ROOM in request, 0 if request.get("key") else _client.MAX_NEW_KEYS
    return sent.run()


async def aenqueue(request: dict[str, Any], data: str | None, timeout: float, waits_for_room: bool = False) -> Result[Any]:
    """Like enqueue(), but the call goes through the outbox, where concurrent calls share requests."""
    if (transaction := _scope.current.get()) is not None:
        return _children.submit(transaction, request, data)
    if uploads := request.pop(UPLOADS, None):
        try:
            request, data = await asyncio.to_thread(uploads.complete, _client.current(), request, data)
            return await aenqueue(request, data, timeout, waits_for_room)
        finally:
            _mux.current().call_back(uploads.delete)
    if isinstance(_client.current(), Here):
        return enqueue(request, data, timeout)
    if waits_for_room:
        request[WAITS_FOR_ROOM] = True
    mux = _mux.current()
    group, accepted = _queue_awaited(request, data, timeout), mux.future()
    try:
        mux.listen(group, 0, accepted, ended=False)
        while (left := mux.time_left(group)) > 0:
            await asyncio.wait([accepted], timeout=min(left, _client.POLL_TIMEOUT))
    finally:
        accepted.cancel()
        mux.unlisten(group, 0, accepted)
        error = mux.finish(group)
    if isinstance(error, NotFound) and _expected.applies(request.get("socket")):
        return await asyncio.to_thread(_enqueue_expected, _client.current(), request, data, group.parent, timeout, error)
    if error is not None:
        raise error
    return Result._of(group, 0)


def begin_enqueue(request: dict[str, Any], data: str | None, timeout: float) -> Callable[[], object]:
    """Starts to enqueue a call without uploads, and returns a function that waits until it is durable, or raises."""
    if _scope.current.get() is not None or isinstance(_client.current(), Here):
        return partial(enqueue, request, data, timeout)
    mux, group = _mux.current(), _queue_awaited(request, data, timeout)

    def wait() -> None:
        error = _wait_durable(mux, group)
        if isinstance(error, NotFound):
            _enqueue_expected(_client.current(), request, data, group.parent, min(timeout, _client.RETRY_TIMEOUT), error)
        elif error is not None:
            raise error

    return wait


def _queue_awaited(request: dict[str, Any], data: str | None, timeout: float) -> Group:
    """Queues a call whose caller waits until it is durable. It has its own key, so that the caller can resend it."""
    parent, owner = _add_context(request)
    return _mux.current().enqueue(_client.current(), request, data, _size(request) + size_of(data or ""), parent, owner, timeout)


def run(request: dict[str, Any], data: str | None) -> Result[Any]:
    """Sends a call from this thread, and waits briefly for its end. The Result of a quick call has its outcome."""
    if UPLOADS in request:
        with _uploaded(_client.current(), request, data) as final:
            return run(*final)
    network, (parent, _), mux = _client.current(), _add_context(request), _mux.current()
    if isinstance(network, Here):
        return _run_here(network, {**request, "blocking": True}, data)
    for _, group, index in mux.unsent(threading.get_ident()):
        mux.wait_unless_parked(group, index)
    if mux.has_parked(network, request.get("socket", "")):
        return _send_behind_parked(network, request, data, parent, _client.RETRY_TIMEOUT, blocking=True)
    # A slow call returns its id after a second, so that Ctrl-C can name it and a notebook can show it.
    wait = 1.0 + (_size(request) + len(data or "")) // (1 << 20)
    key, request["timeout"] = request.get("key") or _client.new_key(), int(wait * 1000)
    with _worker.lent_cpu(blocks=True):
        call = _send(request, key, data, lambda fields: Request(network, "Tasks/Run", fields, wait=wait, parent=parent, trace=trace_of(request)))
    return _result_of(network, call)


def _held_back(lane: Lane, key: str, timeout: float) -> FlowError:
    message = f"the call was not sent, because this thread's earlier calls to {lane.name or 'workflows'} are not durable after {timeout:g} s: {lane.error or 'timed out'}"
    if isinstance(lane.error, Full):
        return Full(message)
    error = Unreachable(message)
    error.key = key
    return error


def _run_here(network: Here, request: Mapping[str, Any], data: str | None) -> Result[Any]:
    if UPLOADS in request:
        with _uploaded(network, request, data) as final:
            return _run_here(network, *final)
    return _result_of(network, network.call(request if data is None else {**request, "data": data}))


def _result_of(network: Network, call: Mapping[str, Any]) -> Result[Any]:
    group = Group(network, call["id"])
    if Result._is_outcome(call):
        group.outcomes[0] = call
    return Result._of(group, 0)


def _size(request: Mapping[str, Any]) -> int:
    """Estimates the bytes of a request without its data."""
    if "workflow" in request:
        return size_of(request["workflow"])
    return sum(map(size_of, (*request["positional"], *request["named"].values()))) if "positional" in request else 0


def _add_context(request: dict[str, Any], *, is_read: bool = False) -> tuple[str, str]:
    """Adds the current run, run tags and trace to a request. Returns the calling function's call id, and the owner for flush()."""
    if not is_read:
        _pool_jobs.check_send()
    parent = owner = ""
    if run := os.environ.get("FLOW_TRACKING"):
        owner = _mux.owner()
        if "tracking" not in request:
            request["tracking"], parent = run, os.environ.get("FLOW_CALL", "")
    _tagging.add_to(request)
    trace, state = _trace_context()
    if trace:
        request["traceparent"] = trace
        if state and len(text := trace + state) <= _MAX_TRACE_HEADERS and text.isascii() and text.isprintable():
            request["tracestate"] = state
    return parent, owner


def _trace_context() -> tuple[str, str]:
    """Returns the traceparent and tracestate of OpenTelemetry if the program has loaded it, or else of the running call."""
    propagate: Any = sys.modules.get("opentelemetry.propagate")
    if propagate is None and "opentelemetry.sdk.trace" in sys.modules:  # the SDK does not import that module
        from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

        propagate = TraceContextTextMapPropagator()
    if propagate is not None:
        carrier: dict[str, str] = {}
        propagate.inject(carrier)
        if "traceparent" in carrier:
            return carrier["traceparent"], carrier.get("tracestate", "")
    trace = os.environ.get("TRACEPARENT", "")
    return trace, trace and os.environ.get("TRACESTATE", "")
