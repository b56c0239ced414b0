"""The failure of an attempt that is never retried. Every worker imports this module."""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable


class Rejected(Exception):
    """An attempt cannot start or commit. `type` is the type of its failure."""

    def __init__(self, message: str, type: str = "bad_result") -> None:
        super().__init__(message)
        self.type = type


def written(value: Any, write: Callable[[Any], Any] | None) -> Any:
    """Applies Typed.write to a result. That method cannot raise Rejected, because a worker has its own copy of the class."""
    try:
        return value if write is None else write(value)
    except ValueError as error:
        raise Rejected(str(error)) from None
