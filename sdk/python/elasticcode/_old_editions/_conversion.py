"""The conversions of edition 1: arguments with convert=True, and the results of a task's methods.

Released programs depend on what these functions leave unconverted, so they must not learn new annotations.
"""

from __future__ import annotations

import dataclasses
import datetime
import functools
import inspect
import types
import typing
from collections import abc
from decimal import Decimal
from enum import Enum
from pathlib import PurePath
from typing import Any, Callable
from uuid import UUID

from .._values import _edition
from .._values._introspection import signature_of

_UNIONS = (typing.Union, getattr(types, "UnionType", typing.Union))  # `X | Y` is new in Python 3.10
# Annotations are resolved at the first call, when the module has defined all their names.
_hints = functools.lru_cache(maxsize=1024)(typing.get_type_hints)


def converting(function: Callable[..., Any]) -> Callable[..., Any]:
    signature = signature_of(function)

    def call(*args: Any, **named: Any) -> Any:
        if _edition.own() >= 2:
            return function(*args, **named)
        bound, hints = signature.bind(*args, **named), _hints(function)
        for name, value in bound.arguments.items():
            kind, hint = signature.parameters[name].kind, hints.get(name)
            if kind is inspect.Parameter.VAR_POSITIONAL:
                hint = types.GenericAlias(list, (hint,))
                value = list(value)
            elif kind is inspect.Parameter.VAR_KEYWORD:
                hint = types.GenericAlias(dict, (str, hint))
            if name not in ("plugs", "output") or type(value) is not dict or value:  # the worker reads these same dicts afterwards
                bound.arguments[name] = convert(value, hint, f"argument {name}")
        return function(*bound.args, **bound.kwargs)

    async def wait(*args: Any, **named: Any) -> Any:
        return await call(*args, **named)

    wrapper = functools.wraps(function)(wait if inspect.iscoroutinefunction(function) else call)
    vars(wrapper)["__converts__"] = wrapper  # tells a worker that it has the same parameters
    return wrapper


def result_converter(function: Callable[..., Any]) -> Callable[[Any], Any] | None:
    """Returns a function that converts a result to the return annotation, or None if there is none to use."""
    try:
        hint = typing.get_type_hints(function).get("return")
    except Exception:  # an annotation names something that only type checkers import
        return None
    return None if hint is None else lambda value: convert(value, hint, "the result")


def convert(value: Any, hint: Any, place: str) -> Any:
    """Converts a JSON value to an annotated type. With an unsupported annotation, the value is returned unchanged."""
    origin, inner = typing.get_origin(hint), typing.get_args(hint)
    if origin in _UNIONS:
        return _first_that_fits(value, inner, place)
    if origin is tuple and isinstance(value, list) and len(inner) == len(value) and ... not in inner:
        return tuple(convert(v, inner[i], f"{place}[{i}]") for i, v in enumerate(value))
    if inner and isinstance(value, list) and (origin in (list, set, frozenset, abc.Sequence, abc.Iterable) or origin is tuple and ... in inner):
        members = [convert(v, inner[0], f"{place}[{i}]") for i, v in enumerate(value)]
        return origin(members) if origin in (set, frozenset, tuple) else members
    if inner and isinstance(value, dict) and origin in (dict, abc.Mapping):
        return {key: convert(v, inner[1], f"{place}[{key!r}]") for key, v in value.items()}
    if _other_shape(value, hint):
        raise ValueError(f"{place} is not a {(origin or hint).__name__}: got {value!r:.80}")
    if origin is not None or not isinstance(hint, type) or hint in type(value).__mro__:
        return value
    if dataclasses.is_dataclass(hint) and isinstance(value, dict):
        value = {name: convert(v, _hints(hint).get(name), f"{place}.{name}") for name, v in value.items()}
    try:
        return _instance(hint, value)
    except (TypeError, ValueError, ArithmeticError) as error:
        raise ValueError(f"{place} is not a valid {hint.__name__}: {error}") from None


def _other_shape(value: Any, hint: Any) -> bool:
    """Reports whether a value is the wrong kind for a container. Otherwise a string would become a list of characters."""
    wanted = typing.get_origin(hint) or hint
    return value is not None and (wanted in (list, set, frozenset, tuple) and not isinstance(value, (list, wanted)) or wanted is dict and not isinstance(value, dict))


def _first_that_fits(value: Any, hints: tuple[Any, ...], place: str) -> Any:
    if type(value) in hints:
        return value
    misfits = []
    shaped = [hint for hint in hints if hint is not type(None) and not _other_shape(value, hint)]
    for hint in shaped or hints:
        try:
            if (made := convert(value, hint, place)) is not value:
                return made
        except ValueError as error:
            misfits.append(str(error))
    if misfits:
        raise ValueError("; ".join(misfits))
    return value


def _instance(cls: Any, value: Any) -> Any:
    if hasattr(cls, "model_validate"):
        from .._values._models import by_name  # slow to import

        return cls.model_validate(value, **by_name(cls))  # a worker writes the names of fields, not their aliases
    if hasattr(cls, "parse_obj"):  # pydantic 1
        return cls.parse_obj(value)
    if hasattr(cls, "__dataclass_fields__"):
        if not isinstance(value, dict):
            raise TypeError(f"expected a dict of the dataclass's fields, got {type(value).__name__}")
        computed = {field.name for field in dataclasses.fields(cls) if not field.init}
        return cls(**{name: v for name, v in value.items() if name not in computed})
    if issubclass(cls, (datetime.date, datetime.time)):
        return cls.fromisoformat(str(value).replace("Z", "+00:00"))  # Python accepts Z only from 3.11 on
    if issubclass(cls, datetime.timedelta):
        return cls(seconds=value)
    if issubclass(cls, (Decimal, UUID)):
        try:
            return cls(str(value))
        except (ValueError, ArithmeticError):  # neither error includes the value
            raise ValueError(f"got {value!r}") from None
    if cls.__name__ == "DataFrame":  # it was sent as a list of rows, or is a Blob in a durable function
        return value if hasattr(type(value), "__flow_kinds__") else cls(value)
    return cls(value) if issubclass(cls, (Enum, PurePath)) else value
