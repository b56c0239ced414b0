"""An app that stores a customer's markers in every place that an erasure covers."""

import hashlib
import json
import sys
from collections.abc import Iterator
from typing import Any

from elasticcode import (
    Actor,
    Socket,
    StoredMap,
    actor,
    durable,
    event,
    step,
    task,
    this_call,
)


def _marker(customer: int, place: str) -> str:
    return hashlib.sha256(f"{customer} {place}".encode()).hexdigest()[:24]


def echo(value: Any) -> Any:
    return value


def order(customer: int, note: str) -> str:
    print(_marker(customer, "log"))
    this_call().artifact("invoice.txt", _marker(customer, "blob").encode() * 20_000)
    Socket("far.echo").enqueue(_marker(customer, "child"))
    return _marker(customer, "result")


@task(retries=0)
def fail(customer: int, note: str = "") -> None:
    raise ValueError(_marker(customer, "error"))


def rows(customer: int) -> Iterator[str]:
    this_call().checkpoint(_marker(customer, "checkpoint"))
    yield _marker(customer, "item")


@task(cache="1h")
def cached(customer: int) -> str:
    return _marker(customer, "cache")


@task(per="key", key_rate="1/h")
def keyed(key: str) -> None:
    pass


def half(customer: int) -> str:
    return _marker(customer, "arrival")


def join(one: str, two: str) -> None:
    pass


@durable
async def fulfil(customer: int) -> None:
    await step("pack", lambda: _marker(customer, "step"))
    await Socket("far.echo").submit(_marker(customer, "journal"))
    await event("approved", question=_marker(customer, "question"))


@actor(expire="90d", index=["note"])
class Cart:
    note: str = ""
    lines: StoredMap[str, str]

    def add(self, customer: int) -> None:
        self.note = _marker(customer, "state")
        self.lines[_marker(customer, "map-key")] = _marker(customer, "map-value")
        this_call().notify(_marker(customer, "notification"))
        this_call().remind(self.show, every="1d")

    def show(self) -> list[str]:
        return [self.note, *(value for _, value in self.lines.range())]


def _visit(customer: int) -> None:
    """Sends a customer's calls, and prints the IDs that the test needs."""

    def send(name: str, *args: Any) -> Any:
        return Socket(name).options(tags={"customer": _marker(customer, "tag")}).enqueue(*args)

    send("shop.order", customer, _marker(customer, "argument")).get()
    send("shop.keyed", _marker(customer, "key")).get()
    for name in ("shop.rows", "shop.cached", "shop.half"):
        send(name, customer).get()
    failed = send("shop.fail", customer)
    failed.exception()
    waiting = send("shop.fulfil", customer)
    waiting.wait_for("approved")
    Actor("shop.Cart", _marker(customer, "actor")).add(customer)
    print(json.dumps({"failed": failed.id, "waiting": waiting.id}))


if __name__ == "__main__":
    _visit(int(sys.argv[1]))
