"""Revokes and purges tasks, and reports calls that completed without running Celery's code.

Only a worker has the application's errbacks, signal handlers and result backend. So the message of a cancelled call is
sent again with a mark, and the worker that receives it records the outcome instead of running the task.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextvars import copy_context
from typing import Any

from .. import _tagging
from .._durable._call_tags import CallTags
from .._transport import _client
from ..errors import Refused, Unreachable
from . import _messages

_PRIORITY = 10  # above all of Celery's priorities, so that a backlog does not delay the outcome
_MAX_CANCEL = 256  # calls in one request
_REVOKED_TAG = "celery_revoked"
_REMEDY = "restart the nodes that `flowcli network` shows as down"
_FLOW_FAILURES = ("quarantined", "timeout", "deadline", "memory", "cputime")  # the types of failure that no task raised


def revoke(prefix: str, task_id: str, terminate: bool) -> None:
    """Cancels a task's waiting calls and later retries. With `terminate`, it also cancels a running call."""
    network, tags = _client.current(), [_messages.tag("celery_id", task_id)]
    response = network.ask("Tasks/CancelCalls", {"tags": tags, "waitingOnly": not terminate, "reason": "revoked"})
    cancelled = [_with_arguments(call) for call in response.get("calls", ()) if call.get("state") == "cancelled"]
    unfinished = list_latest({"tags": tags, "unfinished": True, "rows": 1, "noTotal": True}).get("calls", ())
    for call in [*map(_with_arguments, unfinished), *filter(_was_running, cancelled)][:1]:
        # The running attempt can still publish a retry. The tag of this empty call records the revocation for it.
        _send(prefix, call, "remember-", {"skip": True}, [_messages.tag(_REVOKED_TAG, task_id)])
    for call in cancelled:
        _send_revoked(prefix, call, terminate)
    for call in response.get("calls", ()):
        if "error" in call and call["error"].get("kind") != "NOT_FOUND":  # retention drops only completed calls
            raise _client.item_error(network, call["error"])


def is_published(task_id: str) -> bool:
    return _latest(_messages.tag("celery_id", task_id)) is not None


def revoke_unpublished(prefix: str, task_id: str, queue: str, task: str) -> None:
    """Records the revocation of a later step of a canvas, in the tag of an empty call. Any deployed task can carry it."""
    message = {"skip": True, "headers": {"task": task, "id": task_id}, "properties": {"delivery_info": {"routing_key": queue}}}
    _messages.send(prefix, message, _client.new_key(), _PRIORITY, [_messages.tag(_REVOKED_TAG, task_id)])


def is_revoked(task_id: str) -> bool:
    """Reports whether a task was revoked while an earlier attempt was running, or before it was published."""
    return _latest(_messages.tag(_REVOKED_TAG, task_id)) is not None


def report_if_ended(prefix: str, task_id: str) -> None:
    """Makes a worker record a task's outcome, if Flow has cancelled or failed the task's latest call."""
    call = _latest(_messages.tag("celery_id", task_id)) or {}
    if call.get("state") in ("cancelled", "expired"):
        _send_revoked(prefix, _with_arguments(call), terminate=True)
    elif call.get("state") == "failed" and call["error"].get("type") in _FLOW_FAILURES:
        _send(prefix, _with_arguments(call), "fail-", {"failed": call["error"].get("message") or call["error"]["type"]})


def purge(socket: str) -> int:
    """Cancels the waiting calls of a socket, and returns their number."""
    network, count, lost = _client.current(), 0, 0
    request = {"socket": socket, "states": ["queued"], "rows": _MAX_CANCEL, "noTotal": True}  # newest first, so new calls cannot prolong it
    while True:
        page = network.ask("Tasks/ListCalls", request)
        lost = lost or _lost_partition(page)
        ids = [call["id"] for call in page.get("calls", ())]
        for call in network.ask("Tasks/CancelCalls", {"ids": ids, "reason": "purged"})["calls"] if ids else ():
            if "error" in call:
                raise _client.item_error(network, call["error"])
            count += call.get("state") == "cancelled"
        if not page.get("nextPageToken"):
            if lost:
                raise Unreachable(f"some tasks may not be purged, because partition {lost} has no quorum; {_REMEDY}, and purge again")
            return count
        request["pageToken"] = page["nextPageToken"]


def list_latest(request: Mapping[str, Any]) -> dict[str, Any]:
    """Returns a page of calls. Raises Unreachable if a partition has no quorum, because its calls may be missing."""
    page = _client.current().ask("Tasks/ListCalls", request)
    if lost := _lost_partition(page):
        raise Unreachable(f"cannot list calls, because partition {lost} has no quorum; {_REMEDY}")
    return page


def _lost_partition(page: Mapping[str, Any]) -> int:
    """Returns a partition that had no quorum when a page was read, or 0."""
    return next((int(position["group"]) for position in page.get("asOf", ()) if not int(position.get("index", 0))), 0)


def _latest(tag: str) -> dict[str, Any] | None:
    calls = list_latest({"tags": [tag], "rows": 1, "noTotal": True}).get("calls", ())
    return next(iter(calls), None)


def _with_arguments(call: Mapping[str, Any]) -> dict[str, Any]:
    return _client.current().ask("Tasks/GetCall", {"id": call["id"], "arguments": True})


def _was_running(call: Mapping[str, Any]) -> bool:
    return bool(call.get("attempts"))


def _send_revoked(prefix: str, call: Mapping[str, Any], terminate: bool) -> None:
    _send(prefix, call, "revoke-", {"revoked": "terminated" if terminate and _was_running(call) else "revoked"})


def _send(prefix: str, call: Mapping[str, Any], key_prefix: str, mark: Mapping[str, Any], tags: list[str] | None = None) -> None:
    # A worker of an earlier release knows only the mark "revoked", and would run the task without it. A message that is
    # cancelled twice keeps its first mark.
    message = {"revoked": "revoked", **mark, **_messages.message_of(call)}
    message["headers"]["eta"] = None
    context = copy_context()  # the message and its errbacks belong to the original's run, whoever has revoked it
    context.run(_tagging.replace, CallTags({"run_tags": dict(tag.split("=", 1) for tag in call.get("runTags", ()))}))
    try:
        context.run(_messages.send, prefix, message, key_prefix + call["id"], _PRIORITY, tags)
    except Refused as error:
        if error._kind != "CONFLICT":  # another client has already sent it
            raise
