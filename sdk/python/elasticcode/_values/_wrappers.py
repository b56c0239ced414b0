"""Reads what the decorators of a function do with its positional arguments. See _durable._scope for the rules on imports."""

from __future__ import annotations

import ast
import inspect
from typing import Any

from ._introspection import definition_of


def keeps_positions(function: Any) -> bool:
    """Reports whether it is certain that each decorator passes on its positional arguments unchanged."""
    while hasattr(function, "__wrapped__"):
        if getattr(function, "__converts__", None) is not function and not _forwards(function):
            return False
        function = function.__wrapped__
    return True


def _forwards(wrapper: Any) -> bool:
    """Reports whether a wrapper takes `*args`, and calls the wrapped function only with `*args` and keywords."""
    definition = definition_of(getattr(wrapper, "__code__", None))
    if definition is None or definition.args.vararg is None or definition.args.args or definition.args.posonlyargs:
        return False
    try:
        names = {name for name, value in inspect.getclosurevars(wrapper).nonlocals.items() if value is wrapper.__wrapped__}
    except (TypeError, ValueError):
        return False
    args, nodes = definition.args.vararg.arg, [node for statement in definition.body for node in ast.walk(statement)]
    if any(isinstance(node, ast.Name) and node.id == args and isinstance(node.ctx, ast.Store) for node in nodes):
        return False
    calls = [node.args for node in nodes if isinstance(node, ast.Call) and getattr(node.func, "id", "") in names]
    return bool(calls) and all(len(given) == 1 and isinstance(given[0], ast.Starred) and getattr(given[0].value, "id", "") == args for given in calls)
