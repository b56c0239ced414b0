"""The functions of test_edition3."""

from __future__ import annotations

import functools
from dataclasses import dataclass
from datetime import timedelta
from decimal import Decimal
from typing import Any

import exact_bank

from elasticcode import Event, RemoteError, TimeLimit, durable, event, step, task, this_call

add = Event("add", "Item", returns="list[Item]")
close = Event("close", None)


@dataclass
class Item:
    price: Decimal


@dataclass
class Gift(Item):
    note: str


class Catalog:
    async def price(self, text: str) -> Decimal:
        return Decimal(text)

    def __call__(self) -> Decimal:
        return Decimal("1.10")


@task
def double(item: Item | Gift, factor: int = 2) -> tuple[str, Decimal]:
    return type(item).__name__, factor * item.price


@durable
async def prices() -> list[str]:
    closures = [Catalog(), functools.partial(functools.partial(Catalog().price), "1.10"), functools.partial(Decimal, "1.10")]
    found = [await step("price", closure) for closure in closures] + [await step("price", lambda: Catalog().price("1.10"), returns=Decimal)]
    return [str(3 * price) for price in found]


@durable
async def undeclared() -> list[Any]:
    def price():
        this_call().emit("attempt")
        return {"price": Decimal(1)}

    try:
        return [await step("price", price, retries=3)]
    except RemoteError as error:
        return [error.type, str(error)]


@durable
async def basket() -> Decimal:
    first = await event(add, reply=lambda item: [item])
    second = await event(add)
    await event(close)
    return first[0].price + second.price


@durable
async def customer() -> str:
    return repr(await basket.submit().ask(add, Item(Decimal(1))))


@durable
async def impatient() -> timedelta | None:
    began = this_call().now()
    try:
        await event(add, timeout=timedelta(hours=3))
    except TimeLimit:
        return this_call().now() - began


@durable
async def pay(directly: bool) -> int:
    charge = exact_bank.charge
    return charge(1) if directly else await step("charge", lambda: exact_bank.charge(1))
