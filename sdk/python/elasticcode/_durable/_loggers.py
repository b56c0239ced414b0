"""Recognizes the code of logging libraries. A log is not a result, so its I/O is allowed. See _scope for the rules on imports."""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import FrameType

# The rest of loguru includes logger.catch, which encloses the user's code.
_LOGGERS = ("logging.", "structlog.", "loguru._handler.")


def is_logger(frame: FrameType) -> bool:
    return f"{frame.f_globals.get('__name__')}.".startswith(_LOGGERS)
