"""Values as JSON text, and back."""

from __future__ import annotations

import dataclasses
import datetime
import json
from collections.abc import Iterator, Set
from decimal import Decimal
from enum import Enum
from pathlib import PurePath
from typing import Any
from uuid import UUID

from .errors import Refused


def _without_json(value: Any) -> Any:
    """Writes what workers write of results, too. Of the rest it says what to send: people give open files, generators and results."""
    from .result import Result  # which needs this module

    if hasattr(type(value), "model_dump"):  # pydantic
        return value.model_dump(mode="json", by_alias=True)
    if dataclasses.is_dataclass(type(value)):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    if isinstance(value, (datetime.date, datetime.time)):
        return value.isoformat()
    if isinstance(value, datetime.timedelta):
        return value.total_seconds()
    if isinstance(value, (Decimal, UUID, PurePath)):
        return str(value)
    if isinstance(value, Enum):
        return value.value
    advice = ""
    if isinstance(value, (Iterator, Set)):
        advice = "; list(…) of it can be sent"
    elif isinstance(value, Result):
        advice = "; its get() can be sent, and a pipeline hands it on by itself"
    raise TypeError(f"Object of type {type(value).__name__} is not JSON serializable{advice}")


_encoder = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=_without_json)


def encode(value: Any, what: str = "the argument") -> str:
    """The JSON text of a value. What has none is refused, by its type."""
    try:
        return _encoder.encode(value)
    except (TypeError, ValueError, RecursionError) as error:
        raise Refused(f"{what} cannot be sent as JSON: {error}") from None


_decoder = json.JSONDecoder()


def decode(text: str) -> Any:
    try:
        return _decoder.raw_decode(text)[0]  # half the time of loads(), which looks for space around the text
    except ValueError:
        return json.loads(text)
