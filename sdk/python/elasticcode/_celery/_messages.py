"""Celery's messages as calls. A message for a task in a queue is one call of the socket QUEUE.TASK."""

from __future__ import annotations

import base64
import contextlib
import hashlib
import os
import re
from collections import Counter
from collections.abc import Iterator, Mapping
from datetime import datetime, timezone
from typing import Any, Callable

from kombu.utils import json

from .._calls import _dispatch
from .._transport import _client, _expected
from .._values import _time
from ..errors import NotFound, Refused
from . import _canvas

STORE = "celery.result-store"  # the socket of the result backend; nodes recognize its suffix
_MAX_NAME = 80  # bytes of a socket's name
_MAX_TAG = 128  # bytes


def prefix_of(transport_options: Mapping[str, Any]) -> str:
    """Returns the prefix of an application's sockets, including its dot."""
    prefix = str(transport_options.get("prefix") or "").rstrip(".")
    return prefix and prefix + "."


def socket_name(prefix: str, queue: str, task: str) -> str:
    """Returns a socket's name without its prefix. A name that is too long or invalid is shortened, and ends in a hash."""
    name, limit = f"{queue}.{task}", _MAX_NAME - len(prefix.encode())
    if len(name.encode()) <= limit and name.isprintable() and " " not in name:
        return name
    readable = re.sub(r"[^!-~]+", "-", name)
    return f"{readable[: limit - 9]}-{_digest(name)[:8]}"


def tag(name: str, value: object) -> str:
    text = f"{name}={value}"
    return text if len(text.encode()) <= _MAX_TAG and text.isprintable() else f"{name}={_digest(str(value))}"


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode("utf-8", "backslashreplace")).hexdigest()[:40]


def is_repeated() -> bool:
    """Reports whether this process runs a call that an earlier attempt may have run in part."""
    return os.environ.get("FLOW_ATTEMPT", "1") != "1"


class _Published:
    """Derives idempotency keys for the messages that a running call publishes.

    If the call runs again after its node was lost, it does not repeat its retry, the next task of its chain or the body
    of its chord. Those have the same task IDs in every attempt.
    """

    def __init__(self) -> None:
        self._attempt = ("", "")
        self._counts: Counter[str] = Counter()

    def key(self, headers: Mapping[str, Any]) -> str:
        attempt = os.environ.get("FLOW_CALL", ""), os.environ.get("FLOW_ATTEMPT", "")
        if not attempt[0]:
            return _client.new_key()
        if attempt != self._attempt:
            self._attempt, self._counts = attempt, Counter()
        identity = _digest(f"{attempt[0]} {headers['id']}")
        self._counts[identity] += 1
        return f"celery-{identity}-{self._counts[identity]}"


new_key = _Published().key


def send(prefix: str, message: Mapping[str, Any], key: str, priority: int | None = None, tags: list[str] | None = None) -> None:
    """Sends a message to the queue in its routing key, and returns once it is durable."""
    request = _request(prefix, message, key, priority, tags)
    with _sending(prefix, message):
        _dispatch.enqueue(request, json.dumps([message]), _timeout())


def begin_send(prefix: str, message: Mapping[str, Any], key: str, attempts: float) -> Callable[[], None]:
    """Starts to send a message, and returns a function that waits for as long as that many attempts of send()."""
    wait = _dispatch.begin_enqueue(_request(prefix, message, key), json.dumps([message]), attempts * _timeout())

    def explained_wait() -> None:
        with _sending(prefix, message):
            wait()

    return explained_wait


def _request(prefix: str, message: Mapping[str, Any], key: str, priority: int | None = None, tags: list[str] | None = None) -> dict[str, Any]:
    headers, properties = message["headers"], message["properties"]
    queue = properties["delivery_info"]["routing_key"]
    request: dict[str, Any] = {
        "socket": prefix + socket_name(prefix, queue, headers["task"]),
        "key": key,
        "priority": int(properties.get("priority") or 0) if priority is None else priority,
        "tags": tags or [tag("celery_id", headers["id"]), tag("celery_root", headers.get("root_id") or headers["id"])],
    }
    if headers.get("eta"):
        eta = datetime.fromisoformat(str(headers["eta"]).replace("Z", "+00:00"))
        request["notBefore"] = max(0, _time.microseconds(eta if eta.tzinfo else eta.replace(tzinfo=timezone.utc), "eta"))
    return request


def _timeout() -> float:
    # A worker waits out a failover, because a failure would break its chain or chord.
    return _client.RETRY_TIMEOUT if os.environ.get("FLOW_CALL") else _dispatch.ENQUEUE_TIMEOUT


@contextlib.contextmanager
def _sending(prefix: str, message: Mapping[str, Any]) -> Iterator[None]:
    """Lets a registered task wait for its code, and converts the errors of sending its message."""
    task, queue = message["headers"]["task"], message["properties"]["delivery_info"]["routing_key"]
    token = _expected.current.set(_expected.Code(prefix + socket_name(prefix, queue, task), "celery", prefix + queue, is_present=lambda: _canvas.has_code(task)))
    try:
        yield
    except NotFound as error:
        raise NotFound(
            f"task {task} is not deployed for queue {queue}; check both names, or deploy code that has the task, with `-Q {queue}` if the queue is new ({error})"
        ) from None
    except Refused as error:
        if not (is_repeated() and error._kind == "CONFLICT"):  # an earlier attempt sent it, with another ETA or argument
            raise
    finally:
        _expected.current.reset(token)


def message_of(call: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the message of a call that was fetched with its arguments."""
    message: dict[str, Any] = json.loads(base64.b64decode(call["arguments"]["positional"][0]))
    return message
