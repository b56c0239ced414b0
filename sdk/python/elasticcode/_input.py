"""What comes into a tree: whether a part gets it (as messages/tree/input.go has it), and the tree with the value written in."""

from __future__ import annotations

from typing import Any

from .errors import Refused

Document = dict[str, Any]


def is_used(part: Document | str) -> bool:
    if isinstance(part, str):
        return True
    if "run" in part:
        return bool(part.get("input", True)) and not part.get("only")
    if "pipeline" in part:
        first = next((member for member in part["pipeline"] if isinstance(member, str) or "sleep" not in member), None)
        return first is None or is_used(first)
    if "parallel" in part or "funnel" in part:
        return any(map(is_used, part["parallel" if "parallel" in part else "funnel"]))
    return "over" not in part and "segment" not in part


def written_in(part: Document | str, value: Any) -> Document:
    """The part with a value, as JSON gives it, in the place of what comes in."""
    part = {"run": part} if isinstance(part, str) else part
    if not is_used(part):
        return part
    if "run" in part:
        return _step_with(part, value)
    if "map" in part:
        if not isinstance(value, list):
            raise Refused(f"it begins with a map, and {value!r:.60} is no list")
        return {**part, "over": value}
    for i, member in enumerate(members := part.get("pipeline", ())):
        if isinstance(member, str) or "sleep" not in member:
            return {**part, "pipeline": [*members[:i], written_in(member, value), *members[i + 1 :]]}
    for kind in ("parallel", "funnel"):
        if kind in part:
            return {**part, kind: [written_in(member, value) for member in part[kind]]}
    raise Refused("only steps and maps can hold a value: put a step in front of an event, and one behind a sleep")


def _step_with(step: Document, value: Any) -> Document:
    args, named = list(step.get("args", ())), dict(step.get("named", {}))
    if step.get("spread") and isinstance(value, dict):
        named = {**value, **named}
    else:
        args = [*(value if step.get("spread") and isinstance(value, list) else [value]), *args]
    return {**{name: field for name, field in step.items() if name != "spread"}, "input": False, "args": args, "named": named}
