"""The test conditions Sharded and Raised, for suites on real nodes. internal/testsupport/conditions has the same reasons, and the stages count the lines."""

from __future__ import annotations

import enum
import os
import sys
from typing import Any

import deployment  # noqa: F401 (it adds the package to the path)

from elasticcode._transport import _client

APPLIES = bool(os.environ.get("TEST_ONLY_SHARDED_RECORD"))
RAISES = bool(os.environ.get("TEST_ONLY_RAISED_POINTS"))


class Reason(enum.Enum):
    """The only reasons to exempt a test."""

    NEEDS_ORDER = "tasks have an order, and keys conflict, only within a shard"
    REFUSED_BY_SHARDS = "shards refuse a batch of methods and a processor's rate limit"
    COUNTS_PER_SHARD = "slots, concurrency, retention and log entries apply to each shard"
    CANNOT_HAVE_SHARDS = "the test needs a given partition"


def exempts(test: str, reason: Reason | None) -> bool:
    """Reports whether a test must be omitted, and then counts it."""
    if not APPLIES or reason is None:
        return False
    _print(test, "exempt, because " + reason.value)
    return True


def spread_sockets(*processors: str) -> set[str]:
    """Returns the names of the processors' sockets whose calls spread over shards."""
    if not APPLIES:
        return set()
    lists = [_client.current().ask("Objects/ListShards", {"processor": name}) for name in processors]
    return {socket["socket"] for each in lists if len(each["shards"]) > 1 for socket in each.get("sockets", ()) if not socket.get("whyHome")}


def number(processor: str) -> int:
    """Returns how many shards a processor has under the condition Raised, and otherwise 0."""
    return len(_client.current().ask("Objects/Get", {"kind": "KIND_PROCESSOR", "name": processor})["object"]["processor"].get("shardPartitions", ())) if RAISES else 0


def partition_of(call: str) -> int:
    """Returns the partition that a call's ID names."""
    return int(call[15:18], 16)


def is_relayed(call: dict[str, Any]) -> bool:
    """Reports whether a listed call only follows one in another shard."""
    return "leader" in call and partition_of(call["leader"]) != partition_of(call["id"])


def count(test: str, *, spread: bool, raised: bool) -> None:
    """Counts a test that has run, whether it called a spread socket, and whether that socket got a shard meanwhile."""
    if APPLIES:
        _print(test, "home" if not spread else "raised" if raised else "spread")


def _print(test: str, outcome: str) -> None:
    print(f"\nSharded: {outcome} ({test})", file=sys.stderr)
