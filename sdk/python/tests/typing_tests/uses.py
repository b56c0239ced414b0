"""Uses of the package. Type checkers must reject exactly the lines that end with the comment "wrong"."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import timedelta
from decimal import Decimal
from typing import Any, Optional

from typing_extensions import assert_type

from elasticcode import Actor, Event, Limit, Result, Retry, Snooze, Socket, Tree, actor, durable, event, expr, parallel, pipeline, run_tags, sleep, step, task, this_call, upload

DAY = timedelta(days=1)


@dataclass
class Item:
    name: str


add = Event("add", Item, returns=list[Item])
note = Event("note", Optional[str])
close = Event("close", None)


@task(retries=1, time_limit=DAY)
def price(sku: str, count: int = 1) -> Decimal:
    return Decimal(count)


@task
async def total(first: int, second: int) -> int:
    return first + second


async def count() -> int:
    return 1


async def added(item: Item) -> list[Item]:
    return [item]


@durable(time_limit=DAY)
async def steps_and_events() -> None:
    assert_type(await step("a", lambda: price("a"), retry_delay=DAY, time_limit=DAY), Decimal)
    await step("a", lambda: total(1, 2)) + 1
    assert_type(await step("a", count), int)
    assert_type(await step("a", lambda: price("a"), returns=Decimal), Decimal)
    assert_type(await step("a", lambda: added(Item("a")), returns=list[Item]), list[Item])
    await step("a", lambda: price("a"), returns=Optional[Decimal])
    await step("a", lambda: 1, retrys=1)  # wrong
    await step("a", price)  # wrong
    await sleep(DAY)
    assert_type(await event(add, timeout=DAY), Item)
    assert_type(await event(add, reply=lambda item: [item]), list[Item])
    assert_type(await event(add, reply=added), list[Item])
    assert_type(await event("add", timeout=DAY), Any)
    await event(add, reply=price)  # wrong
    await event(add, timout=1)  # wrong
    assert_type(await event(add, match=7, lookback=DAY, timeout=DAY), Item)
    await event(add, match=None)  # wrong
    await event(add, match="a", reply=added)  # wrong
    await event(add, lookback=DAY)  # wrong


def answers(call: Result[None]) -> None:
    assert_type(call.ask(add, Item("a")).get(DAY), list[Item])
    call.wait_for(add, DAY)
    call.answer(note, None)
    call.answer(close)
    call.answer("add", 1)
    call.answer(add, "tea")  # wrong
    call.answer(add)  # wrong
    call.ask(add, 1)  # wrong
    Socket(steps_and_events).answer(add, 1, tags={})  # wrong
    call.answer(add, Item("a"), match="a")
    steps_and_events.answer(add, Item("a"), match=7)
    steps_and_events.options(key="k").answer(close, match="a")
    steps_and_events.refuse(add, "no", match="a")
    steps_and_events.answer(add, 1, match="a")  # wrong
    Socket(steps_and_events).answer(close, match="a", tags={})  # wrong


def options() -> None:
    price.options(delay=DAY, retry_delay=DAY, time_limit=DAY, enqueue_timeout=DAY).submit("a").exception(DAY)
    parallel([pipeline([price.step(), event(add)], timeout=DAY)], timeout=DAY).options(timeout=DAY)
    task(added, name="a", retries=1)
    price.options(retrys=1)  # wrong
    price.options(retries="1")  # wrong
    Socket(added).options(retrys=1)  # wrong
    task(retrys=1)  # wrong
    task(added, retrys=1)  # wrong
    durable(retries=1)  # wrong
    actor(expires=DAY)  # wrong
    raise Retry(after=DAY)


async def outages() -> None:
    limit = Limit("a", concurrency=2, rate_limit="1/s")
    task(added, shared_limit=limit, after_retries="stall", deadline=DAY)
    with run_tags({"a.b": None}, tenant=1):
        assert_type(await step("a", count, shared_limit=limit, after_retries="stall", deadline=DAY), int)
    assert_type(this_call().tags["tenant"], str)
    this_call().tags["stage"] = "a"  # wrong
    price.options(shared_limit=limit)  # wrong
    price.options(after_retries="pause")  # wrong
    Snooze(after=DAY, pause=True)  # wrong
    raise Snooze(after=DAY, pause="key")


@task(batch=100, max_wait="2s", per="name")
def measure(items: list[Item]) -> list[int | Exception]:
    return [len(item.name) for item in items]


def batches() -> None:
    measure.enqueue(Item("a"))
    measure.enqueue([Item("a")])  # wrong


def workflows() -> None:
    assert_type(price.map(["a"]), Tree[list[Decimal]])
    assert_type(price.step(count=2), Tree[Decimal])
    assert_type(Socket(total).step(2), Tree[int])
    price.step("a", 2)
    price.step(sku=expr("input.sku"), count=2)
    price.map(expr("input"))
    price.options(retries=1).map(concurrency=2)
    total.map([(1, 2)]).options(spread=True)
    total.step().options(spread=True)
    Socket("a.b").step(1, any=2).map([1])
    Socket("a.b").map([1])
    Actor("a.B", 1).add.map([1])
    price.step(upload(b"a"))
    price.step(sku=upload(b"a"))
    price.map([upload(b"a")])
    price.map([1])  # wrong
    total.map([1])  # wrong
    Socket(added).map(["a"])  # wrong
    price.step(cont=2)  # wrong
    price.step(count="2")  # wrong
    Socket(total).step("a")  # wrong
    Socket(total).step(1, 2, 3)  # wrong
