"""Compiled annotations of lists, tuples, sets and dicts. See _types."""

from __future__ import annotations

import json
from collections import deque
from collections.abc import Iterable, Sequence
from operator import is_
from typing import Any

from ._differences import subscript
from ._types import ANY, DRY, Anything, Changed, Misfit, Reading, Type, preview, same
from ._writer import SCALARS, are_flat_rows, short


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


def _verify_each(types: Iterable[Type], values: Iterable[Any], sparse: bool) -> None:
    for i, (declared, value) in enumerate(zip(types, values)):
        try:
            declared.verify(value, sparse)
        except Misfit as misfit:
            raise misfit.at(f"[{i}]") from None


class Collection(Type):
    """Any number of items of one type."""

    def __init__(self, name: str, cls: Any, item: Type) -> None:
        self.name, self.cls, self.item = name, cls, item
        self.classes, self.plain = (cls,), cls is list and item.plain
        self._cells = item.item.exact if type(item) is Mapping and self.plain else None  # of a list of plain dicts

    def _has_exact_items(self, value: Any) -> bool:
        return are_flat_rows(value, self._cells) if self._cells else self.item.exact.issuperset(map(type, value))

    def read(self, value: Any, reading: Reading) -> Any:
        if type(value) not in (list, self.cls):
            raise self.misfit(value)
        made = value
        if not (type(self.item) is Anything and not reading.loads or self._has_exact_items(value)):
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
        if self._has_exact_items(value):
            return True
        exact = self.item is ANY or _check_each([self.item] * len(value), value)
        if self.cls in (set, frozenset) and (not exact or self.item is ANY):
            self.read(preview(value), DRY)
        return exact

    def verify(self, value: Any, sparse: bool) -> None:
        if type(value) is not self.cls or getattr(value, "maxlen", None) is not None:
            super().verify(value, sparse)
        elif not self._has_exact_items(value):
            _verify_each([self.item] * len(value), value, sparse)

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

    def verify(self, value: Any, sparse: bool) -> None:
        if type(value) is not tuple:
            return super().verify(value, sparse)
        self._check_length(value)
        _verify_each(self.items, value, sparse)

    def parts(self) -> Iterable[Type]:
        return self.items


class Mapping(Type):
    def __init__(self, name: str, cls: Any, key: Type, item: Type) -> None:
        self.name, self.cls, self.key, self.item = name, cls, key, item
        self._text_keys = str in key.exact
        self.classes, self.plain = (dict,), cls is dict and self._text_keys and item.plain

    def read(self, value: Any, reading: Reading) -> Any:
        if type(value) not in (dict, self.cls):
            raise self.misfit(value)
        made = value
        if not (self._text_keys and (type(self.item) is Anything and not reading.loads or self.item.exact.issuperset(map(type, value.values())))):
            made, read = {}, self.item.read
            for key, inner in value.items():
                try:
                    made[key if self._text_keys else self._read_key(key)] = read(inner, reading)
                except Misfit as misfit:
                    raise misfit.at(subscript(key)) from None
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
                raise misfit.at(subscript(key)) from None
        return exact

    def verify(self, value: Any, sparse: bool) -> None:
        if type(value) is not self.cls:
            return super().verify(value, sparse)
        if not (self._text_keys and {str}.issuperset(map(type, value))):
            Type.verify(Mapping(self.name, dict, self.key, ANY), dict.fromkeys(value), sparse)
        for key, inner in value.items():
            try:
                if type(inner) not in self.item.exact:
                    self.item.verify(inner, sparse)
            except Misfit as misfit:
                raise misfit.at(subscript(key)) from None

    def _check_key(self, key: Any) -> bool:
        exact = self.key.check(key)
        (text,) = preview({key: None})
        arriving = self._read_key(text)
        if exact and not same(key, arriving) and not (isinstance(key, str) and key == arriving):
            raise Changed(f"the key {short(key)} of {self.name} would arrive as {short(arriving)}", f"declare one type for the keys, as in dict[{type(key).__name__}, …]")
        return exact

    def parts(self) -> Iterable[Type]:
        return self.key, self.item
