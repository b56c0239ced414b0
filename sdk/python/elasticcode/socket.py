"""Calls to functions that run in the network."""

from __future__ import annotations

import copy
import queue
import sys
import time
from collections import deque
from collections.abc import Iterable, Iterator, Mapping, Sequence, Sized
from functools import partial
from typing import TYPE_CHECKING, Any, Callable, Generic, Literal, TypeVar, overload

from . import _hints, _sending, _worker
from ._background import _mux, _outbox
from ._calls import _children, _dispatch, _reads, _transactions
from ._old_editions import _tables
from ._results import _answers, _matches
from ._results._declared import Declared
from ._results._events import Event, name_of, outgoing
from ._results._matches import UNSET
from ._transport import _client, _editions, _encoding, _expected, _policy, _unset
from ._values import _time
from ._values._introspection import has_annotations
from .errors import FlowError, Refused
from .result import Result
from .tree import Expression, Sockets, Tree, elements_of, list_of, with_expressions

if TYPE_CHECKING:
    from collections.abc import Coroutine
    from datetime import datetime, timedelta

    from typing_extensions import ParamSpec

    from ._calls._live import Live
    from ._calls._schedules import Schedules
    from ._calls._static_types import E, Rest, T, TakesElement, TakesInput, TakesSeveral
    from ._values._files import Blob

    P = ParamSpec("P")
else:  # only type checkers need it, and Python 3.9 has none
    P = TypeVar("P")
R = TypeVar("R")

_SLOW = 0.02  # seconds after which an element of a stream's input counts as slow
_FAST = 1000  # consecutive fast elements after which they are batched


def _take(rest: Iterator[Any], most: int) -> tuple[list[Any], bool]:
    """Takes elements up to the first slow one, and reports whether there was one."""
    elements, before = [], time.monotonic()
    for element in rest:
        elements.append(element)
        now = time.monotonic()
        if now - before > _SLOW:
            return elements, True
        if len(elements) == most:
            break
        before = now
    return elements, False


def policy_of(
    retries: int | None = None,
    retry_delay: float | str | timedelta | None = None,
    time_limit: float | str | timedelta | None = None,
    timelimit: float | str | timedelta | None = None,
    no_retry: str | type[BaseException] | Sequence[str | type[BaseException]] | None = None,
    after_retries: str | None = None,
    deadline: float | str | timedelta | None = None,
    cost: int | None = None,
) -> dict[str, Any]:
    """Returns the options of a policy that are set, in the form of _transport._policy."""
    if time_limit is not None and timelimit is not None and _time.seconds(time_limit) != _time.seconds(timelimit):
        raise Refused("time_limit= and timelimit= have different values; both are spellings of one option, so remove one of them")
    policy: dict[str, Any] = {"retries": retries, "retry_delay": retry_delay, "timelimit": timelimit if time_limit is None else time_limit}
    if no_retry is not None:
        kinds = [no_retry] if isinstance(no_retry, (str, type)) else no_retry
        policy["no_retry"] = [kind if isinstance(kind, str) else _type_name(kind) for kind in kinds]
    if after_retries is not None:
        policy["after_retries"] = _policy.to_api({"after_retries": after_retries})["afterRetries"]
    if deadline is not None:
        policy["deadline"] = f"{_policy.to_api({'deadline': deadline})['deadline']}ms"
    if cost is not None:
        policy.update(_policy.to_api({"cost": cost}))
    return {name: value for name, value in policy.items() if value is not None}


def _type_name(kind: type[BaseException]) -> str:
    """Returns an exception class's name as it appears in failures."""
    return kind.__qualname__ if kind.__module__ == "builtins" else f"{kind.__module__}.{kind.__qualname__}"


def _tag_list(tags: Mapping[str, object]) -> list[str]:
    if not isinstance(tags, Mapping) or not all(isinstance(name, str) and "=" not in name for name in tags):
        raise Refused(f'tags must be a dict whose keys are strings without "=", such as {{"order": 7}}, not {tags!r}')
    return [f"{name}={value}" for name, value in tags.items()]


def _put(due: queue.SimpleQueue[Result[Any]], result: Result[Any], _: FlowError | None) -> None:
    due.put(result)


def _next(due: queue.SimpleQueue[Result[Any]]) -> Result[Any]:
    if not due.empty():
        return due.get()
    with _worker.lent_cpu(blocks=True):
        while _mux.current().threadless and due.empty():
            _mux.current().drive(0.01)
        return due.get()


class Socket(Sockets, Generic[P, R]):
    """A handle for calling a deployed function through its socket.

    Pass the function itself, as in `Socket(module.function)`, to let type checkers check your calls. If you cannot
    import the function, pass its name, as in `Socket("module.function")`. Calling a socket is the same as calling
    `run()`.
    """

    _enqueue_timeout = _dispatch.ENQUEUE_TIMEOUT
    _waits_for_room = False  # enqueue() retries while an actor is full
    _declared: Declared | None = None
    _code: _expected.Code | None = None  # set for a task, whose calls can wait for its deployment
    _connection: Any = None  # from options(transaction=…)

    @overload
    def __init__(self: Socket[P, R], function: Callable[P, Coroutine[Any, Any, R]]) -> None: ...
    @overload
    def __init__(self: Socket[P, R], function: Callable[P, R]) -> None: ...
    @overload
    def __init__(self: Socket[..., Any], function: str) -> None: ...
    def __init__(self, function: str | Callable[..., Any]) -> None:
        if isinstance(function, str):
            self.name = function
        elif isinstance(function, Socket):
            raise Refused(f"{function!r} is already a Socket; use it without wrapping it in Socket(…) again")
        elif name := getattr(function, "__task__", {}).get("name"):
            self.name = name
        elif function.__module__ == "__main__":
            raise Refused(f"{function.__qualname__} is defined in the main program; move it to a module in a repository so that nodes can run it")
        else:
            owner, dot, name = function.__qualname__.rpartition(".")
            names = getattr(getattr(sys.modules.get(function.__module__), owner, None), "__actor_names__", {}) if dot else {}
            self.name = f"{function.__module__}.{owner}{dot}{names.get(name, name)}"
        self._options: dict[str, Any] = {}
        self._policy: dict[str, Any] = {}  # under the names that a step uses
        if not isinstance(function, str):
            self._declare(function)
            if hasattr(function, "__task__"):
                self._code = _expected.Code(self.name, "python", durable=hasattr(function, "__durable__"), module=function.__module__)

    def _declare(self, function: Callable[..., Any], *, method: bool = False, is_task: bool = False) -> None:
        if has_annotations(function) or hasattr(function, "__wrapped__"):
            self._declared = Declared(self.name, function, method=method, is_task=is_task)

    def _edition(self) -> int:
        return _editions.of(self.name, patience=self._enqueue_timeout)

    def _omits_unset(self) -> bool | None:
        return _editions.omits_unset([self.name])

    def _check(self, a: Sequence[Any], k: Mapping[str, Any]) -> None:
        if self._declared is not None:
            self._declared.check(a, k, may_ask=self._connection is None)

    def run(self, *a: P.args, **k: P.kwargs) -> R:
        """Calls the function, waits, and returns its value or raises its exception."""
        _children.forbid_blocking()
        request, data, _ = _editions.within(self._enqueue_timeout, self._request, a, k)
        return self._typed(_dispatch.run(request, data)).get()

    __call__ = run

    def read(self, *a: P.args, **k: P.kwargs) -> R:
        """Runs an actor's `@readonly` method on the latest committed state, and returns its value or raises its exception.

        Unlike `run()`, it stores no call, so it has no options or retries. It becomes an ordinary call if the network
        needs its log for it, or if it takes over 20 seconds. Tasks, methods and steps can read. Durable code cannot.
        """
        _reads.check(self._options, self._policy)
        request, data, _ = _editions.within(self._enqueue_timeout, self._request, a, k)
        return self._typed(_reads.read(request, data)).get()

    async def aread(self, *a: P.args, **k: P.kwargs) -> R:
        """Like `read()`, without blocking the event loop."""
        _reads.check(self._options, self._policy)
        return await self._typed(await _reads.aread(*self._request(a, k)))

    def live(self, *a: P.args, **k: P.kwargs) -> Live[R]:
        """Returns an iterator over the results of an actor's `@readonly` method, which runs again whenever the actor
        changes. The first result includes every earlier commit. Intermediate and equal ones are skipped.
        """
        from ._calls._live import Live  # few programs need it

        _reads.check(self._options, self._policy)
        request, data, _ = _editions.within(self._enqueue_timeout, self._request, a, k)
        return Live(request, data, self._typed)

    @_sending.checked
    def enqueue(self, *a: P.args, **k: P.kwargs) -> Result[R]:
        """Sends a call, and returns as soon as the call is durable, without waiting for its result.

        If the call cannot be stored within 5 seconds, this method raises an error. Change that timeout with
        `options(enqueue_timeout=…)`. Without that option, an actor at its `max_waiting` raises `Full` immediately.

        If the error is `Unreachable`, the call may or may not have been stored. To resend it without creating a
        duplicate, use `options(key=error.key)`.
        """
        if self._connection is not None:
            return self._typed(_transactions.insert(self._connection, self._row(a, k)))
        token = _expected.current.set(self._code)
        try:
            return self._typed(_dispatch.enqueue(*_editions.within(self._enqueue_timeout, self._request, a, k), self._waits_for_room))
        finally:
            _expected.current.reset(token)

    @_sending.tracked
    async def aenqueue(self, *a: P.args, **k: P.kwargs) -> Result[R]:
        """Like `enqueue()`, without blocking the event loop. Concurrent calls share requests, and the time that a call
        waits behind others that are being stored does not count toward its timeout.
        """
        if self._connection is not None:
            return self._typed(await _transactions.ainsert(self._connection, self._row(a, k)))
        token = _expected.current.set(self._code)
        try:
            return self._typed(await _dispatch.aenqueue(*self._request(a, k), self._enqueue_timeout, self._waits_for_room))
        finally:
            _expected.current.reset(token)

    def submit(self, *a: P.args, **k: P.kwargs) -> Result[R]:
        """Adds a call to a buffer in this process, and returns immediately. Buffered calls are sent in batches.

        Call `flush()` to wait until all buffered calls are durable. If the process is killed, calls that it has not
        sent yet are lost. If the network rejects a call, the error is logged, and the call's `Result` has the error.

        If the arguments contain files or large blobs, this method uploads them before it returns. However, if the
        thread has a running event loop, the upload happens in the background. In that case, do not change the files
        until the call is durable.

        In an actor's method, the call is sent exactly once, when the method commits. In a durable function, it is sent
        exactly once, when the function next waits or returns.
        """
        try:
            return self._typed(_dispatch.submit(*self._request(a, k)))
        except Exception as error:  # the decorator would slow down every call
            _sending.note(error)
            raise

    @property
    def schedules(self) -> Schedules:
        """The socket's named schedules, such as one for each customer."""
        from ._calls._schedules import MethodSchedules, Schedules  # slow to import

        if self._options or self._policy:
            raise Refused("options() does not apply to schedules; their calls use the socket's settings")
        return (MethodSchedules if isinstance(self, MethodSocket) else Schedules)(self.name, self._request)

    @overload
    def answer(self, event: Event[T, Any], value: T, *, match: str | int) -> None: ...
    @overload
    def answer(self, event: Event[None, Any], *, match: str | int) -> None: ...
    @overload
    def answer(self, event: str, value: Any = None, *, match: str | int) -> None: ...
    @overload
    def answer(self, event: Event[T, Any], value: T, *, tags: Mapping[str, object]) -> None: ...
    @overload
    def answer(self, event: Event[None, Any], *, tags: Mapping[str, object]) -> None: ...
    @overload
    def answer(self, event: str, value: Any = None, *, tags: Mapping[str, object]) -> None: ...
    @_sending.checked
    def answer(self, event: str | Event[Any, Any], value: Any = None, *, match: str | int = UNSET, tags: Mapping[str, object] = UNSET) -> None:
        """Answers an event of this durable function's calls. Pass either `match` or `tags`.

        With `match`, it returns once the answer is stored, even if nothing waits. Every call that waits with
        `event(…, match=…)` receives it, unless the call was accepted later. `options(key=…)` prevents duplicates, and
        `options(tags=…)` tags the stored answer. A method or durable function sends it exactly once, without a key.

        With `tags`, it answers every unfinished call that has all of them, and `{}` selects all calls. A call that is
        not waiting yet keeps the answer. Calls that are accepted later get nothing.

        The sender needs the permission for the event, even if it owns the calls. A processor can always answer its own
        functions with `match`.
        """
        self._refuse_actor("answer")
        event, value = outgoing(event, value)
        _answers.check_event(event)
        if match is not UNSET:
            if tags is not UNSET:
                raise Refused("match= and tags= cannot be used together; to tag the stored answer, use options(tags=…)")
            self._store_answer(event, value, match, {})
            return
        if tags is UNSET:
            raise TypeError("answer() needs match= or tags=; pass tags={} to answer all calls")
        selected = _tag_list(tags)
        if running := _answers.transaction():
            _answers.add(running, "answer_socket", self.name, event, value, {"tags": selected})
            return
        _answers.forbid_in_old_round("Socket.answer()")
        network = _client.current()
        with _encoding.uploaded(value, network, edition=self._edition) as data:
            network.ask(
                "Workflows/AnswerSocket",
                {"socket": self.name, "tags": selected, "all": not selected, "event": event, "data": data, "answerId": _client.new_key()},
                parent=_matches.sender(),
            )

    @_sending.checked
    def refuse(self, event: str | Event[Any, Any], reason: str = "", *, match: str | int) -> None:
        """Like `answer()` with a `match`, but the waits raise a `RemoteError` whose `type` is `refused`."""
        self._refuse_actor("refuse")
        _answers.check_event(name_of(event))
        self._store_answer(name_of(event), None, match, {"refusal": reason})

    def _refuse_actor(self, method: str) -> None:
        if isinstance(self, MethodSocket):
            raise Refused(f"{method}() would reach the calls of every actor, and not only this one; if you mean that, use Socket({self.name!r}).{method}(…)")

    def _store_answer(self, event: str, value: Any, match: str | int, refusal: Mapping[str, str]) -> None:
        matched = _matches.of_answer(match)
        _matches.check_options(self._options, bool(self._policy) or self._connection is not None)
        if _matches.commit(self.name, event, value, {**matched, **refusal}, self._options):
            return
        fields, patience = {"socket": self.name, "event": event, **matched}, self._enqueue_timeout if self._waits_for_room else _client.RETRY_TIMEOUT
        if refusal:
            _matches.send({**fields, "refuse": True, "reason": refusal["refusal"]}, self._options, patience)
            return
        with _encoding.uploaded(value, _client.current(), edition=self._edition) as data:
            _matches.send({**fields, "data": data}, self._options, patience)

    def _request(self, a: Sequence[Any], k: Mapping[str, Any]) -> tuple[dict[str, Any], str | None]:
        """Returns the fields of a request, and its data."""
        self._check(a, k)
        if "pandas" in sys.modules:
            a, k = _tables.protect(self.name, a, k, self._enqueue_timeout)
        request = self._fields()
        if not (a and k):
            return request, _encoding.encode(k or a, "an argument", request, edition=self._edition, omits_unset=self._omits_unset, pointer="/kwargs" if k else "/args")
        request["positional"], request["named"] = _encoding.encode_each(a, k, request, self._edition, self._omits_unset)
        if len(k) > 1:
            request["order"] = list(k)
        return request, None

    def _row(self, a: Sequence[Any], k: Mapping[str, Any]) -> _transactions.Row:
        """Returns the columns of a call in the outbox table."""
        self._check(a, k)
        return _transactions.row({"socket": self.name, **self._options, **({"policy": self._policy} if self._policy else {})}, a, k)

    def _refuse_transaction(self) -> None:
        if self._connection is not None:
            raise Refused("transaction= works only with enqueue() and aenqueue(), because the call does not exist until the transaction commits")

    def _fields(self) -> dict[str, Any]:
        """Returns the fields of a request, except for its arguments."""
        self._refuse_transaction()
        request = {"socket": self.name, **self._options}
        if self._policy:
            request["policy"] = self._policy
        return request

    def _typed(self, result: Result[Any]) -> Result[R]:
        if self._declared is not None:
            result._declared = self._declared
        return result

    def _copy(self) -> Socket[P, R]:
        if type(self) not in (Socket, MethodSocket):
            return copy.copy(self)  # it takes as long as a whole submit(), but a subclass may rely on it
        other = object.__new__(type(self))
        other.__dict__ = self.__dict__.copy()
        return other

    @_sending.checked
    @_hints.advises(_hints.FOR_SOCKET_OPTIONS)
    def options(
        self,
        *,
        key: str | None = None,
        priority: int | None = None,
        tracking: str | None = None,
        tags: Mapping[str, object] | None = None,
        delay: float | str | timedelta | None = None,
        at: datetime | None = None,
        retries: int | None = None,
        retry_delay: float | str | timedelta | None = None,
        time_limit: float | str | timedelta | None = None,
        timelimit: float | str | timedelta | None = None,
        no_retry: str | type[BaseException] | Sequence[str | type[BaseException]] | None = None,
        after_retries: Literal["fail", "stall"] | None = None,
        deadline: float | str | timedelta | None = None,
        cost: int | None = None,
        enqueue_timeout: float | str | timedelta | None = None,
        transaction: Any = None,
    ) -> Socket[P, R]:
        """Returns a copy of this handle that applies the given options to its calls.

        `key` is an idempotency key. If you send a call twice with the same key, only one call is created.

        `tags`, such as `{"order": 7}`, let you find and cancel the calls later. A call can have up to 8 tags.

        To postpone a call by up to ten years, pass a `delay` such as `"10m"`, or pass `at`, which is a datetime with a
        time zone.

        `retries`, `retry_delay`, `no_retry`, `after_retries`, `deadline` and `time_limit` (alias `timelimit`) are the
        call's policy. Each one overrides the socket's setting, except that `no_retry` adds to the socket's list.

        `cost` overrides the function's estimated cost, for a shared limit that has a cost rate.

        With `transaction`, `enqueue()` inserts the call into the table `flow_outbox`, and contacts no node. A source
        creates the call if the transaction commits. Pass a Django or psycopg connection, or a SQLAlchemy session or
        connection. `aenqueue()` takes the asynchronous ones.
        """
        other = self._copy()
        if transaction is not None:
            other._connection = transaction
        if enqueue_timeout is not None:
            other._enqueue_timeout, other._waits_for_room = _time.timeout(enqueue_timeout), True
        if not (retries is retry_delay is time_limit is timelimit is no_retry is after_retries is deadline is cost is None):
            other._policy = {**self._policy, **policy_of(retries, retry_delay, time_limit, timelimit, no_retry, after_retries, deadline, cost)}
        other._options = self._options.copy()
        if key is not None:
            other._options["key"] = str(key)
        if priority is not None:
            other._options["priority"] = priority
        if tracking is not None:
            other._options["tracking"] = tracking
        if tags is not None:
            added = _tag_list(tags)
            kept = [tag for tag in self._options.get("tags", ()) if tag.partition("=")[0] not in tags]
            other._options["tags"] = kept + added
        if delay is not None and at is not None:
            raise Refused("delay= and at= cannot be used together")
        if delay is not None:
            other._options.pop("notBefore", None)
            other._options["delay"] = _time.milliseconds(delay, "delay")
        elif at is not None:
            other._options.pop("delay", None)
            other._options["notBefore"] = _time.microseconds(at, "at")
        return other

    @_hints.advises(_hints.FOR_STREAMS)
    def stream(self, over: Iterable[Any], *, concurrency: int = 1024, ordered: bool = True, errors: str = "stop") -> Iterator[Any]:
        """Calls the function for each element, up to `concurrency` at a time, and yields the values in input order.
        With `ordered=False`, it yields them as they complete.

        The input is read lazily and may be infinite. With `errors="collect"`, a failed call yields its error instead of
        a value. Otherwise the error is raised, and calls in flight continue.

        A slow input delays the results. The method reads the input on your thread, so it cannot yield while it waits
        for the next element. Each element is still sent as soon as it arrives, but you receive its result only after
        the following element has arrived.

        If 1,000 elements arrive without a pause, the method starts to send them in batches. The last elements of such a
        burst are not sent until another element arrives or the input ends.

        In a coroutine, use `async for value in socket.map(elements).submit()`.
        """
        _children.forbid_blocking()
        if errors not in ("stop", "collect") or concurrency < 1:
            raise Refused('invalid options: errors= must be "stop" or "collect", and concurrency= must be at least 1')
        due: queue.SimpleQueue[Result[Any]] = queue.SimpleQueue()
        in_order: deque[Result[Any]] = deque()
        rest, quarter = elements_of(over, frames=1), max(1, concurrency // 4)
        more, under_way, fast = True, 0, _FAST if isinstance(over, Sized) else 0
        while more or under_way:
            while more and under_way <= concurrency - (1 if fast < _FAST else quarter):
                may_wait = fast < _FAST
                if may_wait and (in_order[0]._is_settled() if in_order else not due.empty()):
                    break
                elements, waited = _take(rest, 1 if may_wait else quarter)  # a quarter at a time, so that they are batched
                fast = 0 if waited else fast + len(elements)
                more, under_way = bool(elements), under_way + len(elements)
                for sent in self._submit_all(elements) if more else ():
                    if ordered:
                        in_order.append(sent)
                        if fast < _FAST:
                            sent._listen(lambda _: None)  # fetches its outcome in the background
                    elif not sent._listen(partial(_put, due, sent)):
                        due.put(sent)
            if under_way:
                result, under_way = in_order.popleft() if ordered else _next(due), under_way - 1
                error = result.exception()
                if error is None:
                    yield result.get()
                elif errors == "collect":
                    yield error
                else:
                    raise error

    def _submit_all(self, elements: list[Any]) -> list[Result[R]]:
        """Sends one call for each element, in one batch. Calls with uploads or named unset fields are sent one by one."""
        request, data = self._fields(), []
        for element in elements:
            self._check([element], {})
            arguments = _tables.protect(self.name, [element], {}, self._enqueue_timeout)[0] if "pandas" in sys.modules else [element]
            data.append(_encoding.encode(arguments, "an argument", request, edition=self._edition, omits_unset=self._omits_unset))
            if _encoding.UPLOADS in request or _unset.FIELD in request:
                return [self._typed(_dispatch.submit(*self._request([element], {}), force=True)) for element in elements]
        return [self._typed(result) for result in _dispatch.submit_all(request, data)]

    # Workflow steps

    @overload
    def step(self) -> Tree[R]: ...
    @overload
    def step(self: TakesInput[Rest, T], *a: Rest.args, **k: Rest.kwargs) -> Tree[T]: ...
    @overload
    def step(self, *a: P.args, **k: P.kwargs) -> Tree[R]: ...
    # An uploaded value arrives as the parameter's type. A ParamSpec cannot express that for every position.
    @overload
    def step(self, uploaded: Blob, /, *a: Any, **k: Any) -> Tree[R]: ...
    @overload
    def step(self, first: Any, uploaded: Blob, /, *a: Any, **k: Any) -> Tree[R]: ...
    @overload
    def step(self, **k: Blob) -> Tree[R]: ...
    def step(self, *a: Any, **k: Any) -> Tree[Any]:
        """Returns a workflow step that calls the function with the step's input, followed by these arguments."""
        self._refuse_as_part()
        fields = with_expressions(self._step(a, k))
        self._check((), fields.get("named", {}))  # the positions depend on whether the step gets an input
        return Tree(fields, self._enqueue_timeout)

    def _refuse_as_part(self) -> None:
        self._refuse_transaction()
        if "key" in self._options:
            raise Refused("a workflow step cannot have its own idempotency key; pass the key when you send the workflow: tree.run(key=…) or tree.submit(key=…)")
        if self._options.get("tags"):
            raise Refused("a workflow step cannot have tags; to find the step, use the workflow's tracking ID or run_tags()")
        if "tracking" in self._options:
            raise Refused("a workflow step cannot have its own tracking ID; it inherits the tracking ID of its workflow")
        if "delay" in self._options or "notBefore" in self._options:
            raise Refused('a workflow step cannot have delay= or at=; put sleep("10m") before it in a pipeline')

    def _step(self, a: Sequence[Any], k: Mapping[str, Any]) -> dict[str, Any]:
        fields: dict[str, Any] = {"run": self.name}
        if a:
            fields["args"] = list(a)
        if k:
            fields["named"] = dict(k)
        if "priority" in self._options:
            fields["priority"] = self._options["priority"]
        return {**fields, **self._policy}

    p = step  # pyfi's name

    def step_without_input(self, *a: P.args, **k: P.kwargs) -> Tree[R]:
        """Returns a workflow step that calls the function with only these arguments."""
        self._check(a, {})
        tree: Tree[R] = self.step(*a, **k)
        return Tree({**tree.document, "input": False})

    @overload
    def map(self, over: Iterable[Blob] | None = None, *, concurrency: int | None = None, errors: str | None = None) -> Tree[list[R]]: ...
    @overload
    def map(self: TakesElement[E, T], over: Iterable[E], *, concurrency: int | None = None, errors: str | None = None) -> Tree[list[T]]: ...
    @overload
    def map(
        self: TakesSeveral[T], over: Iterable[list[Any] | tuple[Any, ...] | Mapping[str, Any]], *, concurrency: int | None = None, errors: str | None = None
    ) -> Tree[list[T]]: ...
    @_hints.advises(_hints.FOR_MAPS)
    def map(self, over: Iterable[Any] | Expression | None = None, *, concurrency: int | None = None, errors: str | None = None) -> Tree[list[Any]]:
        """Returns a workflow that calls the function once for each element of `over`.

        If `over` is omitted, the elements come from the workflow's input, such as the result of the previous step.

        `errors` decides what happens when a call fails. With `"stop"` (the default), the map fails immediately. With
        `"finish"`, the map first runs all other elements and then fails, so a rerun repeats only the failed elements.
        With `"collect"`, the map succeeds, and each element's result is `{"value": …}` or `{"error": …}`.
        """
        self._refuse_as_part()
        fields: dict[str, Any] = {"map": self.name, **self._policy}
        if "priority" in self._options:
            fields["priority"] = self._options["priority"]
        if over is not None:
            fields["over"] = elements = list_of(over)
            for element in elements if self._declared is not None and isinstance(elements, list) else ():
                self._check([element], {})
        if concurrency is not None:
            fields["concurrency"] = concurrency
        if errors is not None:
            fields["errors"] = errors
        return Tree(fields, self._enqueue_timeout)

    if not TYPE_CHECKING:
        __getattr__ = _hints.missing(_hints.OF_SOCKETS)
        __or__ = _hints.no_chain

    def __repr__(self) -> str:
        return f"Socket({self.name!r})"


class MethodSocket(Socket):  # type: ignore[type-arg]
    """The socket of an actor's method, which passes the actor's ID as the first argument."""

    def __init__(self, name: str, actor_id: str | int, function: Callable[..., Any] | None = None) -> None:
        super().__init__(name)
        if function is not None:
            self._declare(function, method=True)
        self._actor_id = actor_id
        _outbox.ACTOR_CLASSES.add(name.rpartition(".")[0])

    def _request(self, a: Sequence[Any], k: Mapping[str, Any]) -> tuple[dict[str, Any], str | None]:
        return super()._request((self._actor_id, *a), k)

    def _row(self, a: Sequence[Any], k: Mapping[str, Any]) -> _transactions.Row:
        return super()._row((self._actor_id, *a), k)

    def _submit_all(self, elements: list[Any]) -> list[Result[Any]]:
        return [self._typed(_dispatch.submit(*self._request([element], {}), force=True)) for element in elements]

    def step_without_input(self, *a: Any, **k: Any) -> Tree[Any]:
        self._refuse_as_part()
        fields = with_expressions(self._step((self._actor_id, *a), k))
        self._check(fields["args"], fields.get("named", {}))
        return Tree({**fields, "input": False})

    def step(self, *a: Any, **k: Any) -> Tree[Any]:
        raise Refused(
            f"step() cannot be used on an actor. To call this actor in a workflow, use step_without_input(…). To call the actor whose ID the previous step returns, use Socket({self.name!r}).step(…)"
        )

    p = step

    def map(self, over: Iterable[Any] | Expression | None = None, *, concurrency: int | None = None, errors: str | None = None) -> Tree[list[Any]]:
        if over is None or isinstance(over, Expression):
            return self.step()
        self._refuse_as_part()
        return Tree(self._step((), {})).options(spread=True).map([[self._actor_id, element] for element in elements_of(over)], concurrency=concurrency, errors=errors)

    def __repr__(self) -> str:
        actor, _, method = self.name.rpartition(".")
        return f"Actor({actor!r}, {self._actor_id!r}).{method}"
