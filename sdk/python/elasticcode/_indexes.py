"""Converts the keywords index and unique of @actor to the settings that a node parses."""

from __future__ import annotations

import json
from collections.abc import Iterable
from typing import Any

from ._durable._stored_names import stored_name

MAX_INDEXES = 8  # as in messages/indexes.go


def settings_of(cls: type, index: str | Iterable[str], unique: str | Iterable[str]) -> dict[str, str]:
    """Returns the settings of a class's indexes. Raises TypeError for an attribute that is never stored."""
    names = {setting: [given] if isinstance(given, str) else list(given) for setting, given in (("index", index), ("unique", unique)) if given}
    attributes = dict.fromkeys(name for listed in names.values() for name in listed)
    if len(attributes) > MAX_INDEXES:
        raise TypeError(f"{cls.__name__} has too many indexes: {len(attributes)} (limit {MAX_INDEXES})")
    defaults = {stored_name(cls, name): value for name in attributes if (value := _default(cls, name)) is not None}
    settings = {setting: ",".join(stored_name(cls, name) for name in listed) for setting, listed in names.items()}
    return {**settings, "index_defaults": json.dumps(defaults)} if defaults else settings


def _default(cls: type, name: Any) -> str | float | None:
    """Returns the JSON value of an attribute's default, or None if an index has no entry for it."""
    if not isinstance(name, str) or not name.isidentifier() or name[0] == "_":
        raise TypeError(f"{cls.__name__} cannot have an index on {name!r}; name a public attribute at the top level of its state")
    value = next((vars(base)[name] for base in cls.__mro__ if name in vars(base)), None)
    if isinstance(value, property) or callable(value):
        raise TypeError(f"{cls.__name__} cannot have an index on {name}, because it is not stored; assign the value to an attribute")
    for fields in ("__dataclass_fields__", "__pydantic_fields__"):
        if name in getattr(cls, fields, ()):
            value = getattr(cls, fields)[name]
    if type(value).__name__ in ("Field", "FieldInfo"):  # of a dataclass or a pydantic model
        value = getattr(value, "default", None)
    if value is None or type(value) in (str, int, bool):
        return value
    from ._transport._encoding import encode  # slow to import
    from .errors import Refused

    try:
        stored = json.loads(encode(value, edition=3))
    except Refused:  # such as the descriptor of a slot
        return None
    return stored if isinstance(stored, (str, int, float)) else None
