"""The rules for a function with the setting `batch`. See _durable._scope for the rules on imports."""

from __future__ import annotations

from ._rejection import Rejected

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def takes_batches(function: object) -> bool:
    settings = getattr(function, "__task__", None)
    return isinstance(settings, dict) and settings.get("batch") is not None


def fitting(members: list[Any]) -> list[Any]:
    """Returns the values that the function receives. A value that does not fit its type has become a Rejected."""
    return [member for member in members if not isinstance(member, Rejected)]


def outcomes(members: list[Any], returned: Any) -> list[Any]:
    """Returns a result or an exception for each member, given what the function has returned for those that fit."""
    count = len(fitting(members))
    if returned is None:
        returned = [None] * count
    if not isinstance(returned, (list, tuple)):
        raise Rejected(f"the function must return a list with one result for each value, or None, but returned a {type(returned).__name__}")
    if len(returned) != count:
        raise Rejected(f"the function must return one result for each of its {count} values, but returned {len(returned)}")
    results = iter(returned)
    return [member if isinstance(member, Rejected) else next(results) for member in members]
