"""Scoped tokens and subjects in testing.local. The rules are those of a node."""

from __future__ import annotations

from collections.abc import Mapping
from contextvars import ContextVar
from typing import Any

from ..call import _local
from ..errors import NotFound, Refused
from ._sockets import Method

_SCOPED_TAG, _SUBJECT_TAG = "flow.scoped=true", "subject="  # as in messages/subject.go
_MAX_SUBJECT = 120
_MAX_LIFETIME = 24 * 3600 * 1000

current: ContextVar[str] = ContextVar("subject", default="")


def with_subject(request: Mapping[str, Any], functions: Mapping[str, object]) -> Mapping[str, Any]:
    """Adds the current subject to a method's call, if the test itself sends it."""
    if not current.get() or _local.get() is not None or not isinstance(functions.get(request.get("socket", "")), Method):
        return request
    return {**request, "tags": [*request.get("tags", ()), *tags_of(current.get())]}


def tags_of(subject: str) -> list[str]:
    return [_SCOPED_TAG, _SUBJECT_TAG + subject]


def hook_event(function: object) -> str:
    """Returns "connect" or "disconnect" for a hook, and "" for any other function."""
    return getattr(function.function, "__on__", "") if isinstance(function, Method) else ""


def subject_of(request: Mapping[str, Any]) -> str:
    tags: list[str] = sorted(request.get("tags", ()))
    return next((tag.removeprefix(_SUBJECT_TAG) for tag in tags if tag.startswith(_SUBJECT_TAG)), "") if _SCOPED_TAG in tags else ""


def create_token(request: Mapping[str, Any], functions: Mapping[str, object]) -> dict[str, Any]:
    """Checks a request for a token, and returns a placeholder that no node accepts."""
    methods, size = request["methods"], len(request["subject"].encode())
    if request["lifetime"] > _MAX_LIFETIME:
        raise Refused("the lifetime must be positive, and at most one day")
    if size > _MAX_SUBJECT:
        raise Refused(f"the subject is too long: {size} bytes (limit {_MAX_SUBJECT})")
    is_for_actor = "class" in request or methods or request["watch"] or request.get("visit")
    if "metrics" in request and (is_for_actor or "call" in request):
        raise Refused("a token for metrics cannot have an actor or a call")
    if request.get("presence") and not request.get("visit"):
        raise Refused("presence needs visit")
    if request.get("visit") and not size:
        raise Refused("a token with visit needs a subject")
    if "call" in request and is_for_actor:
        raise Refused("a token for a call cannot have an actor, methods, watch or visit")
    if request.get("history") and not request["watch"]:
        raise Refused("history needs watch")
    if "class" in request and not methods and not request["watch"] and not request.get("visit"):
        raise Refused("the token would allow nothing; specify methods, watch or both")
    if methods and not size:
        raise Refused("a token with methods needs a subject")
    for method in methods:
        if (name := f"{request['class']}.{method}") not in functions:
            raise NotFound(f"the method {name} does not exist")
        if hook_event(functions[name]):
            raise Refused(f"the method {name} is a hook, which only Flow calls; remove it from the methods, and specify visit")
    return {"token": "flow_scoped_local"}
