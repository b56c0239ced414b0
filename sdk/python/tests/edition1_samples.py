"""Values whose JSON in edition 1 must never change, because journals and idempotency keys store its hash.

edition1_recorded.json has what the client and the worker of release 4327f9fa wrote for them. null means that the
encoder refused the value.
"""

import array
import dataclasses
import enum
import json
import math
import typing
from collections import Counter, OrderedDict, defaultdict, deque
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from fractions import Fraction
from pathlib import Path, PurePosixPath
from uuid import UUID

RECORDED = Path(__file__).with_name("edition1_recorded.json")
DAY = date(2026, 3, 1)


class Color(enum.Enum):
    RED = "red"


class Level(enum.IntEnum):
    HIGH = 2


class Mode(str, enum.Enum):
    FAST = "fast"


class Point(typing.NamedTuple):
    x: int
    y: float


@dataclasses.dataclass
class Line:
    price: Decimal
    day: date = DAY
    total: int = dataclasses.field(init=False, default=3)


@dataclasses.dataclass
class WithClassVariable:
    limit: typing.ClassVar[int] = 5
    count: int = 1


class Location:
    def __fspath__(self):
        return "a/b"


class Dumping:
    def model_dump(self, **options):
        return options


def standard():
    """Returns the samples that need only the standard library, by name."""
    loop = []
    loop.append(loop)
    return {
        "scalars": [None, True, 0, -0.0, 1e22, 2**70, 'é\n"', "NaN"],
        "string": "Köln",
        "lone surrogate": ["\udcff"],
        "nested": {"b": [1, (2, {"a": ()})], "a": {}},
        "NaN": math.nan,
        "infinities": {"a": [math.inf, -math.inf, "Infinity", 1.5]},
        "integer keys": {2: "a", 1: "b"},
        "other JSON keys": {1.5: 1, None: 2, False: 3},
        "NaN key": {math.nan: 1},
        "enum key": {Color.RED: 1},
        "string enum key": {Mode.FAST: 1},
        "integer enum key": {Level.HIGH: 1},
        "date key": {DAY: 1},
        "tuple key": {(1, 2): 1},
        "keys beside bytes": {3: b"a", 2.5: math.inf, None: Level.HIGH, True: Mode.FAST, Level.HIGH: 0},
        "enums": [Color.RED, Level.HIGH, Mode.FAST],
        "named tuple": Point(1, 2.0),
        "dict subclasses": [Counter("aab"), OrderedDict(b=1, a=2), defaultdict(list, a=[1])],
        "dates": [DAY, datetime(2026, 3, 1, 9, 0, 0, 5), datetime(2026, 3, 1, tzinfo=timezone.utc), time(9, 30), timedelta(days=1, microseconds=5)],
        "strings": [Decimal("1.10"), Decimal("NaN"), UUID(int=7), Path("a/b.txt"), PurePosixPath("/")],
        "data class": [Line(Decimal("2.50"))],
        "class variable": WithClassVariable(),
        "class": Line,
        "path-like": Location(),
        "model_dump": Dumping(),
        "array": array.array("i", [1, 2]),
        "bytes": {"a": b"\x00\xff", "b": bytearray(b"hi"), "c": math.nan, "d": Line(b"")},
        "set": {1},
        "frozenset": frozenset([1]),
        "deque": deque([1]),
        "range": range(2),
        "iterator": iter([1]),
        "Fraction": Fraction(1, 3),
        "complex": 1j,
        "object": object(),
        "cycle": loop,
    }


def with_packages():
    """Returns the samples that need numpy, pandas and pydantic."""
    import numpy as np
    import pandas as pd
    import pydantic

    class Aliased(pydantic.BaseModel):
        user_id: int = pydantic.Field(0, alias="userId")
        at: datetime = datetime(2026, 3, 1, tzinfo=timezone.utc)
        wait: timedelta = timedelta(seconds=90)
        tags: set[int] = {1}
        text: bytes = b"abc"
        ratio: float = math.inf

    frame = pd.DataFrame({"n": [1, 2], "x": [0.5, math.nan], "at": pd.to_datetime(["2026-03-01", None]), 7: pd.array([1, None], "Int64")})
    return {
        "model": [Aliased(userId=7)],
        "model with binary data": Aliased(text=b"\xff"),
        "numpy scalars": [np.float32(0.1), np.float64(0.1), np.int64(7), np.bool_(True), np.str_("a"), np.float32("nan")],
        "numpy times": [np.datetime64("2026-03-01"), np.datetime64("NaT"), np.timedelta64(90, "s"), np.timedelta64("NaT")],
        "numpy key": {np.int64(1): 2},
        "numpy arrays": [np.arange(4, dtype="float32").reshape(2, 2), np.array([math.nan]), np.array(7), np.array(["2026-03-01"], "M8[ns]"), np.array([b"a"])],
        "complex array": np.array([1j]),
        "pandas scalars": [pd.NA, pd.NaT, pd.Timestamp("2026-03-01 09:00"), pd.Timedelta("90s")],
        "Series": pd.Series([1.5, math.nan], index=["a", "b"]),
        "Index": pd.Index([1.5, math.nan]),
        "DataFrame": frame,
        "duplicate columns": pd.DataFrame([[1, 2]], columns=["a", "a"]),
        "Period": pd.Period("2026-03"),
    }


def written(samples, encode, refusal):
    """Returns the JSON of each sample, or None if encode raises refusal."""

    def attempt(value):
        try:
            return encode(value)
        except refusal:
            return None

    return {name: attempt(value) for name, value in samples.items()}


def recorded(encoder, samples):
    """Returns what the old "client" or "worker" wrote for the samples."""
    found = json.loads(RECORDED.read_text("utf-8"))
    return {name: found[name][encoder] for name in samples}
