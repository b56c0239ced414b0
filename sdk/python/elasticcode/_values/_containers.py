"""Compiled annotations of lists, tuples, sets, dicts and classes with fields. See _types."""

from __future__ import annotations

import dataclasses
import json
from collections import deque
from collections.abc import Iterable, Sequence
from functools import cached_property
from operator import is_
from typing import Any, Callable, NamedTuple

from ._types import ANY, DRY, Changed, Misfit, Reading, Type, preview, same
from ._writer import SCALARS, is_model, quoted, short


def _each(types: Iterable[Type], values: Iterable[Any], reading: Reading) -> list[Any]:
    made: list[Any] = []
    try:
        for declared, value in zip(types, values):
            made.append(declared.read(value, reading))
    except Misfit as misfit:
        raise misfit.at(f"[{len(made)}]") from None
    return made


def _check_each(types: Iterable[Type], values: Iterable[Any]) -> bool:
    exact = True
    for i, (declared, value) in enumerate(zip(types, values)):
        try:
            exact &= declared.check(value)
        except Misfit as misfit:
            raise misfit.at(f"[{i}]") from None
    return exact


class Collection(Type):
    """Any number of items of one type."""

    def __init__(self, name: str, cls: type, item: Type) -> None:
        self.name, self.cls, self.item = name, cls, item
        self.classes, self.plain = (cls,), cls is list and item.plain

    def read(self, value: Any, reading: Reading) -> Any:
        if type(value) not in (list, self.cls):
            raise self.misfit(value)
        made = value
        if not (self.item is ANY and not reading.loads or self.item.exact.issuperset(map(type, value))):
            made = _each([self.item] * len(value), value, reading)
            if self.plain and all(map(is_, made, value)):
                return value
        try:
            return made if type(made) is self.cls else self.cls(made)
        except TypeError as error:  # an item of a set is not hashable
            raise self.misfit(value, error) from None

    def check(self, value: Any) -> bool:
        if type(value) is not self.cls and isinstance(value, (list, tuple, set, frozenset, deque)):
            self.check_own(value)
            return isinstance(value, self.cls)
        return super().check(value)

    def check_own(self, value: Any) -> bool:
        if isinstance(value, deque) and value.maxlen is not None and self.cls is deque:
            raise Changed(f"the value is declared as {self.name}, and would lose its maxlen", "use a deque without maxlen, or register a subclass")
        if self.item.exact.issuperset(map(type, value)):
            return True
        exact = self.item is ANY or _check_each([self.item] * len(value), value)
        if self.cls in (set, frozenset) and (not exact or self.item is ANY):
            self.read(preview(value), DRY)
        return exact

    def parts(self) -> Iterable[Type]:
        return (self.item,)


class Tuple(Type):
    """A tuple of a fixed length."""

    classes = (tuple,)

    def __init__(self, name: str, items: Sequence[Type]) -> None:
        self.name, self.items = name, items

    def _check_length(self, value: Any) -> None:
        if len(value) != len(self.items):
            raise self.misfit(value, f"its length is {len(value)}")

    def read(self, value: Any, reading: Reading) -> Any:
        if type(value) not in (list, tuple):
            raise self.misfit(value)
        self._check_length(value)
        return tuple(_each(self.items, value, reading))

    def check_own(self, value: Any) -> bool:
        self._check_length(value)
        return _check_each(self.items, value)

    def parts(self) -> Iterable[Type]:
        return self.items


class Mapping(Type):
    def __init__(self, name: str, cls: type, key: Type, item: Type) -> None:
        self.name, self.cls, self.key, self.item = name, cls, key, item
        self._text_keys = str in key.exact
        self.classes, self.plain = (dict,), cls is dict and self._text_keys and item.plain

    def read(self, value: Any, reading: Reading) -> Any:
        if type(value) not in (dict, self.cls):
            raise self.misfit(value)
        made = value
        if not (self._text_keys and (self.item is ANY and not reading.loads or self.item.exact.issuperset(map(type, value.values())))):
            made, read = {}, self.item.read
            for key, inner in value.items():
                try:
                    made[key if self._text_keys else self._read_key(key)] = read(inner, reading)
                except Misfit as misfit:
                    raise misfit.at(_subscript(key)) from None
            if self.plain and all(map(is_, made.values(), value.values())):
                return value
        return made if self.cls is dict else self.cls(made)

    def _read_key(self, key: Any) -> Any:
        try:
            return self.key.read(key, DRY)
        except Misfit as misfit:
            try:
                if type(number := json.loads(key)) in SCALARS - {str}:
                    return self.key.read(number, DRY)
            except (TypeError, ValueError, Misfit):
                pass
            misfit.problem = "invalid key: " + misfit.problem
            raise misfit from None

    def check_own(self, value: Any) -> bool:
        exact, quick = isinstance(value, self.cls), self.item.exact
        for key, inner in value.items():
            try:
                if not (self._text_keys and type(key) is str):
                    exact &= self._check_key(key)
                exact &= type(inner) in quick or self.item.check(inner)
            except Misfit as misfit:
                raise misfit.at(_subscript(key)) from None
        return exact

    def _check_key(self, key: Any) -> bool:
        exact = self.key.check(key)
        (text,) = preview({key: None})
        arriving = self._read_key(text)
        if exact and not same(key, arriving) and not (isinstance(key, str) and key == arriving):
            raise Changed(f"the key {short(key)} of {self.name} would arrive as {short(arriving)}", f"declare one type for the keys, as in dict[{type(key).__name__}, …]")
        return exact

    def parts(self) -> Iterable[Type]:
        return self.key, self.item


def _subscript(key: Any) -> str:
    return f"[{quoted(key) if type(key) is str else short(key)}]"


class Field(NamedTuple):
    type: Type
    required: bool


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

    def check(self, value: Any) -> bool:
        if type(value) is not self.cls and (extra := [name for name in _field_names(value) if name not in self.fields]):
            kind = type(value).__name__
            raise Changed(f"{kind} is declared as {self.name}, and would lose its field {extra[0]}", f"declare {kind}, or convert the value to {self.name}")
        return super().check(value)

    def parts(self) -> Iterable[Type]:
        return [field.type for field in self.fields.values()]


def _field_names(value: Any) -> Iterable[str]:
    kind = type(value)
    if dataclasses.is_dataclass(kind):
        return [field.name for field in dataclasses.fields(kind)]
    if is_model(value):
        return list(getattr(kind, "model_fields", None) or kind.__fields__)
    return getattr(kind, "_fields", ()) if isinstance(value, tuple) else ()


class DataClass(Record):
    @cached_property
    def _computed(self) -> list[str]:
        return [field.name for field in dataclasses.fields(self.cls) if not field.init]

    def read(self, value: Any, reading: Reading) -> Any:
        if type(value) is not dict:
            if isinstance(value, self.cls):
                return value
            raise self.misfit(value)
        fields = self.read_fields(value, reading)
        computed = [(name, fields.pop(name)) for name in self._computed if name in fields] if self._computed else ()
        try:
            made = self.cls(**fields)
        except Exception as error:
            raise self.misfit(value, f"{type(error).__name__}: {error}") from None
        for name, inner in computed:
            object.__setattr__(made, name, inner)
        return made

    def check_own(self, value: Any) -> bool:
        exact = self.check_fields({name: getattr(value, name) for name in self.fields if hasattr(value, name)})
        if hasattr(self.cls, "__post_init__") or not self.cls.__dataclass_params__.init:  # the constructor may change the fields
            sent = preview(value)
            arriving = self.read(sent, DRY)
            if exact and not same(sent, preview(arriving)):
                raise self.changed(value, arriving, "make the constructor accept the values of the fields unchanged, or register the class")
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
