"""The table of the functions that testing.local can call, by socket name."""

from __future__ import annotations

import ast
import difflib
import inspect
import warnings
from collections.abc import Iterable, Mapping
from types import ModuleType
from typing import Any, Callable, NoReturn, Union

from .._durable._stored_names import stored_name
from .._durable._transaction import actor_name
from .._settings import canonical
from .._values._introspection import signature_of
from ..actors import full_name, methods_of
from ..errors import Refused
from ..tree import Tree

Functions = Union[ModuleType, Callable[..., Any], Mapping[str, Callable[..., Any]]]


class Method:
    """An actor's method in the table of functions. Its first parameter is the actor's ID."""

    def __init__(self, cls: type, name: str) -> None:
        self.cls, self.function = cls, getattr(cls, name)
        self.actor = full_name(cls)
        takes = signature_of(self.function, follow_wrapped=False)
        first, *rest = takes.parameters.values()
        self.__signature__ = takes.replace(parameters=[first.replace(name="actor_id"), *rest])

    def __call__(self, *_: Any, **__: Any) -> NoReturn:
        raise TypeError("an actor's method cannot be called directly; use Actor(CLASS, ID).METHOD(…)")


class Saved:
    """A saved workflow in the table of functions."""

    def __init__(self, tree: Tree[Any]) -> None:
        self.tree = tree

    def __call__(self, value: Any = None) -> Tree[Any]:
        return self.tree


def is_durable(function: Any) -> bool:
    return getattr(function.function if isinstance(function, Method) else function, "__durable__", None) is True


def is_readonly(method: Method) -> bool:
    return getattr(method.function, "__readonly__", False) is True


def is_generator(function: Any) -> bool:
    function = inspect.unwrap(function) if inspect.isfunction(function) else None
    return inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function)


def by_socket(given: Functions | Iterable[Functions]) -> dict[str, Callable[..., Any]]:
    """Returns functions by the socket names that `flowcli spawn` would use."""
    if isinstance(given, Mapping):
        return {name: Saved(f) if isinstance(f, Tree) else f for name, f in given.items()}
    if isinstance(given, ModuleType):
        defined = _defined_in(given)  # a patched function has a different __module__
        own = {name: f for name, f in vars(given).items() if callable(f) and (name in defined or not isinstance(f, type) and getattr(f, "__module__", "") == given.__name__)}
        actors = [cls for cls in vars(given).values() if isinstance(cls, type) and actor_name(cls) and cls.__module__ == given.__name__]
        return {**{_task_name(f) or f"{given.__name__}.{name}": f for name, f in own.items() if not name.startswith("_")}, **by_socket(actors)}
    if isinstance(given, type) and actor_name(given):
        return {f"{full_name(given)}.{stored_name(given, name)}": Method(given, name) for name in methods_of(given)}
    if isinstance(given, (list, tuple)):
        found: dict[str, Callable[..., Any]] = {}
        for each in sorted(given, key=lambda each: isinstance(each, Mapping)):  # stand-ins last
            more = by_socket(each)
            if isinstance(each, Mapping):
                _warn_of_typos(more, found)
            found.update(more)
        return found
    if inspect.isfunction(given):
        return {_task_name(given) or f"{given.__module__}.{given.__qualname__}": given}
    raise Refused(f"testing.local expects an imported module, a function, a dict of names and functions, or a list of these, not {given!r}")


def settings_by_socket(given: Functions | Iterable[Functions]) -> dict[str, dict[str, Any]]:
    """Returns the settings that decorators declare. A stand-in keeps the settings of the function that it replaces."""
    if not isinstance(given, (list, tuple)):
        return {name: _settings(function) for name, function in by_socket(given).items()}
    found: dict[str, dict[str, Any]] = {}
    for each in sorted(given, key=lambda each: isinstance(each, Mapping)):
        for name, settings in settings_by_socket(each).items():
            found[name] = {**found.get(name, {}), **settings}
    return found


def _settings(function: Any) -> dict[str, Any]:
    if isinstance(function, Method):
        return {**canonical(vars(function.cls).get("__actor_settings__", {})), **_settings(function.function)}
    settings = canonical(declared) if isinstance(declared := getattr(function, "__task__", None), dict) else {}
    if "subscribe" in settings and "per" in settings and "batch" not in settings:  # it names a field of the message
        settings["per"] = f"{next(iter(signature_of(function).parameters), '')}.{settings['per']}"
    return settings


def _warn_of_typos(stand_ins: Iterable[str], found: Mapping[str, Any]) -> None:
    """Warns of a stand-in with a misspelled name, which would let the real function run. It may also be for a manually
    added socket.
    """
    for name in stand_ins:
        module, _, function = name.rpartition(".")
        beside = [other.rpartition(".")[2] for other in found if other.rpartition(".")[0] == module]
        if name not in found and (whole := [other for other in found if other.endswith("." + name)]):
            warnings.warn(f"the mock {name} does not match any function; did you mean {whole[0]}?", stacklevel=5)
        elif name not in found and (near := difflib.get_close_matches(function, beside, 1, 0.7)) and module:
            warnings.warn(f"the mock {name} does not match any function; did you mean {module}.{near[0]}?", stacklevel=5)


def _defined_in(module: ModuleType) -> set[str]:
    try:
        top = ast.parse(inspect.getsource(module)).body
    except (OSError, TypeError):  # it has no source
        return set()
    return {statement.name for statement in top if isinstance(statement, (ast.FunctionDef, ast.AsyncFunctionDef))}


def _task_name(function: Any) -> str:
    """Returns the name that @task gave a function, or ""."""
    return str(getattr(function, "__task__", {}).get("name") or "")
