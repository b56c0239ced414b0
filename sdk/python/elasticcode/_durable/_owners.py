"""Finds out whether an actor or its module uses an object of the state. See _scope for the rules on imports."""

from __future__ import annotations

import sys
from functools import lru_cache
from gc import get_referents
from itertools import islice
from types import FunctionType, ModuleType

from .._values._writer import SCALARS
from ._parts import is_library, is_part

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Iterator
    from typing import Any, Callable

_MAX_OBJECTS = 20_000
_CACHED_FUNCTION = type(lru_cache(len))


def _reachable(roots: Iterable[Any], inside: Callable[[Any], Iterable[Any]], limit: int = _MAX_OBJECTS) -> Iterator[Any]:
    todo, seen = list(roots), set()
    for value in todo:  # the list grows during the loop
        if id(value) not in seen:
            seen.add(id(value))
            yield value
            if (room := (limit - len(todo)) // 2) > 0:  # one large table must not hide the others
                todo += islice((inner for inner in inside(value) if type(inner) not in SCALARS), room)


def private_owner(instance: Any, ids: Collection[int], limit: int = _MAX_OBJECTS) -> str:
    """Returns the name of a private attribute that leads to one of some objects, or "" if it finds none."""

    def inside(value: Any) -> Iterable[Any]:
        if value is instance or issubclass(type(value), (type, ModuleType)):  # isinstance() could run a lazy proxy
            return ()
        if type(value) is dict:
            return () if "__builtins__" in value else list(islice(value.values(), limit))
        if type(value) is list:
            return value[:limit]
        return (value.__closure__, value.__defaults__) if type(value) is FunctionType else get_referents(value)

    return next((name for name, root in list(vars(instance).items()) if name[:1] == "_" and any(id(value) in ids for value in _reachable([root], inside, limit))), "")


def module_objects(cls: type) -> dict[int, Any]:
    """Returns by ID the constants and cached values of a class's module, and of the project's modules that it imports."""

    def inside(value: Any) -> Iterable[Any]:
        kind: Any = type(value)
        if kind is ModuleType:
            name = vars(value).get("__name__", "")
            is_own = name.partition(".")[0] == cls.__module__.partition(".")[0] or not is_library(name)
            return [inner for key, inner in list(vars(value).items()) if key[:2] != "__"] if is_own else ()
        if kind is FunctionType:
            return sys.modules.get(value.__module__), value.__defaults__, value.__kwdefaults__
        if issubclass(kind, type):  # the cache of a method belongs to its instances
            members = [inner for inner in list(vars(value).values()) if type(inner) is not _CACHED_FUNCTION]
            return [sys.modules.get(value.__module__), *value.__bases__, *members] if value is cls or not is_library(str(value.__module__)) else ()
        if kind is dict or kind is list:
            return list(islice(value.values() if kind is dict else value, _MAX_OBJECTS))
        return get_referents(value) if kind in (_CACHED_FUNCTION, staticmethod, classmethod) or kind is not cls and is_part(kind) else ()

    return {id(value): value for value in _reachable([cls], inside)}
