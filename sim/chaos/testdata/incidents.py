"""The app of TestRunbooksWorkAsWritten, which fills in the two constants. The release "old" has bugs."""

import asyncio
import time
from pathlib import Path

from elasticcode import Limit, durable, event, task

RELEASE = "{release}"
FOLDER = Path("{folder}")

llm = Limit("llm", per_tag="tenant")


def _record(name, value):
    with open(FOLDER / name, "a") as file:
        file.write(f"{value} ")


@task
def send(value=None):
    return value


@task
def hang(reason=""):
    _record("hanging", "started")
    time.sleep(3600)


@task(retries=0)
def greedy():
    held = b"x" * (300 << 20)
    time.sleep(3600)
    return len(held)


@task(retries=0)
def parse(text):
    return int(text if RELEASE == "old" else text.replace(",", ""))


@task(retries=0)
def size(data):
    return len(data)


@task
def export(tenant, table):
    _record(tenant, table)


@task(retries=1, retry_delay="1h")
def notify():
    return (FOLDER / "provider").read_text()


@task(retries=0)
def pay():
    if not (FOLDER / "bank").exists():
        raise ConnectionError("the bank is down")
    return "paid"


@task(shared_limit=llm)
def summarize():
    return "summary"


@task
def reserve():
    return RELEASE


@task
def price():
    return RELEASE


@task
def charge(amount):
    return amount


@durable
async def order():
    reservation, amount = await reserve.submit(), await price.submit()
    await event("paid")
    return [reservation, await charge.submit(amount)]


@durable
async def invoice():
    return [await reserve.submit(), await parse.submit("1,000")]


@durable
async def impure():
    if RELEASE == "old":
        await asyncio.to_thread(print)
    return RELEASE
