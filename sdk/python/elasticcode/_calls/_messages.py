"""Publishes a topic's message, either with a transaction or through the API."""

from __future__ import annotations

import asyncio
from typing import Any

from .. import _tagging
from .._background._outbox import trace_of
from .._durable import _scope
from .._durable._transaction import Transaction
from .._results import _answers
from .._transport import _client, _encoding
from .._values import _edition
from ..errors import Refused
from ._dispatch import _add_context


def publish(topic: str, message: Any, routing_key: str, key: str | None, optional: bool) -> None:
    if not isinstance(routing_key, str):
        raise Refused(f"routing_key= must be a string, not {routing_key!r:.100}")
    if (running := _scope.current.get()) is not None:
        _commit(running, topic, message, routing_key, key, optional)
        return
    if key is not None and not (isinstance(key, str) and key):
        raise Refused("an idempotency key must be a string that is not empty")
    request: dict[str, Any] = {"queue": topic, "topic": True, "routingKey": routing_key, "optional": optional, "id": key or _client.new_key()}
    network, (parent, _) = _client.current(), _add_context(request)
    trace = trace_of(request)
    request.pop("tracestate", None)
    with _encoding.uploaded(message, network, "the message", edition=_edition.own() or 3) as request["data"]:
        if isinstance(network, _client.Here):
            network.ask("Tasks/Publish", request)
        else:
            _client.Request(network, "Tasks/Publish", request, retry_for=_client.RETRY_TIMEOUT, parent=parent, trace=trace).run()


async def apublish(topic: str, message: Any, routing_key: str, key: str | None, optional: bool) -> None:
    if _scope.current.get() is not None or isinstance(_client.current(), _client.Here):
        publish(topic, message, routing_key, key, optional)
    else:
        await asyncio.to_thread(publish, topic, message, routing_key, key, optional)


def _commit(running: Transaction, topic: str, message: Any, routing_key: str, key: str | None, optional: bool) -> None:
    if not getattr(running, "publishes", False):
        raise Refused("upgrade required: this node does not support topics")
    if key is not None:
        raise Refused("an actor method or durable function publishes each message exactly once; remove key=")
    options = {"routing_key": routing_key, "optional": optional}
    fields = {"kind": "publish", "target": topic, **{name: option for name, option in options.items() if option}, **_tagging.differences()}
    running.submit(fields, f"[{_answers.encode(message, 'the message')},{{}}]")
