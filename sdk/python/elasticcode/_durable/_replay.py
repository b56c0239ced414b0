"""Runs and replays the turns of a durable call, as docs/internals/worker-protocol.md specifies.

Stored journals depend on these rules, so a change needs a new VERSION. See _scope for the rules on imports.
"""

from __future__ import annotations

import asyncio
import json
import os
import sys
from collections import Counter, deque
from collections.abc import Coroutine
from contextvars import Context, copy_context
from itertools import chain, islice
from json.encoder import encode_basestring_ascii
from operator import methodcaller
from types import coroutine
from typing import TYPE_CHECKING, Any, NamedTuple

from . import _audit, _patches
from ._awaits import forgotten
from ._closures import Closure
from ._draft import loads
from ._operations import Continuation, Operations, request_of, resolve
from ._operations import _canonical as _canonical  # earlier releases defined it here
from ._position import Position
from ._program import Ending as Ending
from ._program import Program as Program
from ._races import Loser, is_bare_event, loser_of
from ._replies import wait_json
from ._scope import current
from ._snoozes import snooze_in
from ._topics import changed_match, shown, topic
from ._transaction import MAX_REQUESTS, Activation, Rejected, Request, check_result, dumps
from ._turn_loop import Stall
from ._warnings import warn

if TYPE_CHECKING:
    from collections.abc import Collection, Generator, Mapping

    Json = Mapping[str, Any]

VERSION = 3  # the latest; a round keeps the version that it started with
RUNTIME = f"python {sys.version_info[0]}.{sys.version_info[1]}"
_RUNNER = ", runner 2"  # follows the runtime of a round that has started at feature level 16 or later
_MAX_TURN_BYTES = 256 << 10  # of the arguments that one turn sends
_MAX_AWAITS = 256
_MAX_WAITS = 32  # MaxWaits of package messages
_FULL_REPLAYS = 64  # turns after which a check continues its last replay, so that long calls take linear time
_is_done = methodcaller("done")

_patches.install()


class _Taken(NamedTuple):
    """An answer that a loser has received."""

    wait: Json
    loser: Loser
    reads: int  # of the loser, when it received the answer


class Execution(Operations):
    """The coroutine of one round of a durable call. After a Stall, only discard() may be called."""

    # See Operations for why these are slots.
    __slots__ = (
        "runtime", "number", "should_continue", "recorded_id", "routed", "_main", "_returned", "_value", "_error", "_activation", "_leftovers",
        "_cancelled", "_cancellation", "_sent", "_last_request", "_inputs", "_postponed", "_losers", "_replaced", "_paused", "_taken", "decided",
    )  # fmt: skip

    audited = False

    def __init__(self, program: Program, seed: str, version: int, runtime: str = _RUNNER, salt: str = "") -> None:
        """runtime is the one that the turn has. Its suffix selects the rules for races, refused sends and UUIDs."""
        super().__init__(program, seed, version)
        self.runtime = RUNTIME + (_RUNNER if runtime.endswith(_RUNNER) else "")
        if runtime.endswith(_RUNNER):
            self.salt = salt or os.urandom(16).hex()
        self.number = 0  # of the last turn
        self.should_continue = False
        self.recorded_id = ""  # what the last turn saw instead of the call's own ID
        self.routed: dict[str, dict[str, Any]] = {}  # the arguments plugs and output
        self._main: asyncio.Task[None] | None = None
        self._returned = False  # the function has ended, though its other tasks may not have
        self._value: Any = None
        self._error: BaseException | None = None
        self._activation: Activation | None = None
        self._leftovers: list[asyncio.Task[Any]] = []  # tasks that were cancelled after the function ended
        self._cancelled = False
        self._cancellation: Json | None = None  # the input
        self._sent: list[Request] = []  # in the last live turn
        self._last_request = 0
        self._inputs: deque[Json] = deque()  # received, but not delivered yet
        self._postponed = False  # the last turn ended before an input that an older answer may precede
        self._losers: dict[asyncio.Future[Any], Loser] = {}  # the waits that have lost a race
        self._replaced: set[asyncio.Future[Any]] = set()  # the losers whose topic the function has awaited with another wait
        self._paused: set[asyncio.Future[Any]] = set()  # the losers that receive no answers, and do not time out
        self._taken: list[_Taken] = []  # answers that losers have received, until the function returns to those losers
        self.decided: set[str] = set()  # the events of the tool calls that have been approved or rejected
        for warning in forgotten(program.function, program.actor):  # only a deployment with a manifest has shown it
            warn(warning)

    def run(self, turn: Json) -> Ending:
        """Runs a new turn."""
        self.replaying = False
        if "ask_again" in turn or "lists_awaited" in turn:
            self.answers.check_replay(turn, self._unanswered().values())
        if turn.get("lists_awaited"):
            self.check_matches(turn.get("awaited", ()))
        self._advance(turn)
        if self._error is not None and snooze_in(self._error) is not None:
            raise Stall("forbidden_io", f"turn {self.number}: Snooze cannot be used in a durable function; use sleep, or snooze in a step")
        members = [f'"runtime":"{self.runtime}","version":{self.version}', *self.replies.members(), *self.branches.members(), *self.answers.members()]
        if self.salt and "salt" not in turn:
            members.append(f'"salt":"{self.salt}{os.urandom(16).hex()}"')
        if self._items:
            members.append(f'"items":[{",".join(self._items)}]')
            self._items.clear()
        self._sent = self._take() if self._unsent else []
        if self._sent:
            members.append(f'"requests":[{",".join(map(Request.json, self._sent))}]')
        if self._unsent:
            members.append('"more":true')
        elif self._ended():
            return self._end(members)
        if deadline := self._deadline():
            members.append(f'"deadline":{deadline}')
        elif not (self._sent or self._open or self._waits):
            self._position().check_locks()
        if self._waits and (waits := self._unanswered()):
            members.append(f'"awaits":[{",".join(map(wait_json, islice(waits.values(), _MAX_AWAITS)))}]')
        if awaited := self._awaited():
            members.append(f'"waits":[{",".join(map(str, awaited))}]')
        members.append('"line":' + encode_basestring_ascii(self.loop.waiting_line() or self._position().line()))
        return Ending("suspended", _object(members))

    def replay(self, turn: Json, any_deadline: bool = False, may_end: bool = False) -> None:
        """Runs a recorded turn, and raises a Stall unless the function decides as it did then."""
        self.replaying = True
        self._advance(turn)
        missing = None
        for recorded in turn.get("requests", ()):
            request = self._unsent.pop((recorded["digest"], recorded.get("ordinal", 0)), None)
            if request is None:
                missing = missing or recorded
            else:
                self._number(request, recorded["number"])
                request.args = request.tree = ""
        more, deadline = turn.get("more"), turn.get("deadline", 0)
        if missing is not None or self._unsent and not more:
            raise self._position().other_requests(list(self._unsent.values()), missing)
        if self._ended() and not more and not may_end:
            raise self._position().mismatch("", "the resumed function ended early: its original run was still waiting at this point")
        if deadline != self._deadline() and deadline >= 0 and not any_deadline:
            timer = self.loop.next_timer()
            now, then = (f"{(time - turn['time']) / 1e6:.6f}".rstrip("0").rstrip(".") + " s" if time else "none" for time in (self._deadline(), deadline))
            raise self._position().mismatch(
                timer.line if timer else "", f"a sleep or timeout changed when the function was resumed: the time left is {now}, but was {then} in the original run"
            )

    def check_matches(self, recorded: Collection[str]) -> None:
        """Raises a Stall if the function waits for an event with another match than the recorded topics have."""
        if reason := changed_match(recorded, self._unanswered().values()):
            raise self._position().mismatch("", reason)

    @coroutine
    def discard_stored(self, name: str, question: str) -> Generator[Any, None, None]:
        """Discards the answers to an event that have arrived so far, unless the round has the rules of 0.7.0."""
        if not self.runtime.endswith(_RUNNER):
            return
        line = self.loop.line()
        while (stored := (yield from self.event(name, 0, line, question=question))) is not None:
            if "repeats" in stored:  # testing.local would deliver it forever
                return
            self.replies.reject(stored, "it was sent before its question was asked")

    def discard(self) -> None:
        """Frees the coroutine, with no effect on the call."""
        if self.loop.tasks:
            context = copy_context()
            context.run(current.set, self)  # or a `finally` block would submit real calls
            with self.program.muted():
                context.run(self.loop.discard)
                self._error = None  # freeing its frames can print warnings
        self._main = self._value = self._error = None
        self._closures.clear()
        self._losers, self._taken = {}, []
        self._initial = Context()  # it referred to this object, and cycles wait for the garbage collector

    def _advance(self, turn: Json) -> None:
        loop = self.loop
        self.number, self.should_continue = turn["number"], turn.get("should_continue", False)
        self.recorded_id = turn.get("call_id", "")
        loop.advance(turn["time"])
        self.replies.clear()
        self.tags.changes.clear()
        self.branches.begin(turn, self.replaying)
        self.answers.begin(turn, self.replaying)
        self._new_waits.clear()
        self._items, self._item_bytes = [], 0
        self._postponed = False
        self._inputs += turn.get("inputs", ())
        if self.version >= 2 and len(self._inputs) > 1:
            self._inputs = _in_order(self._inputs, self.version)
        if self._paused:
            self._mark_outdated(turn)
        try:
            with loop:
                if self._main is None:
                    context = copy_context()
                    context.run(current.set, self)
                    self._initial = context.copy()
                    self._main = context.run(loop.create_task, self._call())
                    self._settle(turn)
                while (self._inputs or self._deadline()) and self._next(turn):
                    self._settle(turn)
        except Stall as stall:
            raise Stall(stall.type, f"turn {self.number}, {stall}") from None
        self.answers.check_turn(self.number)
        if "accepted" in turn and (reason := self.answers.lost_match(chain(self._inputs, *self._unread.values()), self._waits.values())):
            raise self._position().mismatch("", reason)

    def _next(self, turn: Json) -> bool:
        """Fires the next timer or delivers the next input. Returns False if the turn has ended."""
        index = self._first_deliverable()
        time = until = self.loop.now
        if index is not None:
            time = self._inputs[index].get("time", 0)
            until = time - (1 if self.version >= 2 else 0)  # an input wins a tie
        if 0 < (deadline := self._deadline()) <= until:
            if self._may_lack_answer(turn, deadline):
                return False
            self.loop.fire()
            return True
        if index is None:
            return False
        if self.version >= 3 and self._waits and self._active_waits() and self._may_lack_answer(turn, time):
            self._postponed = True
            return False
        received = self._inputs[index]
        del self._inputs[index]
        self._deliver(received)
        return True

    def _first_deliverable(self) -> int | None:
        """Returns the index of the next input. From version 3 on, an answer stays in the queue until it is awaited."""
        awaited = None
        for index, received in enumerate(self._inputs):
            if self.version < 3 or "event" not in received:
                return index
            awaited = awaited or set(map(topic, self._active_waits().values()))
            if topic(received) in awaited:
                return index
        return None

    def _may_lack_answer(self, turn: Json, time: int) -> bool:
        """Reports whether the next turn may receive an answer that arrived before a time."""
        if 0 < turn.get("next_answer", 0) <= time:
            return True
        fresh = self._new_waits
        if fresh and not turn.get("unread_answers"):  # the node cannot know the stored answers for a new match
            fresh = {future for future in fresh if "match" in self._waits[future]}
        return bool(fresh) and not fresh.isdisjoint(self._unanswered())

    def _unanswered(self) -> dict[asyncio.Future[Any], dict[str, Any]]:
        """Returns the active waits. From version 3 on, it omits those whose answers are in the queue."""
        if self.version < 3 or not self._inputs:
            return self._active_waits()
        answers = Counter(map(topic, self._inputs))
        waits = {}
        for future, wait in self._active_waits().items():
            name = topic(wait)
            answers[name] -= 1
            if answers[name] < 0:
                waits[future] = wait
        return waits

    def _active_waits(self) -> dict[asyncio.Future[Any], dict[str, Any]]:
        """Returns the waits for events, without the paused ones."""
        return {future: wait for future, wait in self._waits.items() if future not in self._paused} if self._paused else self._waits

    def _review_waits(self) -> None:
        """Pauses the losers that no code follows or that another wait has replaced, and resumes those that are awaited again."""
        loop = self.loop
        if self.version < 3 or not self.runtime.endswith(_RUNNER):
            return
        losers = {} if self._returned else {future: loser for future in self._waits if (loser := loser_of(future, loop.tasks))}
        awaited = {topic(wait): wait for future, wait in self._waits.items() if future not in losers}
        self._check_taken(awaited)
        self._check_polled(awaited)
        self._replaced = {future for future in losers if future in self._replaced or topic(self._waits[future]) in awaited}
        timeouts = {self._timeouts[future] for future in losers if future in self._timeouts}
        if losers and not awaited and not loop.has_timer(timeouts) and all(all(map(_is_done, request.waiters)) for request in self._watched):
            losers = {}  # nothing else can resume the function, so it must be waiting for the code of a loser
        paused = {future for future, loser in losers.items() if future in self._replaced or all(map(is_bare_event, loser.tasks))}
        for future, wait in self._waits.items():
            if future in paused and future in self._timeouts:
                self._timeouts[future].cancel()
            elif future in self._paused and future not in paused:
                self._new_waits.add(future)
                if wait.get("until"):
                    self._timeouts[future] = loop.call_after_inputs(resolve, future, deadline=wait["until"])
                    self._timeouts[future].line = wait["line"]
        self._losers, self._paused = losers, paused

    def _check_taken(self, awaited: Mapping[str, Json]) -> None:
        """Raises a Stall if the function waits for a topic whose answer it may have missed, because a loser has received it."""
        self._taken = [] if self._returned else [taken for taken in self._taken if taken.loser.reads() == taken.reads]
        for taken in self._taken:
            if wait := awaited.get(topic(taken.wait)):
                raise Stall(
                    "forbidden_io",
                    f"{wait['line']}: the function waits for {shown(topic(wait))} again, but a wait that had lost a race has taken an answer ({taken.wait['line']}); "
                    "cancel the loser after the race, or race asyncio.shield(task) if it must keep that answer",
                )

    def _check_polled(self, awaited: Mapping[str, Json]) -> None:
        """Raises a Stall if done() may have returned a wrong value, unless the function now waits for that answer anyway."""
        for future, line in self.loop.polled.items():
            if self._returned or future not in self._waits or topic(self._waits[future]) not in awaited:
                raise Stall(
                    "forbidden_io",
                    f"{line}: done() cannot tell whether an event() has an answer after it has lost a race; "
                    "race asyncio.shield(task) instead, or cancel the loser without checking it",
                )
        self.loop.polled.clear()

    def _mark_outdated(self, turn: Json) -> None:
        """Finds the tasks whose done() could be wrong, because their paused wait may have missed an answer or its timeout."""
        self.loop.outdated.clear()
        received = set(map(topic, self._inputs)) if self._paused else ()
        for future in self._paused - self._replaced:
            wait = self._waits[future]
            may_have_answer = turn.get("unread_answers") or "match" in wait or topic(wait) in received
            if may_have_answer or 0 < wait.get("until", 0) <= self.loop.now:
                self.loop.outdated.update(dict.fromkeys(self._losers[future].tasks, future))

    async def _call(self) -> None:
        program = self.program
        try:
            positional, named, state = program.load()
            self.routed = {name: {} for name in program.routes if name not in named}
            if program.actor is not None:
                self._activation = Activation(self, program.encode, program.store)
                self._activation.begin(self, state, program.maps, None)
                self._activation.load(state, written=program.written)
                positional = [self._activation.instance, *positional]
            value = program.function(*positional, **named, **self.routed)
            self._value = await value if isinstance(value, Coroutine) else value
        except KeyboardInterrupt:
            raise
        except SystemExit as error:
            self._error = None if error.code in (None, 0) else error
        except BaseException as error:
            self._error = error
        self._returned = True
        if self._cancellation is not None and self.runtime.endswith(_RUNNER) and getattr(self._main, "_must_cancel", False):  # it was deferred, and no wait has followed
            self._cancelled, self._unread[None] = False, deque([self._cancellation])

    def _settle(self, turn: Json) -> None:
        """Runs until every task waits."""
        self.loop.settle()
        self._may_defer = False
        if self._returned:
            self._cancel_leftovers()
        if self.loop.has_raced:
            self._review_waits()
            self._mark_outdated(turn)

    def _cancel_leftovers(self) -> None:
        """Cancels the unshielded tasks of a function that has ended, and then its steps."""
        loop = self.loop
        while loop.tasks:
            while self._leftovers and self._leftovers[-1].done():
                self._leftovers.pop()
            if self._leftovers:
                return
            self._leftovers = loop.unshielded()
            if self.version >= 3 and self._error is None and all(map(is_bare_event, loop.tasks)):
                self._leftovers = list(loop.tasks)  # no code is left to use their answers
            if not self._leftovers:
                return
            for task in self._leftovers:
                task.cancel()
            loop.settle()
        loop.drop_timers()
        for request in self._closures:  # no task is left to await it
            self.cancel(request)

    def _deliver(self, received: Json) -> None:
        kind = received.get("kind", "outcome")
        if kind == "outcome":
            request = self._open.pop(received["request"], None)
            if request is not None:
                request.outcome = received
                self._closures.pop(request, None)
                if received["state"] in ("FAILED", "EXPIRED"):
                    self._unseen.add(request.number)
                for future in request.waiters:
                    resolve(future)
                request.waiters.clear()
                self._watched.pop(request, None)
        elif kind == "event":
            name = topic(received)
            waiter = next((future for future, wait in self._active_waits().items() if topic(wait) == name), None)
            if waiter is None:
                self._unread.setdefault(name, deque()).append(received)
            elif self._discard_stale(received, self._waits[waiter]):
                self._new_waits.add(waiter)  # it needs another answer
            else:
                if loser := self._losers.get(waiter):
                    self._taken.append(_Taken(self._waits[waiter], loser, loser.reads()))
                waiter.set_result(received)
        elif self._returned:
            self._unread[None] = deque([received])
        else:
            assert self._main is not None
            self._cancelled, self._cancellation, self._may_defer = True, received, self.version >= 3 and self.runtime.endswith(_RUNNER)
            self._main.cancel(*([received["reason"]] if received.get("reason") and sys.version_info[:2] > (3, 8) else []))

    def _ended(self) -> bool:
        return self._returned and not self.loop.tasks and not self._closures

    def _deadline(self) -> int:
        if self._postponed:
            return self.loop.now
        timer = self.loop.next_timer()
        return 0 if timer is None else timer.deadline

    def _awaited(self) -> list[int]:
        """Returns the numbers of the first open requests that the function awaits. They let the node detect deadlocks."""
        numbers: list[int] = []
        abandoned = []
        for request in self._watched:
            if all(map(_is_done, request.waiters)):
                abandoned.append(request)
            elif request.number:
                numbers.append(request.number)
                if len(numbers) == _MAX_WAITS:
                    break
        for request in abandoned:
            del self._watched[request]
        return numbers

    def _take(self) -> list[Request]:
        """Numbers and returns the oldest unsent requests that fit in a turn."""
        taken: list[Request] = []
        size = 0
        for identity, request in list(islice(self._unsent.items(), MAX_REQUESTS)):
            size += request.size()
            if taken and size > _MAX_TURN_BYTES:
                break
            del self._unsent[identity]
            self._number(request, self._last_request + 1)
            if request.cancels is not None:
                request.fields["of"] = request.cancels.number
            elif not all(map(_is_done, request.waiters)):
                request.fields["awaited"] = True
            taken.append(request)
        return taken

    def _number(self, request: Request, number: int) -> None:
        request.number, self._last_request = number, max(number, self._last_request)
        if request.cancels is None and request.fields["kind"] not in ("answer", "answer_socket", "answer_match", "publish"):
            self._open[number] = request

    def _end(self, members: list[str]) -> Ending:
        if self._unseen:
            members.append('"orphans":' + dumps(sorted(self._unseen)))
        if (self._unread or self._inputs) and (unread := sorted(received["number"] for inputs in (*self._unread.values(), self._inputs) for received in inputs)):
            members.append('"unread":' + dumps(unread))
        error = self._uncaught_refusal() or self._error
        if error is None:
            try:
                return self._finish(members)
            except Exception as rejected:
                error = rejected
        if self._cancelled and isinstance(error, asyncio.CancelledError):
            return Ending("cancelled", _object(members))
        if escaped := request_of(error):
            members.append(f'"escaped":{escaped}')
        return Ending("failed", _object(members), error=error)

    def _uncaught_refusal(self) -> BaseException | None:
        """Returns the refusal that has ended one of the function's tasks, unless the function has failed anyway."""
        has_failed = self._error is not None and not isinstance(self._error, asyncio.CancelledError)
        is_checked = self.runtime.endswith(_RUNNER)
        return self.sends.uncaught() if self.sends is not None and is_checked and not has_failed else None

    def _finish(self, members: list[str]) -> Ending:
        state = None if self._activation is None or self.deleted else self._activation.changed(initial=self._continuation is None)
        of_actor = self.actor_changes(state)
        if self._continuation is None:
            check_result(self._value)
            if self.program.check is not None:
                self.program.check(self._value)
            result = self.program.encode(self._value, "result")
            if self._cancelled:
                warn("the call finished after a cancellation; to end it as cancelled, raise the CancelledError again", repeat=True)
            return Ending("finished", _object(members + of_actor), result)
        if not isinstance(self._value, Continuation):
            raise Rejected("continue_as_new() was called, but its result was not returned; write `return continue_as_new(…)`")
        if of_actor:
            raise Rejected("continue_as_new() would lose this method's changes to the actor's state or reminders, or its notifications; return a result instead to save them")
        return Ending("continued", _object([*members, '"continue_as_new":' + self._value.args]))

    def _position(self) -> Position:
        return Position(self.program, self.loop, self.number, self._error)


class CheckedExecution(Execution):
    """An execution for development. It replays itself after every turn, and forbids blocking I/O."""

    audited = True

    def __init__(self, program: Program, seed: str, version: int, runtime: str = _RUNNER, salt: str = "") -> None:
        super().__init__(program, seed, version, runtime, salt)
        self._history: list[str] = []  # as JSON, because a function may modify the values that it receives
        self._twin: Execution | None = None
        _audit.install(CheckedExecution)

    def replay(self, turn: Json, any_deadline: bool = False, may_end: bool = False) -> None:
        self._history.append(json.dumps({**turn, "deadline": -1} if any_deadline else turn, default=_tag))
        super().replay(turn, any_deadline, may_end)

    def run(self, turn: Json) -> Ending:
        names = ("number", "time", "inputs", "should_continue", "unread_answers", "next_answer", "call_id")
        record = json.loads(json.dumps({name: turn[name] for name in names if name in turn}, default=_tag))
        ending = super().run(turn)
        requests = [{**request.fields, "number": request.number, "shown": request.tree + request.args} for request in self._sent]
        self._history.append(json.dumps({**record, "requests": requests, "deadline": self._deadline(), "more": bool(self._unsent), "patches": self.branches.added}))
        if self._twin is None or self.number <= _FULL_REPLAYS:
            self._discard_twin()
            self._twin = Execution(self.program, self.seed, self.version, self.runtime)
        self._twin.salt = self.salt
        with self.program.muted():
            for text in self._history[self._twin.number :]:
                self._twin.replay(loads(text), may_end=ending.state != "suspended")
        self._twin.check_matches(set(map(topic, self._unanswered().values())))
        return ending

    def rebuilt_closure(self, number: int) -> Closure | None:
        """Returns the code of an open step as another worker would have it."""
        return None if self._twin is None else self._twin.closure(number)

    def discard(self) -> None:
        super().discard()
        self._discard_twin()

    def _discard_twin(self) -> None:
        if self._twin is not None:
            self._twin.discard()
            self._twin.loop.discard()  # even if it has ended, so that its lost exceptions are not printed


def _in_order(inputs: deque[Json], version: int) -> deque[Json]:
    """Sorts inputs by time. From version 3 on, answers of the same time are in the order of their arrival."""
    by_time = sorted(inputs, key=lambda received: (received.get("time", 0), received.get("tick", 0)))  # only testing.local has ticks
    if version < 3:
        return deque(by_time)
    answers = iter(sorted((received for received in by_time if "event" in received), key=lambda answer: (answer.get("time", 0), answer.get("order", 0))))
    return deque(next(answers) if "event" in received else received for received in by_time)


def _tag(blob: Any) -> Any:
    from .._values._codec import IN_DURABLE, Encoder  # slow to import

    return Encoder(IN_DURABLE).tag(blob)


def _object(members: list[str]) -> str:
    return f"{{{','.join(members)}}}"
