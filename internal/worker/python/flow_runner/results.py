"""Encodes function results as JSON."""

from __future__ import annotations

import json
import os
import sys

import flow_runner

from .bundled._values._tags import float_tag, is_blob, is_data
from .failures import type_name

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

INFINITY = float("inf")
OUTPUTS = ("result", "plugs", "output")  # the values that can contain stored blobs
LARGE = 1 << 20  # bytes of an array or table from which JSON is noticeably slow
HINTS: set[str] = set()  # that this worker has printed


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
SURE = frozenset(PLAIN) - {float}  # their values are always JSON


class BadResult(Exception):
    """The function's result cannot be encoded as JSON."""


def compact_encoder() -> Callable[[Any], str]:
    """Returns a function that encodes JSON without white space and without escaping non-ASCII characters."""
    encoder = json.JSONEncoder(allow_nan=False, ensure_ascii=False, separators=(",", ":"))
    make, default, string = getattr(json.encoder, "c_make_encoder", None), encoder.default, json.encoder.encode_basestring
    if make is None:
        return encoder.encode
    # This is what encoder.encode does in the end. Its preparations take longer than encoding a small value.
    return lambda value: "".join(make({}, default, string, None, ":", ",", False, False, False)(value, 0))


class Results:
    """Encodes results as JSON, or reports which part cannot be encoded."""

    def __init__(self, bound: int, stores: bool):
        self.bound, self.stores = bound, stores  # stores: the network supports stored blobs
        self.plain = compact_encoder()
        self.escaped = json.JSONEncoder(allow_nan=False, ensure_ascii=True, separators=(",", ":")).encode

    def encode(self, value: Any, what: str = "result", binary: bool = False, durable: bool = False) -> bytes:
        """Returns a value's JSON, and sends its new blobs to the node. binary and durable describe the function."""
        plain, blobs = PLAIN.get(type(value)), None
        try:
            if plain is not None:
                text = plain(value)
            else:
                value, text, blobs = self.write(value, what, binary, durable)
        except RecursionError:
            raise BadResult("%s is nested too deeply for JSON, or contains itself" % what) from None
        except (TypeError, ValueError) as error:
            Converter(what, binary, durable, self.stores).convert(value)  # raises a more precise error if it can
            raise BadResult("%s is not JSON: %s" % (what, error)) from None
        try:
            data = text.encode()
        except UnicodeEncodeError:  # a lone surrogate: only its escape is valid UTF-8
            data = self.escaped(value).encode()
        if len(data) > self.bound:
            raise BadResult("%s is too large: %d bytes of JSON (limit %d)" % (what, len(data), self.bound))
        if blobs is not None and blobs.contents:
            outputs = flow_runner.current_outputs()
            try:
                if outputs is not None:  # a forked child sends no result
                    data = blobs.resolve(data.decode(), outputs.store(blobs.contents, in_result=True)).encode()
            except ValueError as error:
                raise BadResult("%s cannot be sent: %s" % (what, error)) from None
        return data

    def write(self, value: Any, what: str, binary: bool, durable: bool) -> tuple[Any, str, Any]:
        try:
            text = self.plain(value)
            if has_only_json_types(value):
                return value, text, None
        except (TypeError, ValueError):
            pass
        converter = Converter(what, binary, durable, self.stores)
        value = converter.convert(value)
        return value, self.plain(value), converter.blobs

    def together(self, *texts: bytes) -> None:
        size = sum(map(len, texts))
        if size > self.bound:
            raise BadResult("the call produced too much data: its result, its output and the values that it forwards to other functions add up to %d bytes of JSON (limit %d)" % (size, self.bound))


def has_only_json_types(value: Any) -> bool:
    """Reports whether a value has only plain JSON types. json also accepts non-string keys and numeric enums."""
    todo = [value]
    for value in todo:  # the list grows during the loop
        kind = type(value)
        if kind is dict:
            for key in value:
                if type(key) is not str:
                    return False
            value = value.values()
        elif kind is not list and kind is not tuple:
            return False
        for inner in value:
            if type(inner) not in PLAIN:
                todo.append(inner)
    return True


class Converter:
    """Converts common types to JSON values. docs/reference/functions.md has the table.

    It imports no packages, since a function that returns such a value has already imported its package.
    """

    def __init__(self, what: str, binary: bool, durable: bool, stores: bool):
        self.what, self.inside = what, set()
        self.binary, self.durable, self.stores = binary and what in OUTPUTS, durable, stores
        self.blobs: Any = None  # a _codec.Encoder, once it is needed

    def tag(self, value: Any, where: str) -> Any:
        if self.blobs is None:
            from .bundled._values._codec import IN_DURABLE, ONLY_INLINE, Encoder  # slow to import
            from .outputs import UPGRADE

            self.blobs = Encoder(ONLY_INLINE if self.what not in OUTPUTS else IN_DURABLE if self.durable else "" if self.stores else UPGRADE)
        try:
            return self.blobs.tag(value)
        except ValueError as error:
            return self.refuse(where, "cannot be sent: %s" % error)

    def suggest_binary(self, value: Any, where: str) -> None:
        """Prints a hint if JSON drops a table's index or is slow. A worker prints each hint once."""
        index = None if is_of(value, "numpy", "ndarray") else value.index
        if index is not None and len(index) and (index.dtype.kind != "i" or index.name is not None):
            problem = "drops its index"
        elif (value.nbytes if index is None else 8 * value.size) > LARGE:
            problem = "is slow for data of this size"
        else:
            return
        if problem not in HINTS:
            HINTS.add(problem)
            print("hint: %s (%s) was converted to JSON, which %s; to send it in binary form, use @task(binary=True) or blob()"
                  % (self.what + where, type(value).__name__, problem), file=sys.stderr)

    def convert(self, value: Any, where: str = "") -> Any:
        if type(value) in SURE:
            return value
        if isinstance(value, float):
            value = float(value)
            return value if value - value == 0 else float_tag(value)
        if id(value) in self.inside:
            raise BadResult("%s contains a circular reference, which JSON cannot represent" % (self.what + where))
        self.inside.add(id(value))
        try:
            return self.convert_other(value, where)
        finally:
            self.inside.discard(id(value))

    def convert_other(self, value: Any, where: str) -> Any:
        if is_of(value, "enum", "Enum"):
            return self.convert(value.value, where)
        if isinstance(value, str):
            return str.__str__(value)
        if isinstance(value, int):
            return int(value)
        if isinstance(value, dict):
            return self.members(value, where)
        if isinstance(value, (list, tuple)):
            return [self.convert(inner, "%s[%d]" % (where, i)) for i, inner in enumerate(value)]
        if is_blob(value) or self.binary and is_data(value):
            return self.tag(value, where)
        if is_of(value, "decimal", "Decimal"):
            return str(value)  # a number would lose digits wherever it is read as a float
        if is_of(value, "datetime", "date") or is_of(value, "datetime", "time"):
            return None if value != value else value.isoformat()  # pandas' NaT is a datetime that is not equal to itself
        if is_of(value, "datetime", "timedelta"):
            return None if value != value else value.total_seconds()
        if is_of(value, "uuid", "UUID"):
            return str(value)
        if isinstance(value, os.PathLike):
            path = os.fspath(value)
            return path if isinstance(path, str) else os.fsdecode(path)
        kind = type(value)
        if hasattr(kind, "__dataclass_fields__"):
            return self.members({name: getattr(value, name) for name in kind.__dataclass_fields__ if hasattr(value, name)}, where)
        if is_of(value, "pydantic", "BaseModel"):
            return self.convert(value.model_dump(mode="json") if hasattr(kind, "model_dump") else json.loads(value.json()), where)
        if hasattr(kind, "tolist") or type_name(kind).startswith(("numpy.", "pandas.")):
            return self.data(value, where)
        return self.refuse(where, "is of type %s, which is not JSON%s" % (type_name(kind), remedy(value)))

    def members(self, value: dict, where: str) -> dict[str, Any]:
        made = {}
        for key, inner in value.items():
            if is_of(key, "enum", "Enum"):
                key = key.value
            if not isinstance(key, str):
                self.refuse(where, "has the key %s of type %s; keys in JSON are strings" % (short(key), type_name(type(key))))
            made[str.__str__(key)] = inner if type(inner) in SURE else self.convert(inner, "%s[%s]" % (where, quoted(key)))
        return made

    def data(self, value: Any, where: str) -> Any:
        """Converts numpy and pandas scalars, arrays, columns and tables. A table becomes a list of rows."""
        kind = type(value).__name__
        if kind in ("ndarray", "DataFrame", "Series") and self.what in OUTPUTS and is_data(value):
            self.suggest_binary(value, where)
        if kind == "DataFrame":
            names = [str(name) for name in value.columns]
            if len(set(names)) < len(names):
                self.refuse(where, "is a table with duplicate column names")
            columns = [self.missing(value.iloc[:, i].tolist()) for i in range(len(names))]
            return [self.members(dict(zip(names, row)), "%s[%d]" % (where, i)) for i, row in enumerate(zip(*columns))]
        if kind in ("NaTType", "NAType"):
            return None
        if kind == "datetime64":
            return None if value != value else str(value)
        if kind == "timedelta64":
            return None if value != value else float(value / type(value)(1, "s"))
        if kind == "ndarray" and value.dtype.kind in "mM":
            return [self.convert(inner, "%s[%d]" % (where, i)) for i, inner in enumerate(value)]
        if hasattr(value, "tolist"):  # arrays, their numbers, Series, Index
            made = value.tolist()
            return self.convert(self.missing(made) if kind == "Series" else made, where)
        return self.refuse(where, "is of type %s, which is not JSON" % type_name(type(value)))

    @staticmethod
    def missing(column: list) -> list:
        """Replaces pandas' NaN for missing values with None."""
        return [None if isinstance(value, float) and value != value else value for value in column]

    def refuse(self, where: str, why: str) -> Any:
        raise BadResult("%s %s" % (self.what + where, why))


def is_of(value: Any, module: str, name: str) -> bool:
    """Reports whether a value is an instance of a class in an already imported module."""
    cls = getattr(sys.modules.get(module), name, None)
    return isinstance(cls, type) and isinstance(value, cls)


def remedy(value: Any) -> str:
    """Returns a hint for common values that are not JSON."""
    if hasattr(type(value), "__next__"):
        return "; it is an iterator or generator: return list(...) of it"
    if hasattr(type(value), "__anext__"):
        return "; it is an async iterator: return [v async for v in ...]"
    if isinstance(value, (set, frozenset)):
        return ", and has no order; return sorted(...) or list(...) of it"
    if is_of(value, "elasticcode.tree", "Tree"):
        return "; a function can return only one workflow: combine the parts with parallel([...]) or pipeline([...])"
    if is_of(value, "elasticcode.result", "Result"):
        return "; to forward its result, return the workflow without submit(), or the call as socket.step_without_input(...)"
    return "; return a dict or a string"


def quoted(key: str) -> str:
    text = json.dumps(key, ensure_ascii=False)
    return text if len(text) <= 80 else text[:76] + '..."'


def short(value: Any) -> str:
    try:
        text = repr(value)
    except Exception:
        return "?"
    return text if len(text) <= 80 else text[:77] + "..."
