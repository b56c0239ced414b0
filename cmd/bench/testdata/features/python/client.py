"""Runs the jobs of the benchmark "features". cmd/bench/features/program.go describes the protocol."""

import asyncio
import itertools
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from pathlib import Path

import functions
from elasticcode import Actor, File, Result, Socket, Topic, find_actors, flush
from functions import Account, Ledger, Order

IN_FLIGHT = 64
orders, calls = [], []
threads = ThreadPoolExecutor(IN_FLIGHT)  # for the operations that block


def correct(ids):
    return sum(got == order.id for got, order in zip(ids, orders, strict=True))


def concurrently(do):
    """Awaits do(order) for each order, and returns the results."""

    async def run_all():
        slots = asyncio.Semaphore(IN_FLIGHT)

        async def run_one(order):
            async with slots:
                return await do(order)

        return await asyncio.gather(*map(run_one, orders))

    return asyncio.run(run_all())


def load(path):
    orders[:] = (Order(**order) for order in json.loads(Path(path).read_bytes()))
    return len(orders)


def enqueue(function, **options):
    socket = getattr(functions, function).options(tags={"customer": orders[0].customer}, **options)
    calls[:] = map(socket.submit, orders)
    flush()
    return len(calls)


def results(submit):
    calls[:] = map(submit, orders)
    return correct(call.get() for call in calls)


async def live():
    account = Actor(Account, orders[0].customer)
    views = [account.get.live() for _ in orders]
    await asyncio.gather(*map(anext, views))
    for order in orders[:10]:
        seen = asyncio.gather(*map(anext, views))
        await account.put.submit(order)
        n = (await seen).count(order.id)
    return n


def schedules():
    named = Socket(functions.price).schedules
    list(threads.map(lambda order: named.set(order.id, cron="0 9 1 1 *", args=[order]), orders))
    return len(list(threads.map(named.delete, [schedule.name for schedule in named])))


def backfill():
    name, since = orders[0].customer, datetime(2025, 1, 1, tzinfo=UTC)
    Socket(functions.tick).schedules.set(name, cron="0 9 * * *")
    return Socket(functions.tick).schedules.backfill(name, since=since, until=since + timedelta(days=len(orders)))


JOBS = {
    "load": load,
    "run": lambda function: results(getattr(functions, function).submit),
    "enqueue": enqueue,
    "delay": lambda function: enqueue(function, delay="1h"),
    "cancel": lambda: list(threads.map(Result.cancel, calls)).count("cancelled"),
    "answer": lambda function: enqueue(function) and len(list(threads.map(lambda call: call.answer("approved", "yes"), calls))),
    "logs": lambda: sum(order.note in log for log, order in zip(threads.map(Result.logs, calls), orders, strict=True)),
    "put": lambda: results(lambda order: Actor(Account, order.id).put.submit(order)),
    "read": lambda: correct(concurrently(lambda order: Actor(Account, order.id).get.aread())),
    "live": lambda: asyncio.run(live()),
    "add": lambda: sum(Actor(Ledger, orders[0].customer).add(list(chunk)) for chunk in itertools.batched(orders, 100, strict=False)),
    "scan": lambda: len(Actor(Ledger, orders[0].customer).scan.read()),
    "find": lambda: len(list(find_actors(Account, "customer", orders[0].customer))),
    "list": lambda function: len(getattr(functions, function).enqueue(orders).get()),
    "map": lambda: correct(Socket(functions.price).map(orders).run()),
    "items": lambda: correct(order.id for order in functions.export.enqueue(orders)),
    "bytes": lambda path: len(functions.stamp.enqueue(Path(path).read_bytes()).get()) >> 20,
    "file": lambda path: functions.inspect.enqueue(File(path)).get().save(path + ".copy").stat().st_size >> 20,
    "publish": lambda topic: len(concurrently(Topic(topic, Order).apublish)),
    "announce": lambda: [Topic(f"subscribers.{len(orders)}", Order).publish(order) for order in orders[:10]] and len(orders),
    "schedules": schedules,
    "backfill": backfill,
}

for line in sys.stdin:
    name, *arguments = line.rstrip("\n").split(" ", 1)
    print(JOBS[name](*arguments), flush=True)
