"""Publishes and receives "auction closed". The other languages have the same functions."""

import os
from dataclasses import dataclass

from elasticcode import Topic, actor, subscribe, task


@dataclass
class Closed:
    token: str
    bidder: str
    fails: bool


closed = Topic("auctions.closed", Closed)


def _note(subscriber: str, token: str) -> None:
    with open(os.path.join(os.environ["LEDGER"], "auctions_py." + subscriber), "a") as file:
        file.write(token + "\n")


@actor(retries=0)
class Auction:
    def close(self, message: Closed) -> None:
        closed.publish(message)
        if message.fails:
            raise ValueError("the auction is still open")


@actor
class Bidder:
    def __init__(self) -> None:
        self.tokens: list[str] = []

    @subscribe(closed, actor="bidder")
    def won(self, message: Closed) -> None:
        self.tokens.append(message.token)


@subscribe(closed)
def record(message: Closed) -> None:
    _note("record", message.token)


@subscribe(closed)
@task(batch=20, per="bidder")
def index(messages: list[Closed]) -> None:
    for message in messages:
        _note("index", message.token)
