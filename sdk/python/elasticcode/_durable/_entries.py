"""The JSON, the order and the limits of map entries and notifications. See _scope for the rules on imports."""

from __future__ import annotations

import json
from typing import Any

from .._values._rejection import Rejected
from .._values._writer import Unwritable, Writer

# These limits are those of messages/stored_map.go and messages/mapkey.
MAX_KEY, MAX_ELEMENTS = 512, 16
MAX_VALUE = 64 << 10
MAX_WRITES, MAX_WRITE_BYTES = 4096, 256 << 10
MAX_PAGE = 1000

Order = Any  # a key in a form that can be compared with every other key: a pair of its kind and its content
_INTEGER, _STRING, _TUPLE = range(3)


def order_of(key: Any) -> Order:
    """Returns the Order of a key, or raises Rejected."""
    order = (_TUPLE, tuple(map(_element, key))) if isinstance(key, (tuple, list)) else _element(key)
    if order[0] == _TUPLE and len(key) > MAX_ELEMENTS:
        raise Rejected(f"a key of a StoredMap has too many elements: {len(key)} (limit {MAX_ELEMENTS})")
    try:
        size = key_size(order)
    except UnicodeEncodeError:
        raise Rejected("a key of a StoredMap cannot contain a lone surrogate") from None
    if size > MAX_KEY:
        raise Rejected(f"a key of a StoredMap is too large: {size} bytes (limit {MAX_KEY})")
    return order


def _element(value: Any) -> Order:
    if isinstance(value, str):
        return _STRING, str.__str__(value)
    if isinstance(value, int) and not isinstance(value, bool) and -(1 << 63) <= value < 1 << 63:
        return _INTEGER, int(value)
    raise Rejected(f"a key of a StoredMap must be a string, a 64-bit integer or a tuple of them, but contains {value!r:.60}")


def key_of(order: Order) -> Any:
    """Returns a key as JSON has it."""
    return [content for _, content in order[1]] if order[0] == _TUPLE else order[1]


def key_size(order: Order) -> int:
    return 8 if order[0] == _INTEGER else len(order[1].encode()) if order[0] == _STRING else sum(map(key_size, order[1]))


def check_totals(writes: int, size: int = 0) -> None:
    if writes > MAX_WRITES:
        raise Rejected(f"the method has {writes} map writes and notifications (limit {MAX_WRITES}); divide them among several calls")
    if size > MAX_WRITE_BYTES:
        raise Rejected(f"the method's map writes and notifications are too large: {size} bytes (limit {MAX_WRITE_BYTES}); divide them among several calls")


class _InlineWriter(Writer):
    returns = True

    def tag(self, value: Any) -> Any:
        from .._values._codec import ONLY_INLINE, Encoder  # slow to import

        return Encoder(ONLY_INLINE).tag(value)


def encode(value: Any, what: str) -> bytes:
    """Returns the JSON of a value without stored blobs, or raises Rejected. The rules of edition 3 apply in every project."""
    try:
        text = _InlineWriter(3).write(value)
    except RecursionError:
        raise Rejected(f"{what} is nested too deeply for JSON, or contains itself") from None
    except Unwritable as error:
        raise Rejected(f"{what}{error.where} {error.why}") from None
    except (TypeError, ValueError) as error:
        raise Rejected(f"{what} is not JSON: {error}") from None
    try:
        return text.encode()
    except UnicodeEncodeError:  # a lone surrogate: only its escape is valid UTF-8
        return json.dumps(json.loads(text), separators=(",", ":")).encode()
