"""Sends the matrix's calls with the Python package, in the test, in a worker or with the released package.

A call is a dict with `socket`, `args`, `named` and `options`. A call to an actor's method also has `actor`.
"""

from __future__ import annotations

import asyncio
import json
import sys
from datetime import datetime, timezone
from typing import Any

from elasticcode import Actor, FlowError, Result, Socket, Tree, parallel, run_tags

Call = dict[str, Any]


def handle(call: Call) -> Socket[..., Any]:
    cls, _, method = call["socket"].rpartition(".")
    socket = getattr(Actor(cls, call["actor"]), method) if "actor" in call else Socket(call["socket"])
    options = dict(call["options"])
    if "at" in options:
        options["at"] = datetime.fromtimestamp(options["at"], timezone.utc)
    return socket.options(**options)


def arguments(call: Call) -> list[Any]:
    """Returns the positional arguments as the node sees them."""
    return [call["actor"], *call["args"]] if "actor" in call else call["args"]


def submit(calls: list[Call]) -> list[Result[Any]]:
    return [handle(call).submit(*call["args"], **call["named"]) for call in calls]


def enqueue(calls: list[Call]) -> list[Result[Any]]:
    return [handle(call).enqueue(*call["args"], **call["named"]) for call in calls]


def aenqueue(calls: list[Call]) -> list[Result[Any]]:
    async def gather() -> list[Result[Any]]:
        return await asyncio.gather(*(handle(call).aenqueue(*call["args"], **call["named"]) for call in calls))

    return asyncio.run(gather())


def submit_or_enqueue(calls: list[Call]) -> list[Result[Any]]:
    """Buffers the calls, unless they have a timeout for being stored."""
    return enqueue(calls) if "enqueue_timeout" in calls[0]["options"] else submit(calls)


def steps(calls: list[Call]) -> Tree[Any]:
    return parallel([handle(call).step_without_input(*call["args"]) for call in calls], concurrency=len(calls))


def elements(calls: list[Call]) -> Tree[Any]:
    """Returns a map. All its elements have the socket and the options of the first call."""
    return Socket(calls[0]["socket"]).options(**calls[0]["options"]).step().options(spread=True).map([arguments(call) for call in calls], concurrency=len(calls))


if __name__ == "__main__":
    for line in sys.stdin:
        try:
            calls = json.loads(line)
            with run_tags(**calls[0].get("run_tags", {})):
                print(json.dumps({"ids": [result.id for result in submit_or_enqueue(calls)]}), flush=True)
        except FlowError as error:
            print(json.dumps({"error": type(error).__name__, "message": str(error)}), flush=True)
