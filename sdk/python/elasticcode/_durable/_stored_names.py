"""Applies the keywords names and convert of @actor to a state. See _scope for the rules on imports."""

from __future__ import annotations

from .._values._rejection import Rejected, Unreadable
from ._draft import Draft

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Container
    from typing import Any, Callable

    from .._values._declarations import State

MOVED = "$flow.moved"
_EDIT = "use `flowcli actor set`"


def names_of(cls: Any) -> dict[str, str]:
    """Returns the stored names of a class's renamed attributes, maps and methods."""
    return getattr(cls, "__actor_names__", {})


def conversions_of(cls: Any) -> list[tuple[str, str, Callable[[Any], Any]]]:
    """Returns each conversion's new and old stored name, and its function."""
    return [(stored_name(cls, new), old, function) for new, (old, function) in getattr(cls, "__actor_convert__", {}).items()]


def stored_name(cls: Any, name: str) -> str:
    return names_of(cls).get(name, name)


def method_name(cls: Any, stored: str) -> str:
    """Returns the name in the code of the method with a stored name."""
    return next((name for name, each in names_of(cls).items() if each == stored and callable(getattr(cls, name, None))), stored)


def marker(new: str) -> dict[str, str]:
    return {MOVED: new}


def is_marker(value: Any) -> bool:
    return type(value) is dict and MOVED in value and len(value) == 1 and type(value[MOVED]) is str


class Translation:
    """Converts between one actor's stored state and its attributes."""

    def __init__(self, cls: type, encode: Callable[..., bytes], declared: State | None, durable: bool = False) -> None:
        self._cls, self._encode, self._declared, self._durable = cls, encode, declared, durable
        self._conversions = conversions_of(cls)
        self._stored = {name: stored for name, stored in names_of(cls).items() if not callable(getattr(cls, name, None))}
        self._attributes = {stored: name for name, stored in self._stored.items()}
        self._moved = self._own = {old: new for new, old, _ in self._conversions}  # _moved also has the markers of other code

    def attribute(self, stored: str) -> str:
        return self._attributes.get(stored, stored)

    def renamed(self, stored: dict[str, Any]) -> dict[str, Any]:
        """Returns the values that need no conversion, by their attributes."""
        return {self.attribute(name): value for name, value in stored.items() if name not in self._moved}

    def read(self, stored: dict[str, Any], constructed: Container[str] = (), written: Callable[[], Any] = dict) -> dict[str, Any]:
        """Returns a state by its attributes, or raises Unreadable. constructed has the attributes of a new instance."""
        from ._class_fields import class_fields  # slow to import

        moved = {name: value[MOVED] for name, value in stored.items() if is_marker(value)}
        values = {name: value for name, value in stored.items() if name not in moved}
        for new, old, function in self._conversions:
            if old in values and new in values:
                raise self._unreadable(f"has values for both {old} and {new}; {_EDIT} to remove one")
            if old in values:
                values[new] = self._convert(function, values, old, new, written)
                del values[old]
            elif old in moved:
                if new not in values and new not in _trail(moved, old):
                    raise self._has_moved(old, moved)
                continue
            elif new in moved and old not in _trail(moved, new):
                continue
            moved.pop(new, None)
            moved[old] = new
        for name in moved:
            attribute = self.attribute(name)
            if self._stored.get(attribute, attribute) == name and (attribute in constructed or attribute in class_fields(self._cls)):
                raise self._has_moved(name, moved)
        for attribute, name in self._stored.items():
            if attribute in values and attribute not in self._attributes and values.pop(attribute) != values.get(name, ...):
                found = f"values for both {name} and {attribute}" if name in values else f"a value for {attribute}, whose stored name is now {name}"
                raise self._unreadable(f"has {found}; {_EDIT} so that it has only {name}")
        self._moved = {**self._own, **moved}
        return self.renamed(values)

    def _convert(self, function: Callable[[Any], Any], values: dict[str, Any], old: str, new: str, written: Callable[[], Any]) -> Any:
        """Returns a converted value as if it had been stored and decoded."""
        try:
            arguments = [values[old]]
            if self._declared is not None:
                from .._values._declarations import declaration  # slow to import
                from .._values._spellings import StoredReading

                arguments, _ = declaration(function).read_arguments(arguments, {}, StoredReading(values, written, True, self._durable))
            value = function(*arguments)
            if self._declared is not None and new not in self._own:
                self._declared.check({self.attribute(new): value}, self._durable)
            return Draft(self._encode, value, new).load()
        except Exception as error:
            reason = str(error) if isinstance(error, Rejected) else f"{type(error).__name__}: {error}"
            raise self._unreadable(f"cannot be converted from {old} to {new}: {reason}; deploy a fixed conversion, or {_EDIT}") from None

    def encode(self, state: dict[str, Any], what: str, **options: Any) -> bytes:
        """Encodes attributes under their stored names, with a marker for each moved field."""
        stored = {}
        for attribute, value in state.items():
            name = self._stored.get(attribute, attribute)
            if name in self._own or self.attribute(name) != attribute:
                raise Rejected(
                    f"{self._cls.__name__}.{attribute} cannot be stored, because {self.attribute(self._own.get(name, name))} has replaced it; assign that attribute instead"
                )
            if name in self._moved:
                raise self._has_moved(name, self._moved)
            stored[name] = value
        return self._encode({**stored, **{old: marker(self._moved[old]) for old in sorted(self._moved)}}, what, **options)

    def _has_moved(self, name: str, moved: dict[str, str]) -> Unreadable:
        new = _trail(moved, name)[-1]
        return self._unreadable(f"cannot be loaded, because {name} has moved to {new}; deploy code that has {new}, or that converts it back")

    def _unreadable(self, problem: str) -> Unreadable:
        return Unreadable(f"the stored state of {self._cls.__name__} {problem}")


def _trail(moved: dict[str, str], name: str) -> list[str]:
    """Returns the names to which a field has moved, in order."""
    trail: list[str] = []
    while name in moved and moved[name] not in trail:
        trail.append(name := moved[name])
    return trail
