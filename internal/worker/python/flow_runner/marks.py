"""Marks the output of the logging module with each record's time, level, logger and extra fields.

A handler of our own would turn the user's logging.basicConfig() into a no-op. Instead, the user's handlers format and
print as usual, and what they print is marked. messages/log_marks.go defines the format.
"""

from __future__ import annotations

import json
import math
import sys
from _thread import get_ident
from importlib.machinery import PathFinder

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

START, END = b"\x1b_F", b"\x1b\\"
MAX_FIELDS = 2 << 10  # bytes of a record's extra fields as JSON
RECORDS: dict[int, bytes] = {}  # by thread, the metadata of the record that is being handled


def install() -> None:
    """Patches the logging module now or when it is imported. Importing it here would slow every worker's start."""
    if "logging" in sys.modules:
        patch(sys.modules["logging"])
    else:
        sys.meta_path.insert(0, LoggingFinder())


class LoggingFinder:
    """An import hook that patches the logging module."""

    def find_spec(self, name: str, path: Any = None, target: Any = None) -> Any:
        spec: Any = PathFinder.find_spec(name, path) if name == "logging" else None
        if spec is not None and spec.loader is not None:
            execute = spec.loader.exec_module

            def execute_and_patch(module: Any) -> None:
                execute(module)
                patch(module)

            spec.loader.exec_module = execute_and_patch
        return spec


def patch(logging: Any) -> None:
    if not hasattr(logging, "Logger"):  # the repository has its own module with this name
        return
    call_handlers = logging.Logger.callHandlers
    standard = {*vars(logging.makeLogRecord({})), "message", "asctime"}

    def call_with_mark(self: Any, record: Any) -> None:
        thread = get_ident()
        outer = RECORDS.get(thread)  # a handler can log too
        try:
            RECORDS[thread] = describe(record, standard)
            call_handlers(self, record)
        finally:
            if outer is None:
                RECORDS.pop(thread, None)
            else:
                RECORDS[thread] = outer

    logging.Logger.callHandlers = call_with_mark


def describe(record: Any, standard: set[str]) -> bytes:
    """Returns a record's metadata, or b"" if it has none. Fields that do not fit are left out."""
    try:
        members, room = [], MAX_FIELDS
        for name, value in list(vars(record).items()):
            if name not in standard:
                member = f"{json.dumps(str(name))}:{encode(value)}"
                if len(member) < room:
                    members.append(member)
                    room -= len(member) + 1
        fields = ",{" + ",".join(members) + "}" if members else ""
        return f"[{int(record.created * 1e6)},{int(record.levelno)},{json.dumps(record.name)}{fields}]".encode()
    except Exception:  # a mark must not make logging fail
        return b""


def encode(value: Any) -> str:
    """Returns a field's value as JSON. Other objects are named by their type, since str() could run a query."""
    try:
        text = json.dumps(value, separators=(",", ":"), allow_nan=False, default=stand_in)
    except (TypeError, ValueError, RecursionError):
        return json.dumps(str(value) if isinstance(value, float) and not math.isfinite(value) else stand_in(value))
    return text if len(text) <= MAX_FIELDS // 2 else json.dumps(stand_in(value))


def stand_in(value: Any) -> str:
    kind = type(value)
    if kind.__module__.partition(".")[0] in ("datetime", "decimal", "uuid", "pathlib", "ipaddress") or issubclass(kind, BaseException):
        return str(value)
    return f"<{kind.__name__}>"


def marked(data: bytes) -> bytes:
    """Returns output with the mark of the record that this thread is handling, if there is one."""
    metadata = RECORDS.get(get_ident())
    if not metadata or not data:
        return data
    text, newline = (data[:-1], b"\n") if data.endswith(b"\n") else (data, b"")
    return b"".join((START, metadata, END, text, START, END, newline))
