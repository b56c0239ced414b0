"""Ties each StoredMap object to one instance of an actor. See _scope for the rules on imports."""

from __future__ import annotations

import sys
import weakref
from typing import Any

from .._values._rejection import Rejected
from .._worker import scope as current

_by_instance: dict[int, MapHandles] = {}  # by ID, because an instance's __dict__ and hash belong to the user


def map_property(unowned: Any, name: str, place: str) -> property:
    """Returns the attribute of a map. unowned is the StoredMap of the instances that user code creates, such as copies."""

    def get(instance: object) -> Any:
        handles = _by_instance.get(id(instance))
        if handles is None and (running := current.get()) is not None and running.constructing:
            handles = running.map_handles
        return unowned if handles is None else handles.get(unowned, place)

    def assign(_: object, value: object) -> None:
        running = current.get()
        if not (type(value) is type(unowned) and running is not None and running.constructing):
            raise Rejected(f"{place} is a StoredMap, so it cannot be replaced; set or delete its entries instead")

    unowned._name = name
    return property(get, assign)


class MapHandles:
    """The StoredMap objects of one instance. They use its running transaction, even in the context of another call."""

    def __init__(self, transaction: Any) -> None:
        self._actor = transaction.actor, transaction.actor_id
        self._handles: dict[str, Any] = {}
        self.begin(transaction)

    def attach(self, instance: object, activation: object) -> int:
        """Registers the constructed instance, and returns the number of weak references to it that this has added."""
        key, forget = id(instance), _by_instance.pop
        anchor = instance if type(instance).__weakrefoffset__ else activation
        self._anchor = weakref.ref(anchor, lambda _: forget(key, None))
        _by_instance[key] = self
        return int(anchor is instance)

    def begin(self, transaction: Any) -> None:
        self._transaction = weakref.ref(transaction)  # it refers to the instance
        transaction.map_handles = self

    def get(self, unowned: Any, place: str) -> Any:
        name = unowned._name
        if name not in self._handles:

            def open_map(setting: bool = False) -> Any:
                owner = self._owner(place)
                return unowned._open(setting) if owner is None else owner.open_map(name, setting)

            handle = type(unowned)()
            handle._name, handle._open = name, open_map  # the class can be that of an older release
            self._handles.setdefault(name, handle)
        return self._handles[name]

    def _owner(self, place: str) -> Any:
        """Returns the transaction that the running code may use, or None if it is outside all methods."""
        own, running = self._transaction(), current.get()
        if own is running:
            return own
        if own is not None and own.ended:
            own = None
        if running is None:
            # A thread does not inherit a context, so it may be left over from an earlier method.
            return own if "asyncio" in sys.modules and sys.modules["asyncio"]._get_running_loop() else None
        if (running.actor, running.actor_id) == self._actor and (running.ended or own is None):
            return running  # it refuses leftover code, and serves a map that a cache has kept from an earlier instance
        if own is None:
            raise Rejected(f"{place} belongs to another actor, whose method has already returned; await the code that uses the map in that method")
        return own
