"""Publishes in testing.local. Each matching subscriber gets an ordinary call, whose parent is the message."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from ..errors import Refused
from ._local_calls import Scheduler
from ._payloads import Json, request_for
from ._policies import key_in
from ._records import LocalCall

_MAX_ACTOR_ID = 256  # bytes


def send(scheduler: Scheduler, request: Mapping[str, Any]) -> None:
    """Publishes a request of Tasks/Publish, and runs its subscribers."""
    with scheduler.answering():
        _publish(scheduler, request, json.loads(request["data"]), len(scheduler._running), None)


def commit(scheduler: Scheduler, sender: LocalCall, request: Json) -> None:
    """Publishes the message of a method or turn."""
    fields = {"queue": request["target"], "routingKey": request.get("routing_key", ""), "optional": request.get("optional", False)}
    _publish(scheduler, {**fields, **sender.tags.inherited(request.get("run_tags", ()))}, request["args"][0], sender.depth, sender)


def _publish(scheduler: Scheduler, request: Mapping[str, Any], value: Any, depth: int, sender: LocalCall | None) -> None:
    message = scheduler.new_call({**request, "socket": request["queue"]}, depth, sender)
    subscribers = scheduler.topics.subscribers(request["queue"], request["routingKey"])
    if not subscribers and not request["optional"]:
        _bury(scheduler, message, "unpublished", "no subscriber matches the message")
    for socket, subscription in subscribers.items():
        _deliver(scheduler, message, socket, subscription.get("actor", ""), value)


def _deliver(scheduler: Scheduler, message: LocalCall, socket: str, field: str, value: Any) -> None:
    def reject(kind: str, reason: str) -> None:
        _bury(scheduler, scheduler.new_call({"socket": socket}, message.depth, message), kind, reason)

    actor = _actor_in(value, field) if field else None
    if field and actor is None:
        reject("dead_letter", f"the message names no actor: its field {field} must be an integer, or a string of up to {_MAX_ACTOR_ID} bytes")
        return
    try:
        call = scheduler._create({**request_for(socket, [actor, value] if field else [value], {}), **message.tags.inherited()}, message.depth, message)
    except Refused as error:
        reject("bad_value", str(error))
    else:
        scheduler.send(call)


def _actor_in(value: Any, field: str) -> str | None:
    try:
        actor = key_in(value, field)
    except (TypeError, LookupError):
        return None
    return str(actor) if type(actor) in (str, int) and len(str(actor).encode()) <= _MAX_ACTOR_ID else None


def _bury(scheduler: Scheduler, call: LocalCall, kind: str, reason: str) -> None:
    call.outcome = {"id": call.id, "name": call.socket, "state": "failed", "error": {"type": kind, "message": reason}}
    scheduler.bury(call)
