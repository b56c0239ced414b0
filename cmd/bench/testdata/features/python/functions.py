"""The functions of the benchmark "features"."""

import asyncio
import logging
from collections.abc import Iterator
from dataclasses import dataclass

from elasticcode import File, StoredMap, actor, durable, event, readonly, task


@dataclass
class Order:
    id: str
    customer: str
    total: float
    note: str


@task(name="python.price")
def price(order: Order) -> str:
    return order.id


@task(name="python.price_all", batch=32)
def price_all(orders: list[Order]) -> list[str]:
    return [order.id for order in orders]


@task(name="python.report")
def report(order: Order) -> str:
    for _ in range(20):
        logging.warning("checked %s", order.note)
    return order.id


@task(name="python.tick")
def tick(time: str) -> str:
    return time


@task(name="python.echo")
def echo(orders: list[Order]) -> list[Order]:
    return orders


@task(name="python.export")
def export(orders: list[Order]) -> Iterator[Order]:
    yield from orders


@task(name="python.inspect")
def inspect(file: File) -> File:
    with open(file, "rb") as source:
        while source.read(1 << 20):
            pass
    return file


@task(name="python.stamp")
def stamp(data: bytes) -> bytes:
    return data + b"!"


@durable(name="python.fan_out")
async def fan_out(orders: list[Order]) -> list[str]:
    return await asyncio.gather(*map(price.submit, orders))


@durable(name="python.review")
async def review(order: Order) -> str:
    return await event("approved")


@actor(name="python.Account", index=["customer"])
class Account:
    id: str = ""
    customer: str = ""
    total: float = 0
    note: str = ""

    def put(self, order: Order) -> str:
        self.id, self.customer, self.total, self.note = order.id, order.customer, order.total, order.note
        return order.id

    @readonly
    def get(self) -> str:
        return self.id


@actor(name="python.Ledger")
class Ledger:
    entries: StoredMap[str, Order]

    def add(self, orders: list[Order]) -> int:
        new = {order.id: order for order in orders if order.id not in self.entries}
        for key, order in new.items():
            self.entries[key] = order
        return len(new)

    @readonly
    def scan(self) -> list[Order]:
        return list(self.entries.values())
