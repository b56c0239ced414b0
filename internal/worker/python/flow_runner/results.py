"""Encodes function results as JSON."""

from __future__ import annotations

import json

import flow_runner

from .bundled._old_editions._hints import note_listed
from .bundled._values import _edition
from .bundled._values._rejection import Rejected as BadResult
from .bundled._values._tags import float_tag
from .bundled._values._writer import SURE, Unwritable, Writer, reusable_encoder

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

OUTPUTS = ("result", "plugs", "output")  # of a function; state, checkpoints and items go through a Draft
KEY_TYPES = frozenset((str,))
encode_flat = reusable_encoder(ensure_ascii=False)


def encode_float(value: float) -> str:
    if value - value != 0:
        return json.dumps(float_tag(value), separators=(",", ":"))
    return float.__repr__(value)


class Verbatim:
    """JSON text that is written as it is."""

    def __init__(self, text: str):
        self.text = text


# Encoders for scalar values. They are faster than json's own dispatch.
PLAIN: dict[type, Callable[[Any], str]] = {
    str: json.encoder.encode_basestring,
    int: int.__repr__,
    float: encode_float,
    bool: lambda value: "true" if value else "false",
    type(None): lambda _: "null",
    Verbatim: lambda value: value.text,
}


class Results:
    """Encodes results as JSON, or reports which part cannot be encoded."""

    def __init__(self, bound: int):
        self.bound = bound
        self.edition = _edition.own()

    def encode(self, value: Any, what: str = "result", binary: bool = False, durable: bool = False, blobs: Any = None) -> bytes:
        """Returns a value's JSON, and sends its new blobs to the node. binary and durable describe the function.

        blobs is a Draft, which creates the tags and later sends the blobs itself.
        """
        plain, encoder = PLAIN.get(type(value)), None
        try:
            if plain is not None:
                text = plain(value)
            elif what == "state" and type(value) is dict and SURE.issuperset(map(type, value.values())) and KEY_TYPES.issuperset(map(type, value)):
                text = encode_flat(value)  # all editions write it alike
            else:
                writer = ResultWriter(self, what, binary, durable)
                writer.blobs = blobs
                text, encoder = writer.write(value), writer.blobs
        except RecursionError:
            raise BadResult(f"{what} is nested too deeply for JSON, or contains itself") from None
        except Unwritable as error:
            raise BadResult(f"{what}{error.where} {error.why}") from None
        except (TypeError, ValueError) as error:
            raise BadResult(f"{what} is not JSON: {error}") from None
        try:
            data = text.encode()
        except UnicodeEncodeError:  # a lone surrogate: only its escape is valid UTF-8
            data = json.dumps(value if type(value) is str else json.loads(text), separators=(",", ":")).encode()
        if len(data) > self.bound:
            raise BadResult(f"{what} is too large: {len(data)} bytes of JSON (limit {self.bound})")
        if encoder is not blobs and encoder is not None and encoder.contents:
            outputs = flow_runner.current_outputs()
            try:
                if outputs is not None:  # a forked child sends no result
                    data = encoder.resolve(data.decode(), outputs.store(encoder.contents, in_result=True)).encode()
            except ValueError as error:
                raise BadResult(f"{what} cannot be sent: {error}") from None
        return data

    def store(self, contents: list[Any]) -> list[str]:
        """Sends the new blobs of a Draft to the node, and returns their URLs."""
        outputs = flow_runner.current_outputs()
        if outputs is None:
            raise ValueError("the call has ended, or this is a child process")
        return outputs.store(contents)

    def together(self, *texts: bytes) -> None:
        size = sum(map(len, texts))
        if size > self.bound:
            raise BadResult(
                f"the call produced too much data: its result, its output and the values that it forwards to other functions add up to {size} bytes of JSON (limit {self.bound})"
            )


class ResultWriter(Writer):
    """Writes what a function has produced. docs/reference/functions.md has the table of conversions."""

    returns = True
    blobs: Any = None  # a _codec.Encoder, once it is needed

    def __init__(self, results: Results, what: str, binary: bool, durable: bool):
        self._edition = results.edition
        self.what, self.binary, self.durable = what, binary and what in OUTPUTS, durable

    def tag(self, value: Any) -> Any:
        if self.blobs is None:
            from .bundled._values._codec import IN_DURABLE, ONLY_INLINE, Encoder  # slow to import

            self.blobs = Encoder(ONLY_INLINE if self.what not in OUTPUTS else IN_DURABLE if self.durable else "")
        return self.blobs.tag(value)

    def listed(self, value: Any) -> None:
        if self.what in OUTPUTS:
            note_listed(self.what + self.where(), value)


def is_coroutine(value: Any) -> bool:
    return hasattr(value, "__await__") and hasattr(value, "send")
