"""Reads, which run an actor's read-only method without storing a call."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Mapping
from typing import Any

from .. import _worker
from .._background import _mux
from .._background._outbox import fields_of, trace_of
from .._durable import _scope
from .._transport import _client
from .._transport._client import Here, Network, Request
from .._transport._encoding import UPLOADS
from ..errors import NotFound, Refused, Timeout
from ..result import Result
from . import _dispatch

_WARNING_INTERVAL = 10.0  # seconds
_next_warning = 0.0


def check(options: Mapping[str, Any], policy: Mapping[str, Any]) -> None:
    """Raises if the running code may not read, or if a socket has an option that needs a stored call."""
    if (running := _scope.current.get()) is not None and running.durable:
        raise Refused("a @durable function cannot read an actor; call read() in a step, or use `await method.submit(…)`")
    if running is not None and getattr(running, "live", None):
        running.before_request()
    if given := [name for name, value in options.items() if value and name != "tracking"] + list(policy):
        raise _invalid(f"a read cannot have the option {given[0].replace('notBefore', 'at')}, because it is not stored; remove the option, or use run()")


def not_read_only(socket: str) -> Refused:
    return _invalid(f"read socket {socket}: the function is not a read-only method of an actor; add @readonly, or use run()")


def _invalid(message: str) -> Refused:
    error = Refused(message)
    error._kind = "INVALID"
    return error


def read(request: dict[str, Any], data: str | None) -> Result[Any]:
    """Sends a read from this thread. The Result has its outcome, unless the read has become a call."""
    network = _client.current()
    if UPLOADS in request:
        with _dispatch._uploaded(network, request, data) as final:
            return read(*final)
    parent, _ = _dispatch._add_context(request, is_read=True)
    if isinstance(network, Here):
        return _dispatch._result_of(network, network.ask(_client.READ, request if data is None else {**request, "data": data}))
    with _worker.lent_cpu(blocks=True):
        try:
            call = _request(network, _client.READ, request, data, parent).run()
        except Timeout:  # the method takes longer than one request
            _check_read_only(request["socket"], _listing(network, request["socket"]).run())
            call = _request(network, "Tasks/Run", request, data, parent).run()
    _warn_if_queued(request["socket"], call)
    return _dispatch._result_of(network, call)


async def aread(request: dict[str, Any], data: str | None) -> Result[Any]:
    """Like read(), but the I/O thread sends the requests."""
    network, mux = _client.current(), _mux.current()
    if isinstance(network, Here):
        return read(request, data)
    if uploads := request.pop(UPLOADS, None):
        try:
            return await aread(*await asyncio.to_thread(uploads.complete, network, request, data))
        finally:
            mux.call_back(uploads.delete)
    parent, _ = _dispatch._add_context(request, is_read=True)
    with _worker.lent_cpu():
        try:
            call = await mux.exchange(_request(network, _client.READ, request, data, parent))
        except Timeout:  # the method takes longer than one request
            _check_read_only(request["socket"], await mux.exchange(_listing(network, request["socket"])))
            call = await mux.exchange(_request(network, "Tasks/Run", request, data, parent))
    _warn_if_queued(request["socket"], call)
    return _dispatch._result_of(network, call)


def _warn_if_queued(socket: str, call: Mapping[str, Any]) -> None:
    """Logs why a read that has become a call has not started, unless it has done so recently."""
    global _next_warning
    if call.get("state") != "queued" or not call.get("waiting") or time.monotonic() < _next_warning:
        return
    import logging  # slow to import

    _next_warning = time.monotonic() + _WARNING_INTERVAL
    with contextlib.suppress(Exception):  # a log handler must not fail the read
        logging.getLogger("elasticcode").warning("the read of %s is waiting: %s", socket, call["waiting"])


def _request(network: Network, method: str, request: Mapping[str, Any], data: str | None, parent: str) -> Request:
    fields = fields_of(request, "" if method == _client.READ else _client.new_key(), data)
    fields["timeout"] = int(1000 * _client.POLL_TIMEOUT)
    return Request(network, method, fields, wait=_client.POLL_TIMEOUT, parent=parent, trace=trace_of(request))


def _listing(network: Network, socket: str) -> Request:
    """Returns a request for a socket's kind. Unlike Objects/Get, it needs only the permission to run the socket."""
    return Request(network, "Objects/List", {"kind": "KIND_SOCKET", "filter": f"name={socket}", "rows": 1000})


def _check_read_only(socket: str, listing: Mapping[str, Any]) -> None:
    """Keeps the call that replaces a read from changing an actor."""
    found = next((each for each in listing.get("objects", ()) if each["name"] == socket), None)
    if found is None:
        raise NotFound(f"read socket {socket}: not found, or you do not have permission to see it")
    if found["socket"].get("kind") != "FUNCTION_READONLY_METHOD":
        raise not_read_only(socket)
