"""The event loop of one durable call. It has no I/O, and its clock is the time of the current turn.

Journals depend on the order in which it runs callbacks. See _scope for the rules on imports.
"""

from __future__ import annotations

import asyncio
import math
import os
import sys
import traceback
from collections import deque
from contextvars import copy_context
from heapq import heappop, heappush
from typing import TYPE_CHECKING, Any, Callable, NoReturn

from ._loggers import is_logger
from ._races import count_read, mark_raced

if TYPE_CHECKING:
    from collections.abc import Container, Generator
    from contextvars import Context
    from types import FrameType

    _Loop = object  # most methods of the real base class are replaced below, so type checkers see it as abstract
else:
    _Loop = asyncio.AbstractEventLoop

_NEVER = 1e10  # seconds from which a timer never fires
_MAX_CLOSES = 100  # waits that a discarded coroutine may start while it cleans up
_MAX_CATCHES = 100  # times that a stopped function may catch its Stall or Discarded, before a trace function raises it
_MAX_REPEATS = 100  # runs in which a callback only reschedules itself, before it is parked
_OWN = ("elasticcode.", "flow_runner.", __package__.rpartition(".")[0] + ".")  # prefixes of Flow's own packages
_LIBRARIES = (os.path.dirname(os.__file__) + os.sep, "<frozen ")
_user_files: dict[str, str] = {}  # base names by path, or "" for the files of libraries


def _is_own(frame: FrameType) -> bool:
    return f"{frame.f_globals.get('__package__')}.".startswith(_OWN)


class Stall(BaseException):
    """The call cannot continue. `type` is `mismatch`, `forbidden_io` or `missing_code`."""

    def __init__(self, type: str, message: str) -> None:
        super().__init__(message)
        self.type = type


class Discarded(BaseException):
    """Stops the `finally` blocks of a coroutine that is dropped from memory. The call itself continues."""


class Handle:
    """A scheduled callback."""

    __slots__ = ("callback", "args", "context", "seconds", "deadline", "line", "repeats")

    def __init__(self, callback: Callable[..., object], args: tuple[Any, ...], context: Context | None) -> None:
        self.callback: Callable[..., object] | None = callback
        self.args, self.context = args, copy_context() if context is None else context
        self.seconds, self.deadline, self.line = 0.0, 0, ""
        self.repeats = 0  # earlier runs of the callback that only rescheduled it

    def cancel(self) -> None:
        self.callback, self.args = None, ()

    def cancelled(self) -> bool:
        return self.callback is None

    def when(self) -> float:
        return self.seconds


# asyncio iterates over sets of futures. With the default hash, their order would depend on memory addresses.


class _Future(asyncio.Future):  # type: ignore[type-arg]
    order = 0

    def __hash__(self) -> int:
        return self.order


class _Task(asyncio.Task):  # type: ignore[type-arg]
    context: Context | None = None  # get_context() needs Python 3.12
    logs = False  # a logger has created it, as loguru does for an async sink

    def __init__(self, coroutine: Any, order: int, creator: object, **options: Any) -> None:
        self.order, self.creator = order, creator
        super().__init__(coroutine, **options)

    def __hash__(self) -> int:
        return self.order

    # These methods show whether the function returns to a task that has lost a race.

    def __await__(self) -> Generator[Any, None, Any]:
        count_read(self)
        return super().__await__()

    def add_done_callback(self, *args: Any, **options: Any) -> None:
        count_read(self)
        super().add_done_callback(*args, **options)

    def result(self) -> Any:
        count_read(self)
        return super().result()

    def done(self) -> bool:
        loop: Any = self.get_loop()
        if self in loop.outdated and loop.user_file(sys._getframe(1)):
            loop.polled.setdefault(loop.outdated[self], loop.line())
        return super().done()


class Uncancellable(asyncio.Future):  # type: ignore[type-arg]
    """If a task is cancelled while it awaits this future, it receives the cancellation when the future is done."""

    def cancel(self, *_: Any, **__: Any) -> bool:
        return False


class TurnLoop(_Loop):
    """Runs callbacks only inside `with loop:`, when settle() is called. Times are Unix microseconds."""

    def __init__(self, salt: int, file: str, version: int) -> None:
        """salt keeps the hashes of different calls apart. file is the path of the function's source code."""
        self.version = version  # of the replay rules
        self.now = self._start = 0
        self.tasks: dict[asyncio.Task[Any], None] = {}  # those that have not ended, oldest first
        self.stopped: BaseException | None = None  # a Stall or Discarded
        self.running = False
        self.unordered = ""  # the first line that has let asyncio start coroutines in the order of their addresses
        self.has_raced = False  # asyncio may have left tasks behind that nothing awaits
        self.outdated: dict[asyncio.Task[Any], asyncio.Future[Any]] = {}  # the tasks that might be done, if these waits were not paused
        self.polled: dict[asyncio.Future[Any], str] = {}  # the waits of outdated tasks, with the line that has called done()
        self._catches = 0
        self._salt, self._created, self._file = salt, 0, file
        self._ready: deque[Handle] = deque()
        self._parked: list[Handle] = []
        self._shielded: dict[asyncio.Future[Any], None] = {}  # the arguments of shield() that are not done
        self._timers: list[tuple[int, int, Handle]] = []

    def __enter__(self) -> None:
        self._outer = asyncio._get_running_loop(), sys.get_asyncgen_hooks(), sys.gettrace()
        asyncio._set_running_loop(self)  # type: ignore[arg-type]
        sys.set_asyncgen_hooks(None, self._finalize)
        self.running = True

    def __exit__(self, *_: object) -> None:
        self.running = False
        loop, hooks, tracer = self._outer
        if self._catches > _MAX_CATCHES:
            sys.settrace(tracer)
        self._catches = 0
        asyncio._set_running_loop(loop)
        sys.set_asyncgen_hooks(*hooks)

    def _finalize(self, generator: Any) -> None:
        if self.running and self.stopped is None:
            self.create_task(generator.aclose())

    def advance(self, now: int) -> None:
        """Sets the clock. time() counts from the first turn, so that floats keep their microseconds."""
        self.now, self._start = now, self._start or now

    def settle(self) -> None:
        """Runs until every task waits. Raises the Stall that a task has caused."""
        ready = self._ready
        while ready:
            handle = ready.popleft()
            callback, waiting = handle.callback, len(ready)
            if callback is None:
                continue
            try:
                handle.context.run(callback, *handle.args)
            except (SystemExit, Stall):
                pass  # the task has stored it as its exception
            except Exception as error:
                self.call_exception_handler({"message": "Exception in a callback", "exception": error})
            if self.stopped is not None:
                raise self.stopped
            if len(ready) == waiting + 1 and ready[-1].callback == callback and self.version >= 2 and _repeats(ready[-1], handle):
                self._park(handle.repeats + 1)
            elif self._parked:
                ready += self._parked
                self._parked.clear()

    def _park(self, repeats: int) -> None:
        """Defers the newest callback until another one has run, if it has only rescheduled itself too often.

        anyio repeats a cancellation in this way until its task has ended, which can take several turns.
        """
        self._ready[-1].repeats = repeats
        if repeats >= _MAX_REPEATS:
            self._parked.append(self._ready.pop())

    def unshielded(self) -> list[asyncio.Task[Any]]:
        """Returns the tasks that no shield() protects. A shield also covers the tasks that its task has created."""
        roots: list[Any] = list(self._shielded)
        for future in roots:  # the list grows during the loop
            roots += getattr(future, "_children", ())  # of a gather()
        shielded, found = set(roots), []
        for task in self.tasks:
            ancestor: object = task if shielded else None
            while ancestor is not None and ancestor not in shielded:
                ancestor = getattr(ancestor, "creator", None)
            if ancestor is None:
                found.append(task)
        return found

    def next_timer(self) -> Handle | None:
        timers = self._timers
        while timers and timers[0][2].callback is None:
            heappop(timers)
        return timers[0][2] if timers else None

    def has_timer(self, besides: Container[Handle]) -> bool:
        return any(handle.callback is not None and handle not in besides for _, _, handle in self._timers)

    def fire(self) -> None:
        """Schedules the timer that next_timer() has returned."""
        self._ready.append(heappop(self._timers)[2])

    def call_after_inputs(self, callback: Callable[..., object], *args: Any, deadline: int = 0) -> Handle:
        """Sets a timer that is due now, or at a past deadline. Unlike call_later(0), it runs after the inputs up to that time."""
        handle = Handle(callback, args, None)
        handle.deadline = deadline or self.now
        heappush(self._timers, (handle.deadline, self.next_hash(), handle))
        return handle

    def drop_timers(self) -> None:
        self._timers.clear()

    def discard(self) -> None:
        """Closes all coroutines. Their `finally` blocks run, but every attempt to wait or submit raises Discarded."""
        self.stopped = Discarded()
        if self.tasks:
            with self:
                for task in list(self.tasks):
                    task._log_destroy_pending = False  # type: ignore[attr-defined]
                    # Libraries reset context variables when they clean up, which works only in the task's own context.
                    (getattr(task, "context", None) or copy_context()).run(_close, task.get_coro())
        # The traceback is part of a cycle. If it kept coroutines that never started, they would warn in another call's log.
        self.stopped.__traceback__ = None
        self.stopped = Discarded()
        self.tasks.clear()
        self.outdated.clear()
        self._ready.clear()
        self._parked.clear()
        self._shielded.clear()
        self._timers.clear()

    def check(self) -> None:
        if self.stopped is not None:
            self._stop(self.stopped)

    def _stop(self, error: BaseException) -> NoReturn:
        if self.running and sys.gettrace() is not _trace_no_calls:
            self._catches += 1
            if self._catches > _MAX_CATCHES:
                _raise_after(self._catches - _MAX_CATCHES, error)
        raise error.with_traceback(None)

    def forbid(self, what: str, remedy: str = "move this to a task, and await its submit()") -> NoReturn:
        """Stalls the call, even if the function catches the exception. A logger's task only fails."""
        if self._in_log_task():
            raise RuntimeError(f"a log handler cannot {what} in a durable function; use a synchronous handler")
        if self.stopped is None:
            self.stopped = Stall("forbidden_io", f"{self.line() or os.path.basename(self._file)}: a durable function cannot {what}; {remedy}")
        self._stop(self.stopped)

    def is_logging(self) -> bool:
        """Reports whether the running code works for a logger."""
        frame: FrameType | None = sys._getframe(2)
        while frame is not None and frame.f_code is not _SETTLE:
            if is_logger(frame):
                return True
            frame = frame.f_back
        return self._in_log_task()

    def _in_log_task(self) -> bool:
        return getattr(asyncio.current_task(self), "logs", False)  # type: ignore[arg-type]

    def next_hash(self) -> int:
        self._created += 1
        return self._salt + self._created

    # Source lines

    def line(self, skipped: int = 0) -> str:
        """Returns the innermost line of user code in the running task, as FILE:LINE, or "". It skips some of Flow's own callers."""
        frame: FrameType | None = sys._getframe(1 + skipped)
        while frame is not None and (code := frame.f_code) is not _SETTLE:
            path = code.co_filename
            if (_user_files.get(path) != "" or path == self._file) and (name := self.user_file(frame)) and not _is_own(frame):
                return f"{name}:{frame.f_lineno}"
            frame = frame.f_back
        return ""

    def waiting_line(self) -> str:
        """Like line(), for the suspended main task, or the oldest task that has outlived it."""
        line = ""
        awaited: Any = next(iter(self.tasks)).get_coro() if self.tasks else None
        while (frame := getattr(awaited, "cr_frame", None)) is not None:
            path = frame.f_code.co_filename
            if (_user_files.get(path) != "" or path == self._file) and (name := self.user_file(frame)):
                line = f"{name}:{frame.f_lineno}"
            awaited = awaited.cr_await
        return line

    def user_file(self, frame: FrameType) -> str:
        """Returns the base name of a frame's file, or "" if it belongs to a library."""
        path = frame.f_code.co_filename
        name = _user_files.get(path)
        if name is None:
            library = _is_own(frame) or path.startswith(_LIBRARIES) or "site-packages" in path or "dist-packages" in path
            name = _user_files[path] = "" if library else os.path.basename(path)
        return name or (os.path.basename(path) if path == self._file else "")

    # The methods that asyncio uses

    def time(self) -> float:
        return (self.now - self._start) / 1e6

    def call_soon(self, callback: Callable[..., object], *args: Any, context: Context | None = None) -> Handle:
        handle = Handle(callback, args, context)
        self._ready.append(handle)
        return handle

    def call_later(self, delay: float, callback: Callable[..., object], *args: Any, context: Context | None = None) -> Handle:
        self.check()
        handle = Handle(callback, args, context)
        handle.seconds = self.time() + delay
        if delay <= 0:
            self._ready.append(handle)
        elif delay < _NEVER:
            # Rounding first removes the error of the multiplication, as in 1.1 * 1e6.
            handle.deadline, handle.line = self.now + max(1, math.ceil(round(delay * 1e6, 2))), self.line()
            heappush(self._timers, (handle.deadline, self.next_hash(), handle))
        return handle

    def call_at(self, when: float, callback: Callable[..., object], *args: Any, context: Context | None = None) -> Handle:
        return self.call_later(round(when - self.time(), 6), callback, *args, context=context)

    def create_future(self) -> asyncio.Future[Any]:
        self.check()
        future = _Future(loop=self)  # type: ignore[arg-type]
        future.order = self.next_hash()
        caller = sys._getframe(1)
        if caller.f_code is _WAIT:
            mark_raced(caller.f_locals["fs"], caller.f_locals["timeout"])
        if self.version >= 2 and caller.f_code is _SHIELD and (inner := caller.f_locals["inner"]) not in self._shielded:
            self._shielded[inner] = None
            inner.add_done_callback(self._shielded.pop)
        return future

    def create_task(self, coro: Any, *, name: str | None = None, **options: Any) -> asyncio.Task[Any]:
        if self.stopped is not None:
            coro.close()
            self.check()
        order = self.next_hash()
        task = _Task(coro, order, asyncio.current_task(self), loop=self, name=name or f"Task-{self._created}", **options)  # type: ignore[arg-type]
        if self._ready and getattr(self._ready[-1].callback, "__self__", None) is task:
            task.context = self._ready[-1].context
        if task.creator is not None and self.is_logging():
            task.logs = True
        self.tasks[task] = None
        task.add_done_callback(self.tasks.pop)
        return task

    def run_in_executor(self, executor: object, func: Callable[..., object], *args: Any) -> asyncio.Future[Any]:
        """Runs a logger's job immediately. It takes no hash and schedules nothing, so a replay can have another log level."""
        if not self.is_logging():
            self.forbid("use threads")
        future = _Future(loop=self)  # type: ignore[arg-type]
        future.set_result(func(*args))
        return future

    def call_exception_handler(self, context: dict[str, Any]) -> None:
        if self.stopped is None:
            print(context.get("message"), file=sys.stderr)
            if (error := context.get("exception")) is not None:
                traceback.print_exception(type(error), error, error.__traceback__)

    get_debug = bool  # returns False; each new future calls it, and a method would be slower

    def get_task_factory(self) -> None:
        return None

    def is_running(self) -> bool:
        return self.running

    def is_closed(self) -> bool:
        return False


_SETTLE = TurnLoop.settle.__code__
_SHIELD = asyncio.tasks.shield.__code__
_WAIT = asyncio.tasks._wait.__code__  # type: ignore[attr-defined]


def _repeats(new: Handle, old: Handle) -> bool:
    """Reports whether two handles of one callback have the same arguments, and are not the steps of a task."""
    return list(map(id, new.args)) == list(map(id, old.args)) and not isinstance(getattr(new.callback, "__self__", None), asyncio.Task)


def _trace_no_calls(*_: object) -> None:
    return None


def _raise_after(lines: int, error: BaseException) -> None:
    """Raises an error in the running task after it has run this many more lines.

    A retry loop with a bare `except:` catches whatever a wait raises, and would never end. Python removes a trace
    function that raises. The caller then passes a larger count, until it reaches a line outside the `try` block.
    """

    def trace(frame: FrameType, event: str, _: object) -> Any:
        nonlocal lines
        lines -= event == "line"
        if lines == 0:
            raise error.with_traceback(None)
        return trace

    frame: FrameType | None = sys._getframe(1)
    while frame is not None and frame.f_code not in (_SETTLE, _close.__code__):
        if not _is_own(frame):
            frame.f_trace = trace
        frame = frame.f_back
    sys.settrace(_trace_no_calls)


def _close(coroutine: Any) -> None:
    """Ends a coroutine, and those that it awaits.

    close() would abandon an inner coroutine that waits while it cleans up. The garbage collector would resume that one
    later, during another call.
    """
    for _ in range(_MAX_CLOSES):
        try:
            coroutine.throw(Discarded())
        except BaseException:  # Discarded, or whatever a `finally` block raises
            return


def _forbidden(what: str) -> Callable[..., NoReturn]:
    def method(loop: TurnLoop, *_: Any, **__: Any) -> NoReturn:
        loop.forbid(what)

    return method


for _what, _methods in {
    "use threads": "call_soon_threadsafe set_default_executor",
    "start a process": "subprocess_exec subprocess_shell",
    "handle signals": "add_signal_handler",
    "use files or pipes": "add_reader add_writer connect_read_pipe connect_write_pipe sendfile",
    "use the network": "getaddrinfo getnameinfo create_connection create_server create_unix_connection create_unix_server create_datagram_endpoint start_tls "
    "connect_accepted_socket sock_connect sock_accept sock_recv sock_recv_into sock_recvfrom sock_recvfrom_into sock_sendall sock_sendto sock_sendfile",
}.items():
    for _method in _methods.split():
        setattr(TurnLoop, _method, _forbidden(_what))
