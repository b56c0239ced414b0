"""The multiplexer: one I/O thread that sends calls and waits for results on behalf of all threads and event loops.

Each process has its own. It starts its threads at first use, and a forked child gets a new one.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import queue
import threading
import time
from collections.abc import Mapping
from functools import partial
from typing import Any, Callable

from .. import _worker
from .._transport import _client
from .._transport._client import Network, Request
from ..errors import FlowError, Full, Refused
from . import _outbox, _process
from ._failures import Failures, log
from ._group import Group, Listener, burst, notify
from ._loop import Exchange, Limit, Loop, Outcome, start_thread
from ._outbox import Lane, Outbox
from ._prefetch import Prefetcher
from ._waits import Waits

_MAX_EXCHANGES = 128  # connections that exchange() uses at a time
_CANCEL_INTERVAL = 1.0  # seconds after which a waiting thread of a pooled worker can receive its cancellation
_KEEPER_INTERVAL = 0.02  # seconds between the keeper's checks, and so the most by which it delays an exit
_EXIT_NOTICE = 2.0  # seconds of waiting at exit before that is logged
_LEND_AFTER = 0.1  # seconds that a worker waits for a call to become durable before it lends its CPU


class Signal:
    """A listener that a thread can block on."""

    def __init__(self) -> None:
        self.error: FlowError | None = None
        self.lock = threading.Lock()
        self.lock.acquire()

    def __call__(self, error: FlowError | None) -> None:
        self.error = error
        self.lock.release()


class Mux:
    def __init__(self) -> None:
        self.lock = threading.RLock()  # reentrant, since signal handlers and finalizers may submit calls
        self.failures = Failures(self.call_back)
        self.waits = Waits(self.lock)
        self.outbox = Outbox(self, self.lock, self.failures, self.waits.add)
        self.prefetcher = Prefetcher(self.waits)
        self.threadless = False  # the I/O thread could not start, so waiting threads run the loop
        self._loop: Loop | None = None
        self._driver = threading.Lock()
        self._exchanges = Limit(_MAX_EXCHANGES)
        self._method_exchanges = Limit(_MAX_EXCHANGES)  # separate, because the others may be waiting for those methods
        self._io_thread = 0
        self._joins = True  # the process joins its threads at exit
        self._keeping = False  # the keeper thread runs
        self._submitted = False  # since the keeper's last check; it then stays, because starting a thread is slow
        self._pipelines = False  # submit() may queue a call without further checks
        self._callbacks: queue.SimpleQueue[Callable[[], object]] | None = None
        self._unfinished = 0  # callbacks that are queued or running

    # The I/O thread

    def _started(self) -> Loop:
        if self._loop is None:
            with self.lock:
                if self._loop is None:
                    self._loop = Loop()
                    self.threadless = not start_thread("io", self._run)
        return self._loop

    def _run(self) -> None:
        self._io_thread = threading.get_ident()
        while not self._started().closed:
            self._turn(0.1 if self.failures.repeats else 60.0)

    def _turn(self, timeout: float) -> None:
        loop = self._started()
        try:
            self.outbox.send(loop)
            self.waits.send(loop)
            self.failures.log()
            loop.turn(timeout)
        except Exception as error:  # every waiter depends on this thread
            if not loop.closed:
                self.call_back(partial(log, logging.ERROR, "unexpected error in the I/O thread", exc_info=error))
                time.sleep(0.1)

    def drive(self, timeout: float) -> None:
        """Runs one turn of the loop on this thread. Only for a threadless multiplexer."""
        if self._driver.acquire(timeout=timeout):
            try:
                self._turn(timeout)
            finally:
                self._driver.release()

    def block(self, signal: Signal, timeout: float | None) -> bool:
        """Waits for a signal, and reports whether it came in time."""
        if timeout in (None, float("inf")) and threading.get_ident() == self._io_thread:
            raise Refused("cannot wait for a result inside a finalizer (__del__), because that would deadlock the client; use enqueue() to send the call without waiting")
        burst.close()
        if not self.threadless and not _worker.is_pooled():
            return signal.lock.acquire(timeout=-1 if timeout is None else min(max(timeout, 0), threading.TIMEOUT_MAX))
        until = time.monotonic() + (float("inf") if timeout is None else timeout)
        if not self.threadless:
            while not signal.lock.acquire(timeout=min(max(until - time.monotonic(), 0), _CANCEL_INTERVAL)):
                if time.monotonic() >= until:
                    return False
            return True
        while signal.lock.locked() and time.monotonic() < until:
            self.drive(0.01)
        return not signal.lock.locked()

    def future(self) -> asyncio.Future[Any]:
        """Returns a future of the running event loop, for use as a listener."""
        loop = asyncio.get_running_loop()
        future: asyncio.Future[Any] = loop.create_future()
        self._started()
        if self.threadless:

            def poll() -> None:
                if not future.done():
                    self.drive(0)
                    loop.call_later(0.005, poll)

            loop.call_soon(poll)
        return future

    async def exchange(self, request: Request) -> dict[str, Any]:
        """Sends a request from the I/O thread, and returns the response. A cancellation closes its connection."""
        future, loop = self.future(), self._started()

        def done(outcome: Outcome) -> None:
            with contextlib.suppress(RuntimeError):  # the event loop is closed
                future.get_loop().call_soon_threadsafe(lambda: None if future.done() else future.set_result(outcome))

        exchange = Exchange(loop, request, done, self._exchanges if _worker.scope.get() is None else self._method_exchanges)
        loop.call_soon(exchange.start)
        try:
            outcome: Outcome = await future
        except BaseException:
            loop.call_soon(exchange.cancel)
            raise
        if isinstance(outcome, FlowError):
            raise outcome
        return outcome

    def call_back(self, callback: Callable[[], object]) -> None:
        """Runs a user's callback on the callback thread, where it cannot stall the I/O thread."""
        with self.lock:
            if self._callbacks is None:
                callbacks: queue.SimpleQueue[Callable[[], object]] = queue.SimpleQueue()
                if start_thread("callbacks", lambda: self._serve(callbacks)):
                    self._callbacks = callbacks
            if self._callbacks is not None:
                self._unfinished += 1
                self._callbacks.put(callback)
                self._keeping = self._keeping or start_thread("keeper", self._keep, daemon=False)
                return
        _guarded(callback)

    def _serve(self, callbacks: queue.SimpleQueue[Callable[[], object]]) -> None:
        while True:
            _guarded(callbacks.get())
            with self.lock:
                self._unfinished -= 1

    # Sending

    def submit(self, network: Network, request: Mapping[str, Any], data: str | None, size: int, parent: str, owner: str, *, force: bool = False) -> tuple[Group, int] | None:
        """Queues a call, and returns its group and index.

        It returns None if this process might end before the call is sent, unless force is set.
        """
        if owner:
            _worker.check_request()
        while True:
            with self.lock:
                if not (self._pipelines or self._may_pipeline() or force):
                    return None
                if self.outbox.has_space(size) or threading.get_ident() == self._io_thread:
                    group, index = self.outbox.add(network, request, data, size, parent, owner)
                    self._submitted = True
                    break
                if asyncio._get_running_loop() is not None:
                    raise Full(
                        f"too many unsent calls (limit {_outbox.MAX_CALLS} calls or {_outbox.MAX_BYTES >> 20} MiB); await some results first, or use aenqueue(), which waits until its call is stored"
                    )
                signal = Signal()
                self.outbox.on_progress.append(signal)
            self._block_lending(signal, None)
        if not index:  # the I/O thread knows of an open batch already
            if burst.loop is not None and burst.loop is asyncio._get_running_loop() and not force:
                burst.wake = self._started().wake  # if a coroutine blocks the loop, the keeper wakes the I/O thread
            else:
                self._started().wake()
        return group, index

    def uploaded(self, group: Group, outcome: tuple[Mapping[str, Any], str | None] | FlowError) -> None:
        """Runs Outbox.uploaded on the I/O thread."""
        self._started().call_soon(lambda: self.outbox.uploaded(group, outcome))

    def _may_pipeline(self) -> bool:
        """Reports whether a queued call will be sent before the process ends, and starts the keeper for that."""
        _worker.flush_before_results(_flush_attempt)
        main, thread = threading.main_thread(), threading.current_thread()
        ending = not main.is_alive()
        if ending and (thread is main or thread.daemon):  # Python may have joined its threads already
            return False
        self._joins = self._joins and _process.joins_threads_at_exit()  # a spawned child becomes daemonic after its imports
        if not self._joins and asyncio._get_running_loop() is None:
            return False
        self._started()
        self._keeping = self._keeping or not self.threadless and start_thread("keeper", self._keep, daemon=False)
        self._pipelines = self._keeping and self._joins and not ending
        return self._keeping

    def _keep(self) -> None:
        """Runs on a non-daemon thread while calls are unsent or callbacks are unfinished, so that the process cannot exit early."""
        notice = None
        while not self._started().closed:
            time.sleep(_KEEPER_INTERVAL)
            ending = not threading.main_thread().is_alive()
            with self.lock:
                self._pipelines &= not ending
                busy, self._submitted = self._submitted or self.failures.repeats, False
                if not self.outbox.lanes and not self._unfinished and (ending or not busy):
                    self._keeping = self._pipelines = False
                    break
            self._started().wake()  # in case KeyboardInterrupt ended a submit() before its wake-up
            notice = notice or (time.monotonic() + _EXIT_NOTICE if ending else None)
            if notice and time.monotonic() >= notice and self.outbox.lanes:
                notice = float("inf")
                log(logging.WARNING, "waiting for %d submitted calls to become durable before the process exits", self.outbox.calls)
        self.failures.log(everything=True)

    def enqueue(self, network: Network, request: Mapping[str, Any], data: str | None, size: int, parent: str, owner: str, timeout: float, *, blocking: bool = False) -> Group:
        """Queues a call with a key of its own. The caller must wait while time_left() is positive, and then call finish().

        The outbox's limits do not apply, because the number of waiting callers limits these calls.
        """
        with self.lock:
            group, _ = self.outbox.add(network, {**request, "key": request.get("key")}, data, size, parent, owner)  # this keeps it out of batches
            group.timeout, group.blocking = max(timeout, 0.001), blocking
        self._started().wake()
        return group

    def time_left(self, group: Group) -> float:
        """Returns how many seconds to wait for a group from enqueue(). It is not positive once the group has completed."""
        with self.lock:
            return self.outbox.time_left(group)

    def finish(self, group: Group) -> FlowError | None:
        """Ends the wait for a group from enqueue(). Unless the group is durable, it is abandoned and has an error."""
        with self.lock:
            if group.first or group.error is not None:
                return group.error
            error = self.outbox.abandon(group)
        self._started().wake()
        return error

    def unsent(self, *sources: int | str) -> list[tuple[Lane, Group, int]]:
        """Returns calls whose acceptance implies that of all calls from the given threads or owners, or from anyone."""
        if not self.outbox.lanes:
            return []
        with self.lock:
            return [(lane, group, max(len(group.data) - 1, 0)) for lane, group in self.outbox.newest(*sources or [None])]

    def set_aside(self, *owners: str, until: float) -> list[Group]:
        """Returns the groups that unsent() no longer covers, if they were queued by a time. They are of the given owners, or of anyone."""
        with self.lock:
            return [group for group in self.outbox.set_aside() if group.queued <= until and (not owners or group.owner in owners)]

    def has_parked(self, network: Network, socket: str) -> bool:
        if not self.outbox.lanes:
            return False
        with self.lock:
            return self.outbox.has_parked(network, socket)

    def wait_unless_parked(self, group: Group, index: int, timeout: float | None = None) -> bool:
        """Is like wait_accepted(), but also ends when the call is parked."""
        deadline = None if timeout is None else time.monotonic() + timeout
        while True:
            with self.lock:
                group, index = group.locate(index)
                if group.first or group.error is not None or group.shard:
                    return True
                signal = Signal()
                self.outbox.on_progress.append(signal)
            self._started().wake()  # submit() may have deferred that
            if not self._block_lending(signal, None if deadline is None else max(deadline - time.monotonic(), 0.0)):
                return False

    def wait_accepted(self, group: Group, index: int, timeout: float | None = None) -> bool:
        """Waits until a call is durable or rejected, and reports whether that happened in time."""
        signal = Signal()
        if not self.listen(group, index, signal, ended=False):
            return True
        try:
            return self._block_lending(signal, timeout)
        finally:
            self.unlisten(group, index, signal)

    def _block_lending(self, signal: Signal, timeout: float | None) -> bool:
        """Blocks. A long wait lends the worker's CPU, since a full mailbox may need it to drain."""
        if timeout is not None and timeout <= _LEND_AFTER:
            return self.block(signal, timeout)
        if self.block(signal, _LEND_AFTER):
            return True
        with _worker.lent_cpu(blocks=True):
            return self.block(signal, None if timeout is None else timeout - _LEND_AFTER)

    # Waiting

    def listen(self, group: Group, index: int, listener: Listener, *, ended: bool = True) -> bool:
        """Adds a listener for a call's end, or only for its acceptance. Returns False if that has happened already."""
        with self.lock:
            group, index = group.locate(index)
            if group.error is not None or (index in group.outcomes if ended else group.first):
                return False
            wake = group.mux is not self and self.adopt(group)
            if ended:
                listeners = group.on_ended = group.on_ended or {}
            else:
                listeners = group.on_accepted = group.on_accepted or {}
            listeners.setdefault(index, []).append(listener)
            if group.first and not group.waiting:
                self.waits.add(group)
                wake = True
        if wake or self._loop is None:
            self._started().wake()
        return True

    def unlisten(self, group: Group, index: int, listener: Listener) -> None:
        """Removes a listener, unless it has been notified."""
        with self.lock:
            group, index = group.locate(index)
            for listeners in (group.on_accepted, group.on_ended):
                if listener in listeners.get(index, ()):
                    listeners[index].remove(listener)
                    if not listeners[index]:
                        del listeners[index]
            if group.waiting and not group.on_ended:
                self.waits.abandoned = True
                self._started().wake()

    def adopt(self, group: Group) -> bool:
        """Takes over a group that is new to this process, and reports whether it had to be queued.

        An inherited group that the parent had not sent is sent under the same key, which yields the same calls.
        """
        group.mux, group.waiting, group.on_accepted, group.on_ended = self, False, {}, {}
        group.network = group.network or _client.current()
        if not group.first:
            group.seal()
            self.outbox.adopt(group)
            if group.uploading:
                self.uploaded(group, Refused("this Result cannot be used in a process that was forked while the call's blobs were being uploaded"))
        return not group.first

    def settle(self, group: Group, index: int, call: Mapping[str, Any]) -> None:
        """Stores an outcome that the caller has fetched itself."""
        with self.lock:
            group, index = group.locate(index)
            listeners = group.settle(index, call)
        if group.mux is self:  # inherited listeners are the parent's
            notify(listeners)


def _guarded(callback: Callable[[], object]) -> None:
    try:
        callback()
    except BaseException:  # SystemExit would end the thread that all callbacks share
        log(logging.ERROR, "a callback of a Result raised an exception", exc_info=True)


_by_process: dict[int, Mux] = {}  # by pid, since servers written in C may fork without running Python's hooks


def current() -> Mux:
    pid = os.getpid()
    return _by_process.get(pid) or _by_process.setdefault(pid, Mux())


def owner() -> str:
    """Returns a name for the attempt that runs here, or "" outside a worker's call."""
    return f"{os.environ['FLOW_CALL']}/{os.environ.get('FLOW_ATTEMPT')}" if _worker.is_present() and "FLOW_CALL" in os.environ else ""


def flush() -> None:
    """Waits until all calls that this process has submitted so far are durable.

    If the network rejected any of the calls, `flush()` raises the first error. It skips errors that your program has
    already read.

    Inside a deployed function, `flush()` waits only for the calls that the current invocation submitted.

    `flush()` blocks, so in a coroutine use `await asyncio.to_thread(flush)`.
    """
    _flush(forget_others=False)


def _flush_attempt() -> None:
    """The hook that a worker calls before it reports an attempt's outcome."""
    _flush(forget_others=True)


def _flush(forget_others: bool) -> None:
    mux, attempt = current(), owner()
    # Threads that do not carry the call's context submit without an owner.
    owners, began = (attempt, "") if attempt else (), time.monotonic()
    for _, group, index in mux.unsent(*owners):
        mux.wait_accepted(group, index)
    while groups := mux.set_aside(*owners, until=began):  # one may have been split meanwhile
        for group in groups:
            mux.wait_accepted(group, 0)
    mux.failures.log(everything=True)
    error = mux.failures.take(attempt, forget_others=forget_others)
    if error is not None:
        raise error


_forking = threading.local()


def _before_fork() -> None:
    mux = _forking.mux = current()
    mux.lock.acquire()
    mux.outbox.before_fork()


def _after_fork_in_parent() -> None:
    with contextlib.suppress(AttributeError, RuntimeError):  # this module was imported during the fork
        _forking.mux.lock.release()


def _after_fork_in_child() -> None:
    for mux in _by_process.values():
        if mux._loop is not None:
            mux._loop.abandon()
    _by_process.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_parent=_after_fork_in_parent, after_in_child=_after_fork_in_child)
