"""Describes the JSON of a function's declared values as JSON Schema 2020-12. See _durable._scope for the rules on imports."""

from __future__ import annotations

import re
from typing import Any

from ._binary import Content, Data, Reference
from ._containers import Collection, Mapping, NamedItems, Record, Tuple
from ._declarations import ROUTES, Declaration
from ._models import Model
from ._tags import BLOB, DIRECTORY
from ._types import NONE, Choice, Parsed, Primitive, Recursion, Registered, Type, Union
from ._writer import compact, not_json

_PRIMITIVES = {NONE: "null", bool: "boolean", int: "integer", float: "number", str: "string"}
_MAX_DEFINITIONS = 200  # a generic class can expand without end


def schema_of(declaration: Declaration) -> dict[str, Any]:
    """Returns the schemas of the named arguments as "properties", and those of the result and the items as
    "x-returns" and "x-yields". The node adds the rest, such as defaults and descriptions.
    """
    schemas = _Schemas()
    others = (declaration.other_positional, declaration.other_named)
    made = {
        "properties": {each.name: schemas.of(each.type) for each in declaration.parameters() if each not in others and each.name not in ROUTES},
        "x-returns": schemas.of(declaration.result),
        "x-yields": schemas.of(declaration.item),
        "$defs": schemas.definitions,
    }
    return {key: value for key, value in made.items() if value or key == "x-returns"}


class _Schemas:
    def __init__(self) -> None:
        self.definitions: dict[str, Any] = {}
        self._names: dict[Type, str] = {}

    def of(self, declared: Type, in_model: bool = False) -> dict[str, Any]:
        """Returns a type's schema. The empty schema allows any value."""
        if isinstance(declared, Primitive):
            return {"type": _PRIMITIVES[declared.cls]}
        if isinstance(declared, Parsed):
            if in_model and declared.name == "timedelta":
                return {"type": "string", "format": "duration"}
            return {"type": declared.json_type, **({"format": declared.format} if declared.format else {})}
        if isinstance(declared, Choice):
            return _choices(declared)
        if isinstance(declared, Union):
            members = [self.of(member, in_model) for member in declared.members]
            if all("enum" in member or member == {"type": "null"} for member in members):
                return {"enum": [value for member in members for value in member.get("enum", [None])]}
            return {"anyOf": members} if all(members) else {}
        if isinstance(declared, Collection):
            return {"type": "array", "items": self.of(declared.item, in_model)}
        if isinstance(declared, Tuple):
            return self._tuple([self.of(item, in_model) for item in declared.items], len(declared.items))
        if isinstance(declared, Mapping):
            return {"type": "object", "additionalProperties": self.of(declared.item, in_model)}
        if isinstance(declared, Registered):
            return self.of(declared.inner)
        if isinstance(declared, (Record, Recursion)):
            return self._reference(declared, in_model)
        blob = {"type": "object", "required": [DIRECTORY if declared.name == "Directory" else BLOB]}
        if isinstance(declared, Data) or isinstance(declared, Content) and in_model:
            return {"anyOf": [blob, {"type": "array" if isinstance(declared, Data) else "string"}]}
        return blob if isinstance(declared, (Content, Reference)) else {}

    @staticmethod
    def _tuple(items: list[Any], required: int) -> dict[str, Any]:
        return {"type": "array", **({"prefixItems": items} if items else {}), "minItems": required, "maxItems": len(items)}

    def _reference(self, declared: Record | Recursion, in_model: bool) -> dict[str, Any]:
        if declared not in self._names:
            if len(self._names) >= _MAX_DEFINITIONS:
                return {}
            name = stem = re.sub(r"\W+", "_", declared.name, flags=re.ASCII).strip("_") or "Type"
            while name in self.definitions:
                name = f"{stem}_{len(self.definitions) + len(name)}"
            self._names[declared], self.definitions[name] = name, {}
            self.definitions[name] = self.of(declared.target, in_model) if isinstance(declared, Recursion) else self._record(declared, in_model)
        return {"$ref": "#/$defs/" + self._names[declared]}

    def _record(self, declared: Record, in_model: bool) -> dict[str, Any]:
        keys = declared.keys if isinstance(declared, Model) else {}
        fields = {keys.get(name, name): self.of(field.type, in_model or isinstance(declared, Model)) for name, field in declared.fields.items()}
        required = [keys.get(name, name) for name, field in declared.fields.items() if field.required]
        if isinstance(declared, NamedItems):
            return self._tuple(list(fields.values()), len(required))
        if getattr(declared.cls, "__pydantic_root_model__", False):
            return fields["root"]
        return {"type": "object", "properties": fields, **({"required": required} if required else {})}


def _choices(declared: Choice) -> dict[str, Any]:
    if declared.enum and any(base.__name__ == "Flag" for base in declared.enum.__mro__):
        return {"type": "integer"}
    try:
        compact(declared.values, not_json)
    except (TypeError, ValueError):  # bytes or NaN
        return {}
    return {"enum": declared.values}
