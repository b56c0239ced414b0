"""Determines which parts of a workflow can receive its input, like messages/tree/input.go."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any


def has_expressions(part: dict[str, Any]) -> bool:
    """Reports whether a part itself has expressions."""
    return isinstance(part.get("over"), str) or any(key in part for key in ("with", "switch", "value", "filter", "template"))


def _may_read_input(part: dict[str, Any] | str) -> bool:
    """Reports whether there is an expression anywhere in a part, because each one can read the workflow's input."""
    if isinstance(part, str):
        return False
    members = [member for key in ("pipeline", "parallel", "funnel") for member in part.get(key, ())]
    members += [part[key] for key in ("map", "target", "or_else") if key in part]
    return has_expressions(part) or any(map(_may_read_input, members))


def is_used(part: dict[str, Any] | str) -> bool:
    if isinstance(part, str) or "or_else" in part or _may_read_input(part):  # a fallback receives the input
        return True
    if "run" in part:
        return bool(part.get("input", True)) and not part.get("only")
    if "pipeline" in part:
        first = next((member for member in part["pipeline"] if isinstance(member, str) or "sleep" not in member), None)
        return first is None or is_used(first)
    if "parallel" in part or "funnel" in part:
        return any(map(is_used, part["parallel" if "parallel" in part else "funnel"]))
    return "over" not in part and "segment" not in part


def sockets(part: dict[str, Any] | str) -> Iterator[str]:
    """Yields the sockets that a part calls."""
    if isinstance(part, str):
        yield part
        return
    members = [member for key in ("pipeline", "parallel", "funnel") for member in part.get(key, ())] + [branch["then"] for branch in part.get("switch", ())]
    for member in members + [part[key] for key in ("run", "map", "segment", "target", "else", "or_else", "on_error") if key in part]:
        yield from sockets(member)
