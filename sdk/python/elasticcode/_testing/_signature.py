"""Argument checks and function calls for testing.local, with the same behaviour as a worker's."""

from __future__ import annotations

import inspect
import re
from collections.abc import Mapping
from typing import Any, Callable

from .._transport import _client, _encoding
from .._values import _edition
from .._values._declarations import Declaration, declaration
from .._values._forms import Forms
from .._values._introspection import signature_of
from .._values._types import Reading


def _signature(function: Callable[..., Any]) -> inspect.Signature | None:
    try:
        return signature_of(function, follow_wrapped=False)  # a decorator may supply some arguments itself
    except (TypeError, ValueError):
        return None


def _of_worker(takes: inspect.Signature) -> list[str]:
    return [p.name for p in takes.parameters.values() if p.name in ("plugs", "output") and p.kind in (p.POSITIONAL_OR_KEYWORD, p.KEYWORD_ONLY)]


def routes(function: Callable[..., Any]) -> list[str]:
    """Returns which of the parameters plugs and output a function has."""
    takes = _signature(function)
    return [] if takes is None else _of_worker(takes)


def tables(function: Any) -> dict[str, int]:
    """Returns the parameters that convert=True converts to pandas DataFrames, as Tasks/GetEdition does."""
    if "__converts__" not in getattr(function, "__dict__", ()):
        return {}
    takes = signature_of(function)
    given = [p for p in takes.parameters.values() if p.name not in _of_worker(takes)]
    return {
        p.name: -1 if p.kind is p.KEYWORD_ONLY else position
        for position, p in enumerate(given)
        if p.kind not in (p.VAR_POSITIONAL, p.VAR_KEYWORD) and re.search(r"(?<![\w.])(pd\.|pandas\.[\w.]*)?DataFrame\b", str(p.annotation))
    }


def _bind(takes: inspect.Signature, args: list[Any], named: Mapping[str, Any]) -> inspect.BoundArguments:
    own = _of_worker(takes)
    return takes.replace(parameters=[p for p in takes.parameters.values() if p.name not in own]).bind(*args, **named)


def misfit(function: Callable[..., Any], socket: str, args: list[Any], named: Mapping[str, Any]) -> str:
    """Returns why a function rejects these arguments, or "" if it accepts them or its signature is unknown."""
    if (takes := _signature(function)) is not None:
        try:
            _bind(takes, args, named)
        except TypeError as error:
            return f"wrong arguments for {socket}{takes}: {error}"
    return ""


def stored(value: Any, what: str = "the argument", function: object = None) -> str:
    """Returns a value as JSON, and stores its blobs in this process. function is the one that returned the value."""
    with _encoding.uploaded(value, _client.Here(), what, getattr(function, "__binary__", False) is True, _edition.own) as text:
        return text


def _in_form(value: Any, form: str) -> Any:
    return _encoding.decode(stored(value), form=form) if form else value


def in_forms(function: Callable[..., Any], args: list[Any], named: Mapping[str, Any]) -> tuple[list[Any], dict[str, Any]]:
    """Returns arguments whose blobs have the types that the function declares."""
    return Forms(function).apply(args, dict(named), _in_form)


def types(function: Callable[..., Any], method: bool = False) -> Declaration:
    """Returns the types that a worker would apply to a function. Edition 1 has none."""
    return declaration(function if _edition.own() >= 2 else _undeclared, method)


def _undeclared(*args, **named): ...  # type: ignore[no-untyped-def]


def read_arguments(function: Callable[..., Any], args: list[Any], named: dict[str, Any], *, method: bool, durable: bool = False) -> tuple[list[Any], dict[str, Any]]:
    """Returns the declared values of decoded arguments. A method's first argument is the instance or a placeholder."""
    return types(function, method).read_arguments(args, named, Reading(durable=durable))


def call(function: Callable[..., Any], args: list[Any], named: Mapping[str, Any], method: bool = False) -> Any:
    """Calls a function, with the dicts plugs and output if it takes them."""
    args, named = read_arguments(function, *in_forms(function, args, named), method=method)
    takes = _signature(function)
    if takes is None or not _of_worker(takes):
        return function(*args, **named)
    given = _bind(takes, args, named)
    given.apply_defaults()
    bound = takes.bind_partial()
    bound.arguments.update({**given.arguments, **{name: {} for name in _of_worker(takes)}})
    return function(*bound.args, **bound.kwargs)
