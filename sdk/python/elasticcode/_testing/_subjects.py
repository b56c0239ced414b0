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
    return {**request, "tags": [*request.get("tags", ()), _SCOPED_TAG, _SUBJECT_TAG + current.get()]}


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
    if "call" in request and (methods or request["watch"]):
        raise Refused("a token for a call cannot have an actor, methods or watch")
    if request.get("history") and not request["watch"]:
        raise Refused("history needs watch")
    if "call" not in request and not methods and not request["watch"]:
        raise Refused("the token would allow nothing; specify methods, watch or both")
    if methods and not size:
        raise Refused("a token with methods needs a subject")
    for method in methods:
        if (name := f"{request['class']}.{method}") not in functions:
            raise NotFound(f"the method {name} does not exist")
    return {"token": "flow_scoped_local"}
