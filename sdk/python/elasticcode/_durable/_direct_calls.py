"""Stops a durable function from calling a task directly, because every replay would repeat that call.

find() reads the code before it runs. guarded() stops the calls that it cannot see. See _scope for the rules on imports.
"""

from __future__ import annotations

import ast
import functools
import inspect
import os
from collections.abc import Iterator
from types import FunctionType, ModuleType
from typing import Any, Callable

from .._values._introspection import definition_of
from ._scope import current

_STANDARD_LIBRARY = os.path.dirname(os.__file__) + os.sep


def _is_task(function: Any) -> bool:
    """A durable function can run inside another one, and so can the methods of an actor."""
    owner = function.__qualname__.rpartition(".")[0]
    return "__durable__" not in vars(function) and (not owner or owner.endswith("<locals>"))


def guarded(function: Any) -> Any:
    """Returns a function of the same kind, which stalls a durable function that calls it."""
    if type(function) is not FunctionType or "__task__" in vars(function) or not _is_task(function) or inspect.isasyncgenfunction(function):
        return function

    def call(*args: Any, **named: Any) -> Any:
        running: Any = current.get()
        if running is not None and running.durable and "__durable__" not in vars(wrapper) and inspect.unwrap(running.program.function) is not inspect.unwrap(function):
            running.loop.forbid(f"call the task {function.__name__} directly", _remedy(function))
        return function(*args, **named)

    async def wait(*args: Any, **named: Any) -> Any:
        return await call(*args, **named)

    def generate(*args: Any, **named: Any) -> Any:
        return (yield from call(*args, **named))

    wrapper = functools.wraps(function)(wait if inspect.iscoroutinefunction(function) else generate if inspect.isgeneratorfunction(function) else call)
    vars(wrapper)["__converts__"] = wrapper  # tells a worker that it has the same parameters
    return wrapper


def _remedy(task: Any) -> str:
    return f"write `await {task.__name__}.submit(…)`, or call it in a step"


def find(durable: Callable[..., Any]) -> str:
    """Describes a direct call of a task in a durable function or in the project's functions that it calls, or returns ""."""
    bodies = [inspect.unwrap(durable)]
    for body in bodies:  # the list grows during the loop
        for line, called in _calls(body):
            if "__task__" in vars(called) and _is_task(called):
                place = f"{os.path.basename(body.__code__.co_filename)}:{line}"
                return f"{place}: {durable.__qualname__} is @durable and calls the task {called.__name__} directly, so every replay would run it again; {_remedy(called)}"
            if (helper := inspect.unwrap(called)) is called and helper not in bodies and not _is_library(helper):  # a decorator may run it in a step
                bodies.append(helper)
    return ""


def _is_library(function: Any) -> bool:
    path = function.__code__.co_filename
    return "-packages" + os.sep in path or path.startswith(_STANDARD_LIBRARY) or str(function.__module__).partition(".")[0] == "elasticcode"


def _calls(function: Any) -> Iterator[tuple[int, Any]]:
    """Yields the global functions that a function calls. It skips nested functions, which may be steps."""
    definition = definition_of(getattr(function, "__code__", None))
    nodes: list[ast.AST] = [] if definition is None else [*definition.body]
    for node in nodes:  # the list grows during the loop
        if not isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda, ast.GeneratorExp)):
            nodes += ast.iter_child_nodes(node)
        if isinstance(node, ast.Call) and type(called := _global(function, node.func)) is FunctionType:
            yield node.lineno, called


def _global(function: Any, node: ast.expr) -> Any:
    if isinstance(node, ast.Attribute):
        return vars(owner).get(node.attr) if type(owner := _global(function, node.value)) is ModuleType else None
    code = function.__code__
    return function.__globals__.get(node.id) if isinstance(node, ast.Name) and node.id not in (*code.co_varnames, *code.co_cellvars, *code.co_freevars) else None
