"""Annotations with values of them, for test_value_comparison. The tests deploy this module with the generated functions."""

import dataclasses
import enum
import functools
import math
import random
import typing
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable, Iterable, Sequence  # noqa: F401
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from fractions import Fraction
from ipaddress import IPv4Network
from pathlib import Path, PurePath  # noqa: F401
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


class Refund(Line):
    pass


@dataclasses.dataclass(frozen=True)
class GiftLine(Line):
    note: str = ""


@dataclasses.dataclass
class Doubled:
    count: int

    def __init__(self, count: int) -> None:
        self.count = 2 * count


class Size(str, enum.Enum):
    SMALL = "s"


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
    ("IPv4Network", IPv4Network("127.0.0.0/8")),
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


class Draw(random.Random):
    """The source of one value."""

    risky = False  # JSON cannot keep the value, so Flow may refuse it


class Kind(typing.NamedTuple):
    hint: str
    make: Callable[[Draw], Any]


def fixed(table: list[tuple[str, Any]], risky: bool = False) -> list[Kind]:
    def make(value: Any, draw: Draw) -> Any:
        draw.risky |= risky
        return value

    return [Kind(hint, functools.partial(make, value)) for hint, value in table]


def _text(draw: Draw) -> str:
    return draw.choice(["", "1", "1.10", "null", "true", "2026-03-01", "".join(draw.choices('aé"\\\n\0<\u2028😀 ', k=5))])


RANDOM_KEYS = [
    Kind("str", _text),
    Kind("int", lambda draw: draw.getrandbits(draw.choice([3, 54, 90])) - 4),
    Kind("Decimal", lambda draw: Decimal(draw.randrange(-999, 999) * 10).scaleb(draw.randrange(-30, 9))),
    Kind("date", lambda draw: date.fromordinal(draw.randrange(1, 3_000_000))),
    Kind("datetime", lambda draw: datetime(2026, 3, 1, tzinfo=draw.choice([None, timezone.utc])) + timedelta(microseconds=draw.getrandbits(draw.choice([1, 50])))),
    Kind("UUID", lambda draw: UUID(int=draw.getrandbits(128))),
]
RANDOM = RANDOM_KEYS + [
    Kind("float", lambda draw: draw.choice([-0.0, 1.0, 1e22, 5e-324, -math.inf, draw.random()])),
    Kind("timedelta", lambda draw: timedelta(microseconds=draw.randrange(-(2**45), 2**45))),
    Kind("bytes", lambda draw: draw.randbytes(draw.randrange(4))),
]
KINDS = fixed(TABLE) + 3 * RANDOM

# Edition 2 changes or refuses these.
KINDS_OF_EDITION_3 = fixed(
    [
        ("Union[Line, GiftLine]", GiftLine(Decimal(1))),
        ("Union[GiftLine, Line]", Line(Decimal(1))),
        ("Union[list[Line], list[GiftLine]]", [GiftLine(Decimal(1))]),
        ("Union[datetime, date]", DAY),
        ("Union[list[str], list[int]]", [1]),
        ("Union[list[float], list[int]]", [1]),
        ("Union[tuple[int], tuple[float]]", (1.0,)),
        ("Row", {"note": "a", "day": DAY}),
    ]
) + fixed(
    [
        ("Line", Refund(Decimal(1))),
        ("Line", GiftLine(Decimal(1))),
        ("Doubled", Doubled(1)),
        ("date", datetime(2026, 3, 1)),
        ("int", Level.HIGH),
        ("int", True),
        ("str", Size.SMALL),
        ("str", Decimal("1.10")),
        ("float", 2**53 + 1),
        ("bytes", bytearray(b"a")),
        ("PurePath", Path("a")),
        ("timedelta", timedelta(days=999_999, microseconds=1)),
        ("Sequence[int]", (1, 2)),
        ("Iterable[int]", {1}),
        ("tuple[Fraction, int]", Point(Fraction(1))),
        ("deque[int]", deque([1], maxlen=1)),
        ("dict[str, int]", defaultdict(int, a=1)),
        ("dict[str, int]", Counter("a")),
        ("dict[Union[int, str], int]", {1: 1, "1": 2}),
        ("dict[Optional[str], int]", {None: 1}),
        ("dict", {1: 2}),
        ("dict[str, Any]", {"a": Decimal("1.10")}),
        ("list", [(1, 2)]),
        ("Any", bytearray(b"a")),
        ("object", Line(Decimal(1))),
        ("Row", {"other": 1}),
        ("Union[date, str]", DAY),
        ("Union[set[int], list[int]]", [1, 1]),
        ("Union[tuple[int, ...], list[int]]", [1]),
        ("Union[Line, Refund]", Refund(Decimal(1))),
    ],
    risky=True,
)


def containers(rng: random.Random, inner: Kind, other: Kind) -> list[Kind]:
    """Returns the ways to nest two kinds."""
    (hint, make), key, member = inner, rng.choice(fixed(KEYS) + RANDOM_KEYS), rng.choice(fixed(HASHABLE) + RANDOM_KEYS)
    return [
        Kind(f"list[{hint}]", lambda draw: [make(draw) for _ in range(draw.choice([0, 1, 1, 2]))]),
        Kind(f"deque[{hint}]", lambda draw: deque([make(draw)])),
        Kind(f"tuple[{hint}, ...]", lambda draw: (make(draw), make(draw))),
        Kind(f"tuple[{hint}, {other.hint}]", lambda draw: (make(draw), other.make(draw))),
        Kind(f"tuple[set[{member.hint}], {hint}]", lambda draw: ({member.make(draw), member.make(draw)}, make(draw))),
        Kind(f"dict[{key.hint}, {hint}]", lambda draw: {key.make(draw): make(draw) for _ in range(2)}),
        Kind(f"list[Optional[{hint}]]", lambda draw: [make(draw), None]),
        Kind(f"Holder[{hint}]", lambda draw: Holder(make(draw), [Holder(make(draw))])),
        Kind(f"list[Union[date, tuple[{hint}], Holder[{other.hint}]]]", lambda draw: [DAY, (make(draw),), Holder(other.make(draw))]),
    ]


def _either(first: Kind, second: Kind) -> Kind:
    def make(draw: Draw) -> Any:
        draw.risky = True  # both may have the same JSON
        return draw.choice([first, second]).make(draw)

    return Kind(f"Union[{first.hint}, {second.hint}]", make)


def generate(rng: random.Random, depth: int, leaves: list[Kind], edition: int, nest: Callable[..., list[Kind]] = containers) -> Kind:
    if depth == 0:
        return rng.choice(leaves)
    inner, other = (generate(rng, each, leaves, edition, nest) for each in (depth - 1, rng.randrange(depth)))
    return _either(inner, other) if edition >= 3 and rng.random() < 0.2 else rng.choice(nest(rng, inner, other))


def kinds(edition: int, seeds: int) -> tuple[list[Kind], list[Kind]]:
    """Returns the listed kinds, and a generated one for each seed."""
    listed = KINDS + (KINDS_OF_EDITION_3 if edition >= 3 else [])
    return list(dict.fromkeys(listed)), [generate(random.Random(seed), 1 + seed % 3, listed + KINDS, edition) for seed in range(seeds)]


def shown(value: Any, set_fields: bool = False) -> str:
    """Returns a text that is equal only for identical values, wherever it is computed."""
    show = functools.partial(shown, set_fields=set_fields)
    if isinstance(value, (set, frozenset)):
        parts = sorted(map(show, value))
    elif isinstance(value, dict):
        parts = [f"{show(key)}: {show(inner)}" for key, inner in value.items()]
    elif isinstance(value, (list, tuple, deque)):
        parts = [*map(show, value), str(getattr(value, "maxlen", ""))]
    elif hasattr(value, "model_dump"):
        parts = [show(sorted(dict(value).items())), *sorted(value.model_fields_set if set_fields else ())]
    elif dataclasses.is_dataclass(value):
        parts = [show(sorted(vars(value).items()))]
    elif names := getattr(value, "__struct_fields__", [each.name for each in getattr(value, "__attrs_attrs__", ())]):
        parts = [show(getattr(value, name)) for name in names]
    elif isinstance(value, datetime):
        parts = [value.isoformat()]
    elif hasattr(value, "get_secret_value"):
        parts = [value.get_secret_value()]
    else:
        parts = [repr(value), str(getattr(value, "dtypes", ""))]
    return f"{type(value).__name__.partition('[')[0]}({', '.join(parts)})"
