"""Resets the process state that a call can change.

Each call sees the process as it was after the module was imported. Module-level state, such as connections and caches,
persists.

Checking everything after each call would cost more than a small call. Instead, the standard library functions that
change the state record that they were called. After a slow call, changes by C code and subprocesses are checked too.
"""

from __future__ import annotations

import contextvars
import functools
import gc
import locale
import os
import signal
import sys
import warnings
from _thread import get_ident

from .environment import Variables
from .scopes import loaded_scopes

TYPE_CHECKING = False  # typing takes milliseconds to import
if TYPE_CHECKING:
    from typing import Any, Callable, Coroutine

SLOW = 1_000_000  # nanoseconds of call time from which a full check is negligible
SIGNALS = [s for s in signal.valid_signals() if s < 32 and s not in (signal.SIGKILL, signal.SIGSTOP)]


class Noticed:
    """Wraps a function that changes process state, and records how to restore it."""

    __name__: str

    def __init__(self, module: Any, function: Callable[..., Any], restorers: set[Callable[[], None]], restore: Callable[[], None]):
        functools.update_wrapper(self, function)
        self.__module__, self._function, self._restorers, self._restore = module.__name__, function, restorers, restore

    def __call__(self, *args: Any, **named: Any) -> Any:
        self._restorers.add(self._restore)
        return self._function(*args, **named)

    def __reduce__(self) -> str:  # pickled by name, like the original
        return self.__name__


class ProcessState:
    def __init__(self, stdout: Any, stderr: Any, environment: Any):
        self.stdout, self.stderr, self.environment = stdout, stderr, environment
        self.restorers: set[Callable[[], None]] = set()  # for the state that calls have changed
        self.loop: Any = None
        self.task: Any = None  # the call running in the loop
        self.cancelling = False  # a cancellation is pending
        self.scopes: list[Callable[[], None]] = []
        self.hook_tasks: set[Any] = set()  # the tasks that on_start hooks have left running
        self.main_thread = get_ident()
        self.wait_in_thread: Callable[[Coroutine[Any, Any, Any]], Any] | None = None  # replaces wait in the threads of a pooled worker

    def note(self) -> None:
        """Takes the snapshot that each call starts from, after the module was imported."""
        self.directory = os.getcwd()
        self.umask = os.umask(0o77)
        os.umask(self.umask)
        self.handlers = {s: signal.getsignal(s) for s in SIGNALS}
        self.locale = locale.setlocale(locale.LC_ALL)
        self.recursion = sys.getrecursionlimit()
        self.digits = getattr(sys, "get_int_max_str_digits", int)()
        self.collects = gc.isenabled()
        self.filters = list(warnings.filters)
        self.argv = list(sys.argv)
        self.variables = Variables(self.environment, lambda: self.restorers.add(self.variables.restore))
        self.scopes = loaded_scopes()
        if self.loop is not None:
            self.hook_tasks = sys.modules["asyncio"].all_tasks(self.loop)
        for restore, module, names in (
            (self.restore_directory, os, ("chdir", "fchdir", "rmdir")),
            (self.restore_umask, os, ("umask",)),
            (self.restore_handlers, signal, ("signal",)),
            (self.stop_timers, signal, ("alarm", "setitimer")),
            (self.restore_locale, locale, ("setlocale",)),
            (self.restore_recursion, sys, ("setrecursionlimit",)),
            (self.restore_collector, gc, ("disable", "enable")),
            (self.restore_warnings, warnings, ("simplefilter", "filterwarnings")),
            (self.restore_digits, sys, ("set_int_max_str_digits",)),
        ):
            for name in names:
                if hasattr(module, name):
                    self.notice(module, name, restore)
        self.restore_loop()

    def notice(self, module: Any, name: str, restore: Callable[[], None]) -> None:
        function = getattr(module, name)
        noticed = Noticed(module, function, self.restorers, restore)
        setattr(module, name, noticed)
        for can in (os.supports_fd, os.supports_dir_fd):  # shutil uses these to choose how to remove a tree
            if function in can:
                can.add(noticed)

    def context(self) -> contextvars.Context:
        """Returns a copy of the context variables, with the scopes of the running attempt."""
        context = contextvars.copy_context()
        for enter in self.scopes:
            context.run(enter)
        return context

    def is_changed(self, took: int) -> bool:
        """Reports whether restore is needed after a call of the given duration in nanoseconds."""
        if took > SLOW or self.restorers or sys.stdout is not self.stdout or sys.stderr is not self.stderr or sys.argv != self.argv:
            return True
        return self.loop is not None and self.loop.is_closed()

    def restore(self) -> None:
        self.restore_printing()
        sys.argv = list(self.argv)
        self.restorers.update((self.restore_directory, self.restore_loop))
        for restore in list(self.restorers):
            try:
                restore()
            except Exception as error:  # such as a full disk, which the next call will also see
                print("cannot reset the worker's state:", error, file=self.stdout)
        self.restorers.clear()

    def restore_printing(self) -> None:
        for stream in (sys.stdout, sys.stderr):
            if stream is not self.stdout and stream is not self.stderr:
                try:
                    stream.flush()  # it may have buffered the call's output
                except Exception:
                    pass  # it was closed, or is not a stream
        sys.stdout, sys.stderr = self.stdout, self.stderr

    def restore_directory(self) -> None:
        try:
            if os.getcwd() == self.directory:
                return
        except OSError:
            pass  # it was removed
        os.makedirs(self.directory, 0o700, exist_ok=True)
        os.chdir(self.directory)

    def restore_umask(self) -> None:
        os.umask(self.umask)

    def restore_handlers(self) -> None:
        for number, handler in self.handlers.items():
            if handler is not None and signal.getsignal(number) != handler:
                signal.signal(number, handler)

    def stop_timers(self) -> None:
        for timer in (signal.ITIMER_REAL, signal.ITIMER_VIRTUAL, signal.ITIMER_PROF):
            signal.setitimer(timer, 0)

    def restore_locale(self) -> None:
        locale.setlocale(locale.LC_ALL, self.locale)

    def restore_recursion(self) -> None:
        sys.setrecursionlimit(self.recursion)

    def restore_digits(self) -> None:
        sys.set_int_max_str_digits(self.digits)

    def restore_collector(self) -> None:
        (gc.enable if self.collects else gc.disable)()

    def restore_warnings(self) -> None:
        """Removes filters that turn warnings into exceptions. Other filters only affect output, and late imports add
        some.
        """
        warnings.filters[:] = [f for f in warnings.filters if f[0] != "error" or f in self.filters]  # type: ignore[index]

    def restore_loop(self) -> None:
        """Ensures that there is an event loop. It is reused until it is closed, since connections are bound to it."""
        if "asyncio" not in sys.modules:
            return
        import asyncio

        if self.loop is None:
            self.loop = current_loop(asyncio)
            for module in (asyncio, asyncio.events):
                self.notice(module, "set_event_loop", self.restore_loop)
        if self.loop is None or self.loop.is_closed():
            self.loop = asyncio.new_event_loop()
        asyncio.set_event_loop(self.loop)

    def wait(self, coroutine: Coroutine[Any, Any, Any]) -> Any:
        """Runs a coroutine to completion. Its background tasks continue during later calls."""
        if self.wait_in_thread is not None and get_ident() != self.main_thread:
            return self.wait_in_thread(coroutine)
        import asyncio

        if self.loop is None:
            self.restore_loop()
        self.task = task = self.loop.create_task(coroutine)
        try:
            return self.loop.run_until_complete(task)
        finally:
            self.task, self.cancelling = None, False
            if not task.done():  # SystemExit in an awaited task bypasses it
                task.cancel()
                self.loop.run_until_complete(asyncio.wait([task]))

    def cancel(self) -> bool:
        """Cancels the running coroutine from a signal handler. Returns False if none is suspended."""
        if self.task is None or self.task.done():
            return False
        import asyncio

        if asyncio.current_task(self.loop) is not None:
            self.cancelling = False
            return False
        if not self.cancelling:
            self.cancelling = True
            self.loop.call_soon_threadsafe(self.deliver)  # which wakes the loop
        return True

    def deliver(self) -> None:
        """Cancels the coroutine, unless a task that blocked the loop was interrupted instead."""
        if self.cancelling and self.task is not None:
            self.cancelling = False
            self.task.cancel()

    def close(self, exits: Any) -> None:
        """Cancels and awaits background tasks before the process exits. exits has the cleanup of hooks, which may need theirs."""
        try:
            if exits is not None:
                self.cancel_tasks(spared=self.hook_tasks)
                exits.close()
        finally:
            self.cancel_tasks(spared=set())

    def cancel_tasks(self, spared: set[Any]) -> None:
        if self.loop is None or self.loop.is_closed():
            return
        import asyncio

        tasks = asyncio.all_tasks(self.loop) - spared
        for task in tasks:
            task.cancel()
        if tasks:
            self.loop.run_until_complete(asyncio.wait(tasks))

    def in_fork(self) -> None:
        """Gives a forked child its own loop. Using or closing the inherited one would affect the parent."""
        if self.loop is not None:
            import asyncio

            self.inherited, self.loop = self.loop, asyncio.new_event_loop()
            asyncio.set_event_loop(self.loop)


def current_loop(asyncio: Any) -> Any:
    """Returns the loop that the module set during import or, up to Python 3.13, a new one."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        try:
            return asyncio.get_event_loop()
        except RuntimeError:
            return None
