"""The failure of an attempt that is never retried. Every worker imports this module."""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable


class Rejected(Exception):
    """An attempt cannot start or commit. `type` and `misfit` are those of its failure."""

    def __init__(self, message: str, type: str = "bad_result", misfit: str = "") -> None:
        super().__init__(message)
        self.type, self.misfit = type, misfit


class Unreadable(Rejected):
    """Loading an actor's state would lose a value, so the call stalls."""

    def __init__(self, message: str) -> None:
        super().__init__(message, "unreadable_state", "state")


def written(value: Any, write: Callable[[Any], Any] | None) -> Any:
    """Applies Typed.write to a result. That method cannot raise Rejected, because a worker has its own copy of the class."""
    try:
        return value if write is None else write(value)
    except ValueError as error:
        raise Rejected(str(error)) from None
