"""Turns the entries of Celery's beat_schedule into sockets with schedules."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from celery import beat, schedules

from ..errors import Refused

_FIELDS = (("minute", 60), ("hour", 24), ("day_of_month", 31), ("month_of_year", 12), ("day_of_week", 7))  # with their numbers of values
_HINT = "run `celery beat` instead of --beat"


def entries(app: Any) -> dict[str, Mapping[str, Any]]:
    """Returns the application's entries, and the cleanup that `celery beat` would add."""
    if not str(app.conf.beat_scheduler).startswith("celery.beat"):
        raise Refused(f"--beat supports only the beat_schedule setting, but the application uses the scheduler {app.conf.beat_scheduler}; {_HINT}")
    found = dict(app.conf.beat_schedule or {})
    if app.conf.result_expires and app.conf.result_backend and not app.backend.supports_autoexpire:
        found.setdefault("celery.backend_cleanup", {"task": "celery.backend_cleanup", "schedule": schedules.crontab("0", "4")})
    return found


def socket_fields(app: Any, name: str, entry: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the settings of the socket that publishes an entry's task."""
    schedule = schedules.maybe_schedule(entry["schedule"], app=app)
    fields = {"scheduled": True, "missed": "run_once", "schedule_data": json.dumps([name])}
    if type(schedule) is schedules.schedule and not entry.get("relative") and not schedule.relative:
        if schedule.seconds < 1 or schedule.seconds % 1:
            raise Refused(f"the interval of beat entry {name!r} is not a whole number of seconds; {_HINT}")
        return {**fields, "interval": int(schedule.seconds)}
    if type(schedule) is not schedules.crontab:
        raise Refused(f"beat entry {name!r} has an unsupported schedule: --beat supports only crontabs, and intervals without relative=True; {_HINT}")
    cron = ["*" if len(values := getattr(schedule, field)) == count else ",".join(map(str, sorted(values))) for field, count in _FIELDS]
    if cron[2] != "*" and cron[4] != "*":  # Celery needs both to match, and cron needs either
        raise Refused(f"beat entry {name!r} sets both day_of_month and day_of_week, which --beat does not support; {_HINT}")
    return {**fields, "cron": " ".join(cron), "timezone": str(app.timezone)}


class _Scheduler(beat.Scheduler):
    """Records the outcome of publishing an entry, which apply_entry() only logs."""

    outcome: Any = None

    def apply_async(self, *args: Any, **kwargs: Any) -> Any:
        try:
            self.outcome = super().apply_async(*args, **kwargs)
        except beat.SchedulingError as error:
            self.outcome = error.__context__ or error
        return self.outcome


def publish(app: Any, name: str, entry: Mapping[str, Any]) -> str:
    """Publishes an entry's task, and returns its ID. It uses Celery's scheduler, which monitors such as Sentry instrument."""
    options = dict(entry.get("options") or {})
    options["headers"] = dict(options.get("headers") or {})  # a monitor adds the ID of this tick
    scheduler = _Scheduler(app, lazy=True)
    scheduler.apply_entry(beat.ScheduleEntry(name, entry["task"], schedule=entry["schedule"], args=entry.get("args"), kwargs=entry.get("kwargs"), options=options, app=app))
    if isinstance(scheduler.outcome, BaseException):
        raise scheduler.outcome
    return str(getattr(scheduler.outcome, "id", ""))
