"""The constraints and descriptions that pydantic, annotated-types and msgspec put in Annotated. See _types."""

from __future__ import annotations

import operator
import sys
import typing
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Callable

from ._models import invalid
from ._types import DRY, NONE, Misfit, Reading, Type, portable, shown
from ._writer import SCALARS, short

_PACKAGES = ("annotated_types", "pydantic", "msgspec")
_BOUNDS: dict[str, tuple[Callable[[Any, Any], bool], str]] = {
    "gt": (operator.gt, "a value greater than"),
    "ge": (operator.ge, "at least"),
    "lt": (operator.lt, "a value less than"),
    "le": (operator.le, "at most"),
    "min_length": (lambda value, limit: len(value) >= limit, "a length of at least"),
    "max_length": (lambda value, limit: len(value) <= limit, "a length of at most"),
}
_NEED_NO_PACKAGE = ("Gt", "Ge", "Lt", "Le", "MinLen", "MaxLen", "FieldInfo", "Doc", "DocInfo", "Unit", "Discriminator", "Tag", "Strict", "str")


def _package(item: Any) -> str:
    return type(item).__module__.partition(".")[0]


def is_field(item: Any) -> bool:
    """Reports whether an object is the value of pydantic's Field()."""
    return type(item).__name__ == "FieldInfo" and _package(item) == "pydantic"


def understood(metadata: Iterable[Any]) -> Iterator[Any]:
    """Yields the single constraints and descriptions in the metadata of Annotated."""
    for item in metadata:
        if getattr(item, "__is_annotated_types_grouped_metadata__", None) is True:
            yield from understood(item)
        elif _package(item) in _PACKAGES or type(item).__name__ in ("str", "Doc"):
            yield item
            yield from understood(getattr(item, "metadata", ()) if is_field(item) else ())


def settings(metadata: Iterable[Any], names: Iterable[str]) -> list[tuple[str, Any]]:
    """Returns those of the named settings, such as le, that are set."""
    return [(name, value) for item in metadata for name in names if (value := getattr(item, name, None)) is not None]


class Constrained(Type):
    """A type with metadata, in edition 3. A validator can reject a value, but cannot change it, as in a direct call."""

    def __init__(self, inner: Type, metadata: Sequence[Any]) -> None:
        self.name, self.classes, self.inner, self.metadata = inner.name, inner.classes, inner, metadata
        self._bounds = [(*_BOUNDS[name], limit) for name, limit in settings(metadata, _BOUNDS)]
        self._others = [item for item in metadata if type(item).__name__ not in _NEED_NO_PACKAGE]
        self._validators: dict[type, Callable[[Any], Any]] = {}
        self.exact = inner.exact & {NONE} if self._bounds or self._others else inner.exact

    def read(self, value: Any, reading: Reading) -> Any:
        made = value if type(value) in self.inner.exact else self.inner.read(value, reading)
        if made is None or hasattr(type(made), "__flow_kinds__"):
            return made
        try:
            for holds, expected, limit in self._bounds:
                if not holds(made, limit):
                    raise Misfit(f"expected {expected} {limit}, got {shown(made) if type(made) in SCALARS else short(made)}")
            if self._others:
                self._validator(type(made))(made)
        except Misfit:
            raise
        except Exception as error:
            raise invalid(self, value, error) from None
        return made

    def _validator(self, cls: type) -> Callable[[Any], Any]:
        """Uses the value's class instead of the annotation, whose other names only Flow may be able to resolve."""
        if cls not in self._validators:
            hint = (vars(typing).get("Annotated") or sys.modules["typing_extensions"].Annotated)[(cls, *self._others)]
            if _package(self._others[0]) == "msgspec":
                self._validators[cls] = lambda value: sys.modules["msgspec"].convert(value, hint)
            else:
                import pydantic

                optional: Any = typing.Optional  # pydantic rejects a config for a bare model
                self._validators[cls] = pydantic.TypeAdapter(optional[hint], config={"arbitrary_types_allowed": True}).validate_python
        return self._validators[cls]

    def check(self, value: Any) -> bool:
        return self.inner.check(value)

    def verify(self, value: Any, sparse: bool) -> None:
        self.inner.verify(value, sparse)
        if self._bounds or self._others:
            self.read(value if type(value) in SCALARS else portable(value, sparse), DRY)

    def owns(self, value: Any) -> bool:
        return type(value) in self.inner.exact or self.inner.owns(value)

    def matches(self, value: Any) -> bool:
        return self.inner.matches(value)

    def parts(self) -> Iterable[Type]:
        return (self.inner,)
