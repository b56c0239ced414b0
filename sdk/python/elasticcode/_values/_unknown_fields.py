"""Keeps the stored fields that an actor's current code does not declare, so that a rollback does not erase them.

Such a field belongs to the object that was read from its JSON, and is stored for as long as that object is part of the
state. See _durable._scope for the rules on imports.
"""

from __future__ import annotations

import functools
from collections import deque
from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import Any, Callable

from ._fields import keys_of, struct_tag
from ._registry import registration
from ._types import Misfit, preview
from ._writer import SCALARS, SURE


class UnknownFields:
    """The undeclared fields in one loaded state."""

    def __init__(self, names: Iterable[str], stored: dict[str, Any], loaded: dict[str, Any]) -> None:
        """names are the attributes whose types contain classes with fields."""
        self._names = names
        self.found: dict[int, tuple[Any, Any]] = {}  # by ID, each object with its extra members or items
        for name in names:
            for value, written in _pairs(loaded.get(name), stored.get(name)):
                if extra := _extra(value, written):
                    self.found[id(value)] = value, extra

    def names(self) -> list[str]:
        """Returns the fields as CLASS.FIELD. An item of a NamedTuple has its position instead of a name."""
        return sorted({f"{type(value).__name__}.{key}" for value, extra in self.found.values() for key in (extra if type(extra) is dict else [len(value)])})

    def encode(self, encode: Callable[..., bytes], state: dict[str, Any], what: str, **options: Any) -> bytes:
        """Encodes a state with the undeclared fields of its objects."""
        state = dict(state)
        for name in self._names:
            with suppress(Misfit):  # encode reports it
                whole = preview(state.get(name))
                for value, written in list(_pairs(state.get(name), whole)):
                    if id(value) in self.found:
                        extra, state[name] = self.found[id(value)][1], whole
                        if type(written) is list:
                            written += extra
                        else:
                            written.update({**extra, **written})
        return encode(state, what, **options)


def _pairs(root: Any, json: Any) -> Iterator[tuple[Any, Any]]:
    """Yields the containers and objects in a value, each with its JSON."""
    todo = [(root, json)]
    for value, written in todo:  # the list grows during the loop
        if value is written or type(written) not in (dict, list) or registration(type(value)):
            continue
        parts: Iterable[tuple[Any, Any]] = ()
        if getattr(type(value), "__pydantic_root_model__", False):
            todo.append((value.root, written))
            continue
        if type(written) is list:
            parts = zip(value, written) if isinstance(value, (list, tuple, deque)) else ()
        elif keys := keys_of(value.__class__):
            parts = [(getattr(value, name, None), written[key]) for name, key in keys.items() if type(written.get(key)) not in SCALARS]
        elif isinstance(value, dict):
            parts = [(inner, written[key]) for key, inner in value.items()] if value.keys() <= written.keys() else zip(value.values(), written.values())
        todo += parts
        yield value, written


def _extra(value: Any, written: Any) -> Any:
    if type(written) is list:
        return written[len(value) :] if isinstance(value, tuple) and hasattr(value, "_fields") else None
    if type(value) is dict:  # only a TypedDict drops keys
        return {key: inner for key, inner in written.items() if key not in value} if value.keys() < written.keys() else None
    known = _known_keys(value.__class__)
    if known is None or written.keys() <= known:
        return None
    for name, key in (keys_of(value.__class__) or {}).items():  # a constructor may have sorted the list that it is in
        if type(inner := getattr(value, name, None)) in SURE and type(written.get(key)) is type(inner) and written.get(key) != inner:
            return None
    return {key: inner for key, inner in written.items() if key not in known}


@functools.lru_cache(maxsize=1024)
def _known_keys(cls: Any) -> frozenset[str] | None:
    """Returns the keys that a class reads or writes. Returns None if it may use any key, for example to migrate old data."""
    keys = keys_of(cls)
    if keys is None or hasattr(cls, "__pre_root_validators__"):  # pydantic 1
        return None
    known = {*keys, *keys.values(), *struct_tag(cls)}
    if hasattr(cls, "model_fields"):
        hooks = cls.__pydantic_decorators__
        validators = [*hooks.model_validators.values(), *hooks.root_validators.values()]
        if cls.model_config.get("extra") == "allow" or cls.__pydantic_custom_init__ or hooks.model_serializers or any(each.info.mode != "after" for each in validators):
            return None
        known |= {field.alias or name for name, field in cls.model_computed_fields.items()}
        for field in cls.model_fields.values():
            known |= {getattr(alias, "path", [alias])[0] for alias in getattr(field.validation_alias, "choices", [field.validation_alias])}
    return frozenset(known)
