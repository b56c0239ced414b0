"""Functions that pass a value through each place where Flow stores one."""

import mmap
import tracemalloc

import pandas as pd

from elasticcode import Socket, actor, blob, durable, event, readonly, sleep, task, this_call


@task(convert=True)
def echo(value):
    return value


@task(convert=True, binary=True)
def tables(rows, table: pd.DataFrame, *, more: list[pd.DataFrame] = ()):
    return [rows, table, *more]


@task(convert=True)
def index_of(table: pd.DataFrame):
    return table.index.tolist()


def forward_table(table):
    return Socket(index_of)(table.copy())


@durable
async def submit_table():
    return await Socket(index_of).submit(pd.DataFrame({"n": [1]}, index=["x"]))


def kind(value):
    return type(value).__name__


def totals(table):
    return blob(table.groupby("city").sum())


@task(binary=True)
def negate(value):
    return {"negated": -value, "size": value.size}


def increment(array):
    array += 1
    return array


def as_json(values):
    return [value.copy() for value in values]


def allocated(array):
    assert isinstance(array.base, mmap.mmap)
    this_call().artifact("imports", b"")
    tracemalloc.start()
    try:
        this_call().artifact("array.npy", array)
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()


def twice(value):
    this_call().checkpoint(value)
    yield value
    yield this_call().last_checkpoint


@task(retries=1, retry_delay="1ms")
def resume(value):
    if this_call().last_checkpoint is None:
        this_call().checkpoint(value)
        raise RuntimeError("retry")
    return this_call().last_checkpoint


@actor
class Box:
    def __init__(self):
        self.value, self.count = b"empty", 0

    def put(self, value):
        self.value = value

    def touch(self):
        self.count += 1

    @readonly
    def read(self):
        return self.value


@durable
async def relay(value):
    value = await Socket(echo).submit(value)
    await sleep("1ms")
    return await Socket(echo).submit(value)


@durable
async def receive():
    return await event("value")
