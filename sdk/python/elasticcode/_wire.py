"""Requests to the network: JSON over HTTP/1.1, to any node, sent again under the same key when one does not answer."""

from __future__ import annotations

import contextlib
import getpass
import http.client
import json
import os
import secrets
import sys
import threading
import time
from collections.abc import Mapping
from typing import Any
from urllib.parse import urlsplit

from . import _credentials, _find
from .errors import Denied, FlowError, Full, Gone, NotFound, Refused, Timeout, Unreachable

PATIENCE = 30.0  # seconds for which nodes are tried one after the other
TURN = 20.0  # seconds that a node waits for a call's end before it answers how it stands: a dead one is noticed soon after
_SPARE = 10.0  # seconds that an answer may take beyond that


def new_key() -> str:
    """A UUIDv7. The network finds what is as new as that without a look at what it remembers."""
    ms, chance = time.time_ns() // 1_000_000, secrets.randbits(74)
    n = ms << 80 | 7 << 76 | (chance >> 62) << 64 | 2 << 62 | chance & (1 << 62) - 1
    h = f"{n:032x}"
    return f"{h[:8]}-{h[8:12]}-{h[12:16]}-{h[16:20]}-{h[20:]}"


def lent_cpu(blocks: bool = False) -> contextlib.AbstractContextManager[None]:
    """Around a wait for another call: a function that runs in the network lends its CPU meanwhile, maybe to that call.

    One that blocks its thread keeps waiting what else runs in the same event loop, too.
    """
    lending = sys.modules.get("flow_runner.lending")  # a worker has it, and no other program
    lent: contextlib.AbstractContextManager[None] = lending.LENT if lending else contextlib.nullcontext()
    return getattr(lending, "BLOCKS", lent) if blocks else lent


def user() -> str:
    """This user's name, which the network writes beside what is made."""
    try:
        return getpass.getuser()
    except (KeyError, OSError):  # no entry for this uid, as in a container
        return "anonymous"


class Network:
    """The nodes of one network, and connections to them that are used again."""

    def __init__(self, addresses: str | None = None, *, anonymous: bool = False) -> None:
        """With anonymous, the nodes are shown no token: they know this user by the machine, or not at all."""
        self.addresses = _find.addresses(addresses)
        self._user = user()
        self._headers: dict[str, dict[str, str]] = {address: {} for address in self.addresses if anonymous}  # that say who asks, by address
        self._lock = threading.Lock()
        self._idle: list[tuple[str, http.client.HTTPConnection]] = []
        self._first = 0  # which address answered last
        self._pid = os.getpid()

    def ask(self, method: str, request: Mapping[str, Any], wait: float = 0.0, patience: float = PATIENCE, parent: str = "") -> dict[str, Any]:
        """Sends a request that may be sent again, and gives the answer. wait is how long the node may take by itself; parent the call whose function asks."""
        body = json.dumps(request, ensure_ascii=False).encode("utf-8", "surrogatepass")
        until, pause, failed = time.monotonic() + patience, 0.01, ""
        while True:
            said = ""  # what a node says tells more than that another is down
            for turn in range(len(self.addresses)):
                at = (self._first + turn) % len(self.addresses)
                try:
                    status, answer = self._exchange(self.addresses[at], method, body, wait + _SPARE, parent)
                except (OSError, http.client.HTTPException) as error:
                    failed = f"{self.addresses[at]}: {error or type(error).__name__}"
                    continue
                self._first = at
                if status == 200:
                    return answer
                if answer.get("code") != "unavailable":
                    raise refusal(answer, status)
                said = str(answer.get("message", ""))
            if time.monotonic() + pause > until:
                raise Unreachable(f"no node could do it for {patience:.0f} s: {said}" if said else f"no node answers for {patience:.0f} s: {failed}; see whether one runs there")
            time.sleep(pause)
            pause = min(2 * pause, 1.0)

    def close(self) -> None:
        """Closes the connections that are not in use. A later request opens another."""
        with self._lock:
            idle, self._idle = self._idle, []
        for _, connection in idle:
            connection.close()

    def _exchange(self, address: str, method: str, body: bytes, timeout: float, parent: str) -> tuple[int, dict[str, Any]]:
        connection, used = self._take(address, timeout)
        while True:
            try:
                headers = {"Content-Type": "application/json", "Flow-User": self._user, **self._shown(address)}
                if parent:
                    headers["Flow-Parent"] = parent
                connection.request("POST", "/flow.v1." + method, body, headers)
                response = connection.getresponse()
                data = response.read()
                break
            except (OSError, http.client.HTTPException):
                connection.close()
                if not used:
                    raise
                # The node had closed an idle connection: that tells nothing of the node.
                connection, used = self._connect(address, timeout), False
        if response.will_close:
            connection.close()
        else:
            with self._lock:
                self._idle.append((address, connection))
        try:
            answer = json.loads(data) if data else {}
        except ValueError:
            answer = {"message": data[:200].decode("utf-8", "replace")}
        return response.status, answer if isinstance(answer, dict) else {}

    def _take(self, address: str, timeout: float) -> tuple[http.client.HTTPConnection, bool]:
        with self._lock:
            if self._pid != os.getpid():  # a forked child must not share its parent's connections
                self._pid, self._idle = os.getpid(), []
            for i in range(len(self._idle) - 1, -1, -1):
                if self._idle[i][0] == address:
                    connection = self._idle.pop(i)[1]
                    if connection.sock is not None:
                        connection.sock.settimeout(timeout)
                    return connection, True
        return self._connect(address, timeout), False

    def _connect(self, address: str, timeout: float) -> http.client.HTTPConnection:
        url = urlsplit(address)
        if url.scheme == "https":
            return http.client.HTTPSConnection(url.hostname or "", url.port, timeout=timeout, context=_credentials.trust(address))
        return http.client.HTTPConnection(url.hostname or "", url.port, timeout=timeout)

    def _shown(self, address: str) -> dict[str, str]:
        if address not in self._headers:
            self._headers[address] = _credentials.header(address)
        return self._headers[address]


class Here(Network):
    """A network that is this process: elasticcode.testing has one."""

    def __init__(self) -> None:
        self.addresses = []

    def ask(self, method: str, request: Mapping[str, Any], wait: float = 0.0, patience: float = PATIENCE, parent: str = "") -> dict[str, Any]:
        raise Refused(
            "testing.local runs calls to their end and keeps nothing of them, so it cannot wait for an event, show a tree, steer or rerun: events=… answers events, and testing.node can do the rest"
        )

    def call(self, request: Mapping[str, Any]) -> dict[str, Any]:
        """Runs a call or a workflow to its end, and tells of it as Tasks/Result does."""
        raise NotImplementedError


_KINDS = {"GONE": Gone, "NOT_FOUND": NotFound, "EXHAUSTED": Full, "DEADLINE": Timeout, "DENIED": Denied, "INTERNAL": FlowError}
_IN_PYTHON = {"--path of flowcli, path of the API": 'path="…"', "--from of flowcli, from of the API": 'rerun("PATH")'}  # of hints


def refusal(answer: Mapping[str, Any], status: int = 0) -> FlowError:
    """The exception for an answer that is an error."""
    kind, message = "", str(answer.get("message") or f"the node answered with status {status}")
    for detail in answer.get("details") or ():
        told = detail.get("debug", {})
        kind = told.get("kind", "")
        if str(told.get("reason", "")).startswith("wrong arguments") and told.get("hint"):
            message = message.replace(f"; {told['hint']}", "")  # how JSON becomes arguments: here they are written as in any call
    for theirs, ours in _IN_PYTHON.items():
        message = message.replace(theirs, ours)
    return _KINDS.get(kind, Refused)(message)


_network: Network | None = None
_connecting = threading.Lock()


def connect(addresses: str | None = None) -> Network:
    """Says which network this process uses: "HOST:PORT,HOST:PORT". Without it, FLOW_API or a node on this machine is found at the first call."""
    made = Network(addresses)
    use(made)
    return made


def use(network: Network | None) -> Network | None:
    """Puts another network in the place of the present one, which it gives back."""
    global _network
    with _connecting:
        before, _network = _network, network
    return before


def current() -> Network:
    global _network
    with _connecting:
        if _network is None:
            _network = Network()
        return _network
