"""Converts exceptions to failures. The adapters for agents add to them, as elasticcode._agents._errors describes."""

from __future__ import annotations

import json
import os
import sys
import traceback
from types import MemberDescriptorType

from .bundled._durable._snoozes import snooze_in

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

OWN = os.path.dirname(os.path.dirname(os.path.abspath(__file__))) + os.sep
LOOP = os.path.join(os.path.dirname(os.__file__), "asyncio", "")  # asyncio calls coroutine functions
IMPORTS = (os.path.join(os.path.dirname(os.__file__), "importlib", ""), "<frozen importlib.")  # the import machinery
MAX_ARGUMENTS = 4096  # bytes of JSON, as in messages/failure.go
MAX_BASES = 16  # base classes of an exception, as in messages/bounds.go
MAX_DETAILS = 30 << 10  # bytes of JSON for attributes, cause and members; a node stores 32 KiB
MAX_DEPTH = 4  # of causes, and of nested groups
MAX_MEMBERS = 16  # of a group, beyond which only members of new types are kept
# Attributes of built-in exceptions that are not in vars().
BUILTIN_ATTRIBUTES = ("errno", "strerror", "filename", "filename2", "msg", "lineno", "offset", "text", "name", "encoding", "start", "end", "reason")


def bounded(text: str, bound: int) -> bytes:
    """Encodes a string, and cuts out its middle if it exceeds the limit."""
    data = text.encode("utf-8", "backslashreplace")
    if len(data) <= bound:
        return data
    note = b"\n... cut ...\n"
    head = bound // 4
    tail = bound - head - len(note)
    return data[:head].decode("utf-8", "ignore").encode() + note + data[-tail:].decode("utf-8", "ignore").encode()


def type_name(cls: type) -> str:
    if cls.__module__ in ("builtins", "__main__"):
        return cls.__qualname__
    return f"{cls.__module__}.{cls.__qualname__}"


def class_names(error: BaseException) -> bytes:
    """Returns the names of an exception's class and its bases, nearest first, one per line. `except` matches against them."""
    names = [type_name(cls) for cls in type(error).__mro__[:-1]]  # the last is object
    if "_flow_base" in vars(error):
        names.insert(1, vars(error)["_flow_base"])
    return b"\n".join(name.encode("utf-8", "backslashreplace")[:200] for name in names[: 1 + MAX_BASES])


def retry_after(error: BaseException) -> bytes:
    """Returns the retry delay that an exception requests in milliseconds, or an empty value. A snooze adds its words."""
    if (snooze := snooze_in(error)) is not None:
        return (f"{snooze.milliseconds} snooze {snooze.pause or ''}").rstrip().encode()
    package = sys.modules.get("elasticcode.errors")
    delay = error.milliseconds if package and isinstance(error, package.Retry) else vars(error).get("_flow_retry_after")
    return b"%d" % delay if delay else b""


def details(error: BaseException) -> bytes:
    """Returns two lines, each after a line break: the exception's arguments, and its attributes, cause and members."""
    text = ""
    for brief in (False, True):
        try:
            text = json.dumps(related(error, MAX_DEPTH, brief, attributes=attributes(error), misfit=vars(error).get("_flow_misfit")))
        except Exception:  # an exception's own code may raise anything
            continue
        if len(text) <= MAX_DETAILS:
            break
        text = ""
    return ("\n{}\n{}".format(arguments(error), "" if text == "{}" else text)).encode()


def arguments(error: BaseException) -> str:
    """Returns an exception's arguments as JSON, or "" if they only repeat its message or have no short JSON."""
    try:
        text = "" if error.args == (str(error),) else json.dumps(error.args, allow_nan=False)
    except Exception:
        return ""
    return text if len(text) <= MAX_ARGUMENTS else ""


def attributes(error: BaseException) -> str:
    """Returns as many of an exception's public scalar attributes as fit, as JSON. It evaluates no properties."""
    slots = [name for name in BUILTIN_ATTRIBUTES if isinstance(getattr(type(error), name, None), MemberDescriptorType)]
    values = {name: getattr(error, name) for name in slots if getattr(error, name, None) is not None}
    added = vars(error).get("_flow_attributes", "")
    kept, size = json.loads(added or "{}"), len(added)
    for name, value in {**values, **vars(error)}.items():
        if isinstance(value, (str, int, float, type(None))) and isinstance(name, str) and not name.startswith("_") and name not in kept:
            try:
                more = len(json.dumps({name: value}, allow_nan=False))
            except ValueError:
                continue
            if size + more <= MAX_ARGUMENTS:
                kept[name], size = value, size + more
    return json.dumps(kept) if kept else ""


def related(error: BaseException, depth: int, brief: bool, **fields: object) -> dict[str, Any]:
    """Returns the given fields with an exception's cause and members, as a Failure.

    With brief, it keeps only what no_retry needs: the types of the members.
    """
    if depth and not brief and error.__cause__ is not None:
        fields["cause"] = remote_cause(error) or nested(error.__cause__, depth - 1, brief)
    if depth:
        members: list[dict[str, Any]] = []
        seen = set()
        for member in members_of(error):
            types = types_in(member)
            if types not in seen or not brief and len(members) < MAX_MEMBERS:
                members.append(nested(member, depth - 1, brief))
            seen.add(types)
        fields["members"] = members
    return {name: value for name, value in fields.items() if value}


def remote_cause(error: BaseException) -> dict[str, Any] | None:
    """Returns the original cause of another call's error, whose __cause__ only shows the remote traceback."""
    return vars(error).get("_failure", {}).get("cause") if type(error.__cause__).__name__ == "RemoteTraceback" else None


def nested(error: BaseException, depth: int, brief: bool) -> dict[str, Any]:
    own, *bases = class_names(error).decode("utf-8", "ignore").split("\n")
    if brief:
        return related(error, depth, brief, type=own, bases=bases)
    return related(error, depth, brief, type=own, bases=bases, message=bounded(str(error), 4096).decode(), args=arguments(error), attributes=attributes(error))


def members_of(error: BaseException) -> tuple[Any, ...]:
    """Returns the members of an exception group, built in or from the backport."""
    is_group = any(cls.__name__ == "BaseExceptionGroup" for cls in type(error).__mro__)
    return tuple(error.exceptions) if is_group else ()  # type: ignore


def types_in(error: BaseException) -> frozenset[Any]:
    """Returns the type of an exception, and for a group those of everything in it."""
    return frozenset((type(error),)).union(*map(types_in, members_of(error)))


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
            tb.tb_next = following
            tb = following
        error = error.__context__ if error.__cause__ is None else error.__cause__


def failure(error: BaseException, max_traceback: int) -> tuple[bytes, bytes, bytes]:
    """Returns an exception's class names, message and traceback."""
    try:
        message = str(error)
    except Exception as inner:
        message = f"cannot format the error message: {type(inner).__name__}"
    try:
        cut_own_frames(error)
        text = "".join(traceback.format_exception(type(error), error, error.__traceback__))
    except Exception:
        text = ""
    return class_names(error), bounded(message, 4096), bounded(text, max_traceback)


def described(error: BaseException) -> dict[str, Any]:
    """Returns the Failure of an exception that the function may still catch, so its frames must stay as they are."""
    try:
        frames = [frame for frame in traceback.extract_tb(error.__traceback__) if not frame.filename.startswith((OWN, LOOP))]
        text = "".join(["Traceback (most recent call last):\n", *traceback.format_list(frames), *traceback.format_exception_only(type(error), error)])
        return {**nested(error, MAX_DEPTH, False), "traceback": bounded(text, 4096).decode()}
    except Exception:  # an exception's own code may raise anything
        return nested(error, 0, True)
