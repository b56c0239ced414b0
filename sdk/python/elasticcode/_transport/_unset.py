"""Names the unset fields of models, for a client that does not know the receiver's edition.

The client sends all fields. The node leaves out the named ones if the receiver has edition 3.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

FIELD = "unset"  # of a request
_TAG = "flow.unset="  # as in internal/api/spread/unset.go


class _Name(str):
    """The key of an unset field."""


def mark(full: Any, sparse: Any) -> Any:
    """Returns a model's full JSON, with a mark on each key that its sparse JSON lacks."""
    if full is sparse:
        return full
    if type(full) is type(sparse) is dict and sparse.keys() <= full.keys():
        return dict((key, mark(part, sparse[key])) if key in sparse else (_Name(key), part) for key, part in full.items())
    if type(full) is type(sparse) is list and len(full) == len(sparse):
        return list(map(mark, full, sparse))
    return full


def pointers(value: Any, pointer: str) -> Iterator[str]:
    """Yields the JSON Pointers of the marked keys in a value that consists of JSON types."""
    for key, part in value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ():
        if isinstance(key, _Name):
            yield below(pointer, key)
        elif isinstance(part, (dict, list)):
            yield from pointers(part, below(pointer, key))


def in_row(request: dict[str, Any]) -> dict[str, Any]:
    """Returns an outbox row's options, with the unset fields among the protected tags.

    A node of 0.7.0 rejects a row with an unknown option, but ignores a protected tag that the call does not have.
    """
    options = dict(request)
    if unset := options.pop(FIELD, ()):
        options["protectedTags"] = [*options.get("protectedTags", ()), *(_TAG + pointer for pointer in unset)]
    return options


def below(pointer: str, key: Any) -> str:
    """Returns the pointer of a part. See RFC 6901."""
    name = key if isinstance(key, str) else json.dumps(key)
    return pointer + "/" + name.replace("~", "~0").replace("/", "~1")
