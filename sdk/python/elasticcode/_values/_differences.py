"""Compares a value with what its receiver would get, by the rules of edition 3. See _durable._scope for the rules on imports."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable
from datetime import datetime, time
from typing import Any, NamedTuple

from ._fields import fields_of, keys_of
from ._registry import registration
from ._tags import is_a, is_blob, is_data
from ._writer import SCALARS, quoted, short


class Difference(NamedTuple):
    where: str  # the path of the part that differs
    sent: Any
    got: Any


def subscript(key: Any) -> str:
    return f"[{quoted(key) if type(key) is str else short(key)}]"


def difference(sent: Any, got: Any, fills: bool = True) -> Difference | None:
    """Returns the first part that has another class or value. With fills, plain JSON may have become a declared class."""
    kind = type(sent)
    if sent is got:
        return None
    if kind is not type(got):
        return _converted(sent, got, fills)
    if kind in SCALARS:
        is_same = sent == got or sent != sent and got != got
    elif (registered := registration(kind)) and kind.__eq__ is object.__eq__:  # type: ignore[comparison-overlap]
        is_same = difference(registered[1](sent), registered[1](got)) is None
    elif (fields := fields_of(sent)) is not None:
        return _in_fields(sent, fields, got, fills)
    elif isinstance(sent, dict):
        return _in_dicts(sent, got, fills)
    elif isinstance(sent, (list, tuple, deque)):
        if is_same := len(sent) == len(got) and getattr(sent, "maxlen", None) == getattr(got, "maxlen", None):
            return _first(zip(range(len(sent)), sent, got), fills)
    elif isinstance(sent, (set, frozenset)):
        members = {member: member for member in got}
        is_same = len(sent) == len(got) and all(member != member or member in members and not difference(member, members[member], fills) for member in sent)
    elif isinstance(sent, (datetime, time)):  # a zone's name is lost
        is_same = sent.isoformat() == got.isoformat()
    elif is_a(sent, "decimal.Decimal"):
        is_same = str(sent) == str(got)
    else:
        is_same = not isinstance(sent, (bytes, bytearray)) and _is_binary(sent) or _are_equal(sent, got)
    return None if is_same else Difference("", sent, got)


def _are_equal(sent: Any, got: Any) -> bool:
    try:
        return bool(sent == got or sent != sent and got != got)
    except Exception:  # it compares its elements, as an array does
        registered = registration(type(sent))
        return registered is not None and difference(registered[1](sent), registered[1](got)) is None


def _is_binary(value: Any) -> bool:
    return is_blob(value) or is_data(value)


def _converted(sent: Any, got: Any, fills: bool) -> Difference | None:
    kind = type(sent)
    if kind in (int, float) and type(got) in (int, float):
        return None if sent == got else Difference("", sent, got)
    if not fills or not (kind in SCALARS or kind is list or kind is dict):
        return Difference("", sent, got)
    if kind is list and isinstance(got, (tuple, deque)):
        return _first(zip(range(len(sent)), sent, got), fills)
    if kind is dict and isinstance(got, dict):
        return _in_dicts(sent, got, fills)
    return None


def _first(parts: Iterable[tuple[Any, Any, Any]], fills: bool) -> Difference | None:
    for key, sent, got in parts:
        if found := difference(sent, got, fills):
            return found._replace(where=subscript(key) + found.where)
    return None


def _in_dicts(sent: dict[Any, Any], got: dict[Any, Any], fills: bool) -> Difference | None:
    keys = {key: key for key in got}
    arriving = [keys.get(key, in_place) for key, in_place in zip(sent, got)]  # pydantic reorders a TypedDict
    if len(sent) != len(got) or any(difference(key, other, fills and type(key) is str) for key, other in zip(sent, arriving)):
        return Difference("", sent, got)
    return _first(((key, sent[key], got[other]) for key, other in zip(sent, arriving)), fills)


def _in_fields(sent: Any, fields: dict[str, Any], got: Any, fills: bool) -> Difference | None:
    arriving, validated = fields_of(got) or {}, hasattr(sent, "__pydantic_fields_set__")
    for name, inner in fields.items():
        if name not in arriving:
            return Difference("", sent, got)
        if (found := difference(inner, arriving[name], fills and not validated)) and not is_validated_default(sent, name, arriving[name]):
            return found._replace(where=f".{name}{found.where}")
    return None


def is_validated_default(model: Any, name: str, got: Any) -> bool:
    """Reports whether pydantic has converted a default that lacks its field's type, as in `price: Decimal = 0`."""
    if name in getattr(model, "__pydantic_fields_set__", (name,)) or name not in (keys_of(model.__class__) or ()):
        return False
    sent = getattr(model, name)
    return type(sent) is not type(got) and (type(sent) in SCALARS or isinstance(sent, (tuple, list, dict)) and not sent or (sent == got) is True)


def distance(given: Any, written: Any) -> tuple[int, int, int]:
    """Counts the parts that were dropped, changed and added when JSON was read as a type and written again."""
    dropped = changed = added = 0
    todo = [(given, written)]
    for before, after in todo:  # the list grows during the loop
        kind = type(before)
        if kind is not type(after):
            changed += not _is_binary(before)
        elif kind is dict or kind is list:
            shared = [(inner, after[key]) for key, inner in before.items() if key in after] if kind is dict else list(zip(before, after))
            dropped, added = dropped + len(before) - len(shared), added + len(after) - len(shared)
            todo += shared
        elif kind in SCALARS:
            changed += before != after and before == before
    return dropped, changed, added
