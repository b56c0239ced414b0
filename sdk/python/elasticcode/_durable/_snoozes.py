"""Recognizes the Snooze of the package that the user's code has imported. See _scope for the rules on imports."""

from __future__ import annotations

import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def snooze_in(error: BaseException) -> Any:
    """Returns an exception if it is a Snooze, or else None. For a group of only snoozes, it returns the longest."""
    errors: Any = sys.modules.get("elasticcode.errors")
    if not hasattr(errors, "Snooze") or isinstance(error, errors.RemoteError):  # another call has failed with it
        return None
    if isinstance(error, errors.Snooze):
        return error if "milliseconds" in vars(error) else None  # a subclass may skip the constructor
    if any(cls.__name__ == "BaseExceptionGroup" for cls in type(error).__mro__):
        members = [snooze_in(member) for member in getattr(error, "exceptions", ())]
        if None not in members:
            return max(members, key=lambda member: member.milliseconds, default=None)
    return None
