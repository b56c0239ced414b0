"""The scheduler of testing.local, with its mailboxes, actors' states and clock. Every call and step passes through it.

Time is virtual. It passes only while a test waits for a result, or calls advance().
"""

from __future__ import annotations

import contextlib
import json
import threading
import time
from collections import defaultdict, deque
from collections.abc import Iterable, Iterator, Mapping
from contextvars import copy_context
from heapq import heapify, heappop, heappush
from itertools import count
from typing import Any, Callable, NamedTuple, TypeVar

from .. import _tagging
from .._durable import _scope
from .._durable._call_tags import CallTags
from .._durable._topics import shown, topic
from .._durable._transaction import Activation
from .._transport import _client, _encoding
from .._values._time import milliseconds
from ..call import _local
from ..errors import FlowError, NotFound, Refused, RemoteError, remote_error
from . import _check, _policies, _signature
from ._actor_data import Feed, Maps
from ._actor_indexes import Indexes
from ._differences import Differences
from ._event_loop import outside_loop
from ._failures import Stalled, refused
from ._faults import Entry, Plan
from ._hooks import Hooks
from ._limits import Limits
from ._matches import StoredAnswers
from ._not_modelled import not_modelled
from ._payloads import Json, answer_of, arguments_of, request_for
from ._records import ActorKey, Document, LocalCall, Scope
from ._sockets import Method, is_durable, is_generator, is_readonly
from ._topics import Topics

T = TypeVar("T")

_MAX_TIMERS = 100_000  # that one wait fires
_MAX_ACTOR_ID = 256  # bytes
_MAX_CAUSE_DEPTH = 2  # generations of children in which a node looks for the cause of a deadline


class _Ready(NamedTuple):
    """A call that can run. The smallest one runs first."""

    lateness: int  # 0, unless a crash test delays the call
    negative_depth: int
    order: int
    call: LocalCall


class Scheduler:
    """Any thread may call the methods of the first section. The others need the lock, which user code runs without.

    `plan` is set only in a crash test. `run` runs an attempt, a turn or a workflow.
    """

    def __init__(
        self, functions: _check.Functions, events: Mapping[str, Any], run: Callable[[Scheduler, LocalCall], None], plan: Plan | None, settings: Mapping[str, Json], strict: bool
    ) -> None:
        self.functions, self.events, self.plan = functions, events, plan
        self._run_call, self.settings = run, settings
        self.hooks, self.differences = Hooks(), Differences(settings, plan is not None, strict)
        self.limits = Limits(settings)
        self.topics = Topics(functions, settings)
        self.now = time.time_ns() // 1000
        self.calls: dict[str, LocalCall] = {}
        self.stored_answers = StoredAnswers()
        self.filling: dict[tuple[str, str, int, bool], list[LocalCall]] = {}  # the members of batches that are not due
        self.states: dict[ActorKey, str] = {}
        self.maps: defaultdict[ActorKey, Maps] = defaultdict(Maps)
        self._feeds: defaultdict[ActorKey, Feed] = defaultdict(Feed)
        self.activations: dict[ActorKey, Activation] = {}
        self.visits: dict[ActorKey, list[dict[str, str]]] = {}  # a change replaces the list
        self._visit_numbers = count(1)
        self.changes = 0  # counts the changes of all actors
        self.dead_letters: list[RemoteError] = []
        self.lock = threading.Condition(threading.Lock())
        self._order = count()
        self._tick = 0  # counts the commands that a node would apply at different times, although this clock stands still
        self._ready: list[_Ready] = []
        self._running: list[LocalCall] = []
        self._timers: list[tuple[int, int, LocalCall]] = []
        self._mailboxes: dict[tuple[str, str], deque[LocalCall]] = {}  # the first call holds the actor or key
        self._reminders: dict[ActorKey, dict[str, LocalCall]] = {}
        self._has_injected_cancellation = False

    # The requests of a test

    def submit(self, request: Mapping[str, Any]) -> LocalCall:
        """Creates a call, and runs everything that can run without time passing and is not late."""
        with self.lock:
            call = self._create(request, len(self._running))
            self.send(call)
            if call.limit and request.get("blocking") and (caller := self._running_here()) is not None and caller.limit == call.limit:
                self.fail(call, {"type": "deadlock", "message": f'{call.socket} needs shared limit "{call.limit}", which its caller holds while it waits for this call'})
            self._drain(call.depth)
            return call

    def wait(self, call: LocalCall, once: bool = False) -> None:
        """Lets time pass until a call has ended, or with once until one timer has fired. Raises Refused if it is stuck."""
        with self.lock, self._blocked_on(call):
            if not self.run_until(call, once):
                raise self.why_stuck(call)

    def items(self, call: LocalCall, offset: int) -> Json:
        """Lets time pass until a call has ended, or has items from an offset on. Raises Refused if it is stuck."""
        with self.lock, self._blocked_on(call):
            for _ in range(_MAX_TIMERS):
                if call.outcome is not None or len(call.items) > offset or not self.run_until(call, once=True):
                    break
            if call.outcome is None and len(call.items) <= offset:
                raise self.why_stuck(call)
            return {"items": call.items[offset:], "ended": call.outcome is not None}

    def notifications(self, key: ActorKey, offset: str, wait: float) -> Json:
        """Returns an actor's next notifications. The main thread lets time pass for them, and other threads wait."""
        if not any(isinstance(each, Method) and each.actor == key[0] for each in self.functions.values()):
            raise NotFound(f"actor class {key[0]} not found")
        with self.lock:
            feed = self._feeds[key]
            if not wait or threading.current_thread() is not threading.main_thread():
                self.lock.wait_for(lambda: feed.page(offset)["notifications"], wait)
                return feed.page(offset)
            for _ in range(_MAX_TIMERS):
                self._drain(len(self._running), late=True)
                if (page := feed.page(offset))["notifications"]:
                    return page
                if any(other.thread != threading.get_ident() for other in self._running):
                    self.lock.wait()
                elif self._timers:
                    self._fire()
                else:
                    break
            raise Refused(f"watch() would wait forever, because no call is left that could make {key[0]} {key[1]} notify; read only as many values as you expect")

    def await_change(self, seen: int, wait: float, socket: str) -> bool:
        """Waits until an actor has changed, as notifications() does. Reports False if the time has run out."""
        with self.lock:
            if threading.current_thread() is not threading.main_thread():
                return self.lock.wait_for(lambda: self.changes != seen, wait)
            for _ in range(_MAX_TIMERS):
                self._drain(len(self._running), late=True)
                if self.changes != seen:
                    return True
                if any(other.thread != threading.get_ident() for other in self._running):
                    self.lock.wait()
                elif self._timers:
                    self._fire()
                else:
                    break
            raise Refused(f"live() would wait forever, because no call is left that could change the result of {socket}; read only as many values as you expect")

    def _note_change(self) -> None:
        self.changes += 1
        self.lock.notify_all()

    def begin_visit(self, key: ActorKey, subject: str) -> tuple[dict[str, str], bool]:
        """Returns a new visit, and whether it is the subject's first."""
        with self.lock:
            others, visit = self.visits.get(key, []), {"id": f"visit-{next(self._visit_numbers)}", "subject": subject}
            self.visits[key] = [*others, visit]
            self._note_change()
            return visit, all(other["subject"] != subject for other in others)

    def end_visit(self, key: ActorKey, visit: dict[str, str]) -> bool:
        """Reports whether the visit was its subject's last."""
        with self.lock:
            others = self.visits[key] = [other for other in self.visits[key] if other is not visit]
            self._note_change()
            return all(other["subject"] != visit["subject"] for other in others)

    def submit_hook(self, request: Json) -> None:
        """Runs a call that nobody awaits, so its failure is a dead letter."""
        call = self.submit(request)
        self.catch_up(retries=True)
        with self.lock:
            self.bury(call)

    def advance(self, micros: int) -> None:
        with self.lock:
            until = self.now + micros
            self._drain(len(self._running), late=True)
            while self._timers and self._timers[0][0] <= until:
                self._fire()
                self._drain(0, late=True)
            self.now = max(self.now, until)

    def catch_up(self, retries: bool = False) -> None:
        """In a crash test, runs the calls that are late. With retries, it also lets time pass until no retry is left."""
        if self.plan is not None:
            with self.lock:
                self._drain(len(self._running), late=True)
                for _ in range(_MAX_TIMERS if retries else 0):
                    if not any(call.attempts and not call.snoozing and call.outcome is None and call.deadline == due for due, _, call in self._timers):
                        return
                    self._fire()
                    self._drain(len(self._running), late=True)

    @contextlib.contextmanager
    def answering(self) -> Iterator[None]:
        """Holds the lock while a test sends answers, and then runs the calls that they have woken."""
        with self.lock:
            self._tick += 1
            yield
            self._drain(len(self._running))

    def cancel(self, call: LocalCall, reason: str, force: bool) -> bool:
        """Cancels a call, and reports whether that had no effect because its function was already asked to cancel."""
        with self.lock:
            self._tick += 1
            ignored = call.cancelling and call.outcome is None and not force and not call.paused
            self.stop(call, reason, force)
            self._drain(len(self._running))
            return ignored

    def steer(self, call: LocalCall, pause: bool) -> None:
        """Pauses or resumes a durable call. A paused call collects its inputs, and its children and steps continue."""
        with self.lock:
            if call.outcome is not None:
                return
            if pause and not call.started:
                raise refused("CONFLICT", f"call {call.id} has not started yet, so it cannot be paused")
            if call.stalled and not pause:
                raise not_modelled("repairing stalled calls")
            if pause:
                call.paused = True
            else:
                self._resume(call)
                self._drain(len(self._running))

    def close(self) -> None:
        """Drops the coroutines. The garbage collector would run their `finally` blocks as if they were live."""
        for call in list(self.calls.values()):
            if call.execution is not None:
                outside_loop(call.execution.discard)

    # Creating calls

    def new_call(self, request: Mapping[str, Any], depth: int, parent: LocalCall | None) -> LocalCall:
        if self.plan is None:
            return LocalCall(_client.new_key(), "", request, depth, parent)
        sender = parent or self._running_here()
        name = self.plan.name(sender.name if sender else "", request.get("socket", ""))
        return LocalCall(self.plan.call_id(name), name, request, depth, parent)

    def _create(self, request: Mapping[str, Any], depth: int, parent: LocalCall | None = None, is_step: bool = False) -> LocalCall:
        call = self.new_call(request, depth, parent)
        if not call.socket:
            call.document = Document(request["workflow"], request.get("data"))
            return call
        function = call.function = self.functions.get(call.socket)
        if function is None:
            raise NotFound(f"socket {call.socket} not found; available: {', '.join(sorted(self.functions))}")
        is_plain = not isinstance(function, Method) and not is_durable(function)
        positional, named = arguments_of(request, json.loads)
        if not (is_step and is_plain) and (reason := _signature.misfit(function, call.socket, positional, named)):  # such a step raises TypeError
            raise Refused(reason)
        settings = self.settings.get(call.socket, {})
        call.policy, call.tags.hidden = _policies.merged(settings, request.get("policy", {}), self.plan is not None), bool(settings.get("cache"))
        if self.plan is not None and (key := _policies.ordering_key(settings, function, request)) is not None:
            call.mailbox = call.socket, key
        if isinstance(function, Method):
            actor_id = positional.pop(0) if positional else named.pop("actor_id")
            if type(actor_id) not in (str, int) or len(str(actor_id).encode()) > _MAX_ACTOR_ID:
                raise Refused(f"bad_key: actor_id must be an integer, or a string of at most {_MAX_ACTOR_ID} bytes")
            call.key = function.actor, str(actor_id)
            call.mailbox = None if is_readonly(function) else call.key
        if not is_plain:
            call.args = _encoding.encode([*positional, named])
        call.mailbox_key = call.key[1] if call.key else _policies.mailbox_key(settings, function, request)
        if not is_durable(function):
            self._set_limit(call, None if settings.get("batch") else settings.get("shared_limit"))
            call.cost = request.get("policy", {}).get("cost", call.policy.get("cost") or None)
        elif request.get("policy", {}).get("cost"):
            self.differences.note_ignored_cost(call)
        return call

    def _set_limit(self, call: LocalCall, limit: object) -> None:
        if limit:
            call.limit, tag = str(limit), self.limits[str(limit)].per_tag
            call.limit_key = call.tags.sent().get(tag, "") if tag else call.mailbox_key

    def child(self, parent: LocalCall, request: Json) -> LocalCall | Json:
        """Returns the call for a request of a method or turn, or the failure that rejects it."""
        if request["kind"] == "step":
            return self._step(parent, request)
        *positional, named = request["args"]
        fields: Json = {"delay": request.get("delay", 0), "notBefore": request.get("not_before", 0), "tags": request.get("tags", ())}
        fields.update(parent.tags.inherited(request.get("run_tags", ())), priority=request.get("priority", 0))
        try:
            if request["kind"] == "call":
                fields.update(request_for(request["target"], positional, named))
            elif not positional and (unwrapped := _unwrap(request["tree"])):
                fields.update(unwrapped)
            else:
                fields.update(workflow=json.dumps(request["tree"]), **({"data": json.dumps(positional[0])} if positional else {}))
            fields["policy"] = {**fields.get("policy", {}), **_policies.from_api(request.get("policy", {}))}
            return self._create(fields, parent.depth, parent)
        except (NotFound, Refused) as error:
            return {"type": "no_socket" if isinstance(error, NotFound) else "invalid", "message": str(error)}

    def _step(self, parent: LocalCall, request: Json) -> LocalCall | Json:
        """Returns the call for a durable function's step."""
        name, options = request["target"], _policies.from_api(request.get("policy", {}))
        try:
            _check.check_policy(options)
        except Refused as error:
            return {"type": "invalid", "message": str(error)}
        inherited = {**parent.tags.inherited(request.get("run_tags", ()), by_step=True), "priority": parent.request.get("priority", 0)}
        call = self.new_call({"socket": f"{parent.socket}/{name}", "policy": options, **inherited}, parent.depth, parent)
        call.socket, call.step_name, call.mailbox_key = parent.socket, name, parent.mailbox_key
        call.policy = _policies.merged({"after_retries": parent.policy.get("after_retries")}, options, self.plan is not None)
        defaults = {} if request.get("no_limit") else self.settings.get(parent.socket, {})
        self._set_limit(call, request.get("shared_limit") or defaults.get("shared_limit"))
        call.cost = options["cost"] if "cost" in options else request.get("estimate") or defaults.get("cost") or None
        call.is_estimated = "estimate" in request
        return call

    def start_step(self, workflow: LocalCall, request: Json, path: str, scopes: tuple[Scope, ...]) -> LocalCall:
        step = self._create({**request, **workflow.tags.inherited()}, len(self._running) if self.plan is None else workflow.depth, workflow, is_step=True)
        step.path, step.scopes = path, scopes
        workflow.waits_for.append(step)
        self.send(step)
        return step

    def send(self, call: LocalCall) -> None:
        self.differences.note_call(call, self.now, self.calls)
        self.calls[call.id] = call
        call.accepted = next(self._order), self.now
        due = max(self.now + 1000 * call.request.get("delay", 0), call.request.get("notBefore", 0))
        if due > self.now:
            self.set_timer(call, due)
        else:
            self._enter(call)

    # Mailboxes and timers

    def _enter(self, call: LocalCall) -> None:
        call.entered = True
        if period := milliseconds(call.policy.get("deadline", 0), "deadline"):
            call.expires = self.now + 1000 * period
            heappush(self._timers, (call.expires, next(self._order), call))
        if call.mailbox is None:
            self.schedule(call)
            return
        mailbox = self._mailboxes.setdefault(call.mailbox, deque())
        mailbox.append(call)
        if len(mailbox) == 1:
            self.schedule(call)
        else:
            self.end_deadlock(call)

    def _mailbox_of(self, call: LocalCall) -> deque[LocalCall]:
        return self._mailboxes.get(call.mailbox, deque()) if call.mailbox else deque()

    def end_deadlock(self, start: LocalCall) -> None:
        """If a call that has started to wait now waits for itself, fails the first call of the cycle that needs an actor."""
        seen: set[LocalCall] = set()
        paths: list[tuple[LocalCall, LocalCall | None]] = [(start, None)]
        while paths:
            call, victim = paths.pop()
            if call is start and victim is not None and victim.mailbox is not None:
                needed = f"the {'actor' if victim.key else 'key'} {victim.mailbox[1]}"
                self.fail(victim, {"type": "deadlock", "message": f"{victim.socket} needs {needed}, which is busy with a call that is waiting for this one"})
                return
            if call.outcome is None and call not in seen:
                seen.add(call)
                mailbox = self._mailbox_of(call)
                if mailbox and mailbox[0] is not call and call in mailbox:
                    paths.append((mailbox[0], victim or call))
                elif not call.inputs:
                    paths += [(other, victim) for other in call.waits_for]

    def _running_here(self) -> LocalCall | None:
        return next((call for call in reversed(self._running) if call.thread == threading.get_ident()), None)

    @contextlib.contextmanager
    def _blocked_on(self, call: LocalCall) -> Iterator[None]:
        """Records that the function which this thread is running, if any, waits for a call."""
        waiter = self._running_here()
        if waiter is not None:
            waiter.waits_for = [call]
            self.end_deadlock(waiter)
        try:
            yield
        finally:
            if waiter is not None:
                waiter.waits_for = []

    def schedule(self, call: LocalCall) -> None:
        if not call.scheduled and not call.thread and not call.stalled:
            call.scheduled, lateness = True, 0
            if self.plan is not None and (lateness := self.plan.lateness(call.name, call.socket)):
                self.plan.log.append(Entry(call.name, str(call), "was delayed", kind="reorder", subject=call.socket or str(call)))
            heappush(self._ready, _Ready(lateness, -call.depth, next(self._order), call))

    def _resume(self, call: LocalCall) -> None:
        call.paused = False
        if call.has_missed_turn:
            call.has_missed_turn = False
            self.schedule(call)

    def set_timer(self, call: LocalCall, due: int) -> None:
        if due and due != call.deadline:
            heappush(self._timers, (due, next(self._order), call))
        call.deadline = due

    def skip_to(self, time: int) -> None:
        """Moves the clock forward without running the calls that become due."""
        while self._timers and self._timers[0][0] <= time:
            self._fire()
        self.now = max(self.now, time)

    @staticmethod
    def _is_live(due: int, call: LocalCall) -> bool:
        return call.outcome is None and due in (call.deadline, call.expires)

    def _is_reminder(self, call: LocalCall) -> bool:
        return call.key is not None and not call.entered and self._reminders.get(call.key, {}).get(call.socket) is call

    def _fire(self) -> None:
        due, _, call = heappop(self._timers)
        if not self._is_live(due, call):
            return
        self.now, self._tick = max(self.now, due), self._tick + 1
        if due == call.expires:
            call.expires, call.overdue = 0, not call.cancelling and call.aborted is None and call.ending is None
            if call.overdue and call.execution is not None:
                call.last_error = _awaited_error(call, _MAX_CAUSE_DEPTH)
            self.stop(call, "the deadline has passed", False)
        else:
            call.deadline = 0
            (self.schedule if call.entered else self._enter)(call)

    def _wake_limit(self, name: str) -> None:
        """Schedules the call that a shared limit admits next."""
        if (start := self.limits[name].next(self.now)) is None:
            return
        if start[1] > self.now:
            self.set_timer(*start)
        else:
            self.schedule(start[0])

    # Running

    def run_until(self, call: LocalCall, once: bool = False) -> bool:
        """Like wait(), but returns False if the call is stuck."""
        fired = 0
        while call.outcome is None and not (once and fired):
            if call.stalled and call.execution is not None:  # a deadline can still end any other call
                raise Stalled(call.stalled)
            if self._ready:
                self._run(self._deepest(len(self._running)) or self._ready[0])
            elif any(self._blocks(other, call) for other in self._running if other.thread != threading.get_ident()):
                self.lock.wait()
            elif fired < _MAX_TIMERS and any(self._is_live(due, timed) and (timed is call or not self._is_reminder(timed)) for due, _, timed in self._timers):
                self._fire()
                fired += 1
            elif self.plan is None or not self._abandon_steps():
                return False
        self._drain(len(self._running))
        return True

    def _abandon_steps(self) -> bool:
        """Notifies the workflows whose steps wait for events without answers, and reports whether there were any."""
        steps = [call for call in self.calls.values() if call.path is not None and call.awaits and not call.stuck]
        for step in steps:
            assert step.parent is not None
            step.stuck = True
            self.schedule(step.parent)
        return bool(steps)

    def why_stuck(self, call: LocalCall) -> FlowError:
        needed = [call]
        for each in needed:  # the list grows during the loop
            if each.stalled and each.execution is None:
                return Stalled(f"{each} has stalled: {each.stalled}")
            if each.paused:
                return Refused(f"{call.socket or 'the workflow'} cannot complete: {each} is paused; call resume() on its Result first")
            needed += [other for other in (*each.waits_for, *list(self._mailbox_of(each))[:1]) if other.outcome is None and other not in needed]
        obstacle = "it waits for a call that cannot run, or it never ends; to let some time pass, use advance()"
        if waiting := next((other for other in self.calls.values() if other.awaits), None):
            remedy = "answer it with that match" if "match" in waiting.awaits[0] else "call answer() on its Result"
            obstacle = f"{waiting.socket} waits for the event {shown(topic(waiting.awaits[0]))}; {remedy} first, or pass events=… to testing.local"
        return Refused(f"{call.socket or 'the workflow'} cannot complete: {obstacle}")

    def _deepest(self, depth: int) -> _Ready | None:
        """Returns the first ready call with at least this depth."""
        if self._ready and -self._ready[0].negative_depth >= depth:
            return self._ready[0]
        return None if self.plan is None else min((ready for ready in self._ready if -ready.negative_depth >= depth), default=None)

    def _drain(self, depth: int, late: bool = False) -> None:
        while (ready := self._deepest(depth)) is not None and (late or not ready.lateness):
            self._run(ready)

    def run_ancestors(self, call: LocalCall) -> None:
        """Runs the ready turns and workflows above a call, while its attempt is running."""
        ancestors = set(call.line())
        while (ready := min((ready for ready in self._ready if ready.call in ancestors), default=None)) is not None:
            self._run(ready)

    def _run(self, ready: _Ready) -> None:
        if ready is self._ready[0]:
            heappop(self._ready)
        else:
            self._ready.remove(ready)
            heapify(self._ready)
        call = ready.call
        call.scheduled = False
        if call.outcome is not None:
            return
        if call.paused:
            call.has_missed_turn = True
            return
        if call.limit and call.document is None:
            is_admitted = self.limits[call.limit].acquire(call, self.now)
            self._wake_limit(call.limit)
            if not is_admitted:
                return
            call.deadline = 0
        call.started = True
        self._run_call(self, call)

    def correct_cost(self, call: LocalCall, cost: int | None, has_succeeded: bool) -> None:
        """Applies the cost that an attempt has reported, if it has."""
        if call.limit and self.limits[call.limit].counts_costs:
            self.limits[call.limit].correct(call, cost, has_succeeded, self.now)
        elif (cost is not None or call.cost) and not call.is_estimated:
            self.differences.note_ignored_cost(call)

    def change_tags(self, call: LocalCall, changes: Mapping[str, str | None]) -> None:
        self.differences.note_skipped_tags(call, call.tags.change(changes))

    def leave_limit(self, call: LocalCall) -> None:
        if call.limit:
            self.limits[call.limit].release(call)
            self._wake_limit(call.limit)

    def _blocks(self, running: LocalCall, call: LocalCall) -> bool:
        mailbox = self._mailbox_of(call)
        if running.limit and any(each.limit == running.limit and each.outcome is None and call in each.line() for each in self.calls.values()):
            return True
        return any(ancestor is call or ancestor in mailbox for ancestor in running.line())

    @contextlib.contextmanager
    def running(self, call: LocalCall) -> Iterator[None]:
        call.thread = threading.get_ident()
        self._running.append(call)
        try:
            yield
        finally:
            call.thread = 0
            self._tick += 1
            self._running.remove(call)
            self.lock.notify_all()

    def unlocked(self, call: LocalCall, run: Callable[[], T], tags: CallTags = _tagging.NONE) -> T:
        """Runs a call's user code."""
        variables = {"FLOW_CALL": call.id, "FLOW_TRACKING": call.tracking, "FLOW_SOCKET": call.socket, "FLOW_ATTEMPT": str(call.attempts or 1)}
        fields = {
            "flowparent": call.workflow_id(),
            "path": call.path or "",
            "stepName": call.step_name,
            "tries": call.tries,
            "snoozes": call.snoozes,
            "crashes": call.crashes,
            "maxRetries": call.policy.get("retries", 0),
        }
        context = copy_context()
        for variable, value in self.hooks.variables.items():
            context.run(variable.set, value)
        context.run(_scope.current.set, None)
        context.run(_tagging.replace, tags)
        context.run(_local.set, {**variables, **{name: str(value) for name, value in fields.items()}})
        with self.running(call):
            self.lock.release()
            try:
                return context.run(run)
            finally:
                self.lock.acquire()

    # Ending calls

    def stop(self, call: LocalCall, reason: str, force: bool) -> None:
        """Cancels a call, which also resumes it. Only a crash test can stop a running attempt."""
        cancelled = {"state": "cancelled", "error": {"type": "cancelled", "message": reason}}
        if call.outcome is not None:
            return
        self._resume(call)
        if call.thread and (call.execution is None or force):
            call.aborted = reason
        elif call.progress is not None:
            call.ending = call.ending or cancelled
            for step in list(call.waits_for):
                self.stop(step, reason, force)
            self.conclude(call)
        elif call.execution is None or force:
            self.end(call, cancelled)
            for child in call.children.values():
                self.stop(child, reason, force)
        elif not call.cancelling:
            call.cancelling = True
            self._deliver(call, {"kind": "cancel", "reason": reason})

    def inject_cancellation(self, call: LocalCall, reason: str) -> None:
        self._has_injected_cancellation = True
        self.stop(call, reason, False)

    def inject_deadline(self, call: LocalCall) -> None:
        self._has_injected_cancellation = True
        self.skip_to(call.expires)

    def conclude(self, workflow: LocalCall) -> None:
        """Ends a workflow that has its outcome, once all its steps have stopped."""
        if workflow.ending is None or any(step.outcome is None and not step.stuck for step in workflow.waits_for):
            self.end_deadlock(workflow)
        else:
            self.end(workflow, workflow.ending)

    def fail(self, call: LocalCall, failure: Json) -> None:
        self.end(call, {"state": "failed", "error": failure})

    def end(self, call: LocalCall, outcome: Json) -> None:
        if call.overdue and outcome["state"] != "finished":
            outcome = _after_deadline(call, outcome)
        call.outcome, call.awaits = {"id": call.id, "attempts": call.attempts or 1, "artifacts": json.dumps(call.artifacts), **kind_of(call), **outcome}, []
        self.fail_asks(call)
        self.leave_limit(call)
        if call in (mailbox := self._mailbox_of(call)):
            held = mailbox[0] is call
            mailbox.remove(call)
            if held and mailbox:
                self.schedule(mailbox[0])
        if call.key and self._reminders.get(call.key, {}).get(call.socket) is call:
            del self._reminders[call.key][call.socket]
            if call.every and outcome["state"] != "cancelled":
                self._remind(call, call.socket, call.every, call.every)
        if call.parent is None:
            return
        if call.path is not None:
            self.schedule(call.parent)
        elif call.number:
            value = {"value": json.loads(outcome["result"])} if "result" in outcome else {"error": outcome["error"]}
            self._deliver(call.parent, {"kind": "outcome", "request": call.number, "state": outcome["state"].upper(), **value})
        else:
            self.bury(call)

    def bury(self, call: LocalCall) -> None:
        if call.outcome is None or call.outcome["state"] not in ("failed", "expired") or call.step_name or call.members:
            return
        if not call.is_ask or call.outcome["error"]["type"] == "undeliverable":
            self.dead_letters.append(remote_error(call.outcome["error"], call.outcome))

    # Actors

    def indexes(self, name: str) -> Indexes:
        return Indexes(self.functions, self.states, name)

    def commit(self, call: LocalCall, changes: Json) -> None:
        """Applies a method's changes to its actor."""
        assert call.key is not None
        if changes.keys() & {"state", "maps", "delete_state"}:
            self._note_change()
        if changes.get("delete_state"):
            self.states.pop(call.key, None)
            self.maps.pop(call.key, None)
            self._feeds[call.key].delete()
            self.activations.pop(call.key, None)
            for reminder in self._reminders.pop(call.key, {}).values():
                if reminder is not call:
                    self.stop(reminder, "", False)
        elif "state" in changes:
            self.states[call.key] = json.dumps(changes["state"])
            if is_durable(call.function):  # it had its own instance, so the idle one is outdated
                self.activations.pop(call.key, None)
        if "maps" in changes:
            if any(other.key == call.key for other in self._running):  # a read-only method keeps its version
                self.maps[call.key] = Maps(self.maps[call.key])
            self.maps[call.key].write(changes["maps"])
        for value in changes.get("notifications", ()):
            self._feeds[call.key].append(value)
        for change in changes.get("reminders", ()):
            socket = f"{call.key[0]}.{change['method']}"
            if (previous := self._reminders.get(call.key, {}).pop(socket, call)) is not call:
                self.stop(previous, "", False)
            if not change.get("cancel"):
                self._remind(call, socket, change["after"], change.get("every", 0), change.get("run_tags", ()))

    def _remind(self, by: LocalCall, socket: str, after: int, every: int, differences: Iterable[str] = ()) -> None:
        assert by.key is not None
        reminder = self._create({**request_for(socket, [by.key[1]], {}), "delay": after, **by.tags.inherited(differences)}, 0, by)
        reminder.every = every
        self._reminders.setdefault(by.key, {})[socket] = reminder
        self.send(reminder)

    # The inputs of durable calls

    def _deliver(self, call: LocalCall, received: Json) -> None:
        if call.outcome is None:
            call.received.append({"time": self.now, "tick": self._tick, **received, "number": len(call.received) + 1})
            call.inputs.append(call.received[-1])
            self.schedule(call)

    def accept(self, call: LocalCall, event: str, answer: Json) -> None:
        if call.outcome is not None and self._has_injected_cancellation:
            return  # the answer could as well have arrived just before the call's end
        if call.outcome is not None:
            raise refused("CONFLICT", f"call {call.id} has completed, so it cannot receive events")
        if not is_durable(call.function):
            raise refused("INVALID", f"call {call.id} does not run a durable function, so it cannot receive events")
        received = self._arrival(event, answer)
        call.answers.setdefault(topic(received), deque()).append(received)
        self.offer(call)

    def store_answer(self, socket: str, event: str, answer: Json) -> None:
        """Stores an answer with a match, and delivers it to the calls that are waiting."""
        self.stored_answers.add(socket, self._arrival(event, answer))
        for call in self.calls.values():
            if call.awaits and call.socket == socket:
                self.offer(call)

    def _arrival(self, event: str, answer: Json) -> Json:
        return {"kind": "event", "event": event, "time": self.now, "tick": self._tick, "order": next(self._order), **answer}

    def fail_asks(self, call: LocalCall) -> None:
        asks, call.asks = call.asks, {}
        for ask in asks.values():
            if ask.outcome is None:
                self.fail(ask, {"type": "unanswered", "message": "the call ended before it replied"})

    def offer(self, call: LocalCall) -> None:
        """Delivers one answer to each open wait that has one."""
        for wait in list(call.awaits):
            name, matched = wait["event"], {"match": wait["match"]} if "match" in wait else {}
            if own := call.answers.get(topic(wait)):
                self._deliver(call, own.popleft())
            elif matched and (stored := self.stored_answers.take(call, wait)):
                self._deliver(call, stored)
            elif name in self.events:
                self._deliver(call, self._arrival(name, {"repeats": True, **matched, **answer_of(self.events[name])}))
            else:
                continue
            call.awaits.remove(wait)


def kind_of(call: LocalCall) -> dict[str, str]:
    return {"kind": "FUNCTION_GENERATOR"} if is_generator(call.function) else {}


def _awaited_error(call: LocalCall, depth: int) -> Json | None:
    """Returns the last error of a step or child that a durable call is waiting for."""
    for child in call.waits_for if depth and call.execution is not None else ():
        if child.outcome is None and (error := child.last_error or _awaited_error(child, depth - 1)):
            return error
    return None


def _after_deadline(call: LocalCall, outcome: Json) -> Json:
    if not call.started:
        return {"state": "expired", "error": {"type": "expired", "message": "the call did not start before its deadline"}}
    cause = outcome["error"] if outcome["state"] == "failed" else call.last_error
    error: Json = {"type": "deadline", "message": "the call did not complete before its deadline"}
    if cause is not None:
        error.update(cause={**cause, "traceback": ""}, traceback=cause.get("traceback", ""))
    return {"state": "failed", "error": error}


def _unwrap(tree: Any) -> Json | None:
    """Returns the request for the call in a wrapper, as a node does, or None if a tree is not a wrapper."""
    delay = 0
    if isinstance(tree, dict) and list(tree) == ["pipeline"] and len(tree["pipeline"]) == 2:
        sleep, tree = tree["pipeline"]
        if not (isinstance(sleep, dict) and list(sleep) == ["sleep"] and isinstance(sleep["sleep"], float)):
            return None
        delay = round(sleep["sleep"] * 1000)
    if not isinstance(tree, dict) or "run" not in tree or tree.get("input", True):
        return None
    policy = {name: value for name, value in tree.items() if name not in ("run", "args", "named", "priority", "input")}
    if not policy or not policy.keys() <= set(_policies.NAMES):
        return None
    _check.check_policy(policy)
    return {**request_for(tree["run"], tree.get("args", []), tree.get("named", {})), "delay": delay, "policy": policy}
