"""JSON encoding and decoding of values."""

from __future__ import annotations

import contextlib
import dataclasses
import datetime
import json
from collections.abc import Iterator, Set, ValuesView
from decimal import Decimal
from enum import Enum
from pathlib import PurePath
from typing import TYPE_CHECKING, Any
from uuid import UUID

from .._values import _tags
from ..errors import Refused

if TYPE_CHECKING:
    from ._client import Network

UPLOADS = "uploads"  # the key under which encode() adds an _uploads.Uploads to a request


class _HasBlobs(Exception):
    """The value needs the slower encoder that handles blobs."""


def _without_json(value: Any) -> Any:
    """Converts the extra types that workers support in results. For other types, it raises TypeError with a hint."""
    if _tags.is_blob(value):
        raise _HasBlobs
    if hasattr(type(value), "model_dump"):  # pydantic
        return value.model_dump(mode="json", by_alias=True)
    if dataclasses.is_dataclass(type(value)):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    if isinstance(value, (datetime.date, datetime.time)):
        return value.isoformat() if value == value else None  # pandas' NaT is a datetime that is not equal to itself
    if isinstance(value, datetime.timedelta):
        return value.total_seconds()
    if isinstance(value, (Decimal, UUID, PurePath)):
        return str(value)
    if isinstance(value, Enum):
        return value.value
    if type(value).__module__.partition(".")[0] in ("numpy", "pandas") and (data := _data(value)) is not value:
        return data
    advice = ""
    if isinstance(value, (Iterator, Set, ValuesView, range)):
        advice = "; convert it with list(…)"
    elif hasattr(type(value), "__workflow__"):
        advice = "; combine workflow parts with parallel([…]) or pipeline([…])"
    elif type(value).__module__ == __package__.rpartition(".")[0] + ".result":
        advice = "; send its get(), or use a pipeline to forward the result"
    raise TypeError(f"Object of type {type(value).__name__} is not JSON serializable{advice}")


def _data(value: Any) -> Any:
    """Converts numpy and pandas values as workers do (flow_runner/results.py). Other values are returned unchanged."""
    kind = type(value).__name__
    if kind == "DataFrame":
        names = [str(name) for name in value.columns]
        if len(set(names)) < len(names):
            raise TypeError("the table has duplicate column names, so it cannot be converted to JSON")
        return [dict(zip(names, row)) for row in zip(*(_data(value.iloc[:, i]) for i in range(len(names))))]
    if kind == "Series":
        return [None if isinstance(cell, float) and cell != cell else cell for cell in value.tolist()]
    if kind == "NAType":
        return None
    if kind == "datetime64":
        return str(value) if value == value else None
    if kind == "timedelta64":
        return float(value / type(value)(1, "s")) if value == value else None
    if kind == "ndarray" and value.dtype.kind in "mM":  # tolist() would return nanoseconds
        return list(value)
    return value.tolist() if hasattr(value, "tolist") else value


def rows(table: Any) -> Any:
    """Returns a DataFrame in a form that is encoded as a list of rows, even if the DataFrame is a blob."""
    if not _tags.is_blob(table):
        return table
    return table.to_dicts() if hasattr(type(table), "to_dicts") else table.copy(deep=False)


_encoder = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), default=_without_json)


def _encode_blobs(value: Any, request: dict[str, Any] | None, binary: bool) -> str:
    from .._values import _codec  # slow to import
    from . import _uploads  # slow to import

    blobs = _codec.Encoder(_codec.ONLY_INLINE) if request is None else request.get(UPLOADS) or _uploads.Uploads()

    def default(value: Any) -> Any:
        return blobs.tag(value) if _tags.is_blob(value) or binary and _tags.is_data(value) else _without_json(value)

    text = json.dumps(value, ensure_ascii=False, separators=(",", ":"), default=default)
    if request is not None and blobs.contents:
        request[UPLOADS] = blobs
    return text


@contextlib.contextmanager
def uploaded(value: Any, network: Network, what: str = "the argument", binary: bool = False) -> Iterator[str]:
    """Yields a value as JSON. Its new blobs are stored until the context exits."""
    request: dict[str, Any] = {}
    text = encode(value, what, request, binary)
    if UPLOADS not in request:
        yield text
        return
    try:
        yield request[UPLOADS].complete(network, {}, text)[1]
    finally:
        request[UPLOADS].delete()


def encode(value: Any, what: str = "the argument", request: dict[str, Any] | None = None, binary: bool = False) -> str:
    """Returns a value as JSON. Raises Refused if it cannot be encoded.

    Blobs that have yet to be stored are added to request[UPLOADS]. Without a request, only inline blobs are allowed.
    """
    try:
        try:
            text = "" if binary else _encoder.encode(value)
        except _HasBlobs:
            text = ""
        text = text or _encode_blobs(value, request, binary)
        if "NaN" in text or "Infinity" in text:
            text = _encoder.encode(json.loads(text, parse_constant=lambda name: _tags.float_tag(float(name))))
        if not text.isascii():
            text.encode()
        return text
    except UnicodeEncodeError as error:  # lone surrogates, from errors="surrogateescape" or os.listdir()
        near = error.object[max(0, error.start - 20) : error.end + 20]
        raise Refused(f"{what} contains invalid Unicode near {near!a}: read the data with its actual encoding, such as encoding='latin-1'") from None
    except (TypeError, ValueError, RecursionError) as error:
        raise Refused(f"{what} cannot be sent as JSON: {error}") from None


_decoder = json.JSONDecoder()


def decode(text: str, network: Network | None = None, form: str = "") -> Any:
    """Decodes JSON, and downloads the bytes, arrays and tables in it. _codec.revive describes form."""
    if _tags.PREFIX in text:
        from .._values import _codec  # slow to import
        from . import _uploads  # slow to import

        return _codec.revive(json.loads(text), _uploads.source(network), form)
    try:
        return _decoder.raw_decode(text)[0]  # twice as fast as loads(), which scans for surrounding whitespace
    except ValueError:
        return json.loads(text)
