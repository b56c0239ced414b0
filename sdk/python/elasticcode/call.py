"""Task settings and call information, for functions that run in the network.

For example:

    from elasticcode import Retry, task, this_call

    @task(retries=3, retry_delay="60s", no_retry=[ValueError])
    def clean(lines):
        for n, line in enumerate(lines):
            this_call().progress(n, len(lines))
            …
"""

from __future__ import annotations

import functools
import os
from contextlib import suppress
from contextvars import ContextVar, copy_context
from typing import TYPE_CHECKING, Any, Callable, Protocol, TypedDict, TypeVar, cast, overload

from . import _costs, _sending, _settings, _tagging, _worker
from ._durable import _scope
from ._durable._call_tags import CallTags
from ._durable._warnings import warn
from ._settings_table import TASK
from ._values import _edition, _time
from .errors import Refused

if TYPE_CHECKING:
    from collections.abc import Coroutine, Iterable, Mapping
    from datetime import datetime, timedelta
    from pathlib import Path
    from uuid import UUID

    from typing_extensions import ParamSpec, Unpack

    from ._calls._static_types import E, Options, Rest, T, TakesElement, TakesInput, TakesSeveral
    from ._durable._replay import Execution
    from ._durable._transaction import Transaction
    from ._results._events import Event
    from ._settings_table import TaskSettings
    from ._values._files import Blob
    from .result import Result
    from .socket import Socket
    from .tree import Tree

    P = ParamSpec("P")
    R = TypeVar("R")
    F = TypeVar("F", bound=Callable[..., Any])
    Local = TypeVar("Local", covariant=True)
    Remote = TypeVar("Remote")

    class Task(Protocol[P, Local, Remote]):
        """The type of a @task function. Calling it runs it here, and its methods are those of its Socket."""

        __name__: str
        __qualname__: str

        def __call__(self, *a: P.args, **k: P.kwargs) -> Local: ...
        def enqueue(self, *a: P.args, **k: P.kwargs) -> Result[Remote]: ...
        def delay(self, *a: P.args, **k: P.kwargs) -> Result[Remote]: ...
        async def aenqueue(self, *a: P.args, **k: P.kwargs) -> Result[Remote]: ...
        def submit(self, *a: P.args, **k: P.kwargs) -> Result[Remote]: ...
        def options(self, **options: Unpack[Options]) -> Socket[P, Remote]: ...
        @overload
        def answer(self, event: Event[T, Any], value: T, *, match: str | int) -> None: ...
        @overload
        def answer(self, event: Event[None, Any], *, match: str | int) -> None: ...
        @overload
        def answer(self, event: str, value: Any = None, *, match: str | int) -> None: ...
        def refuse(self, event: str | Event[Any, Any], reason: str = "", *, match: str | int) -> None: ...
        @overload
        def step(self) -> Tree[Remote]: ...
        @overload
        def step(self: TakesInput[Rest, T], *a: Rest.args, **k: Rest.kwargs) -> Tree[T]: ...
        @overload
        def step(self, *a: P.args, **k: P.kwargs) -> Tree[Remote]: ...
        @overload
        def step(self, uploaded: Blob, /, *a: Any, **k: Any) -> Tree[Remote]: ...
        @overload
        def step(self, first: Any, uploaded: Blob, /, *a: Any, **k: Any) -> Tree[Remote]: ...
        @overload
        def step(self, **k: Blob) -> Tree[Remote]: ...
        @overload
        def map(self, over: Iterable[Blob] | None = None, *, concurrency: int | None = None, errors: str | None = None) -> Tree[list[Remote]]: ...
        @overload
        def map(self: TakesElement[E, T], over: Iterable[E], *, concurrency: int | None = None, errors: str | None = None) -> Tree[list[T]]: ...
        @overload
        def map(
            self: TakesSeveral[T], over: Iterable[list[Any] | tuple[Any, ...] | Mapping[str, Any]], *, concurrency: int | None = None, errors: str | None = None
        ) -> Tree[list[T]]: ...

    class _Settings(TaskSettings, total=False):
        name: str | None
        convert: bool
        binary: bool
        pure: bool

    class _Decorator(Protocol):
        @overload
        def __call__(self, function: Callable[P, Coroutine[Any, Any, R]], /) -> Task[P, Coroutine[Any, Any, R], R]: ...
        @overload
        def __call__(self, function: Callable[P, Tree[R]], /) -> Task[P, Tree[R], R]: ...
        @overload
        def __call__(self, function: Callable[P, R], /) -> Task[P, R, R]: ...

    class _BatchDecorator(Protocol):
        def __call__(self, function: Callable[[list[T]], R], /) -> Task[[T], R, Any]: ...


# The methods of a task, and the methods of Socket that they call.
_METHODS = {"delay": "enqueue", **{name: name for name in ("enqueue", "aenqueue", "submit", "options", "step", "map", "answer", "refuse")}}

# The call that testing.local is running: the variables that a worker would set, and the fields that a node
# would return.
_local: ContextVar[dict[str, str] | None] = ContextVar("local", default=None)

# The variables of the call that bind_call() has bound. A worker that runs one call at a time may have started another.
_bound: ContextVar[dict[str, str] | None] = ContextVar("bound", default=None)

_local_checkpoints: ContextVar[_worker.Appender] = ContextVar("local_checkpoints")
_local_artifacts: ContextVar[dict[str, Any] | None] = ContextVar("local_artifacts", default=None)


@overload
def task(function: Callable[P, Coroutine[Any, Any, R]], /, **settings: Unpack[_Settings]) -> Task[P, Coroutine[Any, Any, R], R]: ...
@overload
def task(function: Callable[P, Tree[R]], /, **settings: Unpack[_Settings]) -> Task[P, Tree[R], R]: ...
@overload
def task(function: Callable[P, R], /, **settings: Unpack[_Settings]) -> Task[P, R, R]: ...
@overload
def task(*, name: str | None = None, convert: bool = False, binary: bool = False, pure: bool = False, **settings: Unpack[TaskSettings]) -> _Decorator: ...
@overload
def task(*, batch: int, name: str | None = None, pure: bool = False, **settings: Unpack[TaskSettings]) -> _BatchDecorator: ...
def task(function: Any = None, /, *, convert: bool = False, binary: bool = False, pure: bool = False, **settings: Any) -> Any:
    """A decorator that configures a function's socket. It accepts the settings that the settings reference marks with
    `@task`, such as `retries`, `time_limit`, `rate_limit` and `cron`.

    A setting can be any expression, which a worker evaluates when it imports the module. In an app, you can choose the
    socket's name with `name`.

    If a user changes a setting directly on the socket, that value overrides the one in the decorator.

    Calling the decorated function directly still runs it in the current process. To run it remotely, use one of the
    `Socket` methods that the decorator adds to the function: `enqueue` (alias `delay`), `aenqueue`, `submit`,
    `options`, `step`, `map`, `answer` and `refuse`. Arguments and results arrive as the types that the function
    declares.

    With `batch=N`, each caller passes one value, and the function receives a list of up to N. It returns a list with a
    result or an exception for each value, or None. `max_wait` limits how long a batch fills, and `per` names a field of
    the value that its members share.

    `pure=True` promises that the function has no side effects. `flowcli check` and `flowcli reproduce` then run it on
    your machine without asking. It changes nothing on a node.

    `convert` and `binary` have an effect only in [edition 1](editions.md#edition-1). There, `convert=True` converts the
    arguments to their annotated types, and `binary=True` sends the arrays and tables in the result as blobs.
    """
    _settings.check("task", settings, TASK, ("batch", "binary", "convert", "name", "pure"))

    def mark(function: Any) -> Any:
        if isinstance(function, type):
            with suppress(TypeError):  # a built-in class is immutable
                type.__setattr__(function, "__misplaced_task__", True)  # see _durable._mistakes
        if convert:
            from ._old_editions._conversion import converting  # slow to import

            function = converting(function)
        if _worker.is_present() and _edition.own() >= 3:
            from ._durable._direct_calls import guarded  # slow to import

            function = guarded(function)
        if hasattr(function, "__qualname__") and isinstance(getattr(function, "__dict__", None), dict):
            vars(function)["__task__"] = {**vars(function).get("__task__", {}), **settings}
            if binary:
                vars(function)["__binary__"] = True
            if pure:
                vars(function)["__pure__"] = True
            methods = _Methods(function)
            for name, method in _METHODS.items():
                vars(function).setdefault(name, methods.bind(method))
        return function

    return mark if function is None else mark(function)


class _Methods:
    """Creates a task's Socket at first use, so that a module with tasks imports quickly."""

    def __init__(self, function: Callable[..., Any]) -> None:
        self._function = function
        self._socket: Socket[..., Any] | None = None

    def bind(self, name: str) -> Callable[..., Any]:
        def method(*a: Any, **k: Any) -> Any:
            if self._socket is None:
                from .socket import Socket

                socket = Socket(self._function)
                socket._declare(self._function, is_task=True)
                self._socket = socket
            return getattr(self._socket, name)(*a, **k)

        return method


_MAX_PROGRESS = 4 << 10  # bytes of a report's message and data


def _check_outside_batch(what: str) -> None:
    if _worker.in_batch.get():
        raise Refused(f"{what} not available in a @batched function, because it works for several calls; return the data, and let each caller store its own")


def _progress_details(message: str, data: Any) -> bytes:
    """Encodes a report's data and message for the worker."""
    if not isinstance(message, str):
        raise Refused(f"a progress message must be a string, got {type(message).__name__}; pass other values as data=")
    text = ""
    if data is not None:
        from ._transport import _encoding  # slow to import

        text = _encoding.encode(data, "the progress data")
    details = (text + "\n" + message).encode("utf-8", "backslashreplace")
    if len(details) - 1 > _MAX_PROGRESS:
        raise Refused(f"the progress message and data are too large: {len(details) - 1} bytes (limit {_MAX_PROGRESS})")
    return details


def _variables() -> Mapping[str, str]:
    return _local.get() or _bound.get() or os.environ


def _in_own_call(method: F) -> F:
    """A decorator for a method of Call that reads the context, which may be that of another call."""

    @functools.wraps(method)
    def run(self: Call, /, *args: Any, **named: Any) -> Any:
        return method(self, *args, **named) if self._follows_context() else self._context.copy().run(method, self, *args, **named)

    return cast("F", run)


class Visit(TypedDict):
    """One page's visit to an actor. `id` is its key in the presence that other pages receive."""

    id: str
    subject: str


class Call:
    """A running call. `this_call()` returns it. It stays with its call, even in a callback that another call runs."""

    __slots__ = ("_context", "_of_constructor", "_own_id", "_tags", "__dict__", "__weakref__")  # so that vars() has only plain values

    def __init__(self) -> None:
        self._context, self._of_constructor = copy_context(), getattr(_scope.current.get(), "constructing", False)
        self._tags = _tagging.current()
        self._known: dict[str, Any] | None = _local.get()
        variables = self._known or _bound.get() or os.environ
        self.id: str = variables.get("FLOW_CALL", "")  # the call's ID
        if not self.id:
            raise Refused("this_call() only works in a function that Flow is running; in a test, use Socket(function)(…) inside `with testing.local(module):`")
        self._own_id = self.id
        self.id = getattr(_scope.current.get(), "recorded_id", "") or self.id  # a rerun's copied turns may need their original ID
        self.tracking: str = variables["FLOW_TRACKING"]  # the tracking ID that related calls share
        self.socket: str = variables["FLOW_SOCKET"]  # the socket's name
        self.attempt: int = int(variables["FLOW_ATTEMPT"])  # the attempt number
        self.traceparent: str = variables.get("TRACEPARENT", "")  # the W3C trace context, or `""` if the call is not traced
        self.step: str = _step_name(self._known)  # in a durable function's step, the step's name; otherwise `""`

    def __getstate__(self) -> dict[str, Any]:
        return {**vars(self), "_tags": tags} if (tags := self._all_tags()) else vars(self)

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state)
        self._tags = CallTags({"tags": vars(self).pop("_tags", {})}, _tagging.NONE.store)
        self._context, self._of_constructor, self._own_id = copy_context(), False, self.id

    def _follows_context(self) -> bool:
        """Reports whether the current context applies, instead of the one in which this_call() was called."""
        own, running = self._context.get(_scope.current), _scope.current.get()
        if own is None:
            return running is not None and not running.ended and self._is_current()  # a thread of a method has called this_call()
        return own is running or own.durable or self._is_reused(own)  # a step can use its function's Call

    def _is_reused(self, own: Transaction) -> bool:
        """Reports whether an actor has kept this object, and uses it in a later method."""
        running = _scope.current.get()
        if not own.ended or running is None or running.ended or own.actor is None or (own.actor, own.actor_id) != (running.actor, running.actor_id):
            return False
        warn(f"{own.actor.__name__} uses the this_call() of an earlier method, which describes that method's call; call this_call() in each method")
        return True

    def _is_current(self) -> bool:
        """Reports whether the worker would attribute output to this call, or to one of its steps."""
        own = self._context.get(_scope.current)
        if own is not None and own.durable:
            if (running := _scope.current.get()) is not None:
                return running is own
            _worker.check_owner("uses the this_call() of a durable function")
            return _worker.step_parent.get() in ("", cast("Execution", own).seed)
        variables = _local.get() or os.environ
        return not (current := variables.get("FLOW_CALL")) or current == self.id and variables.get("FLOW_ATTEMPT") == str(self.attempt)

    def _check_current(self) -> None:
        if not self._is_current():
            raise Refused(f"call {self.id} cannot store anything, because this code runs in another call; use the this_call() of the running function or step")

    @property
    def key(self) -> str:
        """An idempotency key for side effects. It is unique to this call, and the same in every attempt."""
        own = self._context.get(_scope.current)
        return cast("Execution", own).seed if own is not None and own.durable and getattr(_scope.current.get(), "durable", False) else self._own_id

    @property
    def tags(self) -> Mapping[str, str]:
        """The tags and run tags that the call was sent with, and those that it has set in this attempt or round. A step
        has its function's sent tags, and those of the `run_tags` blocks around it.

        A cached function sees only run tags, and a `@batched` one sees no tags. A tag proves no identity, because any
        sender can choose it.
        """
        tags: Mapping[str, str] = vars(self)["tags"] if "tags" in vars(self) else self._all_tags()
        return tags

    @tags.setter
    def tags(self, value: Any) -> None:
        vars(self)["tags"] = value  # a program of 0.5.0 may keep its own attribute with this name

    def _all_tags(self) -> dict[str, str]:
        tags = self._tags_in_use(self._of_constructor)
        return {**tags.sent, **tags.own}

    def set_tags(self, tags: Mapping[str, object] | None = None, /, **named: object) -> None:
        """Sets up to 8 tags on this call, as in `set_tags(stage="shipping")`. `None` removes a tag. The tags that the
        call was sent with cannot change, and children do not inherit set tags.

        The tags are stored when the attempt or turn ends, even if it fails. A step tags its durable call.
        """
        own = self._context.get(_scope.current)
        if own is not None and own.durable:
            self._check_current()
        _tagging.change(self._tags_in_use(True), _tagging.checked(tags, named))

    def set_cost(self, cost: int) -> None:
        """Reports the real cost of this task, method or step, such as the tokens that it has used. When the attempt ends,
        even if it fails, the last value replaces the estimate in the call's shared limit. A crash keeps the estimate.

        It raises `Refused` unless `cost` is an integer from 0 to a billion.
        """
        _costs.report(self._tags_in_use(True), _costs.checked(cost))

    def _tags_in_use(self, follows_actor: bool) -> CallTags:
        """Returns the call's tags, or those of the step or later method that uses this object."""
        own = self._context.get(_scope.current)
        if own is not None and (self._is_current() if own.durable else self._is_reused(own) and follows_actor):
            return _tagging.current()
        return self._tags

    # The next properties are fetched from the network once.

    @property
    def retries(self) -> int:
        """The number of earlier attempts that raised an exception or timed out."""
        return self._count("tries")

    @property
    def snoozes(self) -> int:
        """The number of earlier attempts that raised `Snooze`."""
        count: int = vars(self).get("snoozes", self._count("snoozes"))
        return count

    @snoozes.setter
    def snoozes(self, value: Any) -> None:
        vars(self)["snoozes"] = value  # as for tags

    @property
    def crashes(self) -> int:
        """The number of earlier attempts whose worker crashed."""
        return self._count("crashes")

    @property
    def lost(self) -> int:
        """The number of earlier attempts that were lost with their node."""
        return self._count("lost")

    @property
    def max_retries(self) -> int:
        """The number of retries that the call's settings allow. If `retries` equals this number, the call will not be
        retried again.
        """
        return int(self._info().get("maxRetries", 0))

    def _count(self, field: str) -> int:
        return 0 if self.attempt == 1 else int(self._info().get(field, 0))

    @property
    def workflow(self) -> str:
        """The ID of the workflow that this call is a step of, or `""`."""
        return str(self._info().get("flowparent", ""))

    @property
    def path(self) -> str:
        """The step's path in its workflow, such as `"2.0.17"`."""
        return str(self._info().get("path", ""))

    @property
    def tick(self) -> datetime | None:
        """The scheduled time of this call, or `None` if no schedule started it."""
        micros = int(self._info().get("tick", 0))
        return _time.from_microseconds(micros) if micros else None

    def _info(self) -> dict[str, Any]:
        if self._known is None:
            from .result import Result  # slow to import

            running = _scope.current.set(None)  # these fields never change, so a durable function may read them
            try:
                self._known = Result(self._own_id)._ask("Tasks/GetCall", {"id": self._own_id})
            finally:
                _scope.current.reset(running)
        return self._known

    @_in_own_call
    def progress(self, done: int = 0, total: int = 0, message: str = "", data: Any = None) -> None:
        """Reports the call's progress, which `Result.progress`, `flowcli ls call` and `flowcli workflow show` display.
        Each report replaces the previous one. It takes a few microseconds, so you can call this method in a tight loop.

        `data` is a JSON value. `data` and `message` can total at most 4 KiB. If the last report has a message or data,
        it is stored with the call's outcome. A durable function stores any report when it waits.
        """
        if not (done >= 0 and total >= 0):
            raise Refused(f"progress values must be non-negative numbers, got {done!r} of {total!r}")
        details = b"" if message == "" and data is None else _progress_details(message, data)
        if not getattr(_scope.current.get(), "replaying", False) and self._is_current() and not _worker.in_batch.get():
            _worker.report_progress(int(done), int(total), details)

    @_in_own_call
    def emit(self, value: Any) -> None:
        """Adds an item to the call's stream, as `yield` does in a generator. `Result.items()` reads the items. An item
        can have up to 256 KiB of JSON.

        In a durable function, the items of a turn are stored with that turn, exactly once. They can total 256 KiB.

        In a step, the item is added to the durable function's stream immediately. Items are never withdrawn, so a
        retried step or task emits its items again.
        """
        running = _scope.current.get()
        if running is None:
            self._checkpoints("emit() is").emit(value)
        elif running.durable:
            self._check_current()
            execution_with_steps("emit()").emit(value)
        else:
            raise Refused("an @actor method cannot emit items; return them, or make the method @durable")

    # Files

    @_in_own_call
    def artifact(self, name: str, value: object) -> None:
        """Stores bytes, a `File`, an array or a table with this call, even if the attempt later fails. The call's page
        in the web UI shows its artifacts, and `Result.artifacts` returns them.

        `name` is a file name, such as `roc.png`. For bytes, its extension selects the media type. An artifact replaces
        an earlier one with the same name. A call can have 100 artifacts.
        """
        from ._transport._uploads import add_artifact  # slow to import

        if (running := _scope.current.get()) is not None and running.durable:
            raise Refused("a @durable function cannot store an artifact (an output file); call a @task function that stores it")
        self._check_current()
        _check_outside_batch("artifacts are")
        add_artifact(name, value, _local_artifacts.get())

    @_in_own_call
    def temp_dir(self) -> Path:
        """Creates an empty directory for the files that this call returns. It is removed after the result is sent."""
        from ._values._files import temporary_directory  # slow to import

        self._check_current()
        return temporary_directory()

    # Checkpoints

    @property
    @_in_own_call
    def stopping(self) -> datetime | None:
        """The time in UTC at which this call will be interrupted because its node is shutting down, or `None`.

        A long call can check this property in its loop, and store a checkpoint before the deadline. Reading it does
        not contact the node. In a durable function it is always `None`, because a replay must see the same values.
        """
        running = _scope.current.get()
        micros = 0 if running is not None and running.durable else _worker.shutdown_deadline()
        return _time.from_microseconds(micros) if micros else None

    @_in_own_call
    def checkpoint(self, value: Any) -> None:
        """Stores a value, which a later attempt of this call can read from `last_checkpoint`. It can have up to 256 KiB
        of JSON, and also [files, bytes, arrays and tables](values.md#state-checkpoints-and-items) of any size.

        Storing a checkpoint also restarts the call's time limit. The method returns when the value is durable. In a
        generator, it returns immediately, and the value is stored together with the next yielded item.
        """
        if _scope.current.get() is not None:
            raise Refused("an @actor method or @durable function cannot set a checkpoint; remove the checkpoint, because Flow saves their state automatically")
        self._checkpoints().checkpoint(value)

    @property
    @_in_own_call
    def last_checkpoint(self) -> Any:
        """The latest checkpoint of this attempt or an earlier one, or `None`."""
        return None if _scope.current.get() is not None else self._checkpoints().last()

    def _checkpoints(self, what: str = "checkpoints are") -> _worker.Appender:
        self._check_current()
        _check_outside_batch(what)
        if _local.get() is not None:
            return _local_checkpoints.get()
        found = _worker.appender()
        if found is None:
            raise Refused(f"{what} only available while the call runs, and not in a child process that the call starts")
        return found

    # Actors

    @property
    def actor_id(self) -> str:
        """In an actor's method, the actor's ID. Otherwise `""`."""
        own = self._transaction()
        return "" if own is None else own.actor_id

    @property
    def subject(self) -> str:
        """In an actor's method, the end user whose scoped token called it. Otherwise `""`, also in steps and children."""
        own = self._transaction()
        if own is not None and self._is_reused(own) and self._of_constructor:  # a constructor belongs to no one method
            own = _scope.current.get()
        return getattr(own, "subject", "")

    @_in_own_call
    def visits(self) -> list[Visit]:
        """In an actor's method, returns the actor's [visits](../guides/live-actors.md), oldest first. A durable method
        cannot read them.
        """
        running = self._of_actor("visits()")
        if running.durable:
            raise Refused("a @durable method cannot read visits(), because a replay would see other visits; read them in a plain method")
        return [{"id": visit["id"], "subject": visit["subject"]} for visit in running.visits]

    def _transaction(self) -> Transaction | None:
        return self._context.get(_scope.current) or (_scope.current.get() if self._follows_context() else None)

    def _of_actor(self, what: str) -> Transaction:
        running = _scope.current.get()
        if running is None or running.actor is None or running.actor_id != self.actor_id:
            raise Refused(f"{what} is only available in a method of an @actor")
        return running

    @_sending.checked
    @_in_own_call
    def remind(self, method: Callable[..., Any] | str, after: float | str | timedelta | None = "", *, every: float | str | timedelta | None = None) -> None:
        """Sets a reminder, which calls one of this actor's methods without arguments after a delay.

        Each method can have one reminder, so a new reminder replaces the previous one. `remind(method, None)` cancels
        the reminder. With `every`, the reminder repeats: each time that its call completes, the next call is due after
        that interval. The reminder inherits the current run tags.
        """
        transaction, name = self._of_actor("remind()"), method if isinstance(method, str) else getattr(method, "__name__", repr(method))
        _check_reminder(transaction.actor, name)
        if every is not None:
            if not (interval := _time.milliseconds(every, "every")):
                raise Refused("the argument `every` must be greater than 0")
            transaction.remind(name, after=interval if after is None or after == "" else _time.milliseconds(after, "after"), every=interval, **_tagging.differences())
        elif after is None:
            transaction.remind(name, cancel=True)
        elif after == "":
            raise Refused("remind() needs after= or every=; to cancel a reminder, use remind(method, None)")
        else:
            transaction.remind(name, after=_time.milliseconds(after, "after"), **_tagging.differences())

    @_sending.checked
    @_in_own_call
    def notify(self, value: Any) -> None:
        """Sends a value to the clients that `watch` this actor. It is stored when the method commits, exactly once and
        in order. The value cannot contain files or large binary data.
        """
        self._of_actor("notify()").notify(value)

    @_in_own_call
    def delete_state(self) -> None:
        """Deletes this actor's state, maps, notifications and reminders when the method commits. The next call starts with a new instance."""
        self._of_actor("delete_state()").delete_state()

    # Durable functions

    @_in_own_call
    def now(self) -> datetime:
        """In a durable function, returns the time of the current turn in UTC. A replay returns the same value."""
        return _time.from_microseconds(execution("now()").loop.now)

    @_in_own_call
    def random(self) -> float:
        """In a durable function, returns a random number from 0 up to 1. A replay returns the same value."""
        return (int.from_bytes(execution("random()").derive(b"random")[:8], "big") >> 11) / (1 << 53)

    @_in_own_call
    def uuid(self) -> UUID:
        """In a durable function, returns a new UUID. A replay returns the same value."""
        from uuid import UUID  # slow to import

        return UUID(bytes=execution("uuid()").derive(b"uuid")[:16], version=4)

    @property
    @_in_own_call
    def should_continue(self) -> bool:
        """True if the journal of a durable function is 80% full. The function should then `return continue_as_new(…)`."""
        return execution("should_continue").should_continue

    def __repr__(self) -> str:
        return f"<Call {self.id} of {self.socket}, attempt {self.attempt}>"


def execution(what: str) -> Execution:
    """Returns the running durable function. Outside one, it raises an error that names the caller's operation."""
    running = _scope.current.get()
    if running is None or not running.durable:
        raise Refused(f"{what} is only available in a @durable function that Flow is running; in a test, use Socket(function)(…) inside `with testing.local(module):`")
    return cast("Execution", running)


def execution_with_steps(what: str) -> Execution:
    """Like execution(), for an operation that needs version 2 of the replay rules."""
    running = execution(what)
    if running.version < 2:
        raise Refused(f"upgrade required: {what} needs a durable call that started, or continued as new, at feature level 10 or higher; see `flowcli upgrade check`")
    return running


def _step_name(local: dict[str, Any] | None) -> str:
    if local is not None:
        return str(local.get("stepName", ""))
    return _worker.step_name()


@functools.lru_cache(maxsize=1024)
def _check_reminder(cls: Any, name: str) -> None:
    import inspect  # slow to import

    from ._values._introspection import signature_of

    if name.startswith("_") or not inspect.isfunction(method := inspect.getattr_static(cls, name, None)):
        raise Refused(f"{name} is not a public method of {cls.__name__}, so a reminder cannot call it; write remind(self.method, …)")
    try:
        signature_of(method, follow_wrapped=False).bind(None)
    except TypeError as error:
        raise Refused(f"{cls.__name__}.{name} cannot be used as a reminder, because reminders are called without arguments: {error}") from None


def this_call() -> Call:
    """Returns the running call. Raises `Refused` outside a call."""
    _worker.check_owner("calls this_call()")
    return Call()
