"""Injects the faults of a crash test into running calls."""

from __future__ import annotations

import contextlib
import sys
from collections import Counter
from collections.abc import Iterator
from functools import partial
from itertools import takewhile
from typing import Any, Callable, NoReturn, TypeVar

from .._values._time import seconds
from . import _points
from ._faults import END, START, STORE, Entry, Fault, Plan
from ._local_calls import Scheduler
from ._points import Position
from ._records import LocalCall, Scope

T = TypeVar("T")

_MAX_CRASHES = 2  # of one call; a node quarantines it after the third
_REASON = "a crash test cancelled the call"


class Stopped(BaseException):
    """A fault has stopped an attempt. `kind` is `crash`, `timeout` or `cancel`."""

    def __init__(self, kind: str) -> None:
        super().__init__(f"a crash test stopped the attempt with the fault {kind}")
        self.kind = kind


class Attempt:
    """An attempt without faults."""

    def run(self, body: Callable[[], T]) -> T:
        return body()

    def watching(self, function: Any) -> contextlib.AbstractContextManager[None]:
        """Returns the context in which a thread runs the function's own code."""
        return contextlib.nullcontext()


class FaultyAttempt(Attempt):
    """An attempt that follows a plan. Its methods run without the scheduler's lock."""

    def __init__(self, scheduler: Scheduler, plan: Plan, call: LocalCall) -> None:
        self._scheduler, self._plan, self._call = scheduler, plan, call
        self._visits: Counter[str] = Counter()
        self._stopped = ""  # the kind of fault that has stopped the attempt
        self._error: ConnectionError | None = None  # that was injected

    def run(self, body: Callable[[], T]) -> T:
        """Runs the attempt. After a fault has stopped it, it raises Stopped, even if the function caught that."""
        try:
            self._reach(START)
            value = body()
            self._reach(END)
            self._reach(STORE)
        except BaseException as error:
            if not self._stopped:
                if error is not self._error:
                    self._plan.log.append(Entry(self._call.name, str(self._call), f"raised {type(error).__name__}"))
                raise
        if self._stopped:
            raise Stopped(self._stopped)
        self._plan.log.append(Entry(self._call.name, str(self._call), "finished"))
        return value

    def watching(self, function: Any) -> contextlib.AbstractContextManager[None]:
        # Python does not trace a profile function's calls, but a turn can need tracing.
        return _points.watching(function, lambda position: sys.call_tracing(self._reach, (position,)))

    def _reach(self, position: Position | str) -> None:
        if self._stopped:
            return
        name, call = position if isinstance(position, str) else position.name(), self._call
        self._visits[name] += 1
        with self._scheduler.lock:
            actions = dict(self._actions(position))
            fault = self._plan.choose(call.name, call.socket, name, self._visits[name] - 1, list(actions))
            if fault is not None:
                actions[fault](position)

    def _actions(self, position: Position | str) -> Iterator[tuple[Fault, Callable[[Position | str], None]]]:
        """Yields the faults that can happen at a position."""
        call = self._call
        if position is not STORE:
            if position is not START and call.attempts - call.tries - call.snoozes <= _MAX_CRASHES:
                yield Fault("crash"), partial(self._stop, "crash", "crashed")
            yield Fault("error"), self._raise
            if seconds(call.policy.get("timelimit", 0)):
                yield Fault("timeout"), partial(self._stop, "timeout", "exceeded its time limit")
        for number, (owner, scope) in enumerate(_timers(call), 1):
            if scope.has_timeout and not scope.expired if scope else owner.execution is not None and owner.deadline:
                yield Fault("timeout", number), partial(self._expire, owner, scope)
        if (target := _cancellable(call)) is not None:
            yield Fault("cancel"), partial(self._cancel, target)
        for fault, owner in _deadlines(call).items():
            if position is not STORE or not 0 < call.expires <= owner.expires:
                yield fault, partial(self._pass_deadline, owner)

    def _stop(self, kind: str, event: str, position: Position | str) -> NoReturn:
        self._log(event, position, kind, self._call)
        self._stopped = kind
        self._call.had_fault |= kind == "timeout"
        raise Stopped(kind)

    def _raise(self, position: Position | str) -> NoReturn:
        self._log("got ConnectionError", position, "error", self._call)
        self._error = ConnectionError("a crash test injected this error")
        self._call.had_fault = True
        raise self._error

    def _expire(self, owner: LocalCall, scope: Scope | None, position: Position | str) -> None:
        self._log(f"a timer of {owner.socket or 'its workflow'} expired", position, "timeout", owner)
        if scope is None:
            self._scheduler.skip_to(owner.deadline + 1)  # an outcome would win a tie
        else:
            scope.expired = True
            self._scheduler.schedule(owner)
        self._let_ancestors_react(position)

    def _cancel(self, target: LocalCall, position: Position | str) -> None:
        self._log(f"{target.socket} was cancelled", position, "cancel", target)
        self._scheduler.inject_cancellation(target, _REASON)
        self._let_ancestors_react(position)

    def _pass_deadline(self, owner: LocalCall, position: Position | str) -> None:
        self._log(f"{owner.socket} reached its deadline", position, "deadline", owner)
        self._scheduler.inject_deadline(owner)
        self._let_ancestors_react(position)

    def _let_ancestors_react(self, position: Position | str) -> None:
        if position is not STORE:
            self._scheduler.run_ancestors(self._call)
            if self._call.aborted is not None:
                self._plan.log.append(Entry(self._call.name, str(self._call), "stopped"))
                self._stopped = "cancel"
                raise Stopped("cancel")

    def _log(self, event: str, position: Position | str, kind: str, subject: LocalCall) -> None:
        self._plan.log.append(Entry(self._call.name, str(self._call), event, position, kind, subject.socket or "a workflow"))


def while_suspended(scheduler: Scheduler, call: LocalCall) -> None:
    """May cancel a durable call or its ancestor, or let their deadline pass, while it waits only for an event or a timer."""
    plan, target = scheduler.plan, _cancellable(call)
    if plan is None or target is None or call.waits_for or call.execution is None:
        return
    deadlines = _deadlines(call)
    fault = plan.choose(call.name, call.socket, "suspended", plan.count(call.name, "suspended"), [Fault("cancel"), *deadlines])
    waited = f"the event {call.awaits[0]['event']}" if call.awaits else "a timer"
    if fault in deadlines:
        owner = deadlines[fault]
        plan.log.append(Entry(call.name, str(call), f"{owner.socket} reached its deadline", f"during the wait for {waited}", "deadline", owner.socket))
        scheduler.inject_deadline(owner)
    elif fault is not None:
        plan.log.append(Entry(call.name, str(call), f"{target.socket} was cancelled", f"during the wait for {waited}", "cancel", target.socket))
        scheduler.inject_cancellation(target, _REASON)


def _open_line(call: LocalCall) -> list[LocalCall]:
    """Returns a call and its ancestors, up to the first one that has ended."""
    return list(takewhile(lambda each: each.outcome is None, call.line()))


def _timers(call: LocalCall) -> Iterator[tuple[LocalCall, Scope | None]]:
    """Yields the ancestors of a call, and the parts of workflows around it, which may have timers."""
    line = _open_line(call)
    for child, parent in zip(line, line[1:]):
        yield parent, None
        yield from ((parent, scope) for scope in child.scopes)


def _deadlines(call: LocalCall) -> dict[Fault, LocalCall]:
    """Returns the calls in a call's line whose deadlines can pass. A deadline is both a timeout and a cancellation."""
    return {Fault(kind, -number): each for number, each in enumerate(_open_line(call), 1) if each.expires and not each.cancelling for kind in ("timeout", "cancel")}


def _cancellable(call: LocalCall) -> LocalCall | None:
    """Returns the outermost durable call in a call's line, unless it was already asked to cancel."""
    outermost = next((each for each in reversed(_open_line(call)) if each.execution is not None), None)
    return None if outermost is None or outermost.cancelling else outermost
