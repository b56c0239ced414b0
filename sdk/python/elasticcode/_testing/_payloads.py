"""The JSON of arguments, results, states and items in testing.local."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any, Callable

from .._durable._draft import Draft
from .._durable._transaction import Rejected
from .._transport import _encoding, _uploads
from .._values import _codec, _edition
from ..errors import Refused
from . import _check, _signature
from ._sockets import is_durable

Json = dict[str, Any]


class Refusal(str):
    """An answer in `events` that refuses the event. The string is the reason."""


def encode(value: Any, what: str, function: Any = None, blobs: Draft | None = None) -> bytes:
    """Returns a value's JSON, or rejects it as a worker would."""
    edition = _edition.own()
    try:
        if what != "result":
            text = _encoding.encode(value, "the " + what, None if blobs is None else {_encoding.UPLOADS: blobs}, edition=edition)
        elif is_durable(function):
            text = _encoding.encode(value, "the result", {_encoding.UPLOADS: _codec.Encoder(_codec.IN_DURABLE)}, hasattr(function, "__binary__"), edition)
        else:
            text = _signature.stored(value, "the result", function)
        if edition < 2:
            _check.check_string_keys(value)
    except Refused as refusal:
        raise Rejected(str(refusal).replace("the result", "the " + what, 1)) from None
    return text.encode()


def store(contents: list[_codec.Content]) -> list[str]:
    """Stores the new blobs of a Draft."""
    return list(map(_uploads.LocalStore().add, contents))


def request_for(socket: str, positional: list[Any], named: Mapping[str, Any]) -> Json:
    """Returns the request for a call. The arguments must be as json.loads() returns them, with their tags."""
    return {"socket": socket, "positional": [json.dumps(value) for value in positional], "named": {name: json.dumps(value) for name, value in named.items()}}


def arguments_of(request: Mapping[str, Any], decode: Callable[[str], Any] = _encoding.decode) -> tuple[list[Any], Json]:
    if "positional" in request:
        return [decode(v) for v in request["positional"]], {n: decode(v) for n, v in request["named"].items()}
    data = decode(request["data"])
    return (data, {}) if isinstance(data, list) else ([], data)


def answer_of(value: Any) -> dict[str, Any]:
    """Returns the fields of a turn's input for an answer."""
    return {"error": {"type": "refused", "message": str(value)}} if isinstance(value, Refusal) else {"value": json.loads(_signature.stored(value))}
