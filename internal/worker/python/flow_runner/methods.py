"""Finds the methods of an imported actor class, including those that it inherits from other modules."""

from __future__ import annotations

import inspect
import os
import sys

from .hooks import is_generator

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

STANDARD_LIBRARY = os.path.dirname(os.__file__) + os.sep
POSITIONAL_ONLY, POSITIONAL_OR_KEYWORD = 0, 1  # as in flow.v1.ArgumentKind


def public_methods(cls: type) -> dict[str, Callable[..., Any]]:
    """Returns a class's public methods by their stored names, without properties, static methods and class methods."""
    members = {name: (base, value) for base in reversed(cls.__mro__) for name, value in vars(base).items()}
    names = getattr(cls, "__actor_names__", {})
    return {names.get(name, name): value for name, (base, value) in members.items() if name[0] != "_" and inspect.isfunction(value) and not is_library(base)}


def is_library(base: type) -> bool:
    """Reports whether a base class only supplies helpers, such as model_dump, which must not get sockets."""
    file = getattr(sys.modules.get(base.__module__), "__file__", None) or ""
    return base.__module__.partition(".")[0] == "pydantic" or file.startswith(STANDARD_LIBRARY) and "-packages" + os.sep not in file


def kind_of(name: str, method: Callable[..., Any]) -> str:
    """Returns a method's FunctionKind. It repeats the parser's checks, which do not see other modules."""
    durable, readonly = getattr(method, "__durable__", None) is True, getattr(method, "__readonly__", None) is True
    if is_generator(method):
        raise TypeError(f"{name} cannot be a generator, because it is an actor's method; return a value instead of using yield")
    if durable and readonly:
        raise TypeError(f"{name} cannot be both @readonly and @durable")
    if durable:
        check_async(name, method)
    return "FUNCTION_DURABLE_METHOD" if durable else "FUNCTION_READONLY_METHOD" if readonly else "FUNCTION_METHOD"


def check_async(name: str, function: Callable[..., Any]) -> None:
    if not inspect.iscoroutinefunction(inspect.unwrap(function)):
        raise TypeError(f"{name} is @durable, so it must be defined with async def")


def settings_of(cls: type, method: Callable[..., Any]) -> dict[str, Any]:
    """Returns the settings of a method's socket. The method's own override those of its class."""
    own = {name: value for name, value in getattr(method, "__task__", {}).items() if name != "name" and value is not None}
    if event := getattr(method, "__on__", None):
        own["on"] = event
    return {**{name: value for name, value in vars(cls).get("__actor_settings__", {}).items() if name != "names"}, **own}


def with_actor_id(name: str, parameters: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Replaces self with actor_id in a method's parameters."""
    if not parameters:
        raise TypeError(f"{name} needs self as its first parameter")
    if any(parameter["name"] == "actor_id" for parameter in parameters):
        raise TypeError(f"{name} cannot have a parameter named actor_id, which is reserved; to get the actor's ID, use this_call().actor_id")
    others = parameters[1:] if parameters[0]["kind"] <= POSITIONAL_OR_KEYWORD else parameters  # a decorator's *args includes self
    kind = POSITIONAL_ONLY if others and others[0]["kind"] == POSITIONAL_ONLY else POSITIONAL_OR_KEYWORD
    return [{"name": "actor_id", "kind": kind, "type": "str | int"}, *others]
