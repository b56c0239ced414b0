"""Finds the waits of a durable function that have lost a race. It follows the callbacks that asyncio adds to futures.

Stored journals depend on these rules. See _scope for the rules on imports.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from functools import partial
from typing import Any, NamedTuple


class Loser(NamedTuple):
    """What waits for an event that has lost a race."""

    tasks: list[asyncio.Task[Any]]  # all that would receive its outcome
    members: list[asyncio.Future[Any]]  # those of the races

    def reads(self) -> int:
        """Counts how often the members were awaited, or their results were read."""
        return sum(getattr(member, "_flow_reads", 0) for member in self.members)


def count_read(future: asyncio.Future[Any]) -> None:
    future._flow_reads = getattr(future, "_flow_reads", 0) + 1  # type: ignore[attr-defined]


def mark_raced(members: Iterable[object], timeout: float | None) -> None:
    """Marks the members of an asyncio.wait(), which leaves no callback behind. With a timeout of 0, it only polls them."""
    for member in members:
        if isinstance(member, asyncio.Future):
            member._flow_raced = timeout is None or timeout > 0  # type: ignore[attr-defined]
            count_read(member)


def loser_of(wait: asyncio.Future[Any], own: object) -> Loser | None:
    """Returns None unless a wait leads only to races that have ended. The methods of `own` do not count as callbacks."""
    futures, seen, loser = [wait], {id(wait)}, Loser([], [])
    for future in futures:  # the list grows during the loop
        if isinstance(future, asyncio.Task):
            loser.tasks.append(future)
        callbacks = [callback for callback, _ in future._callbacks or () if getattr(callback, "__self__", None) is not own]
        if not callbacks and not getattr(future, "_flow_raced", False):
            return None  # the function itself, or a task in the background
        is_member = not callbacks
        for callback in callbacks:
            if (consumers := _consumers(callback)) is None:
                return None
            pending = [consumer for consumer in consumers if not _is_done(consumer)]  # a gather() that has failed is done
            is_member = is_member or not pending
            futures += [consumer for consumer in pending if id(consumer) not in seen]
            seen.update(map(id, pending))
        if is_member:
            loser.members.append(future)
    return loser if loser.members and not _is_done(wait) else None


def is_bare_event(task: asyncio.Task[Any]) -> bool:
    """Reports whether asyncio created a task for the value of an event() without a handler."""
    coroutine = task.get_coro()
    frame = getattr(coroutine, "cr_frame", None) or getattr(coroutine, "gi_frame", None)  # a generator before Python 3.12
    if frame is None or frame.f_code.co_name != "_wrap_awaitable":
        return False
    awaitable = frame.f_locals["awaitable"]
    return hasattr(type(awaitable), "__workflow__") and "event" in awaitable.document and getattr(awaitable, "_reply", None) is None


_is_done = asyncio.Future.done  # a task's own method treats its caller as the function


def _consumers(callback: Any) -> list[asyncio.Future[Any]] | None:
    """Returns the futures that a callback passes an outcome to, or None if it is not a known one of asyncio."""
    owner = getattr(callback, "__self__", None)
    if isinstance(owner, asyncio.Task):
        return [owner]
    if isinstance(callback, partial) and callback.func is vars(asyncio.tasks).get("_release_waiter"):  # wait_for() before Python 3.12
        return [callback.args[0]]
    name = f"{getattr(callback, '__module__', '')}.{getattr(callback, '__qualname__', '')}"
    if name in ("asyncio.tasks.gather.<locals>._done_callback", "asyncio.tasks._gather.<locals>._done_callback"):  # the second in Python 3.9
        return [_captured(callback, "outer")]
    if name == "asyncio.tasks._wait.<locals>._on_completion":
        return [_captured(callback, "waiter")]
    if name == "asyncio.tasks.as_completed.<locals>._on_completion":
        return list(_captured(callback, "done")._getters)
    if name == "asyncio.tasks._AsCompletedIterator._handle_completion":  # from Python 3.13 on
        return list(callback.__self__._done._getters)
    if name == "asyncio.taskgroups.TaskGroup._on_task_done":
        return [callback.__self__._parent_task]
    return None


def _captured(function: Any, name: str) -> Any:
    return function.__closure__[function.__code__.co_freevars.index(name)].cell_contents
