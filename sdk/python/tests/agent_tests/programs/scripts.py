"""What the compared programs share: the replies of their model, and their surroundings."""

from __future__ import annotations

import contextlib
import functools
import http.client
import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import date
from decimal import Decimal
from typing import Any, Callable

import openai
from pydantic import BaseModel


@dataclass(frozen=True)
class Reply:
    text: str = ""
    calls: tuple[tuple[str, str, str], ...] = ()  # each with its ID, its tool and its arguments
    thinking: str = ""
    refuses: bool = False
    finish: str | None = "stop"
    status: int = 200
    headers: Mapping[str, str] = field(default_factory=dict)
    bare: bool = False  # it has no usage
    cut: str = ""  # half of it is sent, "quietly" or "abruptly", which HTTP can detect


def calls(*tools: str, id: str = "call", **arguments: Any) -> Reply:
    return Reply(calls=tuple((f"{id}_{tool}", tool, json.dumps(arguments)) for tool in tools))


DONE = Reply("Pay 1000 euros only if it is signed")
LIMITED = Reply("slow down", status=429, headers={"Retry-After": "0.01"})
OVERLOADED = Reply("overloaded", status=503)


def program(*replies: Reply, shows: str, repeats: bool = False) -> Callable[[Any], Any]:
    """Declares a program with the replies of its model.

    Its outcome or its requests must contain `shows`, so that a broken program cannot pass by failing in every run. With
    `repeats`, Flow may send its request twice, because the stream does not complete.
    """

    def declare(function: Any) -> Any:
        vars(function).update(replies=replies, shows=shows, repeats=repeats)
        return function

    return declare


@dataclass
class World:
    url: str
    api: str  # chat or responses
    on_flow: bool

    def client(self, retries: int = 0) -> openai.AsyncOpenAI:
        return _client(self.url, retries)

    def effect(self, what: object) -> None:
        """Adds a side effect to the server's log."""
        with contextlib.closing(http.client.HTTPConnection(self.url.removeprefix("http://"))) as connection:
            connection.request("POST", "/effect", json.dumps({"effect": repr(what)}))
            connection.getresponse().read()


@functools.cache
def _client(url: str, retries: int) -> openai.AsyncOpenAI:
    return openai.AsyncOpenAI(base_url=url, api_key="unused", max_retries=retries)


class Invoice(BaseModel):
    total: Decimal
    due: date
    note: str = ""


@dataclass
class Parcel:
    size: tuple[int, int]
    prices: dict[int, Decimal]


class OutOfStock(Exception):
    def __init__(self, skus: list[str]) -> None:
        super().__init__("out of stock")
        self.skus = skus


INVOICE = Invoice(total=Decimal("1.10"), due=date(2020, 1, 2))
PARCEL = Parcel((2, 3), {1: Decimal("0.50")})
