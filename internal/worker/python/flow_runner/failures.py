"""What is told of an exception."""

from __future__ import annotations

import json
import os
import sys
import traceback

OWN = os.path.dirname(os.path.dirname(os.path.abspath(__file__))) + os.sep
LOOP = os.path.join(os.path.dirname(os.__file__), "asyncio", "")  # it calls the functions that are coroutines
IMPORTS = (os.path.join(os.path.dirname(os.__file__), "importlib", ""), "<frozen importlib.")  # what loads the module
MAX_ARGUMENTS = 4096  # bytes of JSON, as in messages/failure.go
MAX_BASES = 16  # classes that an exception's own is derived from, as in messages/bounds.go


def bounded(text: str, bound: int) -> bytes:
    """Keeps the beginning and the end of a text, as bytes."""
    data = text.encode("utf-8", "backslashreplace")
    if len(data) <= bound:
        return data
    note = b"\n... cut ...\n"
    head = bound // 4
    tail = bound - head - len(note)
    return (data[:head].decode("utf-8", "ignore").encode() + note + data[-tail:].decode("utf-8", "ignore").encode())


def type_name(cls: type) -> str:
    if cls.__module__ in ("builtins", "__main__"):
        return cls.__qualname__
    return "%s.%s" % (cls.__module__, cls.__qualname__)


def class_names(cls: type) -> bytes:
    """Names a class and those that it is derived from, the nearest first, a line each: what `except` goes by."""
    classes = cls.__mro__[:-1]  # the last is object
    return b"\n".join(type_name(c).encode("utf-8", "backslashreplace")[:200] for c in classes[: 1 + MAX_BASES])


def retry_after(error: BaseException) -> bytes:
    """Gives after how many milliseconds a call wants to be tried again that raised elasticcode.Retry; empty: it did not."""
    package = sys.modules.get("elasticcode.errors")
    return b"%d" % error.milliseconds if package and isinstance(error, package.Retry) else b""


def arguments(error: BaseException) -> bytes:
    """Gives the arguments of an exception as a line of JSON; empty: its message says as much, or they have no short JSON."""
    try:
        text = "" if error.args == (str(error),) else json.dumps(error.args, allow_nan=False)
    except Exception:
        return b""
    return b"\n" + text.encode() if 0 < len(text) <= MAX_ARGUMENTS else b""


def cut_own_frames(error: BaseException | None) -> None:
    """Takes the runner's frames off an exception and its causes, so that only user code is shown."""
    seen = set()
    while error is not None and id(error) not in seen:
        seen.add(id(error))
        tb = error.__traceback__
        while tb is not None and tb.tb_frame.f_code.co_filename.startswith((OWN, LOOP, *IMPORTS)):
            tb = tb.tb_next
        error.__traceback__ = tb
        while tb is not None:
            following = tb.tb_next
            while following is not None and following.tb_frame.f_code.co_filename.startswith(OWN):
                following = following.tb_next
            tb.tb_next = tb = following
        error = error.__context__ if error.__cause__ is None else error.__cause__


def failure(error: BaseException, max_traceback: int) -> tuple[bytes, bytes, bytes]:
    """Gives the names of an exception's classes, its message and its traceback."""
    try:
        message = str(error)
    except Exception as inner:
        message = "its message cannot be shown: %s" % type(inner).__name__
    try:
        cut_own_frames(error)
        text = "".join(traceback.format_exception(type(error), error, error.__traceback__))
    except Exception:
        text = ""
    return class_names(type(error)), bounded(message, 4096), bounded(text, max_traceback)
