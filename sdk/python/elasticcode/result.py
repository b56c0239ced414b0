"""The results of calls and workflows."""

from __future__ import annotations

import asyncio
import contextlib
import sys
import time
import warnings
from collections.abc import AsyncIterator, Generator, Iterator, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any, Callable, Generic, TypeVar, overload

from . import _hints, _sending, _worker
from ._background import _mux
from ._background._group import ENDS, Group, Listener
from ._results import _answers, _matches, _notebook
from ._results._child import METHODS_CANNOT_WAIT as METHODS_CANNOT_WAIT
from ._results._child import ChildHandle
from ._results._events import DeclaredReply, Event, name_of, outgoing
from ._results._handle import CallHandle, forbid_in_durable
from ._results._items import Items
from ._results._keys import find_call
from ._results._matches import UNSET
from ._results._members import Members
from ._results._progress import Progress, progress_of
from ._transport import _client, _editions, _encoding
from ._values import _tags, _time
from .errors import Cancelled, FlowError, Gone, NotFound, Refused, Timeout

if TYPE_CHECKING:
    from datetime import timedelta

    from ._durable._transaction import Request, Transaction
    from ._values._files import File

R = TypeVar("R")
T = TypeVar("T")
Reply = TypeVar("Reply")


class _Text(str):
    """A string that a REPL or notebook displays as if it were printed."""

    def __repr__(self) -> str:
        return str(self)


class Result(CallHandle, Generic[R]):
    """A handle to a call or workflow that was sent. `Result(id)` creates a handle to an existing call, in any process
    or on any machine. `Result(key=…)` finds a call by its idempotency key. If calls to several sockets have that key,
    pass `socket` to select one.

    `get()` waits and returns the value, or raises the function's exception. In a coroutine, use `await result`.
    """

    _callbacks: tuple[tuple[Callable[[Any], object], Listener], ...] = ()

    def __init__(self, id: str = "", *, key: str | None = None, socket: str | Callable[..., Any] | None = None, network: _client.Network | None = None) -> None:
        if key is not None and id or key is None and socket is not None:
            raise Refused("these arguments cannot be combined: use Result(ID), Result(key=KEY) or Result(key=KEY, socket=SOCKET)")
        if key is not None:
            id = find_call(network or _client.current(), str(key), socket)
        if not id:
            raise Refused(f"{id!r} is not a valid call ID; use the id of the Result that submit() returns")
        self._group = Group(network, id)

    @classmethod
    def _of(cls, group: Group, index: int) -> Result[Any]:
        result = cls.__new__(cls)
        result._group, result._index = group, index
        return result

    @property
    def id(self) -> str:
        """The call's ID. Reading it waits until the call is durable, and raises if the call was not accepted."""
        if not self._id:
            _mux.current().wait_accepted(self._group, self._index)
            if (error := self._error) is not None and not self._id:
                error._seen = True
                raise error
        return self._id

    @property
    def state(self) -> str:
        """The call's current state, such as `queued`, `running`, `finished` or `failed`."""
        return str((self._call or self._ask("Tasks/GetCall", {"id": self.id})).get("state", ""))

    @property
    def error(self) -> FlowError | None:
        """The call's error, or `None` if it succeeded or has not completed. Reading it does not wait for the call."""
        return self.exception() if self.done() else None

    @property
    def progress(self) -> Progress:
        """The call's progress, as `(done, total)`.

        A running function sets these numbers with `this_call().progress()`. After the call completes, its last report
        is kept only if the report included a message or data, or the function is durable.
        Without such a report, a successful call shows `(1, 1)`.

        For a workflow, `done` is the number of completed steps, and `total` is the number of steps known so far. A map
        counts as one step until its input list is known.
        """
        call = self._now() if self._local() else self._ask("Tasks/GetCall", {"id": self.id, "progress": True})
        return progress_of(call)

    @property
    def artifacts(self) -> dict[str, File]:
        """The files that the function stored with `this_call().artifact()`, by name. They come from the last attempt
        that ended, even if that attempt failed. Reading this property does not wait for the call, and downloads no
        files.
        """
        call = self._now() if self._local() else self._ask("Tasks/GetCall", {"id": self.id})
        files: dict[str, File] = _encoding.decode(call.get("artifacts") or "{}", self._group.network, "File")
        return files

    def _now(self) -> Mapping[str, Any]:
        call = self._call or self._ask("Tasks/GetCall", {"id": self.id})
        self._store(call)
        return call

    def done(self) -> bool:
        """Reports whether the call has completed, without waiting for it."""
        if not self._id:
            _mux.current().wait_accepted(self._group, self._index, 0)  # a forked child starts to resend the call
        return self._is_settled() or bool(self._id) and self.state in ENDS

    def get(self, timeout: float | str | timedelta | None = None) -> R:
        """Waits for the call and returns its value, or raises its error.

        `timeout` is seconds, or a string such as `"10m"`. When it expires, `Timeout` is raised and the call continues.
        """
        call = self._call if self._is_settled() else None
        if call is None or call["state"] != "finished" or self._failure is not None:
            error = self.exception(timeout)
            if error is not None:
                raise error
            call = self._call
            assert call is not None
        value: R = (self._declared or _encoding).decode(call.get("result", "null"), self._group.network)
        return value

    result = get

    def exception(self, timeout: float | str | timedelta | None = None) -> FlowError | None:
        """Waits like `get()`, and returns the call's error, or `None` if it succeeded."""
        if not self._is_settled():
            try:
                self._wait(None if timeout is None else _time.seconds(timeout), _notebook.LiveTree.of(self))
            except KeyboardInterrupt as interrupt:
                if self._id and sys.version_info >= (3, 11):
                    interrupt.add_note(f"call {self._id} is still running: use Result({self._id!r}).get() or .cancel()")
                raise
        error = self._error
        if error is not None:
            error._seen = True
        return error

    def _listen(self, listener: Listener) -> bool:
        """Adds a listener for the call's end. Returns False if the call has ended already."""
        if self._group.mux is None and not self._is_settled() and self._local():
            self._wait(None, _notebook.LiveTree.of(self))  # testing.local runs the call now, or raises
        return self._failure is None and _mux.current().listen(self._group, self._index, listener)

    def add_done_callback(self, callback: Callable[[Result[R]], object]) -> None:
        """Calls `callback(self)` once the call has completed. All callbacks share one thread, so they should not block."""
        mux = _mux.current()
        run: Callable[[Callable[[], object]], object] = mux.call_back
        if getattr(callback, "__module__", "") == "asyncio.tasks":
            # From Python 3.11 on, asyncio.wait() takes this for a future of its own loop, which another thread would not wake.
            run = asyncio.get_running_loop().call_soon_threadsafe

        def listener(error: FlowError | None) -> None:
            if error is not None and self._call is None:  # the callback must find the Result done
                self._failure = error
            with contextlib.suppress(RuntimeError):  # the loop is closed
                run(partial(callback, self))

        if self._listen(listener):
            self._callbacks += ((callback, listener),)
            while mux.threadless and not self._is_settled():
                mux.drive(0.01)
        elif run == mux.call_back:
            callback(self)
        else:
            listener(None)

    def remove_done_callback(self, callback: Callable[[Result[R]], object]) -> None:
        """Removes a callback that `add_done_callback()` added."""
        for kept, listener in self._callbacks:
            if kept == callback:
                _mux.current().unlisten(self._group, self._index, listener)
        self._callbacks = tuple(pair for pair in self._callbacks if pair[0] != callback)

    def cancelled(self) -> bool:
        """Reports whether the call was cancelled."""
        return isinstance(self.error, Cancelled)

    def __await__(self) -> Generator[Any, None, R]:
        if not self._is_settled():
            forbid_in_durable()
            mux = _mux.current()
            future = mux.future()
            try:
                if self._listen(future):
                    with _worker.lent_cpu():
                        error = yield from future
                    if error is not None:
                        raise error
            except BaseException:
                mux.unlisten(self._group, self._index, future)
                raise
            finally:
                future.cancel()
        if (call := self._call) is not None and _tags.STORED in call.get("result", ""):
            return (yield from asyncio.to_thread(self.get).__await__())
        return self.get()

    def __iter__(self) -> Iterator[Any]:
        """Yields the elements of a list result in order, as they become available.

        If a workflow fails, its error is raised when the iteration reaches the first element that has no result. If the
        function is a generator, this method yields the values that the generator yields.
        """
        return self.items() if self._is_generator() else (value for _, value in Members(self, ordered=True))

    def _is_generator(self) -> bool:
        call = self._call if self._call and ("kind" in self._call or self._local()) else self._ask("Tasks/GetCall", {"id": self.id})
        return call.get("kind") == "FUNCTION_GENERATOR"

    def items(self, offset: int = 0) -> Items:
        """Returns an iterator over the values (items) that a generator function yields. It skips the first `offset`
        items.

        The iterator works with both `for` and `async for`, and items arrive while the call is still running. If the
        items are no longer stored, the iterator raises `Gone`.
        """
        if not isinstance(offset, int) or offset < 0:
            raise Refused(f"offset must be a non-negative integer, not {offset!r}")
        return Items(self, offset)

    async def __aiter__(self) -> AsyncIterator[Any]:
        forbid_in_durable()
        if await asyncio.to_thread(self._is_generator):
            async for item in self.items():
                yield item
            return
        async for _, value in Members(self, ordered=True):
            yield value

    def as_completed(self) -> Members:
        """Returns an iterator over the elements of a list result, as `(index, value)` pairs in the order of completion.

        The iterator works with both `for` and `async for`. If the workflow ends with a map or a parallel, each element
        arrives as soon as it is ready. If the workflow fails, the iterator yields the elements that finished, and then
        raises the error.
        """
        return Members(self, ordered=False)

    def cancel(self, reason: str = "", *, force: bool = False) -> str:
        """Cancels the call, and returns its state. The call may already have completed.

        A durable function receives `asyncio.CancelledError`, so that it can undo its work. With `force=True`, the
        function gets no such chance. It ends immediately, and so do the unfinished calls that it submitted. Without
        `force`, a second cancellation has no effect on the function, and logs a warning.
        """
        call = self._ask("Tasks/CancelCall", {"id": self.id, "reason": reason, **({"force": True} if force else {})})
        if call.get("events") and call["events"][-1]["name"] == "ignored":
            import logging  # slow to import

            logging.getLogger("elasticcode").warning("call %s was already asked to cancel, so this request has no effect; use cancel(force=True) to end it now", self.id)
        return str(call.get("state", ""))

    # Workflows and durable functions

    @property
    def stalled(self) -> str:
        """The reason why the call has stalled, or `""` if it has not."""
        return str(self._ask("Tasks/GetCall", {"id": self.id}).get("stalled", ""))

    def _workflow(self) -> dict[str, Any]:
        """Returns the workflow. For a saved workflow, or a function that returned one, it is a separate call."""
        call = self._ask("Tasks/GetCall", {"id": self.id})
        return self._ask("Tasks/GetCall", {"id": call["workflow"]}) if call.get("workflow") else call

    def pause(self) -> str:
        """Pauses the workflow, and returns its state. Running steps continue, but no new ones start."""
        return str(self._ask("Workflows/Pause", {"id": self._workflow()["id"]}).get("state", ""))

    def resume(self) -> str:
        """Resumes a paused workflow, and returns its state."""
        return str(self._ask("Workflows/Resume", {"id": self._workflow()["id"]}).get("state", ""))

    @property
    def awaits(self) -> list[str]:
        """The names of the events that the workflow is waiting for, including those of nested workflows. `tree()` shows
        their paths.
        """
        return [str(e["event"]) for e in self._ask("Tasks/GetCall", {"id": self.id, "inner": True}).get("awaits", ())]

    def wait_for(self, event: str | Event[Any, Any], timeout: float | str | timedelta | None = None) -> None:
        """Waits until the workflow reaches an event. If the workflow fails before that, its error is raised."""
        event = name_of(event)
        limit = float("inf") if timeout is None else _time.seconds(timeout)
        until, pause = None if timeout is None else time.monotonic() + limit, 0.01
        while event not in self.awaits:
            if until is not None and time.monotonic() >= until:
                raise Timeout(f"wait_for() timed out after {limit:g} s: workflow {self.id} is still running, and is not waiting for the event {event} yet")
            try:
                if self._local() and not self.done():  # waiting for the end would let the event time out
                    self._ask(_client.NEXT_TIMER, {"id": self.id})
                    continue
                error = self.exception(pause if until is None else min(pause, max(until - time.monotonic(), 0.001)))
            except Timeout:
                pause = min(2 * pause, 1.0)
            else:
                raise error or Refused(f"workflow {self.id} has finished, and is not waiting for the event {event}")

    def question(self, event: str | Event[Any, Any], *, path: str = "", match: str | int = UNSET) -> Any:
        """Returns the input of an event that the workflow is waiting for, such as the order to approve. For a durable
        function, it returns the `question` of `event()`. `match` selects a wait with that match.
        """
        request = {"id": self.id, "event": name_of(event), "path": _path(path), **_matches.of_answer(match, path)}
        return _encoding.decode(self._ask("Workflows/GetQuestion", request)["value"], self._group.network)

    @overload
    def answer(self, event: Event[T, Any], value: T, *, path: str = "", match: str | int = ...) -> None: ...
    @overload
    def answer(self, event: Event[None, Any], *, path: str = "", match: str | int = ...) -> None: ...
    @overload
    def answer(self, event: str, value: Any = None, *, path: str = "", match: str | int = ...) -> None: ...
    @_sending.checked
    def answer(self, event: str | Event[Any, Any], value: Any = None, *, path: str = "", match: str | int = UNSET) -> None:
        """Answers an event of a workflow or durable function. If the event has not been reached yet, the answer is kept
        until it is. If several parts of the workflow are waiting for the event, `path` selects one. With `match`, only this
        call's wait with that match receives the answer.

        In an actor's method or a durable function, the answer is sent exactly once, when that code commits. If it
        cannot be delivered, it becomes a dead letter.
        """
        event, value = outgoing(event, value)
        if not isinstance(event, str):
            raise Refused(f"the first argument of answer() must be the event's name, as in answer(NAME, {event!r}); to list the event names, print result.awaits")
        matched = _matches.of_answer(match, path)
        if receiver := self._receiver():
            _answers.add(receiver[0], "answer", receiver[1], event, value, {"path": _path(path), **matched})
            return
        with _encoding.uploaded(value, self._group.network or _client.current(), edition=self._edition) as data:
            self._answer(event, path, data=data, **matched)

    @overload
    def ask(self, event: Event[T, Reply], value: T) -> Result[Reply]: ...
    @overload
    def ask(self, event: Event[None, Reply]) -> Result[Reply]: ...
    @overload
    def ask(self, event: str, value: Any = None) -> Result[Any]: ...
    @_sending.checked
    def ask(self, event: str | Event[Any, Any], value: Any = None, *, match: str | int = UNSET) -> Result[Any]:
        """Answers an event of a durable function, and returns a `Result` for the function's reply.

        The reply is the return value or the exception of the handler in `event(name, reply=handler)`. Without a
        handler, it is `None`. If the call ends first, the `Result` fails with a `RemoteError` of the type `unanswered`.

        An ask with a `match` raises `Refused`.
        """
        if match is not UNSET:
            raise Refused("an ask cannot have match=, because a wait with a match does not reply; use answer()")
        declared = DeclaredReply(event) if isinstance(event, Event) else None
        reply = self._send_ask(*outgoing(event, value))
        reply._declared = declared
        return reply

    def _send_ask(self, event: str, value: Any) -> Result[Any]:
        _answers.check_event(event)
        if receiver := self._receiver():
            return Child(receiver[0], _answers.add(receiver[0], "ask", receiver[1], event, value, {}))
        _answers.forbid_in_old_round("ask()")
        with _encoding.uploaded(value, self._group.network or _client.current(), edition=self._edition) as data:
            sent = self._ask("Workflows/Ask", {"id": self.id, "event": event, "data": data, "answerId": _client.new_key()})
        return Result(str(sent["id"]), network=self._group.network)

    def _receiver(self) -> tuple[Transaction, str | Request] | None:
        """Returns the transaction that commits answers to this call, if there is one, and how it names the call."""
        running = _answers.transaction(self._group.network)
        return None if running is None else (running, self.id)

    def _edition(self) -> int:
        """Returns the edition of the call's function, or of the steps that its workflow has reached."""

        def sockets() -> Iterator[str]:
            call = self._workflow()
            steps = self._ask("Workflows/Get", {"id": call["id"], "steps": True}).get("steps", ()) if call.get("isWorkflow") else [{"socket": call.get("name")}]
            yield from {str(step["socket"]) for step in steps if step.get("socket")}

        return _editions.of_any(sockets(), self._group.network)

    @_sending.checked
    def refuse(self, event: str | Event[Any, Any], reason: str = "", *, path: str = "", match: str | int = UNSET) -> None:
        """Refuses an event. The part of the workflow that is waiting for the event fails with `reason`. `path` and `match`
        are as in `answer()`.
        """
        event, matched = name_of(event), _matches.of_answer(match, path)
        if receiver := self._receiver():
            _answers.add(receiver[0], "answer", receiver[1], event, None, {"path": _path(path), "refusal": reason, **matched})
        else:
            self._answer(event, path, refuse=True, reason=reason, **matched)

    def _answer(self, event: str, path: str, **fields: Any) -> None:
        self._ask("Workflows/Answer", {"id": self._workflow()["id"], "event": event, "path": _path(path), "answerId": _client.new_key(), **fields}, parent=_matches.sender())

    def rerun(self, start: str | int | None = None, given: Any = ..., same_code: bool = False) -> Result[R]:
        """Reruns a completed workflow as a new one, and returns its `Result`. If this handle refers to a failed or
        cancelled call instead of a workflow, the call is sent again unchanged.

        By default, the rerun starts at the part that failed, and reuses the results of earlier parts. To start
        elsewhere, pass a part's path as `start`, or pass `"root"` to rerun everything. `given` replaces the input of
        the starting part.

        The rerun uses the code that is deployed now. With `same_code=True`, it uses the same code as the original.

        For a durable function, the rerun repeats the child call whose uncaught error made the function fail. To repeat
        more, pass a turn number as `start`. A turn is the function's execution from one wait to the next. The child
        calls of that turn and all later turns then run again.
        """
        old = self._workflow()
        durable = str(old.get("kind")).startswith("FUNCTION_DURABLE")
        key = _client.new_key()
        if not old.get("isWorkflow") and not durable and "policy" not in old and start is None and given is ... and not same_code:
            if old.get("state") != "cancelled":
                return self._redrive(old)
            key = f"flow.rerun/{old['id']}"  # as in flowcli, so that the call is rerun only once
        origin = {"fromTurn": start} if durable and isinstance(start, int) else {"from": _path(start)}
        request = {"id": old["id"], **origin, "key": key, "sameCode": same_code}
        with contextlib.ExitStack() as uploads:
            if given is not ...:
                request["data"] = uploads.enter_context(_encoding.uploaded(given, self._group.network or _client.current(), edition=self._edition))
            sent = self._ask("Workflows/Rerun", request)
        if sent.get("warning"):
            warnings.warn(sent["warning"], stacklevel=2)
        return Result(str(sent["id"]), network=self._group.network)

    def _redrive(self, call: Mapping[str, Any]) -> Result[R]:
        if call.get("state") not in ("failed", "expired"):
            raise Refused(f"call {self.id} is {call.get('state')}, and only failed or cancelled calls can be rerun; use submit() for a new call")
        (sent,) = self._ask("Tasks/RedriveDead", {"ids": [self.id]})["redriven"]
        if "error" in sent:
            raise Refused(f"call {self.id} cannot be rerun: {sent['error'].get('reason', '')}")
        return Result(str(sent["call"]), network=self._group.network)

    def tree(self, path: str = "") -> str:
        """Returns the workflow's tree with the state of each part, as `flowcli workflow show` prints it. `path` selects
        a subtree.
        """
        return _Text("\n".join(self._ask("Workflows/Get", {"id": self._workflow()["id"], "path": _path(path)})["lines"]))

    def logs(self, path: str = "") -> str:
        """Returns what the function printed. For a workflow, it returns the output of all steps, and starts each line
        with the step's path. Pass `path` to select one part of the workflow.
        """
        answer = self._ask("Tasks/Logs", {"id": self.id})
        call, texts = answer.get("call", {}), [_printed(answer)]
        if call.get("isWorkflow") or call.get("workflow"):
            for step in self._ask("Workflows/Get", {"id": call.get("workflow") or self.id, "path": _path(path), "steps": True}).get("steps", ()):
                with contextlib.suppress(Gone, NotFound):  # retention has dropped it meanwhile
                    place = f"[{step['path']}] " if step.get("path") else ""
                    texts += [place + line + "\n" for line in _printed(self._ask("Tasks/Logs", {"id": step["call"]})).splitlines()]
        return "".join(texts)

    if not TYPE_CHECKING:
        __getattr__ = _hints.missing(_hints.OF_RESULTS)

    def __reduce__(self) -> tuple[Any, ...]:
        """Pickles a Result as its id, which is valid in any process."""
        return Result, (self.id,)

    def _repr_html_(self) -> str:
        _mux.current().wait_accepted(self._group, self._index, 1.0)  # a cell that ends with submit() is shown before its call is durable
        return _notebook.html(self)

    def __repr__(self) -> str:
        if self._error is not None and not self._id:
            return f"<Result: not sent: {self._error}>"
        stands = self._call["state"] if self._call else "sent" if self._id else "being sent"
        return f"<Result {self._id or '…'}: {stands}>"


class Child(ChildHandle[R], Result[R]):
    """The Result of a call that a method or durable function has submitted. asyncio.wait() can use it as a future."""


def _path(path: object) -> str:
    """Validates a path. It must be a string, since 0.1 and 0.10 are different parts."""
    if path is not None and not isinstance(path, str):
        raise Refused(f'path (the position of a workflow step) must be a string such as "0" or "0.17", not {path!r}')
    return path or ""


def _printed(answer: Mapping[str, Any]) -> str:
    return "".join(str(attempt.get("text", "")) for attempt in answer.get("logs", ()))
