"""The reasons for which every node refuses a request that testing.local accepts."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from . import _cron, _policies

# These limits are those of the package messages. Sizes are in bytes.
_MAX_TAGS, _MAX_TAG = 8, 128
_MAX_BATCH = 1000  # calls
_MAX_KEY = 256
_MAX_ARGUMENTS = 64 << 20
_MAX_SCHEDULE_NAME, _MAX_SCHEDULE_ARGUMENTS = 100, 16 << 10
_MAX_INTERVAL = 366 * 86400  # seconds
_MAX_DELAY = 10 * 366 * 86400 * 10**6  # microseconds
_CONTROL = re.compile("[\x00-\x1f\x7f-\x9f]")
_CALL_ID = re.compile(r"[0-9a-f]{8}-[0-9a-f]{4}-[78][0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}", re.IGNORECASE)


def of_call(request: Mapping[str, Any], now: int, calls: Mapping[str, object]) -> Iterator[str]:
    if len(tags := set(request.get("tags", ()))) > _MAX_TAGS:
        yield f"too many tags: {len(tags)} (limit {_MAX_TAGS})"
    for tag in sorted(tags):
        yield from _of_name("a tag", tag, _MAX_TAG)
        if tag.startswith("="):
            yield "a tag needs a name"
    yield from _too_long("the idempotency key", key := str(request.get("key", "")), _MAX_KEY)
    if "\0" in key:
        yield "an idempotency key cannot contain a NUL character"
    if (tracking := str(request.get("tracking", ""))) and tracking not in calls and not _CALL_ID.fullmatch(tracking):
        yield f"tracking {tracking!r:.60} is not a valid call ID"
    if not re.fullmatch(r"-?[0-9]+(\.0)?", priority := str(request.get("priority", 0))) or not -(1 << 31) <= float(priority) < 1 << 31:
        yield f"the priority must be a 32-bit integer, not {priority:.60}"
    if request.get("notBefore", 0) > now + _MAX_DELAY:
        yield "a call can be delayed by at most 10 years"
    yield from _of_arguments(request, _MAX_ARGUMENTS)


def of_batch(settings: Mapping[str, Any]) -> Iterator[str]:
    if type(settings["batch"]) is not int or not 1 <= settings["batch"] <= _MAX_BATCH:
        yield f"the size of a batch must be a whole number from 1 to {_MAX_BATCH}"
    for name in ("debounce", "busy", "cache"):
        if settings.get(name) not in (None, 0, "wait"):
            yield f"batch cannot be combined with {name}"


def of_key(request: Mapping[str, Any], function: Any, settings: Mapping[str, Any]) -> Iterator[str]:
    """Checks the argument that the setting `per` names."""
    per, value = str(settings["per"]), _policies.keyed_value(settings, function, request)
    if not settings.get("batch") and per.partition(".")[0] not in value:
        return  # a stand-in can have other parameters
    try:
        key = _policies.key_in(value, per)
    except (TypeError, LookupError):
        yield f"bad_key: {per} is missing, and it is the call's key"
        return
    if isinstance(key, bool) or not isinstance(key, (str, int)):
        yield f"bad_key: {per} must be a string or an integer to be a key, but has the type {type(key).__name__}"
    else:
        yield from _too_long(f"bad_key: {per}", str(key), _MAX_KEY)


def of_schedule(request: Mapping[str, Any]) -> Iterator[str]:
    yield from _of_name("the name", str(request["name"]), _MAX_SCHEDULE_NAME)
    if "cron" in request:
        yield from _cron.problems(str(request["cron"]), str(request.get("timezone", "")))
    elif (seconds := request["interval"] / 1000) % 1 or not 1 <= seconds <= _MAX_INTERVAL:
        yield f"invalid interval of {seconds:g} seconds: must be a whole number from 1 to {_MAX_INTERVAL}"
    elif request.get("timezone"):
        yield "a time zone applies only to a cron expression"
    if request.get("overlap", "") not in ("", "queue", "skip"):
        yield f"invalid overlap policy {request['overlap']!r}; use queue or skip"
    yield from _of_arguments(request, _MAX_SCHEDULE_ARGUMENTS)


def _of_arguments(request: Mapping[str, Any], limit: int) -> Iterator[str]:
    return _too_long("the JSON of the arguments", "".join([request.get("data") or "", *request.get("positional", ()), *request.get("named", {}).values()]), limit)


def _of_name(what: str, text: str, limit: int) -> Iterator[str]:
    yield from _too_long(what, text, limit)
    if _CONTROL.search(text):
        yield f"{what} contains a control character"


def _too_long(what: str, text: str, limit: int) -> Iterator[str]:
    if (size := len(text.encode(errors="replace"))) > limit:
        yield f"{what} is too long: {size} bytes (limit {limit})"
