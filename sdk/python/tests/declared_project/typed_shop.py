"""The functions of test_declared."""

from __future__ import annotations

import functools
from collections import defaultdict, deque
from collections.abc import AsyncIterator, Generator, Iterator
from dataclasses import dataclass, field
from datetime import date
from decimal import Decimal
from typing import TYPE_CHECKING, ClassVar, Literal

from elasticcode import Blob, File, Request, Response, Socket, Tree, actor, batched, continue_as_new, decode, durable, event, readonly, task, this_call, webhook

if TYPE_CHECKING:
    from sqlite3 import Connection

DAY = date(2026, 3, 1)


@dataclass
class Line:
    price: Decimal
    size: Literal["s", "m"] = "s"


@dataclass
class GiftLine(Line):
    note: str = ""


@dataclass
class Order:
    lines: list[Line] = field(default_factory=list)
    follows: Order | None = None


@dataclass
class Upload:
    file: File
    reference: Blob
    content: bytes


VALUES = {"gift": GiftLine(Decimal(1)), "day": DAY, "text": "ten", "decimal": Decimal(1), "tuples": {"a": [(1,)]}, "keys": {7: "a"}, "json": {"a": [b"x", 1.5]}}


@task(retries=3)
def total(order: Order) -> Decimal:
    """Adds the prices.

    Args:
        order: What the customer has ordered.
    """
    return sum((line.price for line in order.lines), Decimal(0))


def show(count: int = 0, ratio: float = 0.0, text: str = "", *days: date, when: date | str = "", **prices: Decimal) -> str:
    return " ".join(map(repr, [count, ratio, text, *days, when, *prices.values()]))


def line(name: str) -> Line:
    return VALUES[name]


async def when(name: str) -> date | str:
    return VALUES[name]


def lines(name: str) -> Iterator[Line]:
    yield Line(Decimal(1))
    yield VALUES[name]


async def days(first: date) -> AsyncIterator[date]:
    yield first


def resumed() -> Generator[int, None, Line]:
    this_call().checkpoint(Line(Decimal(2)))
    yield 1
    return decode(Line, this_call().last_checkpoint)


def unsupported(counts: defaultdict[str, int] | None = None) -> bool:
    return counts is None


def unresolved(day: date, connection: Connection = None) -> int:
    return day.year


def sizes(upload: Upload, undeclared) -> list[str]:
    return [f"{type(each).__name__} {each.size if isinstance(each, Blob) else len(each)}" for each in (*vars(upload).values(), undeclared[0])]


def plan(price: Decimal) -> Tree[Decimal]:
    return total.step(order=Order([Line(price)]))


def routed(day: date, output: dict) -> None:
    output["days"] = {day}


@task(convert=True, binary=True)
def converted(prices: dict[date, Line]) -> str:
    return repr(prices)


def _with_session(function):
    @functools.wraps(function)
    def wrapper(*args, **named):
        return function("session", *args, **named)

    return wrapper


@_with_session
def injected(session: Connection, day: date) -> int:
    return day.year


@_with_session
def ambiguous(session, day: date) -> int:
    return day.year


@batched(wait=0)
async def following(days: list[date]) -> list[date]:
    return [date.fromordinal(day.toordinal() + 1) for day in days]


@webhook
def hook(request: Request) -> Response:
    return Response(request.body)


@durable
async def approve(day: date, rounds: int = 1) -> tuple[date, Line]:
    if rounds:
        return continue_as_new(day, rounds - 1)
    return day, decode(Line, await event("line"))


@durable
async def durable_line(name: str) -> Line:
    return VALUES[name]


def large() -> bytes:
    return bytes(100_000)


def length(data: bytes) -> int:
    return len(data)


@durable
async def forward() -> tuple[str, int]:
    data = await Socket(large).submit()
    return type(data).__name__, await Socket(length).submit(data)


@actor
class Cart:
    limit: ClassVar[Connection] = None
    total: Decimal = Decimal(0)
    recent: deque[int]

    def add(self: Cart, price: Decimal) -> Decimal:
        self.total += price
        return self.total

    @durable
    async def add_order(self, order: Order) -> Decimal:
        self.total += await total.submit(order)
        return self.total

    @readonly
    def get(self) -> Decimal:
        return self.total

    def set(self, attribute: str, name: str) -> None:
        self.total += 1
        setattr(self, attribute, VALUES[name])

    def bound(self) -> None:
        self.recent = deque([1], maxlen=3)


@actor
class Wallet:
    def __init__(self):
        self.balance: Decimal = Decimal(0)

    def get(self) -> str:
        return repr(self.balance)


@actor
class Diary:
    day: str = ""

    def write(self, day: str) -> None:
        self.day = day

    def read(self) -> str:
        return repr(self.day)
