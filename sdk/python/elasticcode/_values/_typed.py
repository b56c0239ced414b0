"""The types of step results, answers and replies. They follow the rules of edition 3 in every edition."""

from __future__ import annotations

import functools
import inspect
import sys
import typing
from collections import ChainMap, abc
from contextlib import suppress
from typing import Any

from . import _edition
from ._annotations import Scope
from ._declarations import REMEDY, names_of
from ._introspection import has_annotations, signature_of
from ._registry import REGISTERED
from ._types import JSON, Anything, Misfit, Reading, Type, portable

_IN_DURABLE, _LOADING = Reading(durable=True), Reading(loads=True)


class Typed:
    """The type of the values in one place. Its methods raise ValueError with a message that names the place."""

    def __init__(self, declared: Type, place: str, remedy: str = "") -> None:
        """remedy replaces the usual ones."""
        self.declared, self._place, self._remedy = declared, place, remedy

    def write(self, value: Any, sparse: bool = True) -> Any:
        """Returns a value as JSON types and blobs, unless it would not arrive as it is."""
        try:
            self.declared.verify(value, sparse)
            return value if type(value) in self.declared.exact or self.declared is JSON and _edition.own() >= 2 else portable(value, sparse)
        except Misfit as misfit:
            raise self._error(misfit) from None
        except RecursionError:
            raise ValueError(f"{self._place} is nested too deeply, or contains itself") from None

    def read(self, value: Any, durable: bool = True) -> Any:
        try:
            return self.declared.read(value, _IN_DURABLE if durable else _LOADING)
        except Misfit as misfit:
            raise self._error(misfit) from None
        except RecursionError:
            raise ValueError(f"{self._place} is nested too deeply") from None

    def _error(self, misfit: Misfit) -> ValueError:
        misfit.remedy = self._remedy or misfit.remedy
        return ValueError(misfit.explain(self._place, REMEDY))


def compiled(annotation: Any, module: str, edition: int = 3) -> Type:
    """Returns the type for an annotation, whose strings can use the names of a module."""
    try:
        hash(annotation)
    except TypeError:
        return _compiled.__wrapped__(annotation, module, edition)
    return _compiled(annotation, module, edition, repr(annotation), len(REGISTERED))  # unions are equal in any order


@functools.lru_cache(maxsize=1024)
def _compiled(annotation: Any, module: str, edition: int, *_: object) -> Type:
    return Scope(getattr(sys.modules.get(module), "__dict__", {}), edition=edition).compile(annotation)


def result_of(function: Any) -> Type:
    """Returns the type that a step's closure declares for its result, or JSON."""
    while isinstance(function := inspect.unwrap(function), functools.partial):
        function = function.func
    if isinstance(function, type):
        return compiled(function, function.__module__)
    if not inspect.isroutine(function):
        function = type(function).__call__
    if not has_annotations(function):
        return JSON
    hint = Scope(ChainMap(_variables(function), typing.cast(Any, names_of(function)))).resolve(signature_of(function).return_annotation)
    if (typing.get_origin(hint) or hint) in (abc.Awaitable, abc.Coroutine):
        hint = (Any, *typing.get_args(hint))[-1]
    declared = hint if isinstance(hint, Type) else compiled(hint, function.__module__)
    return JSON if isinstance(declared, Anything) else declared


def _variables(function: Any) -> dict[str, Any]:
    """Returns the classes that a closure uses from its enclosing function, such as those imported there."""
    found = {}
    for name, cell in zip(getattr(getattr(function, "__code__", None), "co_freevars", ()), getattr(function, "__closure__", None) or ()):
        with suppress(ValueError):  # the variable has no value yet
            if isinstance(cell.cell_contents, type):
                found[name] = cell.cell_contents
    return found
