"""Finds where a durable function has stopped, and explains why it cannot continue. See _scope for the rules on imports."""

from __future__ import annotations

import asyncio
import os
import traceback
from typing import TYPE_CHECKING, Any

from ._program import Program
from ._transaction import Request
from ._turn_loop import Stall, TurnLoop

if TYPE_CHECKING:
    from collections.abc import Mapping
    from types import FrameType

    Json = Mapping[str, Any]

_MAX_SHOWN = 300  # characters of the arguments in a mismatch
_ACQUIRES = (asyncio.Lock.acquire.__code__, asyncio.Semaphore.acquire.__code__)


class Position:
    """The point that a durable function has reached at the end of a turn. error is what the function raised."""

    def __init__(self, program: Program, loop: TurnLoop, turn: int, error: BaseException | None) -> None:
        self.program, self.loop, self.turn, self.error = program, loop, turn, error

    def line(self) -> str:
        """Returns the innermost line of user code at which the function waits, or at which it raised."""
        if line := self.loop.waiting_line():
            return line
        if self.error is not None:
            for frame, number in reversed(list(traceback.walk_tb(self.error.__traceback__))):
                if name := self.loop.user_file(frame):
                    return f"{name}:{number}"
        return ""

    def check_locks(self) -> None:
        """Stalls a call that has nothing else to wait for, if it waits for a lock. No turn would ever resume it."""
        for task in self.loop.tasks:
            line = os.path.basename(self.program.file)
            for frame in _awaiting(task):
                if name := self.loop.user_file(frame):
                    line = f"{name}:{frame.f_lineno}"
                elif frame.f_code in _ACQUIRES:
                    raise Stall(
                        "forbidden_io",
                        f"turn {self.turn}, {line}: the function waits for an asyncio.{type(frame.f_locals['self']).__name__} that this call will never release; "
                        "durable calls cannot share one, so create it inside the function, or limit the calls with per= and concurrency=",
                    )

    def mismatch(self, line: str, reason: str) -> Stall:
        """Returns the Stall for a replay that differs from the journal."""
        if self.error is not None:
            reason += f"; the function raised {type(self.error).__name__}: {self.error}"
        if self.loop.unordered:
            reason += f"; at {self.loop.unordered}, asyncio starts coroutines in an order that depends on memory addresses, so pass it a list of tasks"
        code = getattr(self.program.function, "__code__", None)
        start = os.path.basename(self.program.file) + (f":{code.co_firstlineno}" if code and code.co_filename == self.program.file else "")
        return Stall("mismatch", f"turn {self.turn}, {line or self.line() or start}: {reason}")

    def other_requests(self, made: list[Request], recorded: Json | None) -> Stall:
        """Returns the Stall for requests that are not in the journal, or for a recorded one that was not made."""
        if recorded is None:
            return self.mismatch(made[0].fields["line"], f"{_label(made[0].fields)} was requested, but is not recorded")
        similar = next((request for request in made if _label(request.fields) == _label(recorded)), None)
        if similar is not None and similar.cancels is None:
            values = f": now {_shown(similar.tree + similar.args)}, before {_shown(recorded['shown'])}" if "shown" in recorded else ""
            return self.mismatch(similar.fields["line"], f"{_label(recorded)} has other arguments than recorded{values}")
        was = _label(recorded) + (f" ({recorded['line']})" if recorded.get("line") else "")
        if made:
            return self.mismatch(made[0].fields["line"], f"{_label(made[0].fields)} was requested, but {was} is recorded")
        return self.mismatch(self.line() or recorded.get("line", ""), f"{was} is recorded, but was not requested")


def _awaiting(task: asyncio.Task[Any]) -> list[FrameType]:
    """Returns the frames of a suspended task, outermost first."""
    frames = []
    awaited: Any = task.get_coro()
    while (frame := getattr(awaited, "cr_frame", None)) is not None:
        frames.append(frame)
        awaited = awaited.cr_await
    return frames


def _label(request: Json) -> str:
    kind = request.get("kind", "call")
    if kind == "step":
        return f"the step {request.get('target')}"
    if kind == "publish":
        return f"a message to the topic {request.get('target')}"
    if request.get("event"):
        return f"an {'ask' if kind == 'ask' else 'answer'} for the event {request['event']}"
    return str(request.get("target")) if kind == "call" else "a workflow" if kind == "workflow" else "a cancellation"


def _shown(args: str) -> str:
    text = args[:-4] + "]" if args.endswith(",{}]") else args
    return text if len(text) <= _MAX_SHOWN else text[: _MAX_SHOWN - 1] + "…"
