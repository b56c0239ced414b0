"""The binary formats of bytes, arrays and tables. See _durable._scope for the rules on imports."""

from __future__ import annotations

import functools
import io
import json
import re
import zlib
from binascii import a2b_base64, b2a_base64
from contextlib import suppress
from importlib import import_module

from .._worker import is_strict
from ._comparison import check_unchanged
from ._tags import is_a, mark

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

BYTES = "application/octet-stream"
ARRAY = "application/x-npy"
ARROW = "application/vnd.apache.arrow.file"
_TABLE = ARROW + ";class="
_UNNAMED = "$flow.unnamed"  # the column of a Series without a name
_LABELS = b"$flow.columns"  # in the metadata of a table: a base64 Arrow file whose index has the column labels
_ROWS = b"$flow.rows"  # in the metadata of a table: its rows as compressed base64 JSON, after this name and "="
_ENCODED = "_flow_encoded"  # the attribute in which include_rows stores a DataFrame's encoding
_NULLABLE = r"(U?Int|Float)\d+|boolean|(u?int\d+|float|double|bool)\[pyarrow\]"  # the names of pandas dtypes
_MAX_HEADER = 10 + 65535  # bytes before the data, in version 1.0 of the .npy format


def type_of(name: str) -> str:
    """Returns the media type for a file name."""
    return _types().get(name[name.rfind(".") :].lower(), BYTES)


@functools.lru_cache(maxsize=1)
def _types() -> dict[str, str]:
    import mimetypes  # slow to import

    return {**mimetypes.MimeTypes().types_map[True], ".npy": ARRAY, ".arrow": ARROW, ".md": "text/markdown", ".webp": "image/webp"}


class _Buffers(io.RawIOBase):
    """A stream that keeps references to the immutable buffers that are written to it, instead of copying them."""

    def __init__(self) -> None:
        self.buffers: list[memoryview] = []

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        if len(data):
            self.buffers.append(memoryview(data).cast("B"))
        return len(data)


def include_rows(frame: Any, rows: str) -> None:
    """Encodes a private copy of a DataFrame with its rows in JSON, which a receiver without pyarrow reads instead."""
    vars(frame)[_ENCODED] = serialize(frame, rows)


def serialize(value: Any, rows: str = "") -> tuple[str, list[memoryview]]:
    """Returns a value's media type and content, which may share its memory. Raises ValueError if it cannot be encoded."""
    if isinstance(value, (bytes, bytearray)):
        return BYTES, [memoryview(value)]
    if is_a(value, "pandas.DataFrame") and _ENCODED in vars(value):
        encoded: tuple[str, list[memoryview]] = vars(value)[_ENCODED]
        return encoded
    try:
        return (ARRAY, _write_array(value)) if is_a(value, "numpy.ndarray") else _write_table(value, rows)
    except (TypeError, ValueError, OverflowError, NotImplementedError) as error:  # Arrow's errors derive from these
        raise ValueError(f"cannot encode the {type(value).__name__}: {'; '.join(map(str, error.args))}") from None


def _write_array(array: Any) -> list[memoryview]:
    if array.dtype.hasobject:
        raise ValueError("arrays of Python objects are not supported; convert the array with astype() or tolist()")
    if is_a(array, "numpy.ma.MaskedArray"):
        raise ValueError("masked arrays are not supported; convert the array with filled()")
    numpy, out = _package("numpy"), io.BytesIO()
    if array.dtype.kind not in "biufcmMSU" or not array.nbytes:  # a structured array may need a later version of the format
        numpy.save(out, array, allow_pickle=False)
        return [memoryview(out.getvalue())]
    header = numpy.lib.format.header_data_from_array_1_0(array)
    numpy.lib.format.write_array_header_1_0(out, header)
    data = numpy.ascontiguousarray(array.T if header["fortran_order"] else array)
    return [memoryview(out.getvalue()), memoryview(data.reshape(-1).view("uint8"))]


def _write_table(table: Any, rows: str = "") -> tuple[str, list[memoryview]]:
    if is_a(table, "polars.DataFrame"):
        return _TABLE + "polars.DataFrame", [memoryview(table.write_ipc(None, compression="uncompressed").getvalue())]
    arrow, cls, out = _arrow(), "pyarrow.Table", _Buffers()
    frame = None
    if is_a(table, "pandas.Series"):
        frame, cls = table.to_frame(_UNNAMED) if table.name is None else table.to_frame(), "pandas.Series"
    elif is_a(table, "pandas.DataFrame"):
        frame, cls = table, "pandas.DataFrame"
    if frame is not None:
        table = _from_pandas(frame)
    for field in table.schema:  # pyarrow writes these columns, but cannot read them
        if arrow.types.is_dictionary(field.type) and getattr(field.type.value_type, "extension_name", "").startswith("pandas."):
            raise ValueError("cannot send a pandas column with categories that are intervals or periods; pass labels= to pandas.cut(), or convert the column with astype(str)")
    if frame is not None:
        check_unchanged(frame, table, _to_pandas)
        _check_labels(frame, table)
    if rows:
        table = table.replace_schema_metadata({**table.schema.metadata, _ROWS: _ROWS + b"=" + b2a_base64(zlib.compress(rows.encode(), 1))})
    table = table.unify_dictionaries()  # the file format allows one dictionary for each column
    with arrow.ipc.new_file(out, table.schema) as writer:
        if table.num_rows or not table.num_columns or not all(column.num_chunks for column in table.columns):
            writer.write_table(table)
        else:  # write_table() would write no batch, and so omit the categories
            writer.write_batch(arrow.RecordBatch.from_arrays([column.chunk(0) for column in table.columns], schema=table.schema))
    return _TABLE + cls, out.buffers


def _from_pandas(frame: Any) -> Any:
    """Converts a DataFrame to an Arrow table.

    Arrow turns column labels into strings, and cannot restore labels such as categories, dates or booleans. It does
    restore them in an index, so they are also stored as the index of a second table.
    """
    convert, labels = _arrow().Table.from_pandas, frame.columns
    if all(level.inferred_type in ("string", "integer", "empty", "mixed-integer") for level in getattr(labels, "levels", [labels])):
        return convert(frame)
    frame = frame.copy(deep=False)
    frame.columns = [str(label) for label in labels]
    table = convert(frame)
    try:
        _, buffers = _write_table(convert(_package("pandas").DataFrame(index=labels)))
    except (TypeError, ValueError, NotImplementedError):  # labels that Arrow cannot represent stay strings
        return table
    return table.replace_schema_metadata({**table.schema.metadata, _LABELS: b2a_base64(b"".join(buffers))})


def _package(name: str) -> Any:
    try:
        return import_module(name)
    except ImportError as error:
        raise ValueError(f"the package {name} is required; install it, or add it to the repository's requirements ({error})") from None


def _arrow() -> Any:
    arrow = _package("pyarrow")
    if [int(part) for part in arrow.__version__.split(".")[:3] if part.isdigit()] < [14, 0, 1]:
        raise ValueError(f"pyarrow 14.0.1 or later is required, because version {arrow.__version__} has a vulnerability that lets a malicious table run code")
    return arrow


def _read_array(data: Any) -> Any:
    numpy, head = _package("numpy"), io.BytesIO(data[:_MAX_HEADER])
    if numpy.lib.format.read_magic(head) == (1, 0):
        shape, fortran, dtype = numpy.lib.format.read_array_header_1_0(head)
        if not dtype.hasobject and dtype.itemsize and min(shape, default=1) > 0:
            return numpy.ndarray(shape, dtype, data, head.tell(), order="F" if fortran else "C")
    return numpy.lib.format.read_array(io.BytesIO(data), allow_pickle=False)


def _read_table(data: Any) -> Any:
    arrow = _arrow()
    table = arrow.ipc.open_file(arrow.py_buffer(data)).read_all()
    table.validate(full=True)  # invalid offsets would read other memory
    return table


def _check_labels(frame: Any, table: Any) -> None:
    """Refuses column labels and names of axes that would arrive as strings, except in a commit from before 0.8.0."""
    names = [*frame.index.names, *frame.columns.names]
    if frame.columns.inferred_type == "string" and all(name is None or isinstance(name, str) for name in names) or not is_strict():
        return
    restored = _with_labels(_to_pandas(table.slice(0, 0)), table)
    if not frame.columns.equals(restored.columns):
        raise ValueError("cannot send a pandas table whose column labels have mixed types or come from pandas.cut(); convert them with rename(columns=str)")
    if not all(name is None or name == arrived for name, arrived in zip(names, [*restored.index.names, *restored.columns.names])):
        raise ValueError("cannot send a pandas table with an index whose name is not a string; change the name with rename_axis()")


def _read_frame(data: Any) -> Any:
    _package("pandas")
    with suppress(ImportError):  # registers intervals and periods, which pandas otherwise does only when it writes them
        import_module("pandas.core.arrays.arrow.extension_types")
    table = _read_table(data)
    return _with_labels(_to_pandas(table).copy(), table)  # without the copy, some columns are read-only


def _with_labels(frame: Any, table: Any) -> Any:
    if labels := (table.schema.metadata or {}).get(_LABELS):
        frame.columns = _read_table(a2b_base64(labels)).to_pandas().index
    return frame


def _read_frame_or_rows(data: Any) -> Any:
    try:
        _arrow()
    except ValueError:
        if found := re.search(re.escape(_ROWS) + rb"=([\w+/=]+)\n", data):
            return _package("pandas").DataFrame(json.loads(zlib.decompress(a2b_base64(found[1]))))
    return mark(_read_frame(data))


def _to_pandas(table: Any) -> Any:
    """Converts an Arrow table to a DataFrame, and restores the nullable types of its index, which pyarrow ignores."""
    pandas, frame, metadata = _package("pandas"), table.to_pandas(integer_object_nulls=True), table.schema.pandas_metadata or {}
    types = {column.get("field_name"): column["numpy_type"] for column in metadata.get("columns", ())}
    fields = metadata.get("index_columns", ())
    nullable = {n: field for n, field in enumerate(fields) if isinstance(field, str) and re.fullmatch(_NULLABLE, types.get(field, ""))}
    if nullable:
        levels = [frame.index.get_level_values(n) for n in range(len(fields))]
        for n, field in nullable.items():
            levels[n] = pandas.Index(pandas.api.types.pandas_dtype(types[field]).__from_arrow__(table[field]), name=levels[n].name)
        frame.index = pandas.MultiIndex.from_arrays(levels) if len(levels) > 1 else levels[0]
    return frame


def _read_series(data: Any) -> Any:
    series = _read_frame(data).iloc[:, 0]
    return series.rename(None) if series.name == _UNNAMED else series


# Received values are marked, so that they stay blobs when a function forwards them or an actor stores them.
DECODERS: dict[str, Callable[[Any], Any]] = {
    BYTES: bytes,
    ARRAY: lambda data: mark(_read_array(data)),
    _TABLE + "pandas.DataFrame": _read_frame_or_rows,
    _TABLE + "pandas.Series": lambda data: mark(_read_series(data)),
    _TABLE + "polars.DataFrame": lambda data: _package("polars").read_ipc(io.BytesIO(data)),
    _TABLE + "pyarrow.Table": _read_table,
}


def deserialize(media_type: str, data: Any) -> Any:
    """Decodes a writable buffer, which the value may go on using. Raises ValueError if the decoder fails."""
    try:
        return DECODERS[media_type](data)
    except Exception as error:  # each library has its own errors
        raise ValueError(f"cannot decode a blob of type {media_type}: {error}") from None
