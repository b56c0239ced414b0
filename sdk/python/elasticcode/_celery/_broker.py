"""A kombu transport that publishes Celery's messages as calls, and answers its control commands."""

from __future__ import annotations

import functools
import socket
from collections.abc import Iterator
from queue import Empty
from typing import Any, Callable

from click import ClickException
from kombu.matcher import match
from kombu.transport import TRANSPORT_ALIASES, virtual

from .._transport import _client
from ..errors import FlowError, Full, Refused, Unreachable
from . import _cancellation, _canvas, _groups, _messages, _startup

SCHEME = "elasticcode"
_CONTROL, _EVENTS = ".pidbox", "celeryev"  # the suffix of the control exchange, and the name of the event exchange

_ALTERNATIVES = {
    "active": "flowcli ls calls --state running",
    "reserved": "flowcli ls calls --state queued",
    "scheduled": "flowcli ls calls --state queued",
    "query_task": "flowcli ls calls --tag celery_id=ID",
    "registered": "flowcli ls sockets",
    "active_queues": "flowcli ls sockets",
    "rate_limit": "flowcli update socket NAME --rate-limit RATE",
    "revoke_by_stamped_headers": "revoke() with task IDs",
}

# Replies to control commands, by the queue that expects them. Celery may read them on another connection.
_replies: dict[str, list[dict[str, Any]]] = {}


class NotSupported(FlowError, NotImplementedError, ClickException):
    """The Celery feature does not work with this transport. The message names the alternative."""

    def __init__(self, feature: str, alternative: str = "") -> None:
        message = f"elasticcode.celery does not support {feature}; use {alternative}" if alternative else feature
        super().__init__(message)
        ClickException.__init__(self, message)  # the `celery` command prints such an error without a traceback


class _Declared:
    """The result of declaring a queue. It counts the tasks on first use, because every publisher declares its queues."""

    consumer_count = 0  # as with Redis

    def __init__(self, queue: str, size: Callable[[str], int]) -> None:
        self.queue, self._size = queue, size

    @functools.cached_property
    def message_count(self) -> int:
        return self._size(self.queue)

    def __getitem__(self, index: Any) -> Any:
        return self.queue if index == 0 else (self.queue, self.message_count, self.consumer_count)[index]

    def __len__(self) -> int:
        return 3


class Channel(virtual.Channel):
    def prepare_message(self, body: Any, priority: Any = None, content_type: Any = None, content_encoding: Any = None, headers: Any = None, properties: Any = None) -> Any:
        message = super().prepare_message(body, priority, content_type, content_encoding, headers, properties)
        if "task" in message["headers"] and "delivery_tag" not in message["properties"]:
            # Celery's retries of a publish share the properties, so they also share this idempotency key.
            message["properties"]["delivery_tag"] = _messages.new_key(message["headers"])
        return message

    def basic_publish(self, message: dict[str, Any], exchange: str, routing_key: str, **_: Any) -> None:
        if exchange == _EVENTS:  # task_send_sent_event must not make every publish fail
            return
        if exchange and exchange.endswith(_CONTROL):
            command = self.Message(self._encoded(message, "", routing_key), channel=self)
            command.accept = {command.content_type}  # this process has just encoded it, so even pickle is safe
            return self._control(command.decode())
        if "task" not in message["headers"]:
            raise NotSupported("task protocol 1, or messages that are not tasks", "task_protocol = 2 and a result backend other than rpc://")
        queues = sorted(self._lookup(exchange, routing_key)) if exchange else [routing_key]
        if not queues:
            raise NotSupported(f"broadcasts or routing through the exchange {exchange}", "a route that sends the task directly to a queue")
        key = message["properties"]["delivery_tag"]
        _canvas.annotate(message)
        for index, queue in enumerate(queues):
            _startup.send(self._prefix, self._encoded(message, key, queue), f"{key}-{index}" if index else key)

    @property
    def _prefix(self) -> str:
        return _messages.prefix_of(self.connection.client.transport_options)

    def _encoded(self, message: dict[str, Any], key: str, queue: str) -> dict[str, Any]:
        """Returns a message that is addressed directly to a queue. A text body stays readable."""
        body = message["body"]
        body, encoding = self.encode_body(body, None if isinstance(body, str) else "base64")
        properties = {**message["properties"], "body_encoding": encoding, "delivery_tag": key, "delivery_info": {"exchange": "", "routing_key": queue}}
        return {**message, "body": body, "properties": properties}

    def exchange_declare(self, exchange: str | None = None, type: str = "direct", *args: Any, **kwargs: Any) -> None:
        # Kombu's virtual channel has no fanout without a broker. Such an exchange routes to no queue.
        super().exchange_declare(exchange, "direct" if type == "fanout" else type, *args, **kwargs)

    def basic_consume(self, queue: str, *args: Any, **kwargs: Any) -> None:
        if not (queue.endswith(_CONTROL) and ".reply." in queue):
            raise NotSupported(
                "consuming messages from a queue",
                "`flowcli spawn --celery` instead of `celery worker`, the web UI instead of Flower, and elasticcode.celery:Backend instead of rpc://",
            )
        super().basic_consume(queue, *args, **kwargs)

    def _get(self, queue: str, timeout: float | None = None) -> dict[str, Any]:
        if not queue.endswith(_CONTROL):
            raise NotSupported("reading messages from a queue", "elasticcode.celery:Backend if your result backend is rpc://")
        if not _replies.get(queue):
            raise Empty
        return _replies[queue].pop(0)

    def _delete(self, queue: str, *args: Any, **kwargs: Any) -> None:
        _replies.pop(queue, None)

    def queue_declare(self, queue: str | None = None, passive: bool = False, **_: Any) -> Any:
        if passive or not queue:
            return super().queue_declare(queue, passive)
        return _Declared(queue, self._size)

    def _size(self, queue: str) -> int:
        request = {"states": ["queued"], "rows": 1}
        return sum(int(_cancellation.list_latest({**request, "socket": name}).get("total", 0)) for name in self._sockets(queue))

    def _purge(self, queue: str) -> int:
        return sum(map(_cancellation.purge, self._sockets(queue)))

    def _sockets(self, queue: str) -> Iterator[str]:
        """Yields the names of a queue's sockets."""
        prefix = self._prefix
        processors = {found[field] for found in self._processors() for field in ("id", "name")}
        for found in _objects("KIND_SOCKET"):
            settings = found["socket"]
            if settings.get("processor") in processors and found["name"] == prefix + _messages.socket_name(prefix, queue, settings.get("function", "")):
                yield found["name"]

    def _revoke(self, ids: list[str], terminate: bool) -> None:
        unseen = [task_id for task_id in ids if not _cancellation.is_published(task_id)]
        carrier = self._carrier() if unseen else None
        for task_id in ids:
            if carrier and task_id in unseen:
                _cancellation.revoke_unpublished(self._prefix, task_id, *carrier)
            _cancellation.revoke(self._prefix, task_id, terminate)
        if unseen and not carrier:
            raise Refused(
                f"cannot revoke task {unseen[0]}, because it is not published, or is hidden from this user; "
                "the Celery application must be deployed, and the user needs READ_PROCESSOR on it and READ_SOCKET on its sockets"
            )

    def _carrier(self) -> tuple[str, str] | None:
        """Returns a queue and a task of it, which can record the revocation of an unpublished task.

        Returns None if some calls are hidden from the user, because a task may then only seem unpublished.
        """
        processors = {found[field] for found in self._processors() for field in ("id", "name")}
        tasks = {}
        for found in _objects("KIND_SOCKET"):
            settings, name = found["socket"], found["name"].removeprefix(self._prefix)
            queue, task = name.removesuffix("." + settings.get("function", "")), settings.get("function", "")
            if settings.get("processor") in processors and queue != name:
                tasks[found["name"]] = queue, task
        return next(iter(tasks.values()), None) if _may_read("") or all(map(_may_read, tasks)) else None

    def _control(self, command: dict[str, Any]) -> None:
        method, arguments = command["method"], command["arguments"]
        if method == "revoke":
            ids = arguments["task_id"]
            self._revoke(list(ids) if isinstance(ids, (list, tuple, set)) else [ids], bool(arguments.get("terminate")))
            answer = {"ok": f"tasks {ids} flagged as revoked"}
        elif method == "ping":
            answer = {"ok": "pong"}
        else:
            raise NotSupported(f"the control command {method}", _ALTERNATIVES.get(method, "flowcli or the web UI"))
        if to := command.get("reply_to"):
            names = self._responders(command.get("destination"))
            if command.get("pattern") and command.get("matcher") and not command.get("destination"):
                names = [name for name in names if match(name, command["pattern"], command["matcher"])]
            # Kombu passes on a body of this type unchanged, so accept_content cannot reject it.
            _replies[f"{to['routing_key']}.{to['exchange']}"] = [
                self.prepare_message({name: answer}, 0, "application/data", "binary", {"ticket": command["ticket"]}, {"delivery_tag": ""}) for name in names
            ]

    def _responders(self, destinations: list[str] | None) -> list[str]:
        """Returns the worker names that reply. A health check names its own host, which any live processor represents."""
        names = ["celery@" + found["name"] for found in self._processors() if _is_live(found)]
        if not names or not destinations:
            return names
        return [name for name in destinations if name in names or name.rpartition("@")[2] == socket.gethostname()]

    def _processors(self) -> Iterator[dict[str, Any]]:
        """Yields the Celery processors with this application's prefix."""
        for found in _objects("KIND_PROCESSOR"):
            if found["processor"].get("app") == "celery" and found["processor"].get("appPrefix", "") == self._prefix:
                yield found


def _objects(kind: str) -> Iterator[dict[str, Any]]:
    request = {"kind": kind, "rows": 1000}
    while True:
        page = _client.current().ask("Objects/List", request)
        yield from page.get("objects", ())
        if not page.get("nextPageToken"):
            return
        request["pageToken"] = page["nextPageToken"]


def _may_read(socket_name: str) -> bool:
    """Reports whether the user can see all calls of a socket, or of every socket if the name is empty."""
    return bool(_client.current().ask("Access/Can", {"right": "READ_SOCKET", "on": socket_name}).get("allowed"))


def _is_live(processor: dict[str, Any]) -> bool:
    """Reports whether a processor responds to control commands. Like a Celery worker, it does while it replaces a process."""
    if processor.get("status") == "starting" and processor["processor"].get("proven"):
        related = _client.current().ask("Objects/Get", {"kind": "KIND_PROCESSOR", "name": processor["name"]}).get("related", ())
        return any("deployment" in found for found in related)
    return processor.get("status") == "running"


class Transport(virtual.Transport):
    """The transport of the broker URL `elasticcode://`. It finds the network as `connect()` describes."""

    Channel = Channel
    driver_type = driver_name = "elasticcode"
    polling_interval = 0.05  # seconds between checks for the replies to a control command
    connection_errors = (Unreachable, Full)  # Celery retries the publish, and then raises OperationalError
    can_parse_url = True  # kombu then passes the whole URL as the host name

    def establish_connection(self) -> Any:
        scheme, _, address = str(self.client.hostname).partition("://")
        if scheme == "memory":
            raise Refused(f'broker_url is memory://, but broker_transport would send the tasks to Flow; remove broker_transport, and select Flow with broker_url = "{SCHEME}://"')
        if scheme == SCHEME and address.strip("/"):
            raise Refused(f'broker_url cannot contain an address; set it to "{SCHEME}://", and list the nodes in the environment variable FLOW_API')
        return super().establish_connection()


TRANSPORT_ALIASES[SCHEME] = "elasticcode.celery:Transport"
_canvas.install()
_groups.install()
