"""Keeps the DataFrames intact that a function of edition 1 receives with convert=True.

Such a function builds each table from rows in JSON, which have no index and no dtypes. A table that needs them is
therefore sent as a blob. The blob also has the rows, for a function whose project lacks pyarrow. Every other argument
keeps its JSON, on which released programs depend.
"""

from __future__ import annotations

import importlib.util
import sys
import warnings
from collections.abc import Mapping, Sequence
from typing import Any

from .._durable import _scope
from .._transport import _editions, _encoding
from .._values._tags import PREFIX, blob, is_a, is_blob
from ..errors import Refused

_MAX_JSON_CELLS = 4_000_000  # a larger table rarely fits into a value as JSON
_JSON_DTYPES = {"int64", "float64", "bool", "object", "str"}
_CONVERTED_CELLS = {"date", "datetime", "time", "timedelta", "decimal"}  # as pandas names the content of an object column


def protect(socket: str, positional: Sequence[Any], named: Mapping[str, Any], patience: float) -> tuple[Sequence[Any], Mapping[str, Any]]:
    """Returns a call's arguments, after marking the tables that must be sent as blobs."""
    if not any(_changes(table) for value in (*positional, *named.values()) for table in _tables_in(value)):
        return positional, named
    if (running := _scope.current.get()) is not None and running.durable:  # its replays must send the same JSON
        return positional, named
    parameters = _editions.tables(socket, patience)
    return (
        [_marked(value) if position in parameters.values() else value for position, value in enumerate(positional)],
        {name: _marked(value) if name in parameters else value for name, value in named.items()},
    )


def _tables_in(value: Any) -> list[Any]:
    """Returns the tables in an argument that is a table, or a list, tuple or dict of tables."""
    members = value.values() if type(value) is dict else value if type(value) in (list, tuple) else [value]
    if not is_a(next(iter(members), None), "pandas.DataFrame"):  # saves scanning a long list of other values
        return []
    return [member for member in members if is_a(member, "pandas.DataFrame")]


def _changes(table: Any) -> bool:
    """Reports whether a table would lose its index, its labels or its dtypes as a list of rows."""
    if is_blob(table):
        return False
    if table.index.dtype.kind != "i" and len(table) or table.index.name is not None or not all(isinstance(label, str) for label in table.columns):
        return True
    content = sys.modules["pandas"].api.types.infer_dtype
    return any(str(column.dtype) not in _JSON_DTYPES or content(column) in _CONVERTED_CELLS for _, column in table.items())


def _marked(value: Any) -> Any:
    changing = {id(table) for table in _tables_in(value) if _changes(table)}
    if not changing:
        return value
    if importlib.util.find_spec("pyarrow") is None:
        warnings.warn("a DataFrame is sent as a list of rows, which drops its index and dtypes; to keep them, install pyarrow here and in the function's project", stacklevel=2)
        return value

    def mark(member: Any) -> Any:
        return _with_rows(member) if id(member) in changing else member

    if type(value) is dict:
        return {key: mark(member) for key, member in value.items()}
    return list(map(mark, value)) if type(value) in (list, tuple) else mark(value)


def _with_rows(table: Any) -> Any:
    """Returns a table as a blob that also has its rows, or unchanged if only rows can represent it."""
    from .._values import _formats  # slow to import

    try:
        rows = _encoding.encode(table) if table.size <= _MAX_JSON_CELLS else ""
    except Refused:
        rows = ""
    marked = blob(table)
    try:
        _formats.include_rows(marked, "" if PREFIX in rows else rows)
    except ValueError as error:
        if rows:
            warnings.warn(f"a DataFrame is sent as a list of rows, which drops its index and dtypes: {error}", stacklevel=2)
            return table
    return marked
