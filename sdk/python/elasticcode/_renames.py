"""Checks the keywords names and convert of @actor, and applies them to the states that clients read."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ._durable._class_fields import class_fields, own_bases
from ._durable._stored_names import Translation, conversions_of, is_marker, names_of, stored_name
from ._values import _edition
from ._values._introspection import annotations_of
from ._values._rejection import Rejected
from .errors import Refused


def declare(cls: Any, methods: list[str], names: Any, convert: Any) -> None:
    """Records both keywords on a class, after those of its base. Raises TypeError for an invalid entry."""
    if not isinstance(names, Mapping) or not all(map(_is_name, [*names, *names.values()])):
        raise TypeError(f'names of {cls.__name__} must map public names to their stored names, as in {{"owner": "user"}}')
    if not isinstance(convert, Mapping) or not all(_is_name(new) and _is_conversion(entry) for new, entry in convert.items()):
        raise TypeError(f'convert of {cls.__name__} must map each attribute to its old stored name and a function, as in {{"cents": ("dollars", to_cents)}}')
    cls.__actor_names__, cls.__actor_convert__ = {**names_of(cls), **names}, {**getattr(cls, "__actor_convert__", {}), **convert}
    fields = class_fields.__wrapped__(cls)  # a later decorator can change the defaults
    for name in names:
        if name not in fields and name not in methods:
            raise TypeError(f'names of {cls.__name__} has {name}, which the class does not declare; write each entry as "NEW": "OLD"')
    _by_stored_name(cls, methods)
    _check_conversions(cls, _by_stored_name(cls, fields))


def _is_name(name: Any) -> bool:
    return isinstance(name, str) and name.isidentifier() and name[0] != "_"


def _is_conversion(entry: Any) -> bool:
    return isinstance(entry, (tuple, list)) and len(entry) == 2 and _is_name(entry[0]) and callable(entry[1])


def _by_stored_name(cls: type, names: Iterable[str]) -> dict[str, str]:
    found: dict[str, str] = {}
    for name in names:
        if (other := found.setdefault(stored_name(cls, name), name)) != name:
            raise TypeError(f"{cls.__name__}.{other} and {cls.__name__}.{name} have the same stored name {stored_name(cls, name)}; remove or rename one")
    return found


def _check_conversions(cls: type, fields: dict[str, str]) -> None:
    maps = {name for base in own_bases(cls) for name, hint in annotations_of(base).items() if "StoredMap" in str(hint)}
    conversions = conversions_of(cls)
    for at, (new, old, _) in enumerate(conversions):
        start, later = f"{cls.__name__} cannot convert {old} to {new}, because", [each[1] for each in conversions[at + 1 :]]
        if old in fields:
            raise TypeError(f"{start} the class still has {fields[old]}; a converted value needs a new stored name, and the old attribute must be removed")
        if old in later:
            raise TypeError(f"{start} {old} has another conversion")
        if new not in fields and new not in later:
            raise TypeError(f"{start} the class does not declare {new}, and no later conversion reads it")
        if fields.get(new) in maps:
            raise TypeError(f"{start} {fields[new]} is a StoredMap; declare its values as a union instead")


def as_attributes(cls: type | None, state: dict[str, Any]) -> dict[str, Any]:
    """Returns a decoded state with the names and conversions of a class, if there is one."""
    if cls is None or not hasattr(cls, "__actor_names__") and not any(map(is_marker, state.values())):
        return state
    from ._transport._encoding import encode  # slow to import
    from ._values._declarations import state_of

    declared = state_of(cls) if conversions_of(cls) and _edition.own() != 1 else None
    try:
        return Translation(cls, lambda value, what, **_: encode(value, what, edition=3).encode(), declared).read(state)
    except Rejected as error:
        raise Refused(str(error)) from None
