"""Finds the supported annotations that no caller can fill. See _durable._scope for the rules on imports."""

from __future__ import annotations

import dataclasses
import inspect
from collections.abc import Iterator

from ._containers import Collection, Mapping, Tuple
from ._models import Model
from ._records import DataClass, NamedItems, Record
from ._types import Choice, Parsed, Primitive, Type, walk


def unusable(declared: Type) -> Iterator[str]:
    """Yields a description of each part of a type that cannot be read from JSON."""
    for part in walk(declared, skip=Model):
        if isinstance(part, Choice) and not part.values:
            yield f"{part.name} has no members; declare a class that has them"
        elif isinstance(part, Record) and (inspect.isabstract(part.cls) or f"{part.cls.__module__}.{part.name}" == "msgspec.Struct"):
            yield f"{part.name} is abstract; declare its subclass, or a union of them"
        elif isinstance(part, Model) and part.fields and not getattr(part.cls, "__pydantic_complete__", True):
            yield f"{part.name} refers to a name that is not defined; import it at run time"
        elif isinstance(part, DataClass) and (name := _extra_parameter(part)):
            yield f"the constructor of {part.name} requires {name}, which is not a field; give it a default"
        elif isinstance(part, Mapping) and isinstance(part.key, (Collection, Tuple, NamedItems, DataClass)):
            yield f"{part.key.name} cannot be a key in JSON; declare a list of pairs"


def _extra_parameter(declared: DataClass) -> str:
    fields = {field.name for field in dataclasses.fields(declared.cls)}
    required = [name for name, each in inspect.signature(declared.cls).parameters.items() if each.default is each.empty and name in declared.cls.__dataclass_fields__]
    return next((name for name in required if name not in fields), "")


def unusable_key(declared: Type) -> str:
    """Returns the name of a part of a type whose values cannot be in the key of a StoredMap, or ""."""
    for part in walk(declared):
        if (
            isinstance(part, Primitive)
            and part.cls not in (int, str)
            or isinstance(part, (Parsed, Record, Choice))
            and not all(issubclass(cls, (int, str, tuple)) for cls in part.classes)
        ):
            return part.name
    return ""
