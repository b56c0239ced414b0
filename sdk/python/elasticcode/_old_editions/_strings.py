"""In edition 1, a parameter that is declared as a string receives a number as its spelling. See _durable._scope for the
rules on imports.
"""

from __future__ import annotations

import json
import sys

from .._values._introspection import signature_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

# The spellings of annotations that allow a string but not a number.
_STRING = {"<class 'str'>", "str", "str | None", "None | str", "Optional[str]", "typing.Optional[str]"}


def parameters(function: Callable[..., Any]) -> list[tuple[int, str]]:
    """Returns the position and name of each parameter that is declared as a string."""
    if hasattr(function, "__wrapped__"):  # a decorator can shift the arguments
        return []
    declared = enumerate(signature_of(function).parameters.values())
    return [(sys.maxsize if p.kind == p.KEYWORD_ONLY else at, p.name) for at, p in declared if p.kind not in (p.VAR_POSITIONAL, p.VAR_KEYWORD) and str(p.annotation) in _STRING]


def keep(strings: list[tuple[int, str]], positional: list[Any], named: dict[str, Any], text: bytes, named_at: int = -1) -> None:
    """Replaces a number for one of those parameters with its spelling in text, the JSON of all arguments."""
    for at, name in strings:
        if at < len(positional):
            if type(positional[at]) in (int, float):
                positional[at] = json.loads(text, parse_int=str, parse_float=str)[at]
        elif type(named.get(name)) in (int, float):
            named[name] = json.loads(text, parse_int=str, parse_float=str)[named_at][name]
