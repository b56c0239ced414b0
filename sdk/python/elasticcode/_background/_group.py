"""Calls that are sent under one key, with their outcomes and listeners."""

from __future__ import annotations

import contextlib
import threading
import weakref
from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any, Callable, Optional, Union

from .._transport._client import Network
from ..errors import FlowError

if TYPE_CHECKING:
    from asyncio import AbstractEventLoop, Future

ENDS = ("finished", "failed", "cancelled", "expired")

# A listener is notified once: with None when the awaited change has happened, or with the error that ended the wait.
# A function runs on the I/O thread and must not block. A future is resolved on its own loop.
Listener = Union[Callable[[Optional[FlowError]], object], "Future[FlowError | None]"]

# Groups share these, so nothing may be added to them.
EMPTY: dict[Any, Any] = {}
NO_DATA: list[str] = []


class Group:
    """One call, or a batch of calls with consecutive ids. A Result is a group and an index.

    The multiplexer's lock guards all changes.
    """

    # Until the group is accepted:
    request: Mapping[str, Any] = {}  # the fields that all its calls share
    lane = ""  # the name of its lane
    shard: str | None = None  # as in its Lane
    key = ""
    new_keys = 0  # how often a generated key may still be replaced to avoid a lost shard
    blocking = False  # its parent waits for it
    parent = ""  # id of the call whose function submitted it
    owner = ""  # the attempt that submitted it, in a worker
    size = 0  # bytes
    queued = 0.0  # when, on the monotonic clock
    sealed = False  # no call may be added, because the key stands for exactly this content
    uncertain = False  # it may have been accepted, so it must never be sent under other keys
    solo = False  # it needs a request of its own
    uploading = False  # its blobs are not stored yet, so it and the rest of its lane must wait
    forked = False  # a child process may send it too
    sending = False  # it is in a request that has no response yet
    timeout = 0.0  # seconds, if a caller waits until it is durable and reports its error
    abandoned = False  # that caller no longer waits, so it must not be sent again

    # Afterwards:
    count = 1  # set when the group is sealed
    error: FlowError | None = None  # why it was not accepted
    waiting = False  # a wait for its outcomes is open or planned
    large = False  # only Tasks/Result returns its result
    failing_since: float | None = None  # when waiting for it began to fail

    following: weakref.ref[Group] | None = None  # the next group that its thread submitted
    mux: object = None  # the multiplexer that serves it; another one after a fork

    # Most groups never need these. Creating them for every call with a key would double the work of the garbage collector.
    data: list[str] = NO_DATA  # the arguments of each call, until the group is durable
    parts: dict[int, Group] = EMPTY  # calls that have moved to a group of their own
    on_accepted: dict[int, list[Listener]] = EMPTY
    on_ended: dict[int, list[Listener]] = EMPTY

    def __init__(self, network: Network | None, first: str = "") -> None:
        self.network = network
        self.first = first  # id of the first call, once the group is durable
        self.outcomes: dict[int, Mapping[str, Any]] = {}

    def locate(self, index: int) -> tuple[Group, int]:
        """Returns the group that holds a call now, and the call's index in it."""
        return (self.parts[index], 0) if index in self.parts else (self, index)

    def id(self, index: int) -> str:
        return f"{self.first[:-4]}{int(self.first[-4:], 16) + index:04x}" if index and self.first else self.first

    def seal(self) -> None:
        if not self.sealed:
            self.count, self.sealed = len(self.data) or 1, True

    def detach(self, index: int) -> Group:
        """Moves a call and its listeners to a new group."""
        part = Group(self.network, self.id(index))
        part.mux, part.sealed = self.mux, True
        if index in self.on_accepted:
            part.on_accepted = {0: self.on_accepted.pop(index)}
        if index in self.on_ended:
            part.on_ended = {0: self.on_ended.pop(index)}
        self.parts = self.parts or {}
        self.parts[index] = part
        return part

    def settle(self, index: int, call: Mapping[str, Any]) -> Iterable[Listener]:
        """Stores a call's outcome, and returns the listeners to notify."""
        self.outcomes.setdefault(index, call)
        return self.on_ended.pop(index, ())


def take_all(listeners: dict[int, list[Listener]]) -> list[Listener]:
    taken = [listener for some in listeners.values() for listener in some]
    listeners.clear()
    return taken


def notify(listeners: Iterable[Listener], error: FlowError | None = None) -> None:
    """Notifies listeners, and wakes each event loop once. The caller must not hold the lock."""
    futures: dict[AbstractEventLoop, list[Future[FlowError | None]]] = {}
    for listener in listeners:
        if callable(listener):
            listener(error)
        else:
            futures.setdefault(listener.get_loop(), []).append(listener)
    for loop, some in futures.items():
        with contextlib.suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(_resolve, some, error)


class Burst(threading.local):
    """An iteration of this thread's event loop in which several coroutines resume with their results.

    They usually submit their next calls. Waking the I/O thread for the first call would send it alone, and the others
    would have to wait for its response.
    """

    loop: AbstractEventLoop | None = None  # set during a burst
    wake: Callable[[], None] | None = None  # is called at the end

    def close(self) -> None:
        wake, self.wake, self.loop = self.wake, None, None
        if wake is not None:
            wake()


burst = Burst()


def _resolve(futures: list[Future[FlowError | None]], error: FlowError | None) -> None:
    for future in futures:
        if not future.done():
            future.set_result(error)
    if len(futures) > 1:
        loop = futures[0].get_loop()
        loop.call_soon(burst.close)
        burst.loop = loop
