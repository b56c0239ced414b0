"""Tells workers which of the later tasks in a canvas its publisher has the code of.

A worker publishes the rest of a chain, the body of a chord and the callbacks. If its release lacks such a task, the
call can still wait for the code, as it could if the original publisher had sent it.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextvars import ContextVar
from typing import Any

from celery import _state, signals

_FIELD = "known"  # of a message, beside its headers, so that tasks do not see it
FOLLOWS = "follows"  # of a message whose ID may have been known, and revoked, before it was published
_OPTIONS = ("link", "link_error", "chain", "chord")  # the options of a signature that contain signatures
_PARTS = ("tasks", "header", "body")  # the same for the keyword arguments of a chain, group or chord

_publishing: ContextVar[tuple[str, list[str]]] = ContextVar("publishing", default=("", []))  # a task's ID, and its later tasks
_inherited: set[str] = set()  # from the message that this worker runs
_has_followers = False  # that message has later tasks


def has_code(task: str) -> bool:
    """Reports whether a task is registered in this process, or in the publisher of the running canvas."""
    # app.tasks would finalize the other apps of this process.
    return task in _inherited or any(task in app._tasks for app in _state._get_active_apps())


def inherit(message: Mapping[str, Any], context: Any) -> None:
    """Notes the message that this worker is about to run. context is its task's request."""
    global _has_followers
    _has_followers = bool(context.chain or context.chord or context.callbacks or context.errbacks) or message["headers"]["task"] == "celery.chord_unlock"
    _inherited.clear()
    _inherited.update(message.get(_FIELD, ()))


def annotate(message: dict[str, Any]) -> None:
    """Adds the later tasks to the message that is being published."""
    task_id, names = _publishing.get()
    if names and task_id == message["headers"].get("id"):
        message[_FIELD] = names
    if _has_followers:
        message[FOLLOWS] = True


def _note(sender: str, body: Any, headers: Mapping[str, Any], **_: Any) -> None:
    """Reads a message's signatures before they are serialized."""
    if isinstance(body, tuple) and len(body) == 3 and isinstance(body[2], dict):  # task protocol 2
        later = body[0] if sender == "celery.chord_unlock" else [*filter(None, body[2].values())]
        if later:
            _publishing.set((headers["id"], sorted(filter(has_code, set(_names(later))))))


def _names(value: Any) -> Iterator[str]:
    if isinstance(value, (list, tuple)):
        for item in value:
            yield from _names(item)
    elif isinstance(value, dict) and "task" in value:
        if value.get("subtask_type"):
            yield from _names([(value.get("kwargs") or {}).get(part) for part in _PARTS])
        else:
            yield value["task"]
        yield from _names([(value.get("options") or {}).get(option) for option in _OPTIONS])


def install() -> None:
    signals.before_task_publish.connect(_note)
