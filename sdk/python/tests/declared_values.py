"""Annotations with values of them, for test_round_trips. The tests deploy this module with the generated functions."""

import dataclasses
import enum
import math
import random
import typing
from collections import Counter, OrderedDict, deque
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from fractions import Fraction
from pathlib import Path
from typing import Annotated, Any, Generic, Literal, NewType, Optional, TypeVar, Union  # noqa: F401 (the annotations use them)
from uuid import UUID

from elasticcode import register

T = TypeVar("T")
DAY = date(2026, 3, 1)
Day = NewType("Day", date)
Nested = Union[Decimal, list["Nested"]]


class Color(enum.Enum):
    RED = "red"
    GREY = (1, 1, 1)


class Level(enum.IntEnum):
    HIGH = 2


class Access(enum.Flag):
    READ = 1
    WRITE = 2


class Point(typing.NamedTuple):
    x: Fraction
    y: int = 0


class Row(typing.TypedDict, total=False):
    day: date
    note: str


@dataclasses.dataclass(frozen=True)
class Line:
    price: Decimal
    day: date = DAY


@dataclasses.dataclass
class Holder(Generic[T]):
    value: T
    others: "list[Holder[T]]" = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class Days(Holder[date]):
    count: int = dataclasses.field(init=False, default=0)


class Money:
    def __init__(self, text):
        self.text = text

    def __repr__(self):
        return f"Money({self.text!r})"


class Tags(list):
    """json would write it without asking."""


register(Money, as_type=bytes, encode=lambda money: money.text.encode(), decode=lambda data: Money(data.decode()))
register(Tags, as_type=str, encode=",".join, decode=lambda text: Tags(text.split(",")))


def _counted():
    days = Days(DAY, [Holder(DAY)])
    days.count = 2
    return days


KEYS = [
    ("str", "é"),
    ("int", 2**70 + 1),
    ("Decimal", Decimal("1.10")),
    ("Fraction", Fraction(1, 3)),
    ("date", DAY),
    ("datetime", datetime(2026, 3, 1, 9, 0, 0, 5, timezone(timedelta(hours=2)))),
    ("time", time(9, 30)),
    ("UUID", UUID(int=7)),
    ("Path", Path("a/b.txt")),
    ("complex", 1 + 2j),
    ("Level", Level.HIGH),
    ("Access", Access.READ | Access.WRITE),
    ("Literal['a', 1]", "a"),
    ("Day", DAY),
    ("Annotated[date, 'note']", DAY),
]
HASHABLE = KEYS + [
    ("None", None),
    ("bool", True),
    ("float", math.inf),
    ("float", 0.1),
    ("timedelta", timedelta(days=1, microseconds=5)),
    ("Color", Color.RED),
    ("Color", Color.GREY),
    ("bytes", b"\x00\xff"),
    ("Point", Point(Fraction(1, 2), 2)),
    ("Line", Line(Decimal("2.50"))),
    ("tuple", (1, "a")),
    ("frozenset[str]", frozenset("abc")),
]
TABLE = HASHABLE + [
    ("dict", {"a": [1, 2.5, "x", None, True, b"x"]}),
    ("Any", [{"a": b""}]),
    ("float", math.nan),
    ("bytearray", bytearray(b"a")),
    ("Row", Row(day=DAY)),
    ("Days", _counted()),
    ("Nested", [Decimal(1), [[Decimal(2)], []]]),
    ("Counter[date]", Counter({DAY: 2})),
    ("OrderedDict[str, int]", OrderedDict(b=1, a=2)),
    ("Money", Money("3 EUR")),
    ("Tags", Tags("ab")),
]


def generate(rng, depth, choices=TABLE):
    """Returns a random annotation, and a value of it."""
    if depth == 0:
        return rng.choice(choices)
    hint, value = generate(rng, depth - 1, choices)
    other_hint, other = generate(rng, rng.randrange(depth), choices)
    key_hint, key = rng.choice(KEYS)
    member_hint, member = rng.choice(HASHABLE)
    return rng.choice(
        [
            (f"list[{hint}]", [value] * rng.randrange(1, 3)),
            (f"deque[{hint}]", deque([value])),
            (f"tuple[{hint}, ...]", (value, value)),
            (f"tuple[{hint}, {other_hint}]", (value, other)),
            (f"tuple[set[{member_hint}], {hint}]", ({member}, value)),
            (f"dict[{key_hint}, {hint}]", {key: value}),
            (f"list[Optional[{hint}]]", [value, None]),
            (f"Holder[{hint}]", Holder(value, [Holder(value)])),
            (f"list[Union[date, tuple[{hint}], Holder[{other_hint}]]]", [DAY, (value,), Holder(other)]),
        ]
    )


def cases(seeds):
    return TABLE + [generate(random.Random(seed), 3) for seed in range(seeds)]


def shown(value):
    """Returns a text that is equal only for identical values, wherever it is computed."""
    if isinstance(value, (set, frozenset)):
        parts = sorted(map(shown, value))
    elif isinstance(value, dict):
        parts = [f"{shown(key)}: {shown(inner)}" for key, inner in value.items()]
    elif isinstance(value, (list, tuple, deque)):
        parts = map(shown, value)
    elif dataclasses.is_dataclass(value) or hasattr(value, "model_dump"):
        parts = [shown(vars(value))]
    else:
        parts = [repr(value), str(getattr(value, "dtypes", ""))]
    return f"{type(value).__name__}({', '.join(parts)})"
