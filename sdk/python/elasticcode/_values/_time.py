"""Duration parsing, with the same syntax as messages/amount."""

from __future__ import annotations

import math
import re
from datetime import datetime, timedelta, timezone

_EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
_UNITS = {"ms": 0.001, "s": 1, "sec": 1, "second": 1, "m": 60, "min": 60, "minute": 60, "h": 3600, "hr": 3600, "hour": 3600}
_UNITS.update({"d": 86400, "day": 86400, "w": 7 * 86400, "week": 7 * 86400})
_PART = re.compile(r"(\d+(?:\.\d*)?|\.\d+)\s*([a-z]+)\s*")


def seconds(time: float | str | timedelta) -> float:
    """Returns the seconds in a number, or in a string such as 500ms, 90s, 1h30m or 7d."""
    if isinstance(time, timedelta):
        return time.total_seconds()
    if not isinstance(time, str):
        return float(time)
    found, whole = _PART.findall(time.lower()), _PART.sub("", time.lower()).strip()
    units = [_UNITS.get(unit) or _UNITS.get(unit.rstrip("s")) for _, unit in found]
    if whole or not found or None in units:
        try:
            return float(time)
        except ValueError:
            raise ValueError(f"{time!r} is not a valid duration: use a number of seconds, or a string such as 500ms, 90s, 1h30m or 7d") from None
    return sum(float(number) * (unit or 0) for (number, _), unit in zip(found, units))


def timeout(time: float | str | timedelta) -> float:
    """Returns the seconds of a timeout, which must be positive and finite."""
    if not 0 < (value := seconds(time)) < 1e9:
        raise ValueError(f"a timeout must be positive and finite, not {time!r}")
    return value


def milliseconds(time: float | str | timedelta, what: str) -> int:
    """Returns a delay, which a node accepts up to ten years."""
    if isinstance(time, datetime):
        raise ValueError(f'{what} must be a duration such as "10m", not a datetime')
    if not 0 <= (value := seconds(time)) <= 10 * 365 * 86400:
        raise ValueError(f"{what} must be between 0 and ten years, not {time!r}")
    return math.ceil(round(value * 1000, 3))


def microseconds(time: datetime, what: str) -> int:
    """Returns a Unix timestamp."""
    if not isinstance(time, datetime) or time.utcoffset() is None:
        raise ValueError(f"{what} must be a datetime with a time zone, not {time!r}; for local time, call astimezone() on the datetime")
    return max(1, (time - _EPOCH) // timedelta(microseconds=1))


def from_microseconds(micros: int) -> datetime:
    return _EPOCH + timedelta(microseconds=micros)
