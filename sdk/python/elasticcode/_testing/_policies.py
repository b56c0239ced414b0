"""Policies and ordering settings. testing.local applies retries, time limits and ordering only in crash tests."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any, Callable

from .._settings_table import TASK
from .._values._introspection import signature_of
from .._values._time import milliseconds
from ._failures import type_name
from ._payloads import Json, arguments_of

NAMES = ("retries", "retry_delay", "timelimit", "no_retry", "after_retries", "deadline", "cost")
_MAX_BACKOFF = 3_600_000  # milliseconds


def merged(settings: Mapping[str, Any], own: Mapping[str, Any], is_crash_test: bool = True) -> Json:
    """Returns a call's policy. Its own options override the socket's settings, and add to no_retry."""
    kinds = settings.get("no_retry", ())
    kinds = [kinds] if isinstance(kinds, (str, type)) else kinds
    names = [kind if isinstance(kind, str) else type_name(kind) for kind in kinds]
    declared = {name: settings[TASK[name]] for name in NAMES if TASK[name] in settings}
    return {**declared, **own, "no_retry": [*names, *own.get("no_retry", ())], **({} if is_crash_test else {"retries": 0})}


def from_api(policy: Mapping[str, Any]) -> Json:
    """Converts a StepPolicy to the options that a user writes."""
    durations = {name: policy[field] / 1000 for name, field in (("retry_delay", "retrydelay"), ("timelimit", "timelimit"), ("deadline", "deadline")) if field in policy}
    others = ("retries", "retries"), ("no_retry", "noRetry"), ("after_retries", "afterRetries"), ("cost", "cost")
    return {**durations, **{name: policy[field] for name, field in others if field in policy}}


def retry_delay(policy: Mapping[str, Any], tries: int, failure: Json) -> int | None:
    """Returns the milliseconds until a failed attempt is retried, without jitter, or None if the call fails."""
    if tries > policy.get("retries", 0) or is_never_retried(policy, failure):
        return None
    return min(milliseconds(policy.get("retry_delay", 0), "retry_delay") << min(tries - 1, 32), _MAX_BACKOFF)


def stalls(policy: Mapping[str, Any], failure: Json) -> bool:
    """Reports whether a call without a retry left stalls instead of failing."""
    return policy.get("after_retries") == "stall" and not is_never_retried(policy, failure)


def is_never_retried(policy: Mapping[str, Any], failure: Json) -> bool:
    return _matches(failure, policy["no_retry"])


def _matches(failure: Json, kinds: list[str]) -> bool:
    """Reports whether a failure, or every member of an exception group, has one of the types."""
    if any(f".{name}".endswith(f".{kind}") for name in (failure["type"], *failure.get("bases", ())) for kind in kinds):
        return True
    return bool(failure.get("members")) and all(_matches(member, kinds) for member in failure["members"])


def ordering_key(settings: Mapping[str, Any], function: Callable[..., Any], request: Mapping[str, Any]) -> str | None:
    """Returns the key whose calls run one at a time, or None if a socket's calls can run in any order."""
    if settings.get("batch"):  # Differences reports that
        return None
    if settings.get("ordered"):
        return ""
    if "per" not in settings or settings.get("key_concurrency") != 1:
        return None
    return mailbox_key(settings, function, request)


def mailbox_key(settings: Mapping[str, Any], function: Callable[..., Any], request: Mapping[str, Any]) -> str:
    if not settings.get("per"):
        return ""
    try:
        return str(key_in(keyed_value(settings, function, request), settings["per"]))
    except (TypeError, LookupError):
        return ""


def keyed_value(settings: Mapping[str, Any], function: Callable[..., Any], request: Mapping[str, Any]) -> Any:
    """Returns the value in which `per` names a field: a call's arguments by name, or the one value of a batch's member."""
    arguments = bound_arguments(function, request)
    return next(iter(arguments.values()), None) if settings.get("batch") else arguments


def bound_arguments(function: Callable[..., Any], request: Mapping[str, Any]) -> Mapping[str, Any]:
    """Returns a call's arguments by name, with their defaults."""
    positional, named = arguments_of(request, json.loads)
    try:
        bound = signature_of(function).bind_partial(*positional, **named)
    except (TypeError, ValueError):  # a stand-in can have other parameters
        return {}
    bound.apply_defaults()
    return bound.arguments


def key_in(value: Any, per: str) -> Any:
    for field in per.split("."):
        value = value[field]
    return value
