"""Stores the result of a tool so that it keeps its type. Like the frameworks, it lets pydantic read the annotation."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import inspect
import json
import typing
from collections.abc import Iterator
from itertools import zip_longest
from typing import Any

from pydantic import BaseModel, TypeAdapter

from .._values import _edition


def annotation_of(function: Any) -> Any:
    """Returns the declared type of a function's result, or Any."""
    while isinstance(function, functools.partial):
        function = function.func
    with contextlib.suppress(Exception):
        return typing.get_type_hints(function if inspect.isroutine(function) else function.__call__, include_extras=True)["return"]
    return Any


def is_same(sent: Any, got: Any, opaque: tuple[type, ...] = ()) -> bool:
    """Compares two values and their classes. It skips the instances of `opaque`, which a framework stores itself."""
    return all(a == b for a, b in zip_longest(*((_shape(part, opaque) for part in _parts(value, opaque)) for value in (sent, got))))


def dump(value: Any, annotation: Any) -> dict[str, Any] | None:
    """Returns the JSON data for load(), or None if that would not restore the value."""
    for by_alias in (True, False):
        with contextlib.suppress(Exception):  # validators and serializers may raise anything
            text = TypeAdapter(annotation).dump_json(value, by_alias=by_alias, round_trip=True, warnings=False)
            # Unset fields are stored too, because a replay would compute other defaults.
            stored = {"value": json.loads(text), "by_alias": by_alias, "set": [sorted(model.model_fields_set) for model in _models(value)]}
            if is_same(value, load(stored, annotation)):
                return stored
    return None


def load(stored: dict[str, Any], annotation: Any) -> Any:
    value = TypeAdapter(annotation).validate_json(json.dumps(stored["value"]), by_alias=stored["by_alias"], by_name=not stored["by_alias"])
    for model, names in zip(_models(value), stored["set"]):
        object.__setattr__(model, "__pydantic_fields_set__", set(names))
    return value


def refusal(tool: str, value: Any) -> str:
    return (
        f"tool {tool} has run, but storing its result of type {type(value).__name__} would change it; "
        "annotate the tool with its exact return type, such as a data class or a TypedDict, or return JSON data"
    )


def warn(tool: str) -> None:
    _edition.warn(f"tool {tool}", "its result would keep its type, and would need an exact return annotation")


def _models(value: Any) -> list[Any]:
    return [part for part in _parts(value, ()) if isinstance(part, BaseModel)]


def _parts(value: Any, opaque: tuple[type, ...]) -> Iterator[Any]:
    yield value
    for member in () if isinstance(value, opaque) else _members(value) or ():
        yield from _parts(member, opaque)


def _members(value: Any) -> list[Any] | None:
    if isinstance(value, BaseModel):
        return [*(vars(value).get(name) for name in type(value).model_fields), value.model_extra, value.__pydantic_private__]
    if dataclasses.is_dataclass(value):
        return [getattr(value, field.name, None) for field in dataclasses.fields(value)]
    if isinstance(value, dict):
        return sorted(value.items(), key=lambda item: str(item[0]))  # pydantic reorders a TypedDict
    return list(value) if isinstance(value, (list, tuple)) else None


def _shape(value: Any, opaque: tuple[type, ...]) -> Any:
    if isinstance(value, opaque):
        return opaque
    if type(value) in (int, float):  # the annotation float also allows an int
        return float, value if value == value else "nan"
    members = _members(value)
    return type(value), value if members is None else len(members)
