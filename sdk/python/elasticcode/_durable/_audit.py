"""Stalls a durable function that does blocking I/O during development. See _scope for the rules on imports."""

from __future__ import annotations

import os
import sys
import traceback
from typing import Any

from ._operations import Operations
from ._scope import current
from ._side_effects import AUDITED
from ._turn_loop import TurnLoop

_AUDITED = {**AUDITED, **dict.fromkeys(("_thread.start_new_thread", "_thread.start_joinable_thread"), "use threads")}
_checked: list[type[Operations]] = []  # at most one, because an audit hook cannot be removed


def install(checked: type[Operations]) -> None:
    """Forbids blocking I/O in the turns of one class of executions."""
    if not _checked:
        _checked.append(checked)
        sys.addaudithook(_audit)


def _audit(event: str, args: tuple[Any, ...]) -> None:
    if event not in _AUDITED:
        return
    execution = current.get()
    if not isinstance(execution, _checked[0]) or not execution.loop.running or execution.loop.is_logging():
        return
    if event == "open" and (isinstance(args[0], int) or not args[2] & (os.O_WRONLY | os.O_RDWR)):
        return
    for frame, _ in traceback.walk_stack(sys._getframe(1)):
        if frame.f_code is TurnLoop.settle.__code__:
            break
        module = frame.f_globals.get("__name__", "")
        if module.partition(".")[0] in ("importlib", "_frozen_importlib") or module == "sentry_sdk.client":
            return  # an import happens once, and an error report is not a result
    execution.loop.forbid(_AUDITED[event])
