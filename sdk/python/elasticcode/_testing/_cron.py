"""Checks cron expressions and time zones, with the same rules as a node's (internal/calendar)."""

from __future__ import annotations

import re
import zoneinfo
from collections.abc import Iterator

_MAX_EXPRESSION = 200  # bytes
_SHORTHANDS = "@yearly @annually @monthly @weekly @daily @midnight @hourly".split()
_FIELDS = (
    ("second", 0, 59, ""),
    ("minute", 0, 59, ""),
    ("hour", 0, 23, ""),
    ("day of month", 1, 31, ""),
    ("month", 1, 12, "jan feb mar apr may jun jul aug sep oct nov dec"),
    ("day of week", 0, 7, "sun mon tue wed thu fri sat"),
)
_DAYS = (31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31)


def problems(expression: str, zone: str) -> Iterator[str]:
    if zone not in ("", "UTC") and not _is_known(zone.removeprefix("posix/")) and _is_known("Europe/London"):  # a machine may have no zones
        yield f"unknown time zone {zone!r:.60}"
    try:
        if expression not in _SHORTHANDS:
            _parse(expression)
    except ValueError as error:
        yield f"invalid cron expression {expression!r:.200}: {error}"


def _is_known(zone: str) -> bool:
    try:
        zoneinfo.ZoneInfo(zone)
    except (KeyError, ValueError, OSError):
        return False
    return True


def _parse(expression: str) -> None:
    texts = expression.split()
    if len(texts) not in (5, 6) or len(expression) > _MAX_EXPRESSION:
        raise ValueError(f"expected five or six fields in at most {_MAX_EXPRESSION} bytes, or a shorthand such as @daily")
    *_, days, months, _ = ({value for part in text.split(",") for value in _values(part, *field)} for text, field in zip(texts, _FIELDS[-len(texts) :]))
    if texts[-1][0] in "*?" and min(days) > max(_DAYS[month - 1] for month in months):
        raise ValueError("the date never occurs")


def _values(part: str, name: str, low: int, high: int, names: str) -> range:
    def value(text: str) -> int:
        if text.lower() in names.split():
            return low + names.split().index(text.lower())
        if not re.fullmatch("[0-9]+", text) or not low <= int(text) <= high:
            raise ValueError(f"{name} {text!r} is not between {low} and {high}")
        return int(text)

    span, has_step, step = part.partition("/")
    if has_step and not re.fullmatch(r"\+?0*[1-9][0-9]*", step):
        raise ValueError(f"invalid step {step!r}")
    start, end = low, high
    if span not in ("*", "?"):
        first, is_range, last = span.partition("-")
        start = value(first)
        end = value(last) if is_range else high if has_step else start
    if start > end and not (high == 7 and end == 0):  # a range can end with Sunday
        raise ValueError(f"range {span} ends before it starts")
    return range(start, end + 1, int(step or 1))
