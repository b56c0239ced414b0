"""Declares queues, processors, sockets and plugs from Python.

Declaring an object creates it, or updates the fields that differ. Declaring it again changes nothing. With
`FLOW_DRY_RUN=1`, a program prints what it would declare and changes nothing.
"""

from __future__ import annotations

import os
import sys
import warnings
from collections.abc import Mapping
from typing import Any

from ._transport import _client
from .errors import Refused
from .socket import Socket

# Immutable fields. Changing one requires recreating the object.
_FIXED = {"socket": ("processor", "function"), "plug": (), "queue": (), "processor": (), "quota": ()}


class Declared:
    """A named object of the network. After `declare()`, its `object` attribute has the network's copy."""

    kind = ""

    def __init__(self, name: str, **fields: Any) -> None:
        self.name = name
        self.fields = {field: _plain(value) for field, value in fields.items() if value is not None}
        self.object: dict[str, Any] = {}

    def declare(self) -> Declared:
        """Creates or updates the object in the network, and returns it."""
        if os.environ.get("FLOW_DRY_RUN", "") not in ("", "0"):
            print(f"would declare {self.kind} {self.name}: {self.fields}", file=sys.stderr)
            return self
        network = _client.current()
        spec = {"kind": f"KIND_{self.kind.upper()}", "name": self.name}
        try:
            self.object = network.ask("Objects/Create", {"object": {**spec, self.kind: self.fields}}).get("object", {})
            return self
        except Refused as refused:
            there = self._existing(network, refused)
        fixed = _FIXED[self.kind]
        fields = [field for field in self.fields if field not in fixed]
        for field in fixed:
            self._same(network, there, field)
        if fields:
            request = {"kind": spec["kind"], "name": self.name, "object": {self.kind: self.fields}, "fields": [f"{self.kind}.{f}" for f in fields]}
            there = network.ask("Objects/Update", request).get("object", {})
        self.object = there
        return self

    def _existing(self, network: _client.Network, refused: Refused) -> dict[str, Any]:
        """Returns the existing object with this name. If there is none, it raises the original error."""
        try:
            answer = network.ask("Objects/Get", {"kind": f"KIND_{self.kind.upper()}", "name": self.name})
        except LookupError:
            raise refused from None
        found: dict[str, Any] = answer.get("object", {})
        return found

    def _same(self, network: _client.Network, there: Mapping[str, Any], field: str) -> None:
        has, wanted = there.get(self.kind, {}).get(field), self.fields.get(field)
        if wanted is None or has == wanted:
            return
        if field == "processor":
            if network.ask("Objects/Get", {"kind": "KIND_PROCESSOR", "name": wanted})["object"]["id"] == has:
                return
        warnings.warn(f"{self.kind} {self.name} already exists, and its {field} cannot be changed; delete it first to declare it with {wanted}", stacklevel=4)

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.name!r})"


class Queue(Declared):
    """A queue to declare."""

    kind = "queue"


class Processor(Declared):
    """A processor to declare. Its `concurrency` is a number, `"auto"` or `"auto:MAX"`."""

    kind = "processor"

    def __init__(self, name: str, **fields: Any) -> None:
        mode, _, limit = str(fields.get("concurrency")).partition(":")
        if mode == "auto":
            fields.update(auto=True, concurrency=limit or 0)
        super().__init__(name, **fields)


class Quota(Declared):
    """A quota to declare, such as `Quota("shop", processors=["shop*"], cpus=40, resources={"gpu": 2})`."""

    kind = "quota"


class Endpoint(Declared):
    """A socket to declare. Use `Socket` to call it."""

    kind = "socket"


class Plug(Declared):
    """A plug to declare."""

    kind = "plug"


def declare(*objects: Declared) -> None:
    """Declares objects in dependency order: quotas, queues, processors, sockets, and then plugs."""
    for one in sorted(objects, key=lambda one: ("quota", "queue", "processor", "socket", "plug").index(one.kind)):
        one.declare()


def _plain(value: Any) -> Any:
    """Returns a value's JSON form. Declared objects and sockets become their names."""
    return value.name if isinstance(value, (Declared, Socket)) else value
