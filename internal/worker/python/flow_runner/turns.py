"""Finds or rebuilds the coroutine of a durable call, and runs its next turn or finds the closure of a step."""

from __future__ import annotations

import atexit
import inspect
from functools import partial
from time import monotonic

from .attempts import arguments, written_state
from .bundled._durable._call_tags import entries
from .bundled._durable._draft import loads
from .bundled._durable._replay import RUNTIME, VERSION, CheckedExecution, Execution, Program
from .bundled._durable._turn_loop import Stall
from .cache import Cache
from .failures import bounded, described
from .pipe import CANCELLED, MISS, NOTHING, OK, STALLED, SUSPENDED
from .tags import tags_frame

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Generator, Iterator

    from .attempts import Answer, Attempt

EXECUTION_BYTES = 8 << 10  # an estimate, without the values that it has received
REPLAY_SLICE = 0.005  # seconds of replay after which a shared worker serves its other calls


class Entry:
    """A cached execution."""

    def __init__(self, execution: Execution, rewinds: int):
        self.execution, self.rewinds = execution, rewinds
        self.ran = 0  # the attempt that ran its last turn, which may not have committed; 0 if that turn was replayed
        self.partial = 0  # the attempt of a turn that is still replaying
        self.size = EXECUTION_BYTES
        self.steps = 0  # that are running its closures
        self.dropped = False

    def discard(self) -> None:
        self.dropped = True
        if not self.steps:
            self.execution.discard()

    def end_step(self) -> None:
        self.steps -= 1
        if self.dropped:
            self.discard()

    def is_valid(self, attempt: Attempt) -> bool | None:
        """Reports whether an attempt can continue the execution. None means that it depends on the record of its last turn."""
        turn, step, execution = attempt.context["turn"], attempt.context.get("step"), self.execution
        if execution.seed != turn["seed"] or self.rewinds != turn.get("rewinds", 0):
            return False
        if not turn.get("tag"):
            return self.partial == attempt.number
        if execution.number >= turn["number"]:
            return step is not None and execution.closure(step["request"]) is not None
        if not self.ran:
            return True
        if execution.number == turn["number"] - 1:
            return self.ran == turn["tag"]
        for recorded in turn.get("history", ()):
            if recorded["number"] == execution.number:
                return self.ran == recorded.get("attempt")
        return None if execution.version >= 2 else False


class Muted:
    """A context that discards what the running call prints."""

    log: Any = None  # of the turn that runs, or ran last

    def __enter__(self) -> None:
        self.seq, self.add = self.log.seq, vars(self.log).get("add")
        self.log.seq, self.log.add = self.seq or 0, len

    def __exit__(self, *_: object) -> None:
        self.log.seq = self.seq
        if self.add is None:
            del self.log.add


EXECUTIONS = Cache(Entry.discard)  # by call ID
atexit.register(EXECUTIONS.clear)  # the interpreter would run `finally` blocks, which could submit calls


def run_turn(attempt: Attempt, log: Any) -> Answer | None:
    """Runs a turn. For a step, it only rebuilds the closure, and returns None after it has set attempt.step."""
    Muted.log = log
    slices = turn_slices(attempt)
    try:
        while True:
            next(slices)
    except StopIteration as end:
        return end.value


def turn_slices(attempt: Attempt) -> Generator[None, None, Answer | None]:
    """Like run_turn, but yields during a long replay. The caller sets Muted.log before each slice."""
    turn, step = attempt.context["turn"], attempt.context.get("step")
    call = step["parent"].encode() if step else attempt.call
    entry = EXECUTIONS.take(call)
    keep = False
    try:
        if turn.get("version", 0) > VERSION:
            raise Stall(
                "mismatch",
                f"cannot resume the call: its history was saved in a newer format (version {turn['version']}) than this node supports (version {VERSION}); upgrade this node",
            )
        if attempt.has_tags:
            try:
                attempt.revive()
            except ValueError as error:
                raise Stall("missing_code", f"turn {turn['number']}: {error}") from None
        number, history = turn["number"], turn.get("history", ())
        valid = entry is not None and entry.is_valid(attempt)
        if valid is None:
            keep = True
            return MISS, b"%d" % entry.execution.number, NOTHING, b""
        if not valid:
            if (history[0]["number"] if history else number) != 1:
                return MISS, b"1", NOTHING, b""
            if entry:
                entry.discard()
            kind = CheckedExecution if attempt.runner.hello.get("checked") else Execution
            entry = Entry(kind(program_of(attempt), turn["seed"], turn.get("version", 1), turn.get("runtime", ""), turn.get("salt", "")), turn.get("rewinds", 0))
        execution = entry.execution
        if history:
            yield from replay(entry, attempt, call)
        if history or not step:
            entry.size += len(attempt.text)
        if execution.number < number - 1:
            keep, entry.partial = True, 0 if step else attempt.number
            return MISS, b"%d" % (execution.number + 1), NOTHING, b""
        if step:
            attempt.step = find_step(entry, attempt)
            keep = True
            return None
        entry.ran, entry.partial = attempt.number, 0
        ending = execution.run(turn)
        keep = ending.state == "suspended"
        return answer(attempt, execution, ending)
    except Stall as stall:
        message = str(stall)
        if (recorded := turn.get("runtime", "").partition(",")[0]) not in (RUNTIME, ""):
            message += f" (recorded with {recorded}, replayed with {RUNTIME})"
        return STALLED, b"", (stall.type.encode(), bounded(message, 4096), b"", b"", b""), b""
    finally:
        if keep and not attempt.runner.interrupted:
            EXECUTIONS.put(call, entry, entry.size)
        elif entry:
            entry.discard()


def replay(entry: Entry, attempt: Attempt, call: bytes) -> Iterator[None]:
    """Replays the turns of the history that an execution lacks. call is the durable call, which is not a step's own."""
    turn, execution = attempt.context["turn"], entry.execution
    attempt.runner.show_call(call)
    try:
        pause_at = monotonic() + REPLAY_SLICE
        for recorded in turn["history"]:
            if recorded["number"] == execution.number + 1:
                entry.ran = 0
                with Muted():
                    execution.replay(recorded, any_deadline=turn.get("upgrade", False) and recorded["number"] == turn["number"] - 1)
                if monotonic() >= pause_at:
                    yield
                    pause_at = monotonic() + REPLAY_SLICE
    finally:
        attempt.runner.show_call(attempt.call)


def find_step(entry: Entry, attempt: Attempt) -> Any:
    from flow_runner.steps import Step  # slow to import, and a relative import is slow to repeat

    closure = entry.execution.closure(attempt.context["step"]["request"])
    if closure is None:
        raise Stall("mismatch", f"turn {entry.execution.number}: the resumed function did not request this step")
    step = Step(attempt, closure, entry.end_step)
    entry.steps += 1
    return step


def program_of(attempt: Attempt) -> Program:
    try:
        function = attempt.find()
    except AttributeError as error:
        raise Stall("missing_code", f"turn {attempt.context['turn']['number']}: {error}") from None
    runner, kind = attempt.runner, attempt.kind
    decoded = [[*attempt.positional, attempt.context]]
    text = attempt.text if function.strings or function.types or function.actor or runner.hello.get("checked") else b""
    revive = attempt.revive_arguments if attempt.has_tags else None

    def load() -> tuple[list[Any], dict[str, Any], dict[str, Any] | None]:
        *values, context = decoded.pop() if decoded else loads(text.decode())
        positional, named = arguments(function, kind, values, text, revive)
        return positional, named, context.get("state")

    if function.file is None:
        code = getattr(inspect.unwrap(function.function), "__code__", None)
        function.file = code.co_filename if code else ""
    encode = partial(runner.results.encode, binary=function.binary, durable=True)
    return Program(
        function.function,
        function.file,
        load,
        encode,
        runner.results.store,
        Muted,
        function.actor,
        attempt.context.get("actor_id", ""),
        function.routes,
        function.types and function.types.check_result,
        describe=described,
        maps=tuple(attempt.context.get("maps", ())),
        subject=attempt.context.get("subject", ""),
        written=partial(written_state, text),
        tags=attempt.call_tags,
    )


def answer(attempt: Attempt, execution: Execution, ending: Any) -> Answer:
    runner, frame, error = attempt.runner, attempt.frame(ending.changes), ending.error
    if execution.tags.changes:
        frame = tags_frame(attempt.seq, entries(execution.tags.changes)) + frame
    if ending.state == "finished":
        try:
            return OK, ending.result, runner.routed(ending.result, execution.routed, attempt.find().binary, durable=True) if execution.routed else NOTHING, frame
        except Exception as raised:
            error = raised
    if error is None:
        return CANCELLED if ending.state == "cancelled" else SUSPENDED, b"", NOTHING, frame
    function = attempt.find()
    if isinstance(error, TypeError):
        function.explain(error)
    outcome, result, others = runner.failed(function, error)
    return outcome, result, others, frame
