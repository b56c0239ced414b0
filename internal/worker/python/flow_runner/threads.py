"""The threads that run synchronous calls in a pooled worker."""

from __future__ import annotations

import os
import threading
import traceback
from _thread import allocate_lock

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Callable

MAX_IDLE = 60.0  # seconds after which an unused thread exits
INTERRUPTED_STATUS = 128 + 15  # as after SIGTERM

# Another thread can only be sent a class. This one has the name and the code of the exception in an ordinary worker.
Interruption = type("SystemExit", (SystemExit,), {"code": INTERRUPTED_STATUS, "__module__": "builtins"})


def interrupt(thread: int) -> None:
    """Raises Interruption in a thread when it next runs Python code."""
    try:
        import ctypes
    except ImportError:
        return  # the node kills the process if the call does not end
    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), ctypes.py_object(Interruption))


class Worker:
    """A thread that runs one job at a time."""

    def __init__(self, idle: dict[Worker, None]):
        self.idle = idle
        self.job: Callable[[], object] | None = None
        self.wakeup = allocate_lock()
        self.wakeup.acquire()
        threading.Thread(target=self.serve, name="flow-call", daemon=True).start()

    def run(self, job: Callable[[], object] | None) -> None:
        """Starts a job. None only returns the thread to the idle ones."""
        self.job = job
        self.wakeup.release()

    def serve(self) -> None:
        while True:
            if not self.wakeup.acquire(timeout=MAX_IDLE):
                if self.idle.pop(self, False) is None:
                    return
                continue  # it was just taken
            try:
                if self.job is not None:
                    self.job()
            except BaseException:  # the runner has failed, and its call would never end
                os.write(2, traceback.format_exc().encode("utf-8", "backslashreplace"))
                os._exit(70)
            self.job = None
            self.idle[self] = None


class Threads:
    """Reuses the thread that was used last, so that the others can exit."""

    def __init__(self) -> None:
        self.idle: dict[Worker, None] = {}

    def take(self) -> Worker:
        """Returns a thread whose run() the caller must call. Raises RuntimeError if the system has no more threads."""
        try:
            return self.idle.popitem()[0]
        except KeyError:
            return Worker(self.idle)

    def run(self, job: Callable[[], object]) -> None:
        self.take().run(job)
