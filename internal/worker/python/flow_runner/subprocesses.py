"""Stops the subprocesses that an interrupted shared call has started and is waiting for.

Other processes stay, because calls may share them. Each call in this module is a concurrency.Call.
"""

from __future__ import annotations

import asyncio
import functools
import signal
import subprocess
import threading
from concurrent.futures import Future

from .process_tree import ProcessTree

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

# Together, these seconds are less than the two after which a call is overdue.
CLEANUP_TIME = 1.0  # for the call's own cleanup, before SIGTERM
EXIT_TIME = 0.5  # between SIGTERM and SIGKILL

KILL_TIME = 10.0  # seconds to wait for a killed process, which may be stuck in the kernel


class Termination(Future):  # type: ignore[type-arg]
    """Stops a process and its descendants in a thread, and completes when they have exited."""

    def __init__(self, pid: int):
        super().__init__()
        self.set_running_or_notify_cancel()
        self.tree = ProcessTree(pid)  # before the call's cleanup can kill only the root
        self.due = threading.Event()
        try:
            threading.Thread(target=self.run, name="flow-stop", daemon=True).start()
        except RuntimeError:  # the system has no more threads
            self.tree.signal(signal.SIGKILL)
            self.set_result(None)

    def run(self) -> None:
        try:
            self.due.wait(CLEANUP_TIME)
            self.tree.signal(signal.SIGTERM)
            self.tree.wait(EXIT_TIME)
            self.tree.signal(signal.SIGKILL)
            self.tree.wait(KILL_TIME)
        finally:
            self.set_result(None)


class Subprocesses:
    """Patches subprocess.Popen and asyncio's Process to record which call starts a process, and which calls wait."""

    def __init__(self, current: Callable[[], Any]):
        """current returns the running call, or None."""
        self.current = current
        self.waits: dict[object, tuple[Any, Any, bool]] = {}  # the call, the process, and whether a thread is blocked
        self.terminations: dict[int, dict[int, Termination]] = {}  # by the call's seq, and by process ID
        for cls, track in ((subprocess.Popen, self.track_blocking), (asyncio.subprocess.Process, self.track_async)):
            for name, wrap in (("__init__", self.track_start), ("wait", track), ("communicate", track)):
                method = getattr(cls, name)
                setattr(cls, name, functools.wraps(method)(wrap(method)))

    def interrupt(self, call: Any) -> None:
        """Stops the processes that block a call's threads, which cannot receive an exception until then."""
        for waiter, process, blocks in self.waits.copy().values():
            if waiter is call and blocks and (termination := self.stop(call, process)):
                termination.due.set()

    def finish(self, call: Any) -> list[Termination]:
        """Returns what an interrupted call must wait for after its code has ended."""
        terminations = list(self.terminations.pop(call.seq, {}).values())
        for termination in terminations:
            termination.due.set()
        return terminations

    def stop(self, call: Any, process: Any) -> Termination | None:
        """Begins to stop a process that a call waits for, if the call is interrupted and no other call needs it."""
        if call is None or not call.interrupted or call.responded or getattr(process, "_flow_owner", None) != call.seq:
            return None
        if process.returncode is not None:
            return None
        if any(each is process and waiter and not waiter.interrupted for waiter, each, _ in self.waits.copy().values()):
            return None
        known = self.terminations.setdefault(call.seq, {})
        return known.get(process.pid) or known.setdefault(process.pid, Termination(process.pid))

    def track_start(self, initialize: Callable[..., Any]) -> Callable[..., Any]:
        def start(process: Any, /, *args: Any, **named: Any) -> None:
            call = self.current()
            if call is not None and not call.interrupted:  # the processes of its cleanup may finish
                process._flow_owner = call.seq
            try:
                initialize(process, *args, **named)
            except SystemExit:
                if getattr(process, "pid", None):
                    self.stop(call, process)
                raise
            for stream in (process.stdout, process.stderr):
                if hasattr(stream, "_wait_for_data"):  # all reads of an asyncio.StreamReader use it
                    stream._wait_for_data = functools.partial(self.read, process, stream._wait_for_data)

        return start

    def track_blocking(self, method: Callable[..., Any]) -> Callable[..., Any]:
        def wait(process: Any, /, *args: Any, **named: Any) -> Any:
            call, key = self.current(), object()
            try:
                self.waits[key] = call, process, True
                self.stop(call, process)
                return method(process, *args, **named)
            finally:
                self.waits.pop(key, None)
                self.stop(call, process)

        return wait

    def track_async(self, method: Callable[..., Any]) -> Callable[..., Any]:
        """The wait of a background task or behind shield() is not cancelled, so its process stays."""

        async def wait(process: Any, /, *args: Any, **named: Any) -> Any:
            call, key = self.current(), object()
            try:
                self.waits[key] = call, process, False
                self.stop(call, process)
                return await method(process, *args, **named)
            finally:
                del self.waits[key]
                self.stop(call, process)

        return wait

    async def read(self, process: Any, wait_for_data: Callable[..., Any], *args: Any) -> None:
        try:
            await wait_for_data(*args)
        except asyncio.CancelledError:
            if process.stdin is None or process.stdin.is_closing():  # otherwise it may serve the requests of many calls
                self.stop(self.current(), process)
            raise
