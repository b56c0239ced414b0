"""Warns when a test uses something that a node would treat differently. Such a test still passes, unless it is strict."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from .._durable._warnings import warn
from .._settings import canonical
from .._settings_table import LOCAL
from . import _cron, _refusals
from ._not_modelled import not_modelled
from ._payloads import Json
from ._records import LocalCall

_OF_RETRIES = {"retries", "retry_delay", "no_retry"}  # they make no difference until an attempt fails
_OF_TIME = {"cron", "interval", "expire"}
_LIMITS_OF_BATCHES = {"ordered", "key_concurrency", "shared_limit"}


class Differences:
    """Collects the warnings until report(). A log handler may submit a call, so it must not run under the scheduler's lock."""

    def __init__(self, settings: Mapping[str, Json], is_crash_test: bool, is_strict: bool) -> None:
        self._settings, self._is_crash_test, self._is_strict = settings, is_crash_test, is_strict
        self._found: list[str] = []
        self._error: tuple[str, str] | None = None  # of a strict test: the feature and the message of its first difference
        for socket, each in settings.items():
            if each.get("after_retries", "fail") not in ("fail", "stall"):
                self._refused(f"to deploy {socket}", [f"after_retries must be fail or stall, not {each['after_retries']!r}"])
            if "batch" in each:
                self._refused(f"to deploy {socket}", _refusals.of_batch(each))
            if each.get("cron"):
                self._refused(f"to deploy {socket}", _cron.problems(str(each["cron"]), str(each.get("timezone", ""))))

    def report(self) -> None:
        """Logs the new warnings. Once a strict test has a difference, it raises every time, because a function may catch the error."""
        found, self._found = self._found, []
        for message in found:
            warn(message)
        if self._error is not None:
            raise not_modelled(*self._error)

    def note_call(self, call: LocalCall, now: int, calls: Mapping[str, object]) -> None:
        settings, what = self._settings_of(call), f"a call of {call.socket or 'a workflow'}"
        self._refused(what, _refusals.of_call(call.request, now, calls))
        if settings.get("per"):
            self._refused(what, _refusals.of_key(call.request, call.function, settings))
        if settings.get("batch"):
            for name in sorted(filter(settings.get, _LIMITS_OF_BATCHES)):
                self._differs(f"the setting {name} with batch", f"testing.local ignores the setting {name} of a function with batch; to test it, use testing.node")
        self._used(settings, settings.keys() - _OF_RETRIES - ({"max_wait", *_LIMITS_OF_BATCHES} if settings.get("batch") else set()))

    def note_failed_batch(self, batch: LocalCall, failure: Json) -> None:
        self._found.append(f"batch {batch.id} of {batch.socket} failed: {failure.get('traceback') or failure['message']}")

    def note_failure(self, call: LocalCall) -> None:
        self._used(self._settings_of(call), {"retries"})

    def note_stall(self, call: LocalCall) -> None:
        self._found.append(f"{call} has stalled: {call.stalled}")

    def note_ignored_pause(self, call: LocalCall) -> None:
        self._found.append(f"{call.socket}: pause was ignored, because the call has no shared limit")

    def note_ignored_cost(self, call: LocalCall) -> None:
        self._found.append(f"{call.socket}: the cost was ignored, because the call has no shared limit with a cost rate")

    def note_skipped_tags(self, call: LocalCall, notes: Iterable[str]) -> None:
        self._found += [f"{call.socket}: {note}" for note in notes]

    def note_schedule(self, request: Mapping[str, Any]) -> None:
        self._refused(f"a schedule of {request['socket']}", _refusals.of_schedule(request))

    def note_advance(self, schedules: Iterable[Json]) -> None:
        for settings in (*self._settings.values(), *schedules):
            self._used(settings, _OF_TIME)

    def _settings_of(self, call: LocalCall) -> Json:
        return {**({} if call.step_name else self._settings.get(call.socket, {})), **canonical(call.request.get("policy", {}))}

    def _refused(self, what: str, reasons: Iterable[str]) -> None:
        for reason in reasons:
            self._differs("invalid requests", f"a node would refuse {what}: {reason}")

    def _used(self, settings: Json, names: set[str]) -> None:
        for name in sorted(filter(settings.get, names & LOCAL.keys())):
            if LOCAL[name] == "never" or name == "key_concurrency" and (settings[name] != 1 or "per" not in settings):
                self._differs(f"the setting {name}", f"testing.local ignores the setting {name}; to test it, use testing.node")
            elif LOCAL[name] == "in crash tests" and not self._is_crash_test:
                self._differs(f"the setting {name}", f"testing.local ignores the setting {name}; to test it, use the marker flow_faults or testing.node")

    def _differs(self, feature: str, message: str) -> None:
        if self._is_strict:
            self._error = self._error or (feature, message)
        else:
            self._found.append(message)
