"""The plan of one run of a crash test: which faults happen where, and a log of what happened.

A point is named by its call and its position in that call. So removing one fault does not move the others.
"""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from hashlib import sha256
from typing import NamedTuple
from uuid import UUID

from ._points import Position

ALWAYS = ("crash", "reorder")
OPTIONAL = ("error", "timeout", "cancel")
# The positions that every attempt has. At the last one, it is too late to stop the attempt.
START, END, STORE = "at its start", "before its result was stored", "as its result was stored"
_MAX_LATENESS = 3
_MAX_OFFERED = 3  # visits of a position in one attempt, so that loops do not outweigh other code


class Point(NamedTuple):
    call: str  # the call's name
    position: str
    visit: int  # the number of earlier visits to the position in this attempt
    repeat: int  # the number of faults that earlier attempts had here


class Fault(NamedTuple):
    kind: str
    choice: int = 0  # which timer or (if negative) deadline expires, or how late a call is


class Offer(NamedTuple):
    """A fault that could have happened."""

    socket: str
    point: Point
    fault: Fault


class Entry(NamedTuple):
    """A line of the log."""

    name: str
    call: str  # with its arguments
    event: str
    position: Position | str = ""
    kind: str = ""  # of a fault
    subject: str = ""  # the socket that the fault affected


class Plan:
    """Injects the given faults. It also injects random ones, with the probabilities `rate` and `reorder_rate`."""

    def __init__(self, kinds: Collection[str], seed: int = 0, faults: Mapping[Point, Fault] | None = None, rate: float = 0.0, reorder_rate: float = 0.0) -> None:
        self.kinds, self.seed = kinds, seed
        self._faults, self._rate, self._reorder_rate = faults or {}, rate, reorder_rate
        self.offers: list[Offer] = []
        self.injected: dict[Point, Fault] = {}
        self.log: list[Entry] = []
        self.open_blocks = 0  # of `with testing.local()`
        self.reuses_instances = False  # an actor has run several methods
        self.reloads = False  # each method gets a new instance
        self.unstored: set[str] = set()  # the attributes that those instances did not get back
        self._counts: Counter[tuple[str, str]] = Counter()

    @contextlib.contextmanager
    def block(self) -> Iterator[None]:
        self.open_blocks += 1
        try:
            yield
        finally:
            self.open_blocks -= 1

    def name(self, parent: str, socket: str) -> str:
        """Returns a name for a new call, which does not depend on the seed or on unrelated calls."""
        return sha256(f"{parent}/{socket}/{self.count(parent, '/' + socket)}".encode()).hexdigest()[:32]

    def call_id(self, name: str) -> str:
        return str(UUID(self.random_hex(name), version=4))

    def random_hex(self, name: str) -> str:
        """Returns the next 16 pseudorandom bytes of a call."""
        return self._digest(name, self.count(name, "random"))[:16].hex()

    def choose(self, call: str, socket: str, position: str, visit: int, options: Sequence[Fault]) -> Fault | None:
        """Returns the fault that happens at a point, if any."""
        point = Point(call, position, visit, 0)
        while point in self.injected:
            point = point._replace(repeat=point.repeat + 1)
        options = [fault for fault in options if fault.kind in self.kinds]
        if visit < _MAX_OFFERED:
            self.offers += [Offer(socket, point, fault) for fault in options]
        fault = self._faults.get(point)
        if options and self._rate and self._random(point) < self._rate * len(options) / (1 + visit):
            fault = options[int(self._random(point, "kind") * len(options))]
        if fault is None or fault not in options:
            return None
        self.injected[point] = fault
        return fault

    def lateness(self, call: str, socket: str) -> int:
        """Returns how late a call is that has become ready. It runs when no call with a lower number is ready."""
        point = Point(call, "ready", self.count(call, "ready"), 0)
        self.offers.append(Offer(socket, point, Fault("reorder", 1)))
        fault = self._faults.get(point)
        if self._reorder_rate and self._random(point) < self._reorder_rate:
            fault = Fault("reorder", 1 + int(self._random(point, "lateness") * _MAX_LATENESS))
        if fault is None:
            return 0
        self.injected[point] = fault
        return fault.choice

    def count(self, call: str, what: str) -> int:
        """Counts an occurrence in a call, and returns the number of earlier ones."""
        self._counts[call, what] += 1
        return self._counts[call, what] - 1

    def _digest(self, *inputs: object) -> bytes:
        return sha256(repr((self.seed, *inputs)).encode()).digest()

    def _random(self, *inputs: object) -> float:
        return int.from_bytes(self._digest(*inputs)[:6], "big") / (1 << 48)


current: Plan | None = None  # of the running crash test


@contextlib.contextmanager
def following(plan: Plan) -> Iterator[None]:
    """Makes each `with testing.local()` that starts in the context follow a plan."""
    global current
    before, current = current, plan
    try:
        yield
    finally:
        current = before
