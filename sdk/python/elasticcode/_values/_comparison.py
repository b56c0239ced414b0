"""Detects the changes that Arrow would silently make to a pandas table."""

from __future__ import annotations

import sys
from datetime import date, datetime

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

_SCALARS = {type(None), bool, int, float, str, date, datetime}  # common types, which are compared first for speed


def check_unchanged(frame: Any, table: Any, to_pandas: Callable[[Any], Any]) -> None:
    """Raises ValueError unless to_pandas restores the values of a DataFrame from its Arrow table.

    To save time and memory, it restores only the index and the columns whose types Arrow can change.
    """
    width = len(frame.columns)
    positions = [n for n, dtype in enumerate(frame.dtypes) if not _is_plain(dtype) and not _is_text(frame.iloc[:, n])]
    try:
        restored = to_pandas(table.select([*positions, *range(width, table.num_columns)]))
    except Exception as error:  # each library has its own errors
        raise ValueError(f"pyarrow could not read the table back ({error}); convert its nested Arrow columns with astype(object), or send a pyarrow.Table") from None
    for at, position in enumerate(positions):
        _check_values(f"column {frame.columns[position]!r}", frame.iloc[:, position], restored.iloc[:, at])
    if table.num_columns > width:  # a RangeIndex has no column
        for level in range(frame.index.nlevels):
            _check_values("the index", frame.index.get_level_values(level), restored.index.get_level_values(level))
    if not _is_same(frame.attrs, restored.attrs):
        raise ValueError(f"its attrs {frame.attrs!r:.80} would arrive as {restored.attrs!r:.80}; use only JSON values in attrs, or call attrs.clear()")


def _is_plain(dtype: Any) -> bool:
    return dtype.kind in "biufmM" and not hasattr(dtype, "pyarrow_dtype") or isinstance(dtype, sys.modules["pandas"].StringDtype)


def _is_text(values: Any) -> bool:
    return bool(values.dtype == object and sys.modules["pandas"].api.types.infer_dtype(values) in ("string", "bytes"))


def _check_values(place: str, sent: Any, got: Any) -> None:
    if sent.dtype.name == got.dtype.name == "category":
        return _check_values(f"the categories of {place}", sent.dtype.categories, got.dtype.categories)
    if sent.dtype != object and sent.dtype == got.dtype and sent.array.equals(got.array) or _is_text(sent):
        return
    for before, after in zip(sent.tolist(), got.tolist()):
        if not _is_same(before, after):
            raise ValueError(f"{before!r:.80} in {place} would arrive as {after!r:.80}; convert the values to another type, for example with astype(str)")


def _is_same(sent: Any, got: Any) -> bool:
    """Compares two cells. It treats all missing values as equal, and also lists, tuples and arrays with equal items."""
    if type(sent) is type(got) and type(sent) in _SCALARS and sent == got:
        return True
    numpy, pandas = sys.modules["numpy"], sys.modules["pandas"]
    if isinstance(sent, dict):
        return isinstance(got, dict) and sent.keys() == got.keys() and all(_is_same(value, got[key]) for key, value in sent.items())
    sequences = (list, tuple, numpy.ndarray)
    if isinstance(sent, sequences) and isinstance(got, sequences):
        if isinstance(got, numpy.ndarray) and got.dtype != object:  # shortcuts for long vectors
            if isinstance(sent, numpy.ndarray) and sent.dtype == got.dtype and sent.tobytes() == got.tobytes():
                return True
            got = (pandas.Index(got) if got.dtype.kind in "mM" else got).tolist()
            if type(sent) is list and set(map(type, sent)) <= {int, float} and sent == got:
                return True
        return len(sent) == len(got) and all(map(_is_same, sent, got))
    if isinstance(sent, sequences) or isinstance(got, sequences):
        return False
    missing = pandas.isna(sent), pandas.isna(got)
    if any(missing):
        return all(missing)
    # numpy rounds an integer when it compares it with a float.
    return bool((int(sent) if isinstance(sent, numpy.integer) else sent) == got)
