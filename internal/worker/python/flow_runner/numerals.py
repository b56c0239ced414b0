"""JSON in which numbers keep their spelling, for programs: to them, 3.10 is not 3.1."""

from __future__ import annotations

import json
import math

from .results import Verbatim

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def refuse(constant: str) -> None:
    raise ValueError(constant + " is not JSON")


def parse_float(text: str) -> float | Verbatim:
    value = float(text)
    return value if repr(value) == text else Verbatim(text)


def parse_int(text: str) -> int | Verbatim:
    return Verbatim(text) if text == "-0" else int(text)


def parse_finite_float(text: str) -> float | Verbatim:
    if math.isinf(float(text)):  # other languages could not read it
        refuse(text)
    return parse_float(text)


ARGUMENTS = json.JSONDecoder(parse_constant=refuse, parse_float=parse_float, parse_int=parse_int)
OUTPUT = json.JSONDecoder(parse_constant=refuse, parse_float=parse_finite_float, parse_int=parse_int)


def dumps(value: Any, comma: str = ", ", colon: str = ": ") -> str:
    """Returns the JSON text of a value that one of the decoders has read."""
    try:
        return json.dumps(value, ensure_ascii=False, separators=(comma, colon))
    except TypeError:  # it contains a Verbatim
        return spell(value, comma, colon)


def spell(value: Any, comma: str, colon: str) -> str:
    if isinstance(value, Verbatim):
        return value.text
    if isinstance(value, dict):
        return f"{{{comma.join(spell(key, comma, colon) + colon + spell(inner, comma, colon) for key, inner in value.items())}}}"
    if isinstance(value, (list, tuple)):
        return f"[{comma.join(spell(inner, comma, colon) for inner in value)}]"
    return json.dumps(value, ensure_ascii=False)
