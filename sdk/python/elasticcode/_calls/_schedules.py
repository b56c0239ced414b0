"""The named schedules of a socket."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Any, Callable

from .. import _worker
from .._durable import _pool_jobs, _scope
from .._transport import _client, _encoding
from .._values import _time
from ..errors import Refused

Encode = Callable[[Sequence[Any], Mapping[str, Any]], "tuple[dict[str, Any], str | None]"]
_ARGUMENT_FIELDS = ("positional", "named", "order", "unset")


@dataclasses.dataclass(frozen=True)
class Schedule:
    """The settings and state of a named schedule.

    It has either `cron` and `timezone`, or `interval`. `last` and `next` are the times of ticks. `calls` and `skipped`
    count the ticks that did and did not create a call, and `reason` explains why ticks are skipped.
    """

    name: str
    cron: str | None
    timezone: str | None
    interval: timedelta | None
    args: list[Any]
    kwargs: dict[str, Any]
    overlap: str
    paused: bool
    owner: str
    last: datetime | None
    next: datetime | None
    calls: int
    skipped: int
    reason: str | None


def _schedule(info: Mapping[str, Any]) -> Schedule:
    def time(micros: int | str) -> datetime | None:
        return _time.from_microseconds(int(micros)) if int(micros) else None

    return Schedule(
        name=info["name"],
        cron=info.get("cron"),
        timezone=info.get("timezone"),
        interval=timedelta(milliseconds=int(info["interval"])) if "interval" in info else None,
        args=_encoding.decode(info.get("args", "[]")),
        kwargs=_encoding.decode(info.get("kwargs", "{}")),
        overlap=info["overlap"],
        paused=info["state"] == "paused",
        owner=info.get("owner", ""),
        last=time(info.get("last", 0)),
        next=time(info.get("next", [0])[0]),
        calls=int(info.get("calls", 0)),
        skipped=int(info.get("skipped", 0)),
        reason=info.get("misfit") or info.get("reason"),
    )


class Schedules:
    """The named schedules of a socket, as in `Socket("shop.report").schedules`. Iterate over it to list them.

    A change takes effect immediately. So an actor's method can only read schedules, and a durable function can use
    them only inside a step.
    """

    def __init__(self, socket: str, encode: Encode) -> None:
        self._socket, self._encode = socket, encode

    def set(
        self,
        name: str,
        *,
        cron: str | None = None,
        interval: float | str | timedelta | None = None,
        timezone: str | None = None,
        args: Sequence[Any] | None = None,
        kwargs: Mapping[str, Any] | None = None,
        overlap: str = "queue",
    ) -> Schedule:
        """Creates or replaces a schedule. Repeating it changes nothing, and a paused schedule stays paused.

        Pass either `cron` or `interval`. Without `args` and `kwargs`, a function that has a positional parameter
        receives the time of the tick. With `overlap="skip"`, a tick creates no call while the previous call has not
        completed.
        """
        self._check_scope(changes=True)
        if isinstance(args, (str, bytes, Mapping)):
            raise Refused(f"args must be a list of arguments, such as [{args!r:.40}]")
        fields: dict[str, Any] = {"cron": cron, "timezone": timezone, "overlap": overlap}
        if interval is not None:
            fields["interval"] = _time.milliseconds(interval, "interval")
        request, data = self._encode(tuple(args or ()), dict(kwargs or {})) if args is not None or kwargs is not None else self._without_arguments()
        if _encoding.UPLOADS in request:
            raise Refused("the arguments of a schedule cannot contain a file or a large binary value; pass its location instead")
        fields.update({field: request[field] for field in _ARGUMENT_FIELDS if field in request}, data=data)
        return _schedule(self._ask("SetSchedule", name, **{field: value for field, value in fields.items() if value is not None}))

    def _without_arguments(self) -> tuple[dict[str, Any], str | None]:
        return {}, None

    def get(self, name: str) -> Schedule:
        """Returns a schedule, or raises `NotFound`."""
        return _schedule(self._ask("ListSchedules", name)["schedules"][0])

    def pause(self, name: str) -> Schedule:
        """Pauses a schedule. The ticks that pass while it is paused create no calls."""
        return _schedule(self._ask("PauseSchedule", name, paused=True))

    def resume(self, name: str) -> Schedule:
        """Resumes a paused schedule."""
        return _schedule(self._ask("PauseSchedule", name))

    def delete(self, name: str) -> None:
        """Deletes a schedule, or raises `NotFound`. Calls that it has created continue."""
        self._ask("DeleteSchedule", name)

    def backfill(self, name: str | None = None, *, since: datetime, until: datetime | None = None, failed: bool = False, force: bool = False) -> int:
        """Creates the calls of up to 10,000 past ticks, oldest first, and returns their number.

        `since` is inclusive and `until` is exclusive. Ticks that already have a call are skipped. Without a
        name, this method uses the socket's own schedule. With `failed=True`, it also reruns the ticks that are dead letters.
        It fails at a tick whose call may have been dropped by retention, unless `force` is true.
        """
        period = {"since": _time.microseconds(since, "since"), "until": 0 if until is None else _time.microseconds(until, "until")}
        flags = {flag: True for flag, is_set in (("failed", failed), ("force", force)) if is_set}
        return int(self._ask("BackfillSchedule", name, **period, **flags).get("calls", 0))

    def list(self) -> Iterator[Schedule]:
        """Yields the schedules in the order of their names. It reads them in pages."""
        token: str | None = ""
        while token is not None:
            page = self._ask("ListSchedules", None, named=True, rows=1000, pageToken=token)
            yield from (_schedule(info) for info in page.get("schedules", ()) if "name" in info)
            token = page.get("nextPageToken")

    __iter__ = list

    def _ask(self, method: str, name: str | None, **fields: Any) -> dict[str, Any]:
        self._check_scope(changes=method != "ListSchedules")
        if name is not None and not (isinstance(name, str) and name):
            raise Refused(f"a schedule's name must be a string that is not empty, not {name!r}")
        return _client.current().ask(f"Objects/{method}", {"socket": self._socket, "name": name or "", **fields})

    @staticmethod
    def _check_scope(changes: bool) -> None:
        scope = _scope.current.get()
        if getattr(scope, "durable", False):
            raise Refused("a durable function cannot use schedules, because a replay would repeat the request; do it in a step or a child call")
        method = scope or _pool_jobs.running_method()
        if changes and method is not None and _worker.is_strict():
            method.refusal = Refused("a method cannot change schedules, because the change would stay if the method failed; submit a task that changes them, or set a reminder")
            raise method.refusal

    def __repr__(self) -> str:
        return f"Socket({self._socket!r}).schedules"


class MethodSchedules(Schedules):
    """The schedules of an actor's method, whose first argument is always the actor's ID."""

    def _without_arguments(self) -> tuple[dict[str, Any], str | None]:
        return self._encode((), {})
