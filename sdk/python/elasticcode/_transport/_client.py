"""Requests to a network: JSON over HTTP/1.1 to any node, with failover and retries under the same key."""

from __future__ import annotations

import contextlib
import getpass
import json
import os
import re
import socket
import ssl
import time
from collections.abc import Mapping
from typing import Any
from urllib.parse import urljoin

from .. import _version_check, _worker
from .._values import _edition
from ..errors import Denied, FlowError, Full, Gone, NotFound, Refused, Timeout, Unreachable
from . import _credentials, _discovery
from ._http import READ_SIZE, Response, Route

RETRY_TIMEOUT = 30.0  # seconds for which a failing request is retried
POLL_TIMEOUT = 20.0  # seconds that a node waits for a call's end before it responds
_RESPONSE_TIMEOUT = 10.0  # seconds that a response may take beyond the node's own wait
FULL_WARNING_DELAY = 1.0  # seconds for which a limit delays a call before that is logged
_FULL_WARNING_INTERVAL = 10.0
_CONNECT_TIMEOUT = 5.0
_MIN_TIMEOUT = 0.001  # a socket refuses a negative timeout, and does not block with zero
_SMALL_BODY = 64 << 10  # a request up to this size takes no noticeable time to transfer
_MAX_IDLE = 128  # idle connections kept for each address
_MAX_REDIRECTS = 5
MAX_NEW_KEYS = 256  # that replace the generated key of one call

# The codes of a call whose shard has no quorum. Such an attempt has stored nothing. After KEY_IN_LOST_SHARD, another
# idempotency key can select a shard that works.
KEY_IN_LOST_SHARD = "KEY_IN_LOST_SHARD"
LOST_SHARD = ("SHARD_LOST", KEY_IN_LOST_SHARD)

# The field that a successful response must have. A proxy's own page must never count as success.
_REQUIRED = {"Tasks/Run": "id", "Tasks/Submit": "id", "Tasks/SubmitBatch": "first", "Tasks/Send": "results", "Workflows/Rerun": "id", "Tasks/Result": "state"}
_CREATES_CALLS = frozenset(_REQUIRED) - {"Tasks/Result"}
READ = "Actors/Read"
LIVE = "Actors/Live"
_REQUIRED[READ] = "id"
# The waits that have no timeout of the user's. The callers of Tasks/Result handle a node's timeout themselves.
_POLLS = ("Generators/Items", "Workflows/Members", "Actors/Watch", LIVE)

_encode = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), check_circular=False).encode


def new_key() -> str:
    """Returns a UUIDv7. A node can tell that such a key is new without reading its stored keys."""
    random = os.urandom(10).hex()
    ms = f"{time.time_ns() // 1_000_000:012x}"
    return f"{ms[:8]}-{ms[8:]}-7{random[:3]}-{'89ab'[int(random[3], 16) & 3]}{random[4:7]}-{random[7:19]}"


def user() -> str:
    """Returns this user's name, which the network records as the owner of new objects."""
    try:
        return getpass.getuser()
    except (KeyError, OSError):  # no entry for this uid, as in a container
        return "anonymous"


class Endpoint:
    """One address, with its credentials and idle connections. Any thread may use it."""

    def __init__(self, url: str, headers: Mapping[str, str], context: ssl.SSLContext | None = None, max_idle: int = _MAX_IDLE) -> None:
        # A worker's token must never pass through a proxy.
        own_node = _worker.is_present() and _credentials.is_own_node(url)
        self.route, self.headers = Route(url, direct=own_node), headers
        self.context = (context or _credentials.trust(url)) if self.route.tls else None
        self._heads: dict[str, bytes] = {}
        self._idle: list[tuple[socket.socket, float]] = []
        self._max_idle, self._pid = max_idle, os.getpid()

    def head(self, path: str) -> bytes:
        heads = self._heads  # another thread can replace them
        if path not in heads:
            heads[path] = self.route.head(path, self.headers)
        return heads[path]

    def reread_secret(self) -> bool:
        """Reports whether there is a local secret now, and uses it. It never replaces a token."""
        if "Authorization" in self.headers and not _credentials.is_local(self.headers):
            return False
        if not _credentials.is_local(found := _credentials.header(self.route.url)):
            return False
        self.headers = {**self.headers, **found}
        self._heads = {}
        return True

    def connect(self, timeout: float) -> socket.socket:
        limit = min(timeout, _CONNECT_TIMEOUT)
        try:
            return self.route.connect(limit, self.context)
        except socket.timeout:
            raise socket.timeout(f"connecting timed out after {limit:.3g} s") from None

    def take(self) -> socket.socket | None:
        """Returns an idle connection, or None."""
        if self._pid != os.getpid():  # a forked child must not use its parent's connections
            self.close()
            self._pid = os.getpid()
        with contextlib.suppress(IndexError):
            while True:
                sock, since = self._idle.pop()
                if time.monotonic() - since < 0.1 or _is_open(sock):
                    return sock
                sock.close()
        return None

    def release(self, sock: socket.socket, reusable: bool) -> None:
        if reusable and len(self._idle) < self._max_idle:
            self._idle.append((sock, time.monotonic()))
        else:
            sock.close()

    def close(self) -> None:
        with contextlib.suppress(IndexError):
            while True:
                self._idle.pop()[0].close()


def _is_open(sock: socket.socket) -> bool:
    """Reports whether an idle connection is still open. Any data on it announces its end."""
    try:
        sock.setblocking(False)
        sock.recv(1)
    except OSError as error:
        return isinstance(error, (BlockingIOError, ssl.SSLWantReadError))
    return False


class Network:
    """A connection pool for the nodes of one network. `connect()` returns one."""

    def __init__(self, addresses: str | None = None, *, anonymous: bool = False) -> None:
        """`addresses` has the same form as for `connect()`. With `anonymous=True`, no token is sent."""
        self.addresses = _discovery.addresses(addresses)
        self._user, self._anonymous = user(), anonymous
        self._endpoints: dict[int, Endpoint] = {}
        self._preferred = 0  # index of the address to try first
        self._spread_classes: set[str] = set()  # the lanes of the actor classes that have refused a batch

    def ask(self, method: str, request: Mapping[str, Any], wait: float = 0.0, patience: float = RETRY_TIMEOUT, parent: str = "") -> dict[str, Any]:
        """Sends an API request that is safe to retry, such as `Objects/Get`, and returns the JSON response.

        For a method that blocks, such as `Tasks/Result`, set `wait` to the number of seconds that the node may take to
        respond. A failed request is retried for up to `patience` seconds. If a deployed function sends the request,
        `parent` is the ID of that function's call.
        """
        return Request(self, method, request, wait=wait, retry_for=patience, parent=parent).run()

    def close(self) -> None:
        """Closes the idle connections. A later request opens a new one."""
        for endpoint in list(self._endpoints.values()):
            endpoint.close()

    def _endpoint(self, index: int) -> Endpoint:
        if index not in self._endpoints:
            address = self.addresses[index]
            headers = {"Content-Type": "application/json", "Accept-Encoding": "identity", "Flow-User": self._user}
            self._endpoints[index] = Endpoint(address, headers if self._anonymous else {**headers, **_credentials.header(address)})
        return self._endpoints[index]


NEXT_TIMER = "Local/NextTimer"  # a method of testing.local: lets time pass until something happens


class Here(Network):
    """An in-process network, as used by elasticcode.testing."""

    edition = 1  # of the code that it runs

    def __init__(self) -> None:
        self.addresses, self._endpoints = [], {}

    def ask(self, method: str, request: Mapping[str, Any], wait: float = 0.0, patience: float = RETRY_TIMEOUT, parent: str = "") -> dict[str, Any]:
        raise NotImplementedError

    def call(self, request: Mapping[str, Any]) -> dict[str, Any]:
        """Runs a call or a workflow to its end, and returns what Tasks/Result would."""
        raise NotImplementedError

    def _tables(self, socket: str) -> Mapping[str, int]:
        """Returns the tables of Tasks/GetEdition."""
        return {}


class Request:
    """One request and its retry policy. run() drives it on the caller's thread, and _loop on the I/O thread.

    wait is how long the node may wait before it responds. Failures are retried for retry_for seconds, but every address
    is tried at least once. With a deadline, on the monotonic clock, the request ends by then, and limit is the
    timeout that the deadline came from. parent is the id of the call whose function sends the request. trace is lines
    for the request's head. silence shortens the time for which an attempt without a deadline may go unanswered.
    With skip, the request starts that many addresses after the preferred one, and its success changes no preference.
    """

    def __init__(
        self,
        network: Network,
        method: str,
        fields: Mapping[str, Any],
        *,
        wait: float = 0.0,
        silence: float = float("inf"),
        retry_for: float = RETRY_TIMEOUT,
        deadline: float | None = None,
        limit: float = 0.0,
        parent: str = "",
        trace: bytes = b"",
        skip: int | None = None,
    ) -> None:
        _worker.before_request()
        self.network, self.method, self.deadline, self._silence = network, method, deadline, silence
        self.uncertain = False  # an earlier attempt may have taken effect
        self._fields, self._wait, self._retry_for, self._parent, self._trace = fields, wait, retry_for, parent, trace
        self._body = _encode(fields).encode("utf-8", "surrogatepass")
        self._index, self._skips = (network._preferred + (skip or 0)) % len(network.addresses), skip is not None
        self.endpoint, self._path = network._endpoint(self._index), "/flow.v1." + method
        self.waits_for_room = False  # it is retried while its actor is full
        self.new_keys = 0  # how often the field id may still be replaced to avoid a lost shard
        self._failures = self._redirects = 0
        self._until, self._pause, self._retry_after = deadline, 0.01, 0.0
        self._error: FlowError | None = None  # the most informative failure so far
        self._from_node = False
        self._may_reread = not network._anonymous
        self._not_understood: FlowError | None = None  # once set, the attempt asks for the node's version instead
        self._budget = 0.0 if deadline is None else max(deadline - time.monotonic(), 2 * _MIN_TIMEOUT)  # the deadline may have passed
        self._limit = retry_for if deadline is None else limit

    def payload(self) -> bytes:
        parent = b"Flow-Parent: %s\r\n" % "".join(self._parent.split()).encode() if self._parent else b""
        prefer = b"Prefer: report-wait\r\n" if self.method == READ else b""
        return b"%s%s%s%sContent-Length: %d\r\n\r\n%s" % (self.endpoint.head(self._path), parent, prefer, self._trace, len(self._body), self._body)

    def timeout(self) -> float:
        """Returns the seconds for which the current attempt may be silent."""
        if self.deadline is None:
            return min(self._wait + _RESPONSE_TIMEOUT, self._silence)
        left = max(self.deadline - time.monotonic(), _MIN_TIMEOUT)
        if len(self.network.addresses) > 1 and len(self._body) <= _SMALL_BODY:
            return min(left, self._budget / 2)  # leaves time for another node
        return left

    def run(self) -> dict[str, Any]:
        """Sends the request on this thread, and returns the response."""
        paused = 0.0
        while True:
            outcome = self._attempt()
            if isinstance(outcome, dict):
                return outcome
            if paused >= FULL_WARNING_DELAY and isinstance(self._error, Full):
                warn_full(self._error)
            if outcome:
                paused += outcome
                with _worker.lent_cpu(blocks=True):
                    time.sleep(outcome)

    def _attempt(self) -> dict[str, Any] | float:
        endpoint, payload, response = self.endpoint, self.payload(), Response()
        sock = endpoint.take()
        reused, complete = sock is not None, False
        try:
            sock = sock or endpoint.connect(self.timeout())
            sent = self._write(sock, payload)
            while not response.feed(sock.recv(READ_SIZE)):
                if self.deadline is not None:
                    if time.monotonic() >= self.deadline:
                        raise socket.timeout("timed out")
                    sock.settimeout(self.timeout())
            complete = sent
        except OSError as error:
            return self.failed(error, connected=sock is not None, reused=reused)
        finally:
            if sock is not None:
                endpoint.release(sock, complete and response.reusable)
        return self.received(response)

    def _write(self, sock: socket.socket, payload: bytes) -> bool:
        """Reports whether all was written. A server that rejects a request early may still have sent a response."""
        try:
            for start in range(0, len(payload), 1 << 20):
                if sock.gettimeout() != (timeout := self.timeout()):
                    sock.settimeout(timeout)
                sock.sendall(payload[start : start + (1 << 20)])
        except (BrokenPipeError, ConnectionResetError):
            return False
        return True

    def failed(self, error: OSError, *, connected: bool, reused: bool = False) -> float:
        """Handles an attempt without a response. Returns the pause before the next attempt, or raises."""
        if self._not_understood is not None:
            raise self._not_understood
        self.uncertain |= connected
        if reused and not isinstance(error, socket.timeout):
            self.endpoint.close()  # the server may have closed idle connections, which is no failure of the node
            self._shorten_wait()
            return 0.0
        if connected and self.deadline is None and isinstance(error, socket.timeout):
            error = socket.timeout(f"timed out after {self.timeout():g} s")
        return self._retry(Unreachable(f"{self.endpoint.route.url}: {error or type(error).__name__}"))

    def received(self, response: Response) -> dict[str, Any] | float:
        """Handles a response. Returns its JSON or the pause before the next attempt, or raises."""
        status, url = response.status, self.endpoint.route.url
        try:
            answer = json.loads(response.body.decode())
        except ValueError:
            answer = None
        if self._not_understood is not None:
            too_old = _version_check.problem(str(answer.get("version", ""))) if isinstance(answer, dict) else ""
            raise Refused(too_old) if too_old else self._not_understood
        if status == 200 and isinstance(answer, dict) and (self.method not in _REQUIRED or answer.get(_REQUIRED[self.method])):
            if not self._skips:
                self.prefer_node()
            return answer
        if 300 <= status < 400:
            return self._redirect(status, response.headers.get("location", ""))
        if status == 401 and self._may_reread:  # the node may have started, or been upgraded, after this client
            self._may_reread = False
            if self.endpoint.reread_secret():
                return 0.0
        if status == 504 and self.method == READ:  # from the node or a proxy
            raise Timeout(f"{url}: the read timed out (limit {self._wait:g} s)")
        delay = response.headers.get("retry-after", "")
        retry_after = float(delay) if delay.isdecimal() else 0.0
        if isinstance(answer, dict) and answer.get("code") in _CODES:
            return self._node_error(answer, retry_after)
        message = f"{url}: unexpected response with status {status}: {' '.join(response.body[:200].decode('utf-8', 'replace').split())}"
        if status == 429:
            return self._retry(Full(message), retry_after)
        if 400 <= status < 500 and status != 408:
            raise (Denied if status in (401, 403, 407) else Refused)(message)
        self.uncertain = True
        return self._retry(Unreachable(message), retry_after)

    def prefer_node(self) -> None:
        """Makes later requests start with the node of this one's last attempt."""
        self.network._preferred = self._index

    def _node_error(self, answer: Mapping[str, Any], retry_after: float) -> float:
        error, creates = refusal(answer), self.method in _CREATES_CALLS
        if _version_check.is_not_understood(answer) and not self.method.startswith("Blobs/"):
            self._not_understood, self._path, self._body = error, "/flow.v1.Objects/GetNetwork", b"{}"
            self.endpoint = self.network._endpoint(self._index)
            return 0.0
        polls = self._wait and self.method in _POLLS
        if error._persistent:
            raise Unreachable(str(error))
        if error._code == KEY_IN_LOST_SHARD and self.new_keys and not self.uncertain:
            self._fields, self.new_keys = {**self._fields, "id": new_key()}, self.new_keys - 1
            self._body = _encode(self._fields).encode("utf-8", "surrogatepass")
            return 0.0
        if error._code in LOST_SHARD:
            return self._retry(_unreachable(str(error), error._code), error._retry_after, from_node=True)
        if answer["code"] == "unavailable" or (creates or polls) and answer["code"] in ("deadline_exceeded", "canceled"):
            self.uncertain = True
            if answer["code"] == "deadline_exceeded" and self._wait:  # the node needs longer, for example for a large result
                self._set_wait(max(self._wait, POLL_TIMEOUT))
            return self._retry(Unreachable(str(error)), error._retry_after, from_node=True)
        if error._actor_full and not (self.waits_for_room or self.uncertain):
            raise error
        if isinstance(error, Full) and (creates or retry_after or self.method == READ):
            return self._retry(error, error._retry_after or retry_after, from_node=True)
        raise error

    def _redirect(self, status: int, location: str) -> float:
        """Follows 307 and 308. The other redirects would turn the request into a GET, and often lead to a sign-in page."""
        old = self.endpoint
        target = urljoin(old.route.url + self._path, location)
        self._redirects += 1
        if status not in (307, 308) or self._redirects > _MAX_REDIRECTS or not target.startswith(("https://",) if old.route.tls else ("http://", "https://")):
            raise Refused(f"{old.route.url} redirects to {target} with status {status}; use the address of the API itself")
        new = Route(target)
        same_server = new.host == old.route.host and (new.port == old.route.port or new.tls and (old.route.port, new.port) == (80, 443))
        headers = {name: value for name, value in old.headers.items() if same_server or name != "Authorization"}
        self.endpoint, self._path = Endpoint(target, headers, old.context, max_idle=0), ""
        return 0.0

    def _retry(self, error: FlowError, retry_after: float = 0.0, from_node: bool = False) -> float:
        now, network = time.monotonic(), self.network
        if self._until is None:
            self._until = now + self._retry_for
        if from_node or not self._from_node:  # a node's own error explains more than that another node is down
            self._error, self._from_node = error, from_node
        self._retry_after = max(self._retry_after, retry_after)
        self._failures += 1
        was_preferred, self._index = self._index == network._preferred, (self._index + 1) % len(network.addresses)
        if was_preferred and not isinstance(error, Full) and error._code not in LOST_SHARD:  # other requests keep a node that works
            self.prefer_node()
        pause = 0.0
        if self._failures % len(network.addresses) == 0:
            pause = max(self._pause, self._retry_after)
            # An attempt just before the deadline would only time out, and leave the outcome unknown.
            if now + pause + min(self._budget / 4, 0.5) >= self._until:
                raise self.expired()
            self._pause, self._retry_after = min(2 * self._pause, 1.0), 0.0
        elif self.deadline is not None and now >= self.deadline:
            raise self.expired()
        self.endpoint, self._path, self._redirects = network._endpoint(self._index), "/flow.v1." + self.method, 0
        self._shorten_wait()
        return pause

    def _shorten_wait(self) -> None:
        """Makes a long poll short, so that it also succeeds behind a proxy that cuts off slow responses."""
        if self._wait > 1 and "timeout" in self._fields and self.method not in _CREATES_CALLS and self.method != READ:
            self._set_wait(1.0)

    def _set_wait(self, wait: float) -> None:
        self._wait, self._body = wait, _encode({**self._fields, "timeout": int(wait * 1000)}).encode("utf-8", "surrogatepass")

    def expired(self) -> FlowError:
        """Returns the error for a request whose time is up. Full means that it certainly had no effect."""
        error = self._error
        if not isinstance(error, Full) or self.uncertain:
            within = f" within {self._limit:g} s" if self._limit else ""
            error = Unreachable(f"no node completed the request{within}: {error or 'timed out'}")
            error.key = str(self._fields.get("id", "")) if self.method in ("Tasks/Run", "Tasks/Submit") else ""
        error._retry_after = self._retry_after
        return error


# The error codes of the Connect protocol. A JSON error without one of them is not from a node.
_CODES = (
    "canceled", "unknown", "invalid_argument", "deadline_exceeded", "not_found", "already_exists", "permission_denied", "resource_exhausted",
    "failed_precondition", "aborted", "out_of_range", "unimplemented", "internal", "unavailable", "data_loss", "unauthenticated",
)  # fmt: skip
_KINDS = {"GONE": Gone, "NOT_FOUND": NotFound, "EXHAUSTED": Full, "DEADLINE": Timeout, "DENIED": Denied, "INTERNAL": FlowError}
_IN_PYTHON = {  # flags that a node's hints name, and their Python equivalents
    "path": 'path="…"',
    "from": 'rerun("PATH")',
    "wait-for-room": "options(enqueue_timeout=…).enqueue(…)",
}
_FLAG = re.compile(rf"--({'|'.join(_IN_PYTHON)}) (?:\([^)]*API[^)]*\)|of flowcli, \w+ of the API)")


def refusal(answer: Mapping[str, Any]) -> FlowError:
    """Returns the exception for a node's error response."""
    info, message = {}, str(answer.get("message") or f"the node responded with {answer.get('code')}")
    for detail in answer.get("details") or ():
        info = detail.get("debug", {})
        if info.get("wrongArguments") and info.get("hint"):
            message = message.replace(f"; {info['hint']}", "")  # it explains how JSON becomes arguments, which Python callers never see
    message = _FLAG.sub(lambda flag: _IN_PYTHON[flag[1]], message)
    error = _KINDS.get(info.get("kind", ""), Refused)(message)
    error._kind, error._retry_after = info.get("kind", ""), int(info.get("retryAfter", 0)) / 1000
    error._actor_full, error._persistent = bool(info.get("actorFull")), bool(info.get("persistent"))
    error._code = _code_of(info)
    return error


def _code_of(info: Mapping[str, Any]) -> str:
    """Returns the code of an ErrorInfo. Nodes of 0.7.0 send none, so the one that this package needs comes from their wording."""
    return str(info.get("code") or ("SPREAD_CLASS" if "so its calls cannot form a batch" in info.get("reason", "") else ""))


_next_full_warning = 0.0


def warn_full(error: Full) -> None:
    """Logs why calls are being retried, unless it has done so recently. The I/O thread must not call it."""
    global _next_full_warning
    if (now := time.monotonic()) >= _next_full_warning:
        import logging  # slow to import

        _next_full_warning = now + _FULL_WARNING_INTERVAL
        with contextlib.suppress(Exception):  # a log handler must not fail the call
            logging.getLogger("elasticcode").warning("waiting for capacity: %s", error)


def _unreachable(message: str, code: str) -> Unreachable:
    error = Unreachable(message)
    error._code = code
    return error


def item_error(network: Network, info: Mapping[str, Any], *, of_shard: bool = False) -> FlowError:
    """Returns the exception for one item of Tasks/Send or Tasks/Wait. Unreachable and Full are temporary.

    of_shard says that the node has named the item's shard as the cause.
    """
    subject = " ".join(filter(None, (info.get("op"), info.get("subject"))))
    message = (subject + ": " if subject else "") + "; ".join(filter(None, (info.get("reason"), info.get("hint"))))
    if info.get("kind") in ("UNAVAILABLE", "NOT_LEADER", "DEADLINE"):
        if not of_shard:
            network._preferred = (network._preferred + 1) % len(network.addresses)  # this node may be cut off from the others
        return _unreachable(message, _code_of(info))
    return refusal({"message": message, "details": [{"debug": info}]})


_network: Network | None = None


def connect(addresses: str | None = None) -> Network:
    """Selects the network that this process uses. `addresses` is a comma-separated list of `HOST:PORT` addresses, or of
    URLs with an optional path prefix.

    Without `connect()`, the first call uses `FLOW_API` or a node on this machine.
    """
    made = Network(addresses)
    use(made)
    return made


def use(network: Network | None) -> Network | None:
    """Replaces the current network, and returns the previous one."""
    global _network
    before, _network = _network, network
    _edition.use(network.edition if isinstance(network, Here) else 0)
    return before


def current() -> Network:
    global _network
    if _network is None:
        found = Network()
        _network = _network or found  # another thread may have been faster
    return _network
