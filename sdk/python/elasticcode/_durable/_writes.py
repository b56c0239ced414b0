"""The map writes and notifications of one run of a method. See _scope for the rules on imports."""

from __future__ import annotations

import json
import sys

from .._values._rejection import Rejected, Unreadable
from ._stored_names import names_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence
    from typing import Any

    from ._detached import Detached
    from ._entries import Order
    from ._maps import Declared, OpenMap, Read

    Keys = dict[str, dict[Order, Order]]  # OpenMap.lost_keys by the map's name


def declared_maps(cls: type) -> dict[str, Declared]:
    """Returns the maps of a class, and prepares their attributes."""
    if "elasticcode._stored_map" not in sys.modules:
        return {}
    from ._maps import declare  # slow to import

    return declare(cls)


def check_not_attributes(declared: dict[str, Declared], state: dict[str, Any]) -> None:
    for each in declared.values():
        if each.name in state:
            message = f"{each.place} is declared as a StoredMap, but is stored as an ordinary attribute; copy it to a map with a new name (the state is kept)"
            raise Rejected(message, "bad_value", "state")


class Writes:
    """It imports the rest only if a method uses a map or notifies."""

    def __init__(self, declared: dict[str, Declared], state: dict[str, Any] | None, stored: Sequence[dict[str, Any]], read: Read | None, separate: Keys | None) -> None:
        """stored is the member `maps` of the context. A durable method has no read. separate keys get no aliases."""
        self._separate = separate or {}
        self._declared, self._has_state, self._stored, self._read = declared, state is not None, stored, read
        self._open: dict[str, OpenMap] = {}
        self._written: dict[str, list[tuple[str, int]]] = {}
        self.notifications: list[bytes] = []
        self._size = 0
        self.is_used = bool(declared or stored)  # otherwise finish() and members() have nothing to do
        if declared and state:
            check_not_attributes(declared, state)

    def check_not_maps(self, instance: object) -> None:
        """Rejects an ordinary attribute that has the name of a stored map."""
        for each in self._stored:
            name = each["name"]
            if not each.get("entries") or any(declared.name == name for declared in self._declared.values()):
                continue
            if renamed := self._declared.get(name):
                raise Unreadable(f"{renamed.place} has the stored name {renamed.name}, but the map {name} has entries too; declare both maps, and move the entries in a method")
            names = names_of(type(instance))
            if any(names.get(attribute, attribute) == name for attribute in vars(instance)):
                place = f"{type(instance).__name__}.{name}"
                raise Rejected(
                    f"{place} is stored as a StoredMap, but is now an ordinary attribute; copy it to an attribute with a new name (the map is kept)", "bad_value", "state"
                )

    def open(self, name: str) -> OpenMap:
        if name not in self._open:
            from ._maps import OpenMap

            if self._read is None:
                raise Rejected(f"a @durable method cannot use the StoredMap {name}; use it in a method that is not durable")
            self._open.setdefault(name, OpenMap(self._declared[name], self._read, self._separate.get(name, ())))
        return self._open[name]

    def lost_keys(self) -> Keys:
        return {name: keys for name, each in [*self._open.items()] if (keys := each.lost_keys())}

    def has_converted_keys(self) -> bool:
        return any(self.open(name).has_converted(keys) for name, keys in self._separate.items())

    def notify(self, value: Any) -> None:
        from ._entries import check_totals, encode

        self.is_used = True
        self.notifications.append(data := encode(value, "the notification"))
        self._size += len(data)
        check_totals(len(self.notifications), self._size)

    def finish(self, instance: object) -> bool:
        """Encodes the writes of a method that has returned, and reports whether its state must be sent with them."""
        self.check_not_maps(instance)
        if not self._open and not self.notifications:
            return False
        from ._entries import check_totals

        self._written = {name: writes for name, each in self._open.items() if (writes := list(each.writes()))}
        sizes = [size for writes in self._written.values() for _, size in writes]
        check_totals(len(self.notifications) + len(sizes), self._size + sum(sizes))
        return bool(sizes or self.notifications and not self._has_state)

    def detach(self, detached: Detached) -> None:
        """Watches the values that the instance still uses after finish()."""
        for each in self._open.values():
            each.detach(detached)

    def members(self, has_state: bool) -> list[str]:
        """Returns the members of the changes frame."""
        members = [f'"notifications":[{b",".join(self.notifications).decode()}]'] if self.notifications else []
        if self._declared and has_state and self._read is not None:
            known = {each["name"] for each in self._stored}
            names = [name for name, each in self._declared.items() if name in self._written or each.name not in known]
            if names:
                members.append('"maps":{' + ",".join(_member(self._declared[name].name, self._written.get(name, ())) for name in names) + "}")
        return members


def _member(name: str, writes: Iterable[tuple[str, int]]) -> str:
    return f"{json.dumps(name)}:[{','.join(text for text, _ in writes)}]"
