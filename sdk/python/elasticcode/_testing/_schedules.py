"""Named schedules in testing.local. They are stored, so that tests can read them, but they never tick."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from ..errors import NotFound, Refused

METHODS = tuple(f"Objects/{name}" for name in ("SetSchedule", "PauseSchedule", "DeleteSchedule", "ListSchedules"))


class StoredSchedules:
    """Answers the requests in METHODS."""

    def __init__(self) -> None:
        self._by_socket: dict[str, dict[str, dict[str, Any]]] = {}

    def active(self) -> list[dict[str, Any]]:
        return [each for schedules in self._by_socket.values() for each in schedules.values() if each["state"] == "on"]

    def ask(self, method: str, request: Mapping[str, Any]) -> dict[str, Any]:
        schedules, name = self._by_socket.setdefault(request["socket"], {}), request["name"]
        if method == "Objects/SetSchedule":
            schedules[name] = {**_info(request), "state": schedules.get(name, {}).get("state", "on")}
        elif not name:
            return {"schedules": [schedules[each] for each in sorted(schedules)]}
        elif name not in schedules:
            raise NotFound(f"schedule {name} of socket {request['socket']}: the schedule does not exist")
        elif method == "Objects/PauseSchedule":
            schedules[name]["state"] = "paused" if request.get("paused") else "on"
        elif method == "Objects/DeleteSchedule":
            return schedules.pop(name)
        else:
            return {"schedules": [schedules[name]]}
        return schedules[name]


def _info(request: Mapping[str, Any]) -> dict[str, Any]:
    if ("cron" in request) == ("interval" in request):
        raise Refused("set either a cron expression or an interval")
    info = {field: request[field] for field in ("name", "cron", "timezone", "interval", "overlap") if field in request}
    if "cron" in info:
        info.setdefault("timezone", "UTC")
    if "data" in request:
        info["kwargs" if request["data"].startswith("{") else "args"] = request["data"]
    elif "positional" in request:
        info["args"] = "[" + ",".join(request["positional"]) + "]"
        info["kwargs"] = "{" + ",".join(f"{json.dumps(name)}:{value}" for name, value in request["named"].items()) + "}"
    return info
