"""Calls that were sent together, and whoever waits for them.

What a process submits while a request is under way goes in one batch with the next: one durable unit, whose results are
asked for together. So a process sends thousands of calls a second with one thread and a few connections.
"""

from __future__ import annotations

import atexit
import base64
import collections
import os
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from . import _wire, result
from .errors import FlowError, Timeout
from .result import Result

MAX_CALLS = 4096  # of one batch, as docs/reference/api.md says
MAX_BYTES = 512 << 10  # of their arguments together: the node takes 768 KiB in its own writing
LAST_WORD = 5.0  # seconds for which a process that ends waits until what it sent is durable
REFUSALS = 10  # the last ones, of which it is told then if it has not asked


class Pending:
    """Calls on their way that a program submitted together: the request as the API takes it, with the data of each in its place."""

    __slots__ = ("alone", "data", "network", "parent", "request", "results", "shared", "size")

    def __init__(self, network: _wire.Network, request: dict[str, Any], data: list[str], results: list[Result[Any]], parent: str) -> None:
        self.network, self.request, self.data, self.results, self.parent = network, request, data, results, parent
        self.size = sum(map(len, data))
        # A workflow, a call with a key of its own, and one with arguments of both kinds go in no batch.
        self.alone = "workflow" in request or "key" in request or "positional" in request
        self.shared = (
            network,
            request.get("socket"),
            request.get("priority"),
            request.get("tracking"),
            request.get("traceparent"),
            parent,
        )  # what all calls of a batch have in common


class Batch:
    """Calls with consecutive ids."""

    def __init__(self, network: _wire.Network, first: str, results: list[Result[Any]]) -> None:
        self.network, self.first, self.results = network, first, results
        self._known = bytearray((len(results) + 7) // 8)
        self._asks = False  # some thread, for all who wait
        self._told = threading.Condition()

    def fetch(self, sent: Result[Any], wait: float) -> None:
        """Waits until some more have ended, or this one, for so many seconds at most. One thread asks, for all who wait."""
        with self._told:
            # Whoever asks may go on at once, for its own call: others must not wait for that when theirs has ended.
            self._told.wait_for(lambda: not self._asks or not sent._open(self), max(wait, 0.0))
            if self._asks or not sent._open(self):
                return
            self._asks = True
        try:
            request = {"first": self.first, "count": len(self.results), "timeout": max(1, int(wait * 1000)), "known": base64.b64encode(self._known).decode(), "brief": True}
            for call in self.network.ask("Tasks/Results", request, wait).get("calls", ()):
                i = int(call["id"][-4:], 16) - int(self.first[-4:], 16)
                self._known[i // 8] |= 1 << i % 8
                self.results[i]._ended(call)
        finally:
            with self._told:
                self._asks = False
                self._told.notify_all()


class Sender:
    """The thread that sends what this process submits."""

    def __init__(self) -> None:
        self._queue: collections.deque[Pending] = collections.deque()
        self._more = threading.Condition()
        self._thread: threading.Thread | None = None
        self._submitted = self._sent = 0  # calls
        self._refusals: collections.deque[tuple[FlowError, int]] = collections.deque(maxlen=REFUSALS)  # and of how many calls
        self._waiters = ThreadPoolExecutor(32, "elasticcode-wait")

    def put(self, *some: Pending) -> None:
        with self._more:
            self._queue.extend(some)
            self._submitted += sum(len(pending.results) for pending in some)
            if self._thread is None:
                self._thread = threading.Thread(target=self._run, name="elasticcode-send", daemon=True)
                self._thread.start()
            self._more.notify_all()

    def watch(self, sent: Result[Any]) -> None:
        """Tells a result's callbacks of its end, though no thread waits for it."""
        self._waiters.submit(self._watch, sent)

    def _watch(self, sent: Result[Any]) -> None:
        try:
            sent.exception(1.0)
        except Timeout:
            self.watch(sent)  # others take their turn meanwhile
        except FlowError as error:  # its end cannot be learnt, and its callbacks must not wait for ever
            sent._refused(error)
        except RuntimeError:
            pass  # the interpreter is going down

    def _run(self) -> None:
        sent_now = 0
        while True:
            with self._more:
                self._sent += sent_now
                self._more.notify_all()
                while not self._queue:
                    self._more.wait()
                together = self._next()
            sent_now = sum(len(pending.results) for pending in together)
            try:
                _send(together)
            except Exception as error:  # whatever it is, somebody waits for it
                failed = error if isinstance(error, FlowError) else FlowError(f"send a call: {error}")
                self._refusals.append((failed, sent_now))
                for pending in together:
                    for sent in pending.results:
                        sent._refused(failed)

    def _next(self) -> list[Pending]:
        """Takes what can go together from the front: order is kept."""
        first = self._queue.popleft()
        together, calls, size = [first], len(first.results), first.size
        while self._queue and not first.alone:
            following = self._queue[0]
            calls, size = calls + len(following.results), size + following.size
            if following.alone or calls > MAX_CALLS or size > MAX_BYTES or following.shared != first.shared:
                break
            together.append(self._queue.popleft())
        return together

    def drain(self) -> None:
        """Waits until all that was submitted so far is durable, and names what is not. Others may go on submitting."""
        until = time.monotonic() + LAST_WORD
        with self._more:
            submitted = self._submitted
            while self._sent < submitted and time.monotonic() < until:
                self._more.wait(0.1)
            if self._sent < submitted:
                print(f"elasticcode: {submitted - self._sent} requests were not sent when this process ended", file=sys.stderr)
            while self._refusals:
                error, calls = self._refusals.popleft()
                if not error._heard:
                    print(f"elasticcode: {'a call was' if calls == 1 else f'{calls} calls were'} not accepted: {error}", file=sys.stderr)


def _send(together: list[Pending]) -> None:
    first = together[0]
    request = {name: value for name, value in first.request.items() if name != "key"}
    request["id"] = first.request.get("key") or _wire.new_key()
    results = [sent for pending in together for sent in pending.results]
    if len(results) == 1:
        if first.data:
            request["data"] = first.data[0]
        answer = first.network.ask("Tasks/Submit", request, parent=first.parent)
        results[0]._accepted(answer["id"], None)
        return
    request["data"] = [data for pending in together for data in pending.data]
    answer = first.network.ask("Tasks/SubmitBatch", request, parent=first.parent)
    batch = Batch(first.network, answer["first"], results)
    before, start = batch.first[:-4], int(batch.first[-4:], 16)
    for i, sent in enumerate(results, start):
        sent._accepted(f"{before}{i:04x}", batch)


_sender = Sender()


def sender() -> Sender:
    return _sender


def send(request: dict[str, Any]) -> Result[Any]:
    """Sends a call or a workflow, with the next batch."""
    data = request.pop("data", None)
    return send_all(request, [] if data is None else [data])[0]


def send_all(request: dict[str, Any], data: list[str]) -> list[Result[Any]]:
    """Sends calls that differ in their data alone."""
    network = _wire.current()
    run = os.environ.get("FLOW_TRACKING")  # of the call that runs in this process: what it sends belongs to the same run
    parent = ""
    if run and "tracking" not in request:
        request["tracking"], parent = run, os.environ.get("FLOW_CALL", "")
    trace = _traceparent()
    if trace:
        request["traceparent"] = trace
    results: list[Result[Any]] = [Result(network=network) for _ in range(max(len(data), 1))]
    if isinstance(network, _wire.Here):
        for i, sent in enumerate(results):
            call = network.call({**request, "data": data[i]} if data else request)
            sent._accepted(call["id"], None)
            sent._ended(call)
        return results
    some, begin, size = [], 0, 0
    for i, text in enumerate(data):
        size += len(text)
        if i > begin and (size > MAX_BYTES or i - begin == MAX_CALLS):
            some.append(Pending(network, request, data[begin:i], results[begin:i], parent))
            begin, size = i, len(text)
    _sender.put(*some, Pending(network, request, data[begin:], results[begin:], parent))
    return results


def _traceparent() -> str:
    """The trace that this program is in: OpenTelemetry's, if the program has loaded that, else that of the call which runs here."""
    propagate = sys.modules.get("opentelemetry.propagate")
    if propagate is not None:
        carrier: dict[str, str] = {}
        propagate.inject(carrier)
        if "traceparent" in carrier:
            return carrier["traceparent"]
    return os.environ.get("TRACEPARENT", "")


def _after_fork() -> None:
    global _sender
    result._settling = threading.Lock()
    _sender = Sender()  # threads and locks stay behind in the parent; so does what it had not sent, which is its own


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
atexit.register(lambda: _sender.drain())
