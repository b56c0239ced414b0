"""The visits and hooks of testing.local. The rules are those of a node."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator
from typing import TYPE_CHECKING

from ..errors import Full, NotFound, Refused
from ._sockets import Method
from ._subjects import hook_event, tags_of

if TYPE_CHECKING:
    from ._local_calls import Scheduler

_MAX_VISITS = 1000  # as in messages/live.go


@contextlib.contextmanager
def visit(scheduler: Scheduler, key: tuple[str, str], subject: str) -> Iterator[str]:
    """Lets a subject visit an actor, and yields the visit's ID."""
    methods = {socket: each for socket, each in scheduler.functions.items() if isinstance(each, Method) and each.actor == key[0]}
    if not methods:
        raise NotFound(f"actor class {key[0]} not found")
    if not isinstance(subject, str) or not subject:
        raise Refused(f"a visit needs a subject, not {subject!r}")
    if len(scheduler.visits.get(key, ())) >= _MAX_VISITS:
        raise Full(f"the actor has too many visits (limit {_MAX_VISITS})")

    def call_hook(event: str) -> None:
        for socket in [socket for socket, each in methods.items() if hook_event(each) == event]:
            scheduler.submit_hook({"socket": socket, "data": json.dumps([key[1], subject]), "tags": tags_of(subject)})

    scheduler.catch_up()
    own, is_first = scheduler.begin_visit(key, subject)
    try:
        if is_first:
            call_hook("connect")
        yield own["id"]
    finally:
        if scheduler.end_visit(key, own):
            call_hook("disconnect")
