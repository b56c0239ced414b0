"""Runs and replays the turns of a durable call, as docs/internals/worker-protocol.md specifies.

Stored journals depend on these rules, so a change needs a new VERSION. See _scope for the rules on imports.
"""

from __future__ import annotations

import asyncio
import json
import os
import re
import sys
import traceback
from collections import deque
from collections.abc import Coroutine
from contextvars import copy_context
from hashlib import sha256
from itertools import islice
from typing import TYPE_CHECKING, Any, Callable, NamedTuple

from .._values._tags import STORED
from . import _patches
from ._closures import Closure
from ._draft import Draft, loads
from ._replies import Replies, wait_json
from ._scope import current
from ._side_effects import AUDITED
from ._transaction import MAX_REQUESTS, Activation, Rejected, Request, Transaction, check_result, dumps
from ._turn_loop import Stall, TurnLoop, Uncancellable

if TYPE_CHECKING:
    from collections.abc import Generator, Iterator, Mapping
    from contextlib import AbstractContextManager
    from types import FrameType

    from ._draft import Store
    from ._replies import Describe
    from ._transaction import Encode
    from ._turn_loop import Handle

    Json = Mapping[str, Any]

VERSION = 2  # the latest; a round keeps the version that it started with
RUNTIME = f"python {sys.version_info[0]}.{sys.version_info[1]}"
_MAX_TURN_BYTES = 256 << 10  # of the arguments that one turn sends
_MAX_ITEM_BYTES, _MAX_ITEMS = 256 << 10, 4096  # that one turn emits
_MAX_AWAITS = 256
_MAX_WAITS = 32  # MaxWaits of package messages
_MAX_SHOWN = 300  # characters of the arguments in a mismatch
_FULL_REPLAYS = 64  # turns after which a check continues its last replay, so that long calls take linear time
_ANYIO_CANCELLED = ("Cancelled via cancel scope ", "Cancelled by cancel scope ")  # how anyio itself recognizes its errors
_ACQUIRES = (asyncio.Lock.acquire.__code__, asyncio.Semaphore.acquire.__code__)

_sorted_json = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), sort_keys=True, check_circular=False).encode

_patches.install()


class Program(NamedTuple):
    """A durable function with its arguments."""

    function: Callable[..., Any]
    file: str
    load: Callable[[], tuple[list[Any], dict[str, Any], dict[str, Any] | None]]  # returns new copies of the arguments and the actor's state
    encode: Encode
    store: Store
    muted: Callable[[], AbstractContextManager[object]]  # discards what is printed
    actor: type | None = None
    actor_id: str = ""
    routes: tuple[str, ...] = ()  # its parameters plugs and output, if it has them
    check: Callable[[Any], None] | None = None  # rejects a result that does not fit its annotation
    describe: Describe = lambda error: {"type": type(error).__name__, "message": str(error)}


class Ending(NamedTuple):
    """How a turn ended."""

    state: str  # suspended, continued, finished, failed or cancelled
    changes: str  # JSON
    result: bytes = b""
    error: BaseException | None = None


class Continuation:
    """The value of continue_as_new()."""

    def __init__(self, args: str) -> None:
        self.args = args


class Execution(Transaction):
    """The coroutine of one round of a durable call. After a Stall, only discard() may be called."""

    durable = True
    audited = False

    def __init__(self, program: Program, seed: str, version: int) -> None:
        super().__init__(program.actor, program.actor_id)
        self.program, self.seed, self.version = program, seed, version
        self.number = 0  # of the last turn
        self.should_continue = False
        self.loop = TurnLoop(int(seed[:12], 16), program.file, version)
        self.routed: dict[str, dict[str, Any]] = {}  # the arguments plugs and output
        self.commits_answers = version >= 2
        self.replies = Replies(program.encode, program.describe)
        self._main: asyncio.Task[None] | None = None
        self._returned = False  # the function has ended, though its other tasks may not have
        self._value: Any = None
        self._error: BaseException | None = None
        self._activation: Activation | None = None
        self._continuation: Continuation | None = None
        self._leftovers: list[asyncio.Task[Any]] = []  # tasks that were cancelled after the function ended
        self._cancelled = False
        self._unsent: dict[tuple[str, int], Request] = {}  # by digest and ordinal, oldest first
        self._sent: list[Request] = []  # in the last live turn
        self._open: dict[int, Request] = {}  # by number
        self._watched: dict[Request, None] = {}  # the requests that may have waiters, oldest wait first
        self._last_request = 0
        self._ordinals: dict[str, int] = {}
        self._unseen: set[int] = set()  # failed requests whose failure the function has not retrieved
        self._waits: dict[asyncio.Future[Any], dict[str, Any]] = {}  # for events, oldest first
        self._new_waits: set[asyncio.Future[Any]] = set()  # those that began in this turn
        self._inputs: deque[Json] = deque()  # received, but not delivered yet
        self._unread: dict[str | None, deque[Json]] = {}  # events by name, and under None a cancellation
        self._counters: dict[bytes, int] = {}
        self.replaying = False  # the running turn is a recorded one
        self._closures: dict[Request, Closure] = {}  # of the steps that have no outcome
        self._items: list[str] = []  # of this turn
        self._item_bytes = 0

    # What the function calls, through the package

    def check_change(self) -> None:
        self.loop.check()
        super().check_change()

    def submit(self, fields: dict[str, Any], args: str, tree: str = "") -> Request:
        self.check_change()
        return self._add(Request(fields, args, tree), f"workflow\n{_canonical(tree)}\n{_canonical(args)}" if tree else f"call\n{fields['target']}\n{_canonical(args)}")

    def step(self, name: str, function: Callable[[], Any], policy: Json) -> Request:
        self.check_change()
        request = self._add(Request({"kind": "step", "target": name, **({"policy": policy} if policy else {})}), f"step\n{name}")
        self._closures[request] = Closure(function, self._initial)
        return request

    def closure(self, number: int) -> Closure | None:
        """Returns the code of an open step."""
        return self._closures.get(self._open[number]) if number in self._open else None

    def emit(self, value: Any) -> None:
        """Adds an item to the turn. A replay only applies the limits, so that it raises the same errors."""
        self.check_change()
        draft = Draft(self.program.encode, value, "item")
        size = self._item_bytes + len(draft.data)
        if size > _MAX_ITEM_BYTES or len(self._items) == _MAX_ITEMS:
            raise Rejected(
                f"the function emitted too much between two waits: {len(self._items) + 1} items with {size} bytes of JSON "
                f"(limit {_MAX_ITEMS} items and {_MAX_ITEM_BYTES} bytes); emit them from a step instead"
            )
        self._items.append("" if self.replaying else draft.send(self.program.store).decode())
        self._item_bytes = size

    def answer(self, fields: dict[str, Any], args: str, receiver: Request | None) -> Request:
        self.check_change()
        request = Request(fields, args)
        request.receiver = receiver
        target = fields["target"] if receiver is None else f"{receiver.fields['digest']}\n{receiver.fields['ordinal']}"
        details = _sorted_json([fields["event"], fields.get("path", ""), fields.get("refusal"), sorted(fields.get("tags", ()))])
        return self._add(request, f"{fields['kind']}\n{target}\n{details}\n{_canonical(args)}")

    def cancel(self, request: Request) -> None:
        self.loop.check()
        if request.outcome is None and not request.cancelled:
            request.cancelled = True
            cancellation = self._add(Request({"kind": "cancel"}), f"cancel\n{request.fields['digest']}\n{request.fields['ordinal']}")
            cancellation.cancels = request
            cancellation.fields["line"] = cancellation.fields["line"] or request.fields["line"]

    def _add(self, request: Request, identity: str) -> Request:
        digest = sha256(identity.encode()).hexdigest()[:32]
        ordinal = self._ordinals.get(digest, 0)
        self._ordinals[digest] = ordinal + 1
        request.fields.update(digest=digest, ordinal=ordinal, line=self.loop.line())
        self._unsent[digest, ordinal] = request
        return request

    def watch(self, request: Request) -> asyncio.Future[None]:
        """Returns a future that is resolved when a request has its outcome."""
        future = self._future()
        if request.outcome is None:
            request.waiters.append(future)
            self._watched[request] = None
        else:
            future.set_result(None)
        return future

    def wait(self, request: Request) -> Generator[Any, None, None]:
        """Waits for a request's outcome. If the wait is cancelled, it cancels the child and still waits for its end."""
        cancelled = None
        while request.outcome is None:
            try:
                if cancelled is None or self.version < 2:
                    yield from self.watch(request)
                else:  # anyio would cancel an ordinary future again and again
                    request.waiters.append(ended := Uncancellable(loop=self.loop))  # type: ignore[arg-type]
                    yield from ended
            except asyncio.CancelledError as error:
                # anyio catches its own cancellation, so that must not replace another one.
                if cancelled is None or self.version < 2 or not str(error).startswith(_ANYIO_CANCELLED):
                    cancelled = error
                self.cancel(request)
        if cancelled is not None:
            raise cancelled

    def retrieve(self, request: Request, error: BaseException) -> None:
        """Records that the function has received a request's failure as the given exception."""
        self._unseen.discard(request.number)
        vars(error)["_flow_request"] = request.number

    def sleep(self, seconds: float, line: str) -> Generator[Any, None, None]:
        yield from self._wait(self._future(), seconds, line, {})

    def event(self, name: str, timeout: float | None, line: str, **details: Any) -> Generator[Any, None, Json | None]:
        """Waits for an answer, and returns its input, or None after the timeout. With `replies`, the caller replies."""
        received = yield from self._receive(name, timeout, line, details)
        if received is not None and "replies" not in details:
            self.replies.acknowledge(received)
        return received

    def _receive(self, name: str, timeout: float | None, line: str, details: Json) -> Generator[Any, None, Json | None]:
        future = self._future()
        if self._unread.get(name):
            return self._unread[name].popleft()
        wait = self._waits[future] = {"event": name, "since": self.loop.now, "line": line, **details}
        self._new_waits.add(future)
        try:
            return (yield from self._wait(future, timeout, line, wait))
        finally:
            del self._waits[future]
            self._new_waits.discard(future)

    def _wait(self, future: asyncio.Future[Any], seconds: float | None, line: str, wait: dict[str, Any]) -> Generator[Any, None, Json | None]:
        if seconds is not None and seconds <= 0 and "event" in wait and self.version >= 2:
            timer: Handle | None = self.loop.call_after_inputs(_resolve, future)
        else:
            timer = None if seconds is None else self.loop.call_later(seconds, _resolve, future)
        if timer is not None:
            timer.line, wait["until"] = line, timer.deadline
        try:
            answer: Json | None = yield from future
            return answer
        finally:
            if timer is not None:
                timer.cancel()

    def _future(self) -> asyncio.Future[Any]:
        self.loop.check()
        return asyncio.Future(loop=self.loop)  # type: ignore[arg-type]

    def derive(self, purpose: bytes) -> bytes:
        """Returns the next 32 pseudorandom bytes for a purpose."""
        n = self._counters.get(purpose, 0)
        self._counters[purpose] = n + 1
        return sha256(bytes.fromhex(self.seed) + purpose + n.to_bytes(8, "big")).digest()

    def continue_as_new(self, args: str) -> Continuation:
        self._continuation = Continuation(args)
        return self._continuation

    # Turns

    def run(self, turn: Json) -> Ending:
        """Runs a new turn."""
        self.replaying = False
        self._advance(turn)
        members = [f'"runtime":"{RUNTIME}","version":{self.version}', *self.replies.members()]
        if self._items:
            members.append(f'"items":[{",".join(self._items)}]')
            self._items.clear()
        self._sent = self._take()
        if self._sent:
            members.append(f'"requests":[{",".join(map(Request.json, self._sent))}]')
        if self._unsent:
            members.append('"more":true')
        elif self._ended():
            return self._end(members)
        if deadline := self._deadline():
            members.append(f'"deadline":{deadline}')
        elif not (self._sent or self._open or self._waits):
            self._check_locks()
        if self._waits:
            members.append(f'"awaits":[{",".join(map(wait_json, islice(self._waits.values(), _MAX_AWAITS)))}]')
        if awaited := self._awaited():
            members.append('"waits":' + dumps(awaited))
        members.append('"line":' + dumps(self._line()))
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
            raise self._other_requests(missing)
        if self._ended() and not more and not may_end:
            raise self._mismatch("", "the resumed function ended early: its original run was still waiting at this point")
        if deadline != self._deadline() and deadline >= 0 and not any_deadline:
            timer = self.loop.next_timer()
            now, then = (f"{(time - turn['time']) / 1e6:.6f}".rstrip("0").rstrip(".") + " s" if time else "none" for time in (self._deadline(), deadline))
            raise self._mismatch(
                timer.line if timer else "", f"a sleep or timeout changed when the function was resumed: the time left is {now}, but was {then} in the original run"
            )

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

    def _advance(self, turn: Json) -> None:
        loop = self.loop
        self.number, self.should_continue = turn["number"], turn.get("should_continue", False)
        loop.advance(turn["time"])
        self.replies.clear()
        self._new_waits.clear()
        self._items, self._item_bytes = [], 0
        self._inputs += turn.get("inputs", ())
        if self.version >= 2 and len(self._inputs) > 1:
            self._inputs = deque(sorted(self._inputs, key=lambda received: received.get("time", 0)))
        try:
            with loop:
                if self._main is None:
                    context = copy_context()
                    context.run(current.set, self)
                    self._initial = context.copy()
                    self._main = context.run(loop.create_task, self._call())
                    self._settle()
                while self._next(turn):
                    self._settle()
        except Stall as stall:
            raise Stall(stall.type, f"turn {self.number}, {stall}") from None

    def _next(self, turn: Json) -> bool:
        """Fires the next timer or delivers the next input. Returns False if the turn has ended."""
        until = self.loop.now
        if self._inputs:
            until = self._inputs[0].get("time", 0) - (1 if self.version >= 2 else 0)  # an input wins a tie
        if 0 < (deadline := self._deadline()) <= until:
            if self._new_waits and turn.get("unread_answers") or 0 < turn.get("next_answer", 0) <= deadline:
                return False  # the next turn may receive an answer that arrived before the deadline
            self.loop.fire()
        elif self._inputs:
            self._deliver(self._inputs.popleft())
        else:
            return False
        return True

    async def _call(self) -> None:
        program = self.program
        try:
            positional, named, state = program.load()
            self.routed = {name: {} for name in program.routes if name not in named}
            if program.actor is not None:
                self._activation = Activation(self, program.encode, program.store)
                self._activation.load(state)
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

    def _settle(self) -> None:
        """Runs until every task waits. After the function has ended, its unshielded tasks are cancelled."""
        loop = self.loop
        loop.settle()
        while self._returned and loop.tasks:
            while self._leftovers and self._leftovers[-1].done():
                self._leftovers.pop()
            if self._leftovers:
                return
            self._leftovers = loop.unshielded()
            if not self._leftovers:
                return
            for task in self._leftovers:
                task.cancel()
            loop.settle()
        if self._returned:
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
                    _resolve(future)
                request.waiters.clear()
                self._watched.pop(request, None)
        elif kind == "event":
            waiter = next((future for future, wait in self._waits.items() if wait["event"] == received["event"]), None)
            if waiter is None:
                self._unread.setdefault(received["event"], deque()).append(received)
            else:
                waiter.set_result(received)
        elif self._returned:
            self._unread[None] = deque([received])
        else:
            assert self._main is not None
            self._cancelled = True
            self._main.cancel(*([received["reason"]] if received.get("reason") and sys.version_info[:2] > (3, 8) else []))

    def _ended(self) -> bool:
        return self._returned and not self.loop.tasks and not self._closures

    def _deadline(self) -> int:
        timer = self.loop.next_timer()
        return 0 if timer is None else timer.deadline

    def _awaited(self) -> list[int]:
        """Returns the numbers of the first open requests that the function awaits. They let the node detect deadlocks."""
        numbers: list[int] = []
        abandoned = []
        for request in self._watched:
            if all(future.done() for future in request.waiters):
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
            elif not all(future.done() for future in request.waiters):
                request.fields["awaited"] = True
            taken.append(request)
        return taken

    def _number(self, request: Request, number: int) -> None:
        request.number, self._last_request = number, max(number, self._last_request)
        if request.cancels is None and request.fields["kind"] not in ("answer", "answer_socket"):
            self._open[number] = request

    def _end(self, members: list[str]) -> Ending:
        if self._unseen:
            members.append('"orphans":' + dumps(sorted(self._unseen)))
        if unread := sorted(received["number"] for inputs in self._unread.values() for received in inputs):
            members.append('"unread":' + dumps(unread))
        error = self._error
        if error is None:
            try:
                return self._finish(members)
            except Exception as rejected:
                error = rejected
        if self._cancelled and isinstance(error, asyncio.CancelledError):
            return Ending("cancelled", _object(members))
        if escaped := _request_of(error):
            members.append(f'"escaped":{escaped}')
        return Ending("failed", _object(members), error=error)

    def _finish(self, members: list[str]) -> Ending:
        state = None if self._activation is None or self.deleted else self._activation.changed(initial=self._continuation is None)
        of_actor = self.actor_changes(state)
        if self._continuation is None:
            check_result(self._value)
            if self.program.check is not None:
                self.program.check(self._value)
            result = self.program.encode(self._value, "result")
            return Ending("finished", _object(members + of_actor), result)
        if not isinstance(self._value, Continuation):
            raise Rejected("continue_as_new() was called, but its result was not returned; write `return continue_as_new(…)`")
        if of_actor:
            raise Rejected("continue_as_new() would lose this method's changes to the actor's state or reminders; return a result instead to save them")
        return Ending("continued", _object([*members, '"continue_as_new":' + self._value.args]))

    # Mismatches

    def _line(self) -> str:
        """Returns the innermost line of user code at which the function waits, or at which it raised."""
        frames: list[tuple[FrameType, int]] = []
        if self._error is not None:
            frames = list(traceback.walk_tb(self._error.__traceback__))
        for task in islice(self.loop.tasks, 1):  # the main task, or the oldest one that has outlived it
            frames += [(frame, frame.f_lineno) for frame in _awaiting(task)]
        for frame, number in reversed(frames):
            if name := self.loop.user_file(frame):
                return f"{name}:{number}"
        return ""

    def _check_locks(self) -> None:
        """Stalls a call that has nothing else to wait for, if it waits for a lock. No turn would ever resume it."""
        for task in self.loop.tasks:
            line = os.path.basename(self.program.file)
            for frame in _awaiting(task):
                if name := self.loop.user_file(frame):
                    line = f"{name}:{frame.f_lineno}"
                elif frame.f_code in _ACQUIRES:
                    raise Stall(
                        "forbidden_io",
                        f"turn {self.number}, {line}: the function waits for an asyncio.{type(frame.f_locals['self']).__name__} that this call will never release; "
                        "durable calls cannot share one, so create it inside the function, or limit the calls with per= and concurrency=",
                    )

    def _mismatch(self, line: str, reason: str) -> Stall:
        if self._error is not None:
            reason += f"; the function raised {type(self._error).__name__}: {self._error}"
        if self.loop.unordered:
            reason += f"; at {self.loop.unordered}, asyncio starts coroutines in an order that depends on memory addresses, so pass it a list of tasks"
        code = getattr(self.program.function, "__code__", None)
        start = os.path.basename(self.program.file) + (f":{code.co_firstlineno}" if code and code.co_filename == self.program.file else "")
        return Stall("mismatch", f"turn {self.number}, {line or self._line() or start}: {reason}")

    def _other_requests(self, recorded: Json | None) -> Stall:
        made = list(self._unsent.values())
        if recorded is None:
            return self._mismatch(made[0].fields["line"], f"{_label(made[0].fields)} was requested, but is not recorded")
        similar = next((request for request in made if _label(request.fields) == _label(recorded)), None)
        if similar is not None and similar.cancels is None:
            values = f": now {_shown(similar.tree + similar.args)}, before {_shown(recorded['shown'])}" if "shown" in recorded else ""
            return self._mismatch(similar.fields["line"], f"{_label(recorded)} has other arguments than recorded{values}")
        was = _label(recorded) + (f" ({recorded['line']})" if recorded.get("line") else "")
        if made:
            return self._mismatch(made[0].fields["line"], f"{_label(made[0].fields)} was requested, but {was} is recorded")
        return self._mismatch(self._line() or recorded.get("line", ""), f"{was} is recorded, but was not requested")


class CheckedExecution(Execution):
    """An execution for development. It replays itself after every turn, and forbids blocking I/O."""

    audited = True

    def __init__(self, program: Program, seed: str, version: int) -> None:
        super().__init__(program, seed, version)
        self._history: list[str] = []  # as JSON, because a function may modify the values that it receives
        self._twin: Execution | None = None
        _install_audit_hook()

    def replay(self, turn: Json, any_deadline: bool = False, may_end: bool = False) -> None:
        self._history.append(json.dumps({**turn, "deadline": -1} if any_deadline else turn, default=_tag))
        super().replay(turn, any_deadline, may_end)

    def run(self, turn: Json) -> Ending:
        record = json.loads(
            json.dumps({name: turn[name] for name in ("number", "time", "inputs", "should_continue", "unread_answers", "next_answer") if name in turn}, default=_tag)
        )
        ending = super().run(turn)
        requests = [{**request.fields, "number": request.number, "shown": request.tree + request.args} for request in self._sent]
        self._history.append(json.dumps({**record, "requests": requests, "deadline": self._deadline(), "more": bool(self._unsent)}))
        if self._twin is None or self.number <= _FULL_REPLAYS:
            self._discard_twin()
            self._twin = Execution(self.program, self.seed, self.version)
        with self.program.muted():
            for text in self._history[self._twin.number :]:
                self._twin.replay(loads(text), may_end=ending.state != "suspended")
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


_AUDITED = {**AUDITED, **dict.fromkeys(("_thread.start_new_thread", "_thread.start_joinable_thread"), "use threads")}
_hooks: list[object] = []  # an audit hook cannot be removed, so there is only one


def _install_audit_hook() -> None:
    if not _hooks:
        _hooks.append(_audit)
        sys.addaudithook(_audit)


def _audit(event: str, args: tuple[Any, ...]) -> None:
    if event not in _AUDITED:
        return
    execution = current.get()
    if not isinstance(execution, CheckedExecution) or not execution.loop.running:
        return
    if event == "open" and (isinstance(args[0], int) or not args[2] & (os.O_WRONLY | os.O_RDWR)):
        return
    for frame, _ in traceback.walk_stack(sys._getframe(1)):
        if frame.f_code is TurnLoop.settle.__code__:
            break
        if frame.f_globals.get("__name__", "").partition(".")[0] in ("importlib", "_frozen_importlib", "logging"):
            return  # an import happens once, and logs are not a result
    execution.loop.forbid(_AUDITED[event])


def _awaiting(task: asyncio.Task[Any]) -> Iterator[FrameType]:
    """Yields the frames of a suspended task, outermost first."""
    awaited: Any = task.get_coro()
    while (frame := getattr(awaited, "cr_frame", None)) is not None:
        yield frame
        awaited = awaited.cr_await


def _resolve(future: asyncio.Future[Any]) -> None:
    if not future.done():
        future.set_result(None)


def _canonical(text: str) -> str:
    """Sorts the members of objects in compact JSON, and removes the call from the URLs of handles, because a rerun changes it."""
    if STORED in text:
        text = re.sub(r'("\$flow\.blob":"/flow\.v1\.Blobs/)[^/"]+/', r"\1", text)
    return _sorted_json(json.loads(text)) if '":' in text else text


def _tag(blob: Any) -> Any:
    from .._values._codec import IN_DURABLE, Encoder  # slow to import

    return Encoder(IN_DURABLE).tag(blob)


def _object(members: list[str]) -> str:
    return f"{{{','.join(members)}}}"


def _label(request: Json) -> str:
    kind = request.get("kind", "call")
    if kind == "step":
        return f"the step {request.get('target')}"
    if request.get("event"):
        return f"an {'ask' if kind == 'ask' else 'answer'} for the event {request['event']}"
    return str(request.get("target")) if kind == "call" else "a workflow" if kind == "workflow" else "a cancellation"


def _shown(args: str) -> str:
    text = args[:-4] + "]" if args.endswith(",{}]") else args
    return text if len(text) <= _MAX_SHOWN else text[: _MAX_SHOWN - 1] + "…"


def _request_of(error: BaseException) -> int:
    """Returns the number of the request whose failure is, or has led to, an exception. Returns 0 if there is none."""
    errors, seen = [error], set()
    for error in errors:  # the list grows during the loop
        if id(error) not in seen:
            seen.add(id(error))
            if "_flow_request" in vars(error):
                return int(vars(error)["_flow_request"])
            members = getattr(error, "exceptions", ())
            related = (*(members if isinstance(members, tuple) else ()), error.__cause__ or error.__context__)
            errors += [other for other in related if isinstance(other, BaseException)]
    return 0
