"""The answers and asks of a method or durable function. They are sent when its changes commit."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .. import _tagging
from .._durable import _pool_jobs, _scope
from .._durable._transaction import MAX_VALUE, Request, Transaction, size_of
from .._transport import _client, _encoding
from .._values import _edition
from ..errors import Refused

# These limits are those of package messages, in bytes.
MAX_EVENT_NAME = 80
MAX_QUESTION = 256 << 10
_MAX_REASON = 4096


def transaction(network: _client.Network | None = None) -> Transaction | None:
    """Returns the running method or durable function, if its answers to a network commit with it."""
    if (running := _scope.current.get()) is None:
        _pool_jobs.check_send()
    return running if getattr(running, "commits_answers", False) and (network is None or network is _client.current()) else None


def forbid_in_old_round(what: str) -> None:
    """Raises in a durable function whose journal cannot record answers."""
    if (running := _scope.current.get()) is not None and running.durable:
        raise Refused(f"upgrade required: {what} works only in a call that has started, or continued as new, after all nodes were upgraded")


def check_event(name: object) -> None:
    if not isinstance(name, str) or not 0 < len(name.encode()) <= MAX_EVENT_NAME:
        raise Refused(f"an event's name must be a string of 1 to {MAX_EVENT_NAME} bytes, not {name!r}")


def encode(value: Any, what: str, limit: int = MAX_VALUE) -> str:
    """Returns the JSON of a value that a transaction sends."""
    request: dict[str, Any] = {}
    text = _encoding.encode(value, what, request, edition=_edition.own)
    if _encoding.UPLOADS in request:
        text = request[_encoding.UPLOADS].complete(None, {}, text)[1]
    if (size := size_of(text)) > limit:
        raise Refused(f"{what} is too large: {size} bytes of JSON (limit {limit})")
    return text


def add(running: Transaction, kind: str, to: str | Request, event: str, value: Any, options: Mapping[str, Any]) -> Request:
    """Adds an answer to a transaction. `to` is a call's ID, a socket's name or the request for a child."""
    check_event(event)
    if not isinstance(reason := options.get("refusal", ""), str) or size_of(reason) > _MAX_REASON:
        raise Refused(f"the reason must be a string of at most {_MAX_REASON} bytes")
    fields = {"kind": kind, "event": event, **{name: option for name, option in options.items() if option or name == "refusal"}}
    if kind == "ask":
        fields.update(_tagging.differences())
    args = "[{}]" if "refusal" in options else f"[{encode(value, 'the answer')},{{}}]"
    return running.answer({**fields, "target": to}, args, None) if isinstance(to, str) else running.answer(fields, args, to)
