"""Compiled annotations of bytes, files, arrays and tables. See _types."""

from __future__ import annotations

import sys
from typing import Any

from . import _formats
from ._codec import MAX_INLINE, Encoder
from ._files import Blob, Directory, File, Inline, received, temporary_directory
from ._tags import is_a, is_blob, is_data
from ._types import ANY, Misfit, Reading, Type

TABLES = ("pandas.DataFrame", "pandas.Series", "polars.DataFrame", "pyarrow.Table")


class Content(Type):
    """bytes or bytearray. Any blob fits."""

    def __init__(self, cls: type) -> None:
        self.name, self.classes = cls.__name__, (cls,)

    def read(self, value: Any, reading: Reading) -> Any:
        if isinstance(value, Blob):
            if reading.keeps(value):
                return value
            value = value.read_bytes()
        elif not isinstance(value, (bytes, bytearray)):
            if not _is_loaded(value):
                raise self.misfit(value)
            return value if reading.dry else self.classes[0](b"".join(_formats.serialize(value)[1]))
        return self.classes[0](value)

    def matches(self, value: Any) -> bool:
        return isinstance(value, (bytes, bytearray)) or _is_unnamed(value) and value.type == _formats.BYTES


class Reference(Type):
    """Blob, File or Directory. Reading one transfers no data."""

    def __init__(self, name: str) -> None:
        self.name, self.classes = name, ({"Blob": Blob, "File": File, "Directory": Directory}[name],)

    def read(self, value: Any, reading: Reading) -> Any:
        cls: Any = self.classes[0]
        if isinstance(value, cls):
            return value
        if cls is Directory or not (isinstance(value, Blob) or _is_loaded(value)):
            raise self.misfit(value)
        if reading.dry:
            return value
        if isinstance(value, Blob):
            return received(cls, value._handle, value._source)
        media_type, buffers = _formats.serialize(value)
        if sum(map(len, buffers)) <= MAX_INLINE:
            return received(cls, Encoder().tag(value), Inline())
        path = temporary_directory() / "blob"
        with open(path, "wb") as file:
            file.writelines(buffers)
        return File(path, type=media_type)

    def matches(self, value: Any) -> bool:
        return isinstance(value, self.classes) and not _is_unnamed(value)


class Data(Type):
    """An array or a table. A list fits too, because callers in edition 1 and in other languages send one."""

    def __init__(self, cls: type, kind: str, dtype: Any = None) -> None:
        """kind is numpy.ndarray, or one of TABLES."""
        self.name, self.classes, self.kind, self._dtype = kind, (cls,), kind, dtype

    def read(self, value: Any, reading: Reading) -> Any:
        if isinstance(value, Blob) and self._can_load(value):
            if reading.keeps(value):
                return value
            try:
                value = value.load() if self.kind not in TABLES else _formats.deserialize(self._media_type(), value._source.buffer({**value._handle, "size": value.size}))
            except ValueError as error:
                raise Misfit(f"expected {self.name}, but {error}", "check the blob, and the packages of the receiver") from None
        if isinstance(value, self.classes):
            return value
        if type(value) is not list:
            raise self.misfit(value)
        try:
            return self._from_list(ANY.read(value, reading))
        except Exception as error:  # each library has its own errors
            raise self.misfit(value, error) from None

    def _media_type(self) -> str:
        return f"{_formats.ARROW};class={self.kind}" if self.kind in TABLES else _formats.ARRAY

    def _can_load(self, blob: Blob) -> bool:
        return blob.type == self._media_type() or self.kind in TABLES and blob.type == _formats.ARROW

    def _from_list(self, items: list[Any]) -> Any:
        cls: Any = self.classes[0]
        if self.kind in TABLES:
            return cls.from_pylist(items) if self.kind == "pyarrow.Table" else cls(items)
        array = sys.modules["numpy"].array(items)
        if array.dtype.hasobject or array.dtype.kind == "U" and array.tolist() != items:
            raise ValueError("its items are not all numbers or all strings")
        if self._dtype is None:
            return array
        converted = array.astype(self._dtype)
        if converted.dtype.kind in "biu" and not (converted == array).all():
            raise ValueError(f"its items do not fit {converted.dtype}")
        return converted

    def matches(self, value: Any) -> bool:
        return isinstance(value, self.classes) or _is_unnamed(value) and self._can_load(value)


def data_kind(cls: type) -> str:
    """Returns the kind for Data of a class, or "" if it is not an array or a table."""
    for kind in ("numpy.ndarray", *TABLES):
        module, _, name = kind.partition(".")
        if cls is getattr(sys.modules.get(module), name, None):
            return kind
    return ""


def _is_unnamed(value: Any) -> bool:
    return isinstance(value, Blob) and not isinstance(value, File)


def _is_loaded(value: Any) -> bool:
    return (is_blob(value) or is_data(value)) and not hasattr(type(value), "__flow_kinds__") and not is_a(value, "numpy.ma.MaskedArray")
