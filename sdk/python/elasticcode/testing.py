"""Helpers for testing functions and workflows.

`testing.local` runs them in this process, by the same rules as a network:

    with testing.local(files):
        assert tidy.run(["a.csv"]) == …

Arguments and results pass through JSON. Failed steps are not retried, and sleeps take no time. The `events` argument
answers events, as in `{"approved": True, "paid": testing.Refusal("too late")}`.

Actors keep their state until the `with` block ends. A durable function is replayed each time that it resumes, and
raises `Stalled` if it is not deterministic or does I/O. Timeouts, delays, reminders, snoozes, deadlines and shared limits
use a virtual clock, which moves forward only when the test waits for a result or calls `advance()`.

The pytest marker `flow_faults` repeats a test with crashes and other faults. In such a test, retry policies apply.

`testing.replay` runs a call that `flowcli reproduce --save` has recorded.

To test real time limits, limits per key, reruns or logs, use a real node: `with testing.node("files"):`.
"""

from __future__ import annotations

import contextlib
import json
import threading
from collections.abc import Iterable, Iterator, Mapping
from datetime import timedelta
from typing import Any, Callable

from ._calls import _reads
from ._durable._topics import topic
from ._renames import as_attributes
from ._results._events import name_of, outgoing
from ._testing import _answers, _attempts, _batches, _check, _faults, _messages, _mistakes, _project, _schedules, _signature, _subjects, _turns, _visits, _workflows
from ._testing._event_loop import shared_loop
from ._testing._failures import Stalled, refused
from ._testing._local_calls import Scheduler, kind_of
from ._testing._node import Node, node
from ._testing._not_modelled import not_modelled, unsupported_method
from ._testing._payloads import Refusal, answer_of, arguments_of
from ._testing._recordings import replay
from ._testing._records import Document, LocalCall
from ._testing._sockets import Functions, Method, by_socket, is_durable, is_readonly, settings_by_socket
from ._transport import _client, _encoding
from ._values._time import milliseconds
from .actors import Actor
from .errors import Refused, RemoteError
from .result import Result

__all__ = ["Local", "Node", "Refusal", "Stalled", "local", "node", "replay"]

Refusal.__module__ = __name__  # its public name, which pickles and help() use

_MAX_LIVE_RESULT = 256 << 10  # as in messages/live.go
_OF_STORED_CALLS = ("id", "key", "delay", "notBefore", "priority", "tags")  # the fields that a read cannot have
_OF_ONE_CALL = {
    "Generators/Items", "Tasks/CancelCall", "Tasks/GetCall", "Tasks/Result", _client.NEXT_TIMER,
    "Workflows/Answer", "Workflows/Ask", "Workflows/GetQuestion", "Workflows/Pause", "Workflows/Resume",
}  # fmt: skip


class Local(_client.Here):
    """The in-process network that `local()` yields."""

    def __init__(
        self,
        functions: Mapping[str, Callable[..., Any]],
        events: Mapping[str, Any],
        plan: _faults.Plan | None = None,
        settings: Mapping[str, dict[str, Any]] | None = None,
        strict: bool = False,
    ) -> None:
        super().__init__()
        self.functions, self.events = functions, events
        self.edition = _project.edition(each.function if isinstance(each, Method) else each for each in functions.values())
        self._keyed: dict[str, dict[str, tuple[list[Any], LocalCall]]] = {}  # requests and their calls, by key and socket
        self._turns: dict[str, threading.RLock] = {}  # serializes threads that send the same key
        self._schedules = _schedules.StoredSchedules()
        self._published: dict[tuple[str, str], list[Any]] = {}  # the contents of messages, by topic and key
        self._scheduler = Scheduler(functions, events, _run, plan, settings or {}, strict)

    def advance(self, time: float | str | timedelta) -> None:
        """Moves the virtual clock forward, and runs the reminders, delayed calls and timers that become due."""
        self._scheduler.advance(1000 * milliseconds(time, "the time"))
        self._scheduler.differences.note_advance(self._schedules.active())
        self._scheduler.differences.report()

    def state(self, actor: Actor[Any]) -> dict[str, Any] | None:
        """Returns an actor's committed state, or `None` if it has none."""
        self._scheduler.catch_up(retries=True)
        state: dict[str, Any] | None = _encoding.decode(self._scheduler.states.get((actor._name, str(actor._id)), "null"))
        return state and as_attributes(actor._class, state)

    def tags(self, call: Result[Any]) -> dict[str, str]:
        """Returns a call's stored tags, including its run tags and those that it has set."""
        self._scheduler.catch_up(retries=True)
        return dict(tag.split("=", 1) for tag in sorted(self._scheduler.calls[call.id].tags.all()))

    @contextlib.contextmanager
    def as_subject(self, subject: str) -> Iterator[None]:
        """Returns a context manager in which the test calls methods as an end user with a scoped token."""
        previous = _subjects.current.set(subject)
        try:
            yield
        finally:
            _subjects.current.reset(previous)

    def visit(self, actor: Actor[Any], subject: str) -> contextlib.AbstractContextManager[str]:
        """Returns a context manager in which an end user visits an actor. It runs the class's hooks, and yields the
        visit's ID.
        """
        if not isinstance(actor, Actor):
            raise TypeError(f'visit() needs an actor, such as Actor(Room, "lobby"), not {actor!r}')
        return _visits.visit(self._scheduler, (actor._name, str(actor._id)), subject)

    @property
    def dead_letters(self) -> list[RemoteError]:
        """The errors of failed calls that an actor's method or a durable function submitted but did not await, of
        failed subscribers, and of answers and messages that could not be delivered.
        """
        self._scheduler.catch_up(retries=True)
        return list(self._scheduler.dead_letters)

    def _tables(self, socket: str) -> Mapping[str, int]:
        """Returns the parameters that a function converts to DataFrames."""
        return _signature.tables(self.functions.get(socket)) if self.edition == 1 else {}

    def ask(self, method: str, request: Mapping[str, Any], wait: float = 0.0, patience: float = 0.0, parent: str = "") -> dict[str, Any]:
        """Answers the requests of a `Result`."""
        response = self._respond(method, request, wait)
        self._scheduler.differences.report()
        return response

    def _respond(self, method: str, request: Mapping[str, Any], wait: float) -> dict[str, Any]:
        scheduler = self._scheduler
        if method in _schedules.METHODS:
            response = self._schedules.ask(method, request)
            if method == "Objects/SetSchedule":
                scheduler.differences.note_schedule(request)
            return response
        if method == "Access/CreateScopedToken":
            return _subjects.create_token(request, self.functions)
        if method == "Actors/Watch":
            return scheduler.notifications((request["class"], request["actorId"]), request["offset"], wait)
        if method == _client.READ:
            return self._read(request)
        if method == _client.LIVE:
            return self._live(request, wait)
        if method == "Actors/Find":
            scheduler.catch_up()
            return scheduler.indexes(request["class"]).find(request, self.edition)
        if method == "Tasks/FindCalls":
            keyed = self._keyed.get(request["key"], {}).values()
            return {"calls": [{"id": found.id, "name": found.socket or None, "isWorkflow": not found.socket} for _, found in keyed]}
        if method == "Tasks/Publish":
            return self._publish(request)
        if method == "Workflows/AnswerSocket":
            with scheduler.answering():
                if "match" in request:
                    _answers.store(scheduler, request["socket"], request["event"], _answer_in(request), request["answerId"])
                else:
                    _answers.answer_socket(scheduler, request["socket"], request["tags"], request["event"], _answer_in(request))
            return {}
        if method not in _OF_ONE_CALL:
            raise unsupported_method(method)
        if (call := scheduler.calls.get(request["id"])) is None:
            raise not_modelled(f"calls from outside its block, such as {request['id']}")
        return self._respond_for_call(call, method, request)

    def _respond_for_call(self, call: LocalCall, method: str, request: Mapping[str, Any]) -> dict[str, Any]:
        scheduler = self._scheduler
        if method == "Generators/Items":
            return scheduler.items(call, request["offset"])
        if method == "Tasks/GetCall":
            scheduler.catch_up()  # or a test that polls would never end
        elif method in ("Tasks/Result", _client.NEXT_TIMER):
            scheduler.wait(call, once=method == _client.NEXT_TIMER)
        elif method == "Tasks/CancelCall":
            if scheduler.cancel(call, request["reason"], request.get("force", False)):
                return {**_info(call), "events": [{"name": "ignored"}]}
        elif method == "Workflows/Answer" and not _is_plain(call):
            with scheduler.answering():
                scheduler.accept(call, request["event"], _answer_in(request))
        elif method == "Workflows/Ask":
            with scheduler.answering():
                ask = _answers.new_ask(scheduler, None)
                _answers.deliver_ask(scheduler, call, request["event"], _answer_in(request), ask)
            return _info(ask)
        elif method == "Workflows/GetQuestion" and not _is_plain(call):
            scheduler.catch_up()
            return {"value": _answers.question(call, topic(request))}
        elif method in ("Workflows/Pause", "Workflows/Resume") and is_durable(call.function):
            scheduler.catch_up()
            scheduler.steer(call, pause=method == "Workflows/Pause")
        else:
            raise unsupported_method(method)
        return _info(call)

    def call(self, request: Mapping[str, Any]) -> dict[str, Any]:
        """Runs a call or workflow as far as it can go without time passing."""
        if "policy" in request:
            _check.check_policy(request["policy"])
        if "key" not in request:
            return _info(self._submit(request))
        key, socket = request["key"], request.get("socket", "")
        content = [request.get("workflow"), request.get("data") if "workflow" in request else arguments_of(request, json.loads)]
        with self._turns.setdefault(key, threading.RLock()):
            keyed = self._keyed.setdefault(key, {})
            if socket not in keyed:
                keyed[socket] = content, self._submit(request)
        if keyed[socket][0] != content:
            raise refused("CONFLICT", f"the key {key} was used for another call with a different function or arguments; use a new idempotency key")
        return _info(keyed[socket][1])

    def _publish(self, request: Mapping[str, Any]) -> dict[str, Any]:
        content = [request["routingKey"], json.loads(request["data"])]
        first = self._published.setdefault((request["queue"], request["id"]), content)
        if first is content:
            _messages.send(self._scheduler, request)
        elif first != content:
            raise refused("CONFLICT", f"the key {request['id']} was used for another message; use a new idempotency key")
        return {}

    def _read(self, request: Mapping[str, Any]) -> dict[str, Any]:
        function = self.functions.get(request["socket"])
        if function is not None and not (isinstance(function, Method) and is_readonly(function)):
            raise _reads.not_read_only(request["socket"])
        _reads.check({name: request.get(name) for name in _OF_STORED_CALLS}, request.get("policy", {}))
        call = self._submit({**request, "blocking": True, "policy": {"retries": 0, "after_retries": "fail"}})
        if call.outcome is not None and self._scheduler.plan is None:  # a crash test reports every call
            with self._scheduler.lock:
                del self._scheduler.calls[call.id]
        return _info(call)

    def _live(self, request: Mapping[str, Any], wait: float) -> dict[str, Any]:
        read = {name: value for name, value in request.items() if name not in ("cursor", "timeout")}
        while True:
            self._scheduler.catch_up()
            seen = self._scheduler.changes
            call = self._read({**read, "live": True})
            if len((call.get("result") or "").encode()) > _MAX_LIVE_RESULT:
                raise Refused(f"the method's result is too large (limit {_MAX_LIVE_RESULT >> 10} KiB)")
            error = call.get("error", {})
            if (cursor := json.dumps([call.get("result"), error.get("type"), error.get("message")])) != request["cursor"]:
                return {"call": call, "cursor": cursor}
            if not self._scheduler.await_change(seen, wait, request["socket"]):
                return {}

    def _submit(self, request: Mapping[str, Any]) -> LocalCall:
        if "workflow" in request:
            _workflows.checked(Document(request["workflow"], request.get("data")), self.functions)
        call = self._scheduler.submit(_subjects.with_subject(request, self.functions))
        self._scheduler.differences.report()
        if call.refusal:
            raise Refused(call.refusal)
        return call


def _run(scheduler: Scheduler, call: LocalCall) -> None:
    if call.step_name:
        _attempts.run_step(scheduler, call)
    elif is_durable(call.function):
        _turns.run_turn(scheduler, call)
    elif isinstance(call.function, Method):
        _attempts.run_method(scheduler, call)
    elif call.members:
        _batches.run(scheduler, call)
    elif scheduler.settings.get(call.socket, {}).get("batch"):
        _batches.fill(scheduler, call)
    elif call.document is None:
        _attempts.run_function(scheduler, call)
    if call.document is not None and call.outcome is None:
        _workflows.resume(scheduler, call)


def _answer_in(request: Mapping[str, Any]) -> dict[str, Any]:
    answer = answer_of(Refusal(request["reason"]) if "refuse" in request else json.loads(request["data"]))
    return {**answer, "match": request["match"]} if "match" in request else answer


def _is_plain(call: LocalCall) -> bool:
    return not isinstance(call.function, Method) and not is_durable(call.function)


def _info(call: LocalCall) -> dict[str, Any]:
    state = "queued" if call.execution is None and call.progress is None else "running"
    return dict(call.outcome or {"id": call.id, "state": state, "awaits": list(call.awaits), "stalled": call.stalled, **kind_of(call)})


@contextlib.contextmanager
def local(functions: Functions | Iterable[Functions], events: Mapping[Any, Any] | None = None, *, hooks: bool = False, strict: bool = False) -> Iterator[Local]:
    """Returns a context manager in which calls and workflows run in this process.

    `functions` is a module, a function, an actor's class, a dict from socket names to functions, or a list of these. If
    a name is defined twice, the dict entry wins, so you can replace a function with a fake. A dict value can also be a
    `Tree`, which then acts as a saved workflow. `events` maps events, or their names, to answers. They also answer
    waits with any match.

    With `hooks=True`, the block runs every `on_start` and `around_call` hook that this process has registered.

    The block logs a warning if the test uses a setting that it ignores, or sends a request that a node would refuse.
    With `strict=True`, it raises `Refused` instead.
    """
    if not isinstance(events, (Mapping, type(None))):
        raise Refused("the second argument (events) must be a dict that maps event names to answers; to use several modules, pass them as a list: testing.local([orders, crawl])")
    for name, answer in (events or {}).items():
        if isinstance(answer, BaseException):
            raise Refused(f"events[{name!r}] cannot be an exception; to simulate a rejected approval, pass testing.Refusal({str(answer)!r})")
        if callable(answer):
            raise Refused(f"events[{name!r}] cannot be a function; to mock a function, pass the mock in the first argument: testing.local([module, {{{name!r}: …}}])")
    plan = _faults.current
    answers = dict((name_of(each), answer) if isinstance(answer, Refusal) else outgoing(each, answer) for each, answer in (events or {}).items())
    here = Local(by_socket(functions), answers, plan, settings_by_socket(functions), strict)
    before = _client.use(here)
    try:
        _mistakes.report(functions)
        started = here._scheduler.hooks.started() if hooks else contextlib.nullcontext()
        with shared_loop().block(hooks), started, contextlib.nullcontext() if plan is None else plan.block():
            yield here
            here._scheduler.catch_up(retries=True)
    finally:
        here._scheduler.close()
        _client.use(before)
        here._scheduler.differences.report()
