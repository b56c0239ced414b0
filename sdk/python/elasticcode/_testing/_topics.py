"""The subscriptions of testing.local. _messages delivers to them."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ..errors import Refused
from ._payloads import Json
from ._sockets import Method, is_readonly


class Topics:
    def __init__(self, functions: Mapping[str, Any], settings: Mapping[str, Json]) -> None:
        self._subscribers: dict[str, dict[str, Json]] = {}  # the subscriptions by topic and socket
        for socket, each in settings.items():
            for subscription in json.loads(each.get("subscribe", "[]")):
                subscribers = self._subscribers.setdefault(subscription["topic"], {})
                for problem in _problems(functions[socket], subscription, socket in subscribers):
                    raise Refused(f"{socket}: subscription to topic {subscription['topic']}: {problem}")
                subscribers[socket] = subscription

    def subscribers(self, topic: str, routing_key: str) -> dict[str, Json]:
        """Returns the matching subscriptions by socket."""
        words = routing_key.split(".") if routing_key else []
        return {socket: each for socket, each in self._subscribers.get(topic, {}).items() if _matches(each.get("binding", "#"), words)}


def _problems(function: Any, subscription: Json, is_repeated: bool) -> Iterator[str]:
    """Yields the reasons why a node would refuse to deploy a subscription."""
    if is_repeated:
        yield "a function can subscribe to a topic only once"
    if isinstance(function, Method) and is_readonly(function):
        yield "a read-only method cannot subscribe"
    if isinstance(function, Method) and "actor" not in subscription:
        yield "a method needs the option actor, which names the field of a message that has the actor's ID"
    if not isinstance(function, Method) and "actor" in subscription:
        yield "the option actor applies only to the methods of an actor"


def _matches(binding: str, words: Sequence[str]) -> bool:
    """Reports whether a binding matches the words of a routing key. Only `#` matches a message without one."""
    if not words:
        return binding == "#"
    ends = {0}  # how many words the parts so far can match
    for part in binding.split("."):
        if part == "#":
            ends = set(range(min(ends, default=len(words) + 1), len(words) + 1))
        else:
            ends = {end + 1 for end in ends if end < len(words) and part in ("*", words[end])}
    return len(words) in ends
