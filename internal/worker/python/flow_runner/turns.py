"""Finds or rebuilds the coroutine of a durable call, and runs its next turn."""

from __future__ import annotations

import atexit
import inspect
from functools import partial

from .attempts import arguments
from .bundled._durable._replay import RUNTIME, VERSION, CheckedExecution, Execution, Program
from .bundled._durable._draft import loads
from .bundled._durable._turn_loop import Stall
from .cache import Cache
from .failures import bounded
from .pipe import CANCELLED, MISS, NOTHING, OK, STALLED, SUSPENDED

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from .attempts import Answer, Attempt

EXECUTION_BYTES = 8 << 10  # an estimate, without the values that it has received


class Entry:
    """A cached execution."""

    def __init__(self, execution: Execution):
        self.execution = execution
        self.attempt = 0  # that last ran it
        self.partial = False  # that attempt is still replaying
        self.size = EXECUTION_BYTES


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


EXECUTIONS = Cache(lambda entry: entry.execution.discard())  # by call ID
atexit.register(EXECUTIONS.clear)  # the interpreter would run `finally` blocks, which could submit calls


def run_turn(attempt: Attempt, log: Any) -> Answer:
    Muted.log = log
    turn = attempt.context["turn"]
    entry = EXECUTIONS.take(attempt.call)
    keep = False
    try:
        if turn.get("version", 0) > VERSION:
            raise Stall("mismatch", "cannot resume the call: its history was saved in a newer format (version %d) than this node supports (version %d); upgrade this node" % (turn["version"], VERSION))
        if attempt.has_tags:
            try:
                attempt.revive()
            except ValueError as error:
                raise Stall("missing_code", "turn %d: %s" % (turn["number"], error)) from None
        number, history = turn["number"], turn.get("history", ())
        first = history[0]["number"] if history else number
        if entry and not entry.partial and entry.attempt == turn.get("tag") and entry.execution.number == number - 1:
            history = ()
        elif first == 1:
            if entry:
                entry.execution.discard()
            entry = Entry((CheckedExecution if attempt.runner.hello.get("checked") else Execution)(program_of(attempt), turn["seed"], turn.get("version", 1)))
        elif not (entry and entry.partial and entry.attempt == attempt.number and entry.execution.number == first - 1):
            return MISS, b"1", NOTHING, b""
        execution = entry.execution
        if history:
            with Muted():
                for recorded in history:
                    execution.replay(recorded, any_deadline=turn.get("upgrade", False) and recorded["number"] == number - 1)
        entry.attempt, entry.partial = attempt.number, execution.number < number - 1
        entry.size += len(attempt.text)
        if entry.partial:
            keep = True
            return MISS, b"%d" % (execution.number + 1), NOTHING, b""
        ending = execution.run(turn)
        keep = ending.state == "suspended"
        return answer(attempt, execution, ending)
    except Stall as stall:
        message = str(stall)
        if turn.get("runtime", RUNTIME) not in (RUNTIME, ""):
            message += " (recorded with %s, replayed with %s)" % (turn["runtime"], RUNTIME)
        return STALLED, b"", (stall.type.encode(), bounded(message, 4096), b"", b"", b""), b""
    finally:
        if keep and not attempt.runner.interrupted:
            EXECUTIONS.put(attempt.call, entry, entry.size)
        elif entry:
            entry.execution.discard()


def program_of(attempt: Attempt) -> Program:
    try:
        function = attempt.find()
    except AttributeError as error:
        raise Stall("missing_code", "turn %d: %s" % (attempt.context["turn"]["number"], error)) from None
    runner, kind = attempt.runner, attempt.kind
    decoded = [[*attempt.positional, attempt.context]]
    text = attempt.text if function.strings or function.types or runner.hello.get("checked") else b""
    revive = attempt.revive_arguments if attempt.has_tags else None

    def load() -> tuple[list, dict[str, Any], dict[str, Any] | None]:
        *values, context = decoded.pop() if decoded else loads(text.decode())
        positional, named = arguments(function, kind, values, text, revive)
        return positional, named, context.get("state")

    if function.file is None:
        code = getattr(inspect.unwrap(function.function), "__code__", None)
        function.file = code.co_filename if code else ""
    encode = partial(runner.results.encode, binary=function.binary, durable=True)
    return Program(function.function, function.file, load, encode, runner.results.store, Muted, function.actor, attempt.context.get("actor_id", ""), function.routes, function.types and function.types.check_result)


def answer(attempt: Attempt, execution: Execution, ending: Any) -> Answer:
    runner, frame, error = attempt.runner, attempt.frame(ending.changes), ending.error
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
    return (*runner.failed(function, error), frame)
