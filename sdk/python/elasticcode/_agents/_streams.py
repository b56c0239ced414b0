"""Streams a model request that its caller did not ask to stream. If the stream fails, it sends the original request."""

from __future__ import annotations

import logging
import re
from collections import Counter
from collections.abc import Awaitable
from typing import Callable, TypeVar

from ._errors import status_of

T = TypeVar("T")

_MAX_REPEATS = 3  # in a row, after which this process stops streaming from a model
_repeats: Counter[str] = Counter()


class IncompleteStream(ConnectionError):
    """A stream ended without a finish reason. It was cut off, or its provider never sends one."""

    def __init__(self) -> None:
        super().__init__("the model's stream ended before its response was complete")


async def respond(model: str, streamed: Callable[[], Awaitable[T]], plain: Callable[[], Awaitable[T]], final: tuple[type[Exception], ...]) -> T:
    """Returns a model's response. `final` lists the errors that the plain request would raise too."""
    if _repeats[model] >= _MAX_REPEATS:
        return await plain()
    try:
        response = await streamed()
    except Exception as error:
        if isinstance(error, final) or not _may_be_due_to_streaming(error):
            raise
        logging.getLogger("elasticcode").warning("repeating a request to model %s without streaming: %s", model, error)
    else:
        del _repeats[model]
        return response
    response = await plain()
    _repeats[model] += 1
    return response


def _may_be_due_to_streaming(error: Exception) -> bool:
    if status_of(error) and not getattr(error, "in_stream", False):
        # Providers share no field or code for a rejected parameter.
        return status_of(error) in (400, 422) and bool(re.search(r"\bstream", str(getattr(error, "body", "")), re.IGNORECASE))
    return not any("Timeout" in cls.__name__ for each in (error, error.__cause__) for cls in type(each).__mro__)
