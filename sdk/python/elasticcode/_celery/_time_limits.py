"""Celery's time limits. They use their own timers and signals, so a task is free to use SIGALRM."""

from __future__ import annotations

import ctypes
import faulthandler
import functools
import signal
import sys
import threading
from types import FrameType
from typing import Any, Callable, NoReturn

from celery import exceptions
from celery.app import trace

_KILL_DELAY = 5.0  # seconds after the hard time limit at which a task that has not stopped ends its process
_REAL_TIME = hasattr(signal, "SIGRTMIN")  # macOS has neither real-time signals nor timer_create()
_RAISE_SIGNAL, _KILL_SIGNAL = (50, 51) if _REAL_TIME else (30, 31)  # SIGUSR1 and SIGUSR2 on macOS
_CLOCK_MONOTONIC = 1
_STDERR = 2


class HardLimit(BaseException):
    """Unwinds a task at its hard time limit. `except Exception` does not catch it."""


def caused_crash(note: str) -> bool:
    """Reports whether a call's note about a crash names the signal of the hard limit. A container reports it as a status."""
    return f"killed by signal {_KILL_SIGNAL}" in note or f"exited with status {128 + _KILL_SIGNAL}" in note


class _Timer:
    """Sends a signal to this process. Unlike a thread, it works while C code holds the interpreter's lock."""

    def __init__(self, number: int) -> None:
        self._library = ctypes.CDLL(None, use_errno=True)
        if not hasattr(self._library, "timer_create"):  # before glibc 2.34
            self._library = ctypes.CDLL("librt.so.1", use_errno=True)
        event = (ctypes.c_int * 16)()  # a sigevent: a pointer, the signal, and SIGEV_SIGNAL, which is 0
        event[ctypes.sizeof(ctypes.c_void_p) // ctypes.sizeof(ctypes.c_int)] = number
        self._id = ctypes.c_void_p()
        self._check(self._library.timer_create(_CLOCK_MONOTONIC, event, ctypes.byref(self._id)))

    def set(self, seconds: float) -> None:
        """Starts the timer, or stops it if `seconds` is 0."""
        setting = (ctypes.c_long * 4)(0, 0, *divmod(round(seconds * 1e9), 10**9))  # an itimerspec
        self._check(self._library.timer_settime(self._id, 0, setting, None))

    def _check(self, status: int) -> None:
        if status:
            raise OSError(ctypes.get_errno(), "cannot set the timer for the task's time limit")


class _ThreadTimer:
    """Sends a signal to the thread that sets it. It is late while C code holds the interpreter's lock."""

    def __init__(self, number: int) -> None:
        self._number = number
        self._thread: threading.Timer | None = None

    def set(self, seconds: float) -> None:
        """Starts the timer, or stops it if `seconds` is 0."""
        if self._thread:
            self._thread.cancel()
            if self._thread.is_alive():
                self._thread.join()  # a late signal would reach the next task
        if seconds:
            self._thread = threading.Timer(seconds, signal.pthread_kill, (threading.get_ident(), self._number))
            self._thread.daemon = True
            self._thread.start()


@functools.lru_cache(maxsize=1)
def _timers() -> tuple[_Timer | _ThreadTimer, _Timer | _ThreadTimer]:
    faulthandler.register(_KILL_SIGNAL, file=_STDERR, chain=True)  # prints the stack before the signal kills the process
    timer = _Timer if _REAL_TIME else _ThreadTimer
    return timer(_RAISE_SIGNAL), timer(_KILL_SIGNAL)


def _raise_in_tracer(frame: FrameType | None, limit: float | None) -> None:
    """Raises HardLimit again when control returns to Celery's tracer, because a task can catch the first one.

    The tracer would otherwise store a success and continue the chain. It has no hook before that point, so this function
    uses the interpreter's hook for debuggers.
    """

    def on_event(_frame: FrameType, event: str, _argument: object) -> Any:
        if event == "line":
            raise HardLimit(limit)
        return on_event

    tracer = None
    while frame is not None:
        if frame.f_globals is vars(trace) and frame.f_code.co_name == "trace_task":
            tracer = frame  # the outermost one counts, because a task can call another with apply()
        frame = frame.f_back
    if tracer is not None:
        tracer.f_trace = on_event
        sys.settrace(lambda *_: None)


class TimeLimits:
    """Raises SoftTimeLimitExceeded and then HardLimit in the running task. If C code ignores both, it kills the process."""

    def __init__(self, soft: float | None, hard: float | None, on_timeout: Callable[..., None]) -> None:
        self._soft = soft if soft and (not hard or soft < hard) else None
        self._hard, self._on_timeout = hard, on_timeout
        self._raise, self._kill = _timers()

    def __enter__(self) -> None:
        signal.signal(_RAISE_SIGNAL, self._expire)
        if self._hard:
            self._kill.set(self._hard + _KILL_DELAY)
        self._raise.set(self._soft or self._hard or 0)

    def __exit__(self, *_: object) -> None:
        signal.signal(_RAISE_SIGNAL, lambda *_: None)
        self._raise.set(0)
        self._kill.set(0)

    def _expire(self, _: int, frame: FrameType | None) -> NoReturn:
        soft, self._soft = self._soft, None
        if not soft:
            _raise_in_tracer(frame, self._hard)
            raise HardLimit(self._hard)
        if self._hard:
            self._raise.set(self._hard - soft)
        self._on_timeout(True, soft)
        raise exceptions.SoftTimeLimitExceeded
