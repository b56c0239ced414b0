"""Compiled annotations of classes with fields. See _types."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterable
from functools import cached_property
from typing import Any, Callable, NamedTuple

from ._fields import fields_of, keys_of, struct_tag
from ._tags import is_a
from ._types import DRY, Changed, Misfit, Reading, Type, preview, same
from ._writer import short


class Field(NamedTuple):
    type: Type
    required: bool
    metadata: tuple[Any, ...] = ()  # of a pydantic model's field, for its schema


class Record(Type):
    """A class with named fields. They are compiled at first use, because they can refer to the class itself."""

    def __init__(self, name: str, cls: Any, compile_fields: Callable[[], dict[str, Field]]) -> None:
        self.name, self.cls, self.classes, self._compile_fields = name, cls, (cls,), compile_fields

    @cached_property
    def fields(self) -> dict[str, Field]:
        return self._compile_fields()

    @cached_property
    def _readers(self) -> list[tuple[str, frozenset[type], Callable[[Any, Reading], Any], bool]]:
        return [(name, field.type.exact, field.type.read, field.required) for name, field in self.fields.items()]

    def read_fields(self, value: dict[str, Any], reading: Reading) -> dict[str, Any]:
        made = {}
        try:
            for name, exact, read, required in self._readers:
                if name in value:
                    inner = value[name]
                    made[name] = inner if type(inner) in exact else read(inner, reading)
                elif required:
                    raise self._missing(name)
        except Misfit as misfit:
            raise misfit.at("." + name) from None
        return made

    def _missing(self, name: str) -> Misfit:
        return Misfit(f"expected {self.fields[name].type.name}, but the field is missing", f"supply it, or make it optional in {self.name}")

    def check_fields(self, value: dict[str, Any]) -> bool:
        exact = True
        try:
            for name, field in self.fields.items():
                if name in value:
                    exact &= field.type.check(value[name])
                elif field.required:
                    raise self._missing(name)
        except Misfit as misfit:
            raise misfit.at("." + name) from None
        return exact

    def verify_fields(self, value: dict[str, Any], sparse: bool) -> None:
        try:
            for name, field in self.fields.items():
                if name not in value:
                    if field.required:
                        raise self._missing(name)
                elif type(value[name]) not in field.type.exact:
                    field.type.verify(value[name], sparse)
        except Misfit as misfit:
            raise misfit.at("." + name) from None

    def check(self, value: Any) -> bool:
        if type(value) is not self.cls and (extra := [name for name in _field_names(value) if name not in self.fields]):
            kind = type(value).__name__
            raise Changed(f"{kind} is declared as {self.name}, and would lose its field {extra[0]}", f"declare {kind}, or convert the value to {self.name}")
        return super().check(value)

    def parts(self) -> Iterable[Type]:
        return [field.type for field in self.fields.values()]


def _field_names(value: Any) -> Iterable[str]:
    return keys_of(value.__class__) or (getattr(value, "_fields", ()) if isinstance(value, tuple) else ())


class DataClass(Record):
    @cached_property
    def _computed(self) -> list[str]:
        return [field.name for field in dataclasses.fields(self.cls) if not field.init]

    @cached_property
    def _keywords(self) -> dict[str, str]:
        """The fields for which the constructor has another name."""
        fields = getattr(self.cls, "__pydantic_fields__", {})
        return {name: field.validation_alias for name, field in fields.items() if isinstance(field.validation_alias, str)}

    @cached_property
    def _only_assigns(self) -> bool:
        """Whether the constructor is the generated one, and takes exactly the fields."""
        code = getattr(self.cls.__init__, "__code__", None)
        if code is None or code.co_filename != "<string>" or hasattr(self.cls, "__post_init__"):
            return False
        return bool(code.co_argcount + code.co_kwonlyargcount - 1 == len(self.fields) - len(self._computed))

    def read(self, value: Any, reading: Reading) -> Any:
        if type(value) is not dict:
            if isinstance(value, self.cls):
                return value
            raise self.misfit(value)
        fields = self.read_fields(value, reading)
        computed = [(name, fields.pop(name)) for name in self._computed if name in fields] if self._computed else ()
        if self._keywords:
            fields = {self._keywords.get(name, name): inner for name, inner in fields.items()}
        try:
            made = self.cls(**fields)
        except Exception as error:
            raise self.misfit(value, f"{type(error).__name__}: {error}") from None
        for name, inner in computed:
            object.__setattr__(made, name, inner)
        return made

    def check_own(self, value: Any) -> bool:
        exact = self.check_fields({name: getattr(value, name) for name in self.fields if hasattr(value, name)})
        if hasattr(self.cls, "__post_init__") or not self.cls.__dataclass_params__.init:
            self._check_constructor(value, exact)
        return exact

    def _check_constructor(self, value: Any, exact: bool) -> None:
        sent = preview(value)
        arriving = self.read(sent, DRY)
        if exact and not same(sent, preview(arriving)):
            raise self.changed(value, arriving, "make the constructor accept the values of the fields unchanged, or register the class")

    def verify(self, value: Any, sparse: bool) -> None:
        if type(value) is not self.cls or not self._only_assigns:
            return super().verify(value, sparse)
        self.verify_fields({name: getattr(value, name) for name in self.fields if hasattr(value, name)}, sparse)


class Struct(DataClass):
    """An attrs class or a msgspec struct. Its constructor runs its converters and validators."""

    @cached_property
    def _computed(self) -> list[str]:
        return [field.name for field in getattr(self.cls, "__attrs_attrs__", ()) if not field.init]

    @cached_property
    def _keywords(self) -> dict[str, str]:
        return {field.name: getattr(field, "alias", None) or field.name.lstrip("_") for field in getattr(self.cls, "__attrs_attrs__", ())}

    def read_fields(self, value: dict[str, Any], reading: Reading) -> dict[str, Any]:
        for key, tag in struct_tag(self.cls).items():
            if value.get(key, tag) != tag:
                raise self.misfit(value, f"its {key} is {short(value[key])}")
        return super().read_fields({name: value[key] for name, key in (keys_of(self.cls) or {}).items() if key in value}, reading)

    def check_own(self, value: Any) -> bool:
        exact = self.check_fields({name: inner for name, inner in (fields_of(value) or {}).items() if not is_a(inner, "msgspec.UnsetType")})
        self._check_constructor(value, exact)
        return exact


class NamedItems(Record):
    """A NamedTuple, which is sent as a list."""

    def read(self, value: Any, reading: Reading) -> Any:
        if not isinstance(value, (list, tuple, dict)):
            raise self.misfit(value)
        return self.cls._make({**self.cls._field_defaults, **self.read_fields(self._named(value), reading)}[name] for name in self.fields)

    def _named(self, value: Any) -> dict[str, Any]:
        return value if isinstance(value, dict) else dict(zip(self.fields, value))

    def check(self, value: Any) -> bool:
        if isinstance(value, (list, tuple)) and len(value) > len(self.fields):
            raise Changed(f"{short(value)} is declared as {self.name}, and would lose its last items", f"declare a tuple of {len(value)} items")
        return super().check(value)

    def check_own(self, value: Any) -> bool:
        return self.check_fields(self._named(value))

    def verify(self, value: Any, sparse: bool) -> None:
        if type(value) is not self.cls:
            return super().verify(value, sparse)
        self.verify_fields(self._named(value), sparse)


class TypedItems(Record):
    """A TypedDict."""

    def read(self, value: Any, reading: Reading) -> Any:
        if type(value) is not dict:
            raise self.misfit(value)
        return self.read_fields(value, reading)

    def owns(self, value: Any) -> bool:
        return isinstance(value, dict)

    def check_own(self, value: Any) -> bool:
        exact = self.check_fields(value)
        if extra := [key for key in value if key not in self.fields]:
            raise Changed(f"the dict is declared as {self.name}, and would lose its key {short(extra[0])}", f"add the key to {self.name}, or remove it from the dict")
        return exact


class OrderedItems(TypedItems):
    """A TypedDict in edition 3, which keeps the order of its keys."""

    def read(self, value: Any, reading: Reading) -> Any:
        made = super().read(value, reading)
        return made if [*made] == [*value] else {key: made[key] for key in value if key in made}

    def verify(self, value: Any, sparse: bool) -> None:
        if type(value) is not dict or not value.keys() <= self.fields.keys():
            return super().verify(value, sparse)
        self.verify_fields(value, sparse)
