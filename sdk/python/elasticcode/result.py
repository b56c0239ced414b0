"""What becomes of a call."""

from __future__ import annotations

import asyncio
import contextlib
import sys
import threading
import time
import warnings
from collections.abc import AsyncIterator, Generator, Iterator, Mapping
from typing import TYPE_CHECKING, Any, Callable, Generic, NamedTuple, TypeVar, cast

from . import _guesses, _notebook, _time, _values, _wire
from ._members import Members
from .errors import Cancelled, FlowError, Gone, NotFound, Refused, Timeout, remote_error

if TYPE_CHECKING:
    from ._batch import Batch

R = TypeVar("R")
_ENDS = ("finished", "failed", "cancelled", "expired")
_settling = threading.Lock()  # one for all: each is held for a moment, and there may be millions of results


class Progress(NamedTuple):
    """How far a call is. total is 0 while nobody knows it."""

    done: int
    total: int


class _Text(str):
    """A text that a prompt and a notebook show as it is printed."""

    def __repr__(self) -> str:
        return str(self)


class _Once:
    """A threading.Event that stays set, for a fraction of what one costs."""

    __slots__ = ("_set", "_shut")

    def __init__(self) -> None:
        self._set, self._shut = False, threading.Lock()
        self._shut.acquire()

    def set(self) -> None:
        if not self._set:
            self._set = True
            self._shut.release()

    def is_set(self) -> bool:
        return self._set

    def wait(self, timeout: float = -1) -> bool:
        if not self._set:
            if not self._shut.acquire(timeout=timeout):
                return False
            self._shut.release()  # for the next who waits
        return True


class _InLoop:
    """A callback that an event loop runs, whichever thread calls it."""

    def __init__(self, loop: asyncio.AbstractEventLoop, callback: Callable[[Any], object]) -> None:
        self.loop, self.callback = loop, callback

    def __call__(self, result: object) -> None:
        with contextlib.suppress(RuntimeError):  # the loop was closed meanwhile: nobody waits
            self.loop.call_soon_threadsafe(self.callback, result)


class Result(Generic[R]):
    """A call that was sent: Result(id) names one of any process, on any machine, then or now.

    get() waits and gives the value, or raises what the function raised; `await result` does so in a coroutine.
    """

    def __init__(self, id: str = "", *, network: _wire.Network | None = None) -> None:
        if not id and network is None:  # get() would wait for ever for it to be sent
            raise Refused(f"{id!r} is no id of a call: submit() gives a Result, whose id names it anywhere")
        self._id, self._network = id, network
        self._durable = _Once()  # or refused
        self._batch: Batch | None = None
        self._call: dict[str, Any] | None = None  # once it has ended
        self._error: FlowError | None = None
        self._callbacks: list[Callable[[Result[R]], object]] = []
        if id:
            self._durable.set()

    @property
    def id(self) -> str:
        """The call's id: it is there once the call is durable."""
        self._durable.wait()
        if self._error is not None and not self._id:
            self._error._heard = True
            raise self._error
        return self._id

    @property
    def state(self) -> str:
        """How the call stands now: queued, running, finished, failed, …"""
        return str((self._call or self._ask("Tasks/GetCall", {"id": self.id})).get("state", ""))

    @property
    def error(self) -> FlowError | None:
        """What the call has failed with, without waiting; None: it has a value, or has not ended."""
        return self.exception() if self.done() else None

    @property
    def progress(self) -> Progress:
        """Of a workflow, the steps that have ended and those that are known so far: a map counts as one until it has its list.

        Of a running function, what it last told this_call().progress().
        """
        call = self._now() if self._local() else self._ask("Tasks/GetCall", {"id": self.id, "progress": True})
        told = call.get("progress", {"done": 1, "total": 1} if call.get("state") == "finished" else {})
        return Progress(int(told.get("done", 0)), int(told.get("total", 0)))

    def _now(self) -> dict[str, Any]:
        call = self._call or self._ask("Tasks/GetCall", {"id": self.id})
        self._ended(call)
        return call

    def _local(self) -> bool:
        return isinstance(self._network, _wire.Here)

    def _is_settled(self) -> bool:
        """Whether its end is known here, without asking."""
        return self._call is not None or self._error is not None

    def done(self) -> bool:
        return self._is_settled() or self._durable.is_set() and self.state in _ENDS

    def get(self, timeout: float | str | None = None) -> R:
        """Waits for the value, at most for so many seconds or a time such as "10m"; then the call goes on, and one may ask again."""
        error = self.exception(timeout)
        if error is not None:
            raise error
        assert self._call is not None
        return cast(R, _values.decode(self._call.get("result", "null")))

    result = get

    def exception(self, timeout: float | str | None = None) -> FlowError | None:
        """Waits like get(), and gives what the call failed with; None: it has a value."""
        if self._call is None and self._error is None:
            try:
                self._wait(None if timeout is None else _time.seconds(timeout))
            except KeyboardInterrupt as interrupt:
                if self._id and sys.version_info >= (3, 11):
                    interrupt.add_note(f"call {self._id} goes on: Result({self._id!r}) has get() and cancel()")
                raise
        if self._error is not None:
            self._error._heard = True
        return self._error

    def _wait(self, timeout: float | None) -> None:
        until = None if timeout is None else time.monotonic() + timeout
        left, asked, moving = _wire.TURN, False, _notebook.Moving.of(self)
        seen: Mapping[str, Any] = {}
        with _wire.lent_cpu(blocks=True):
            while self._call is None and self._error is None:
                if until is not None:
                    left = until - time.monotonic()
                    if left <= 0 and asked:
                        raise Timeout(f"call {self._id or 'that is being sent'} has not ended after {timeout:g} s; it goes on{self._why(seen)}")
                wait, asked = min(_wire.TURN, moving.pause if moving else _wire.TURN, max(left, 0.001)), True
                if self._durable.wait(wait) and self._error is None:
                    seen = self._fetch(wait)
                    if moving and self._batch is None:  # no workflow is in a batch
                        moving.draw()

    def _why(self, call: Mapping[str, Any]) -> str:
        """What a call waits for. Of one that has answered with a workflow, that tells more."""
        if call.get("workflow"):
            with contextlib.suppress(FlowError):
                call = (self._network or _wire.current()).ask("Tasks/GetCall", {"id": call["workflow"]}, patience=0)
        return f" ({call['waiting']})" if call.get("waiting") else ""

    def _fetch(self, wait: float) -> Mapping[str, Any]:
        """Waits a while for its end, and gives how it stands if the node tells."""
        batch = self._batch  # whoever asks may take it away meanwhile
        if batch is not None:
            batch.fetch(self, wait)
            return {}
        call = self._ask("Tasks/Result", {"id": self._id, "timeout": max(1, int(wait * 1000))}, wait)
        if call.get("state") in _ENDS:
            self._ended(call)
        return call

    def _ask(self, method: str, request: dict[str, Any], wait: float = 0.0) -> dict[str, Any]:
        return (self._network or _wire.current()).ask(method, request, wait)

    # Called by whoever sends, and whoever has asked.

    def _accepted(self, id: str, batch: Batch | None) -> None:
        self._id, self._batch = id, batch
        self._durable.set()

    def _open(self, batch: Batch) -> bool:
        """Whether its end is still to be heard with that of the batch's other calls."""
        return self._call is None and self._batch is batch

    def _refused(self, error: FlowError) -> None:
        self._settle(None, error)
        self._durable.set()

    def _ended(self, call: Mapping[str, Any]) -> None:
        if call.get("state") not in _ENDS:
            return
        if int(call.get("resultSize", 0)) and "result" not in call:  # too large for a list
            self._batch = None
            return
        error = None if call["state"] == "finished" else remote_error(call.get("error") or {"type": call["state"]}, call)
        self._settle(dict(call), error)

    def _settle(self, call: dict[str, Any] | None, error: FlowError | None) -> None:
        with _settling:
            if self._call is not None or self._error is not None:
                return
            self._call, self._error = call, error
            callbacks, self._callbacks = self._callbacks, []
        for callback in callbacks:
            callback(self)

    def add_done_callback(self, callback: Callable[[Result[R]], object]) -> None:
        """Calls callback(self) once the call has ended, from another thread."""
        if getattr(callback, "__module__", "") == "asyncio.tasks":
            # From Python 3.11 on, asyncio.wait() takes this for a future of its own loop, which another thread would not wake.
            callback = _InLoop(asyncio.get_running_loop(), callback)
        with _settling:
            ended = self._call is not None or self._error is not None
            if not ended:
                self._callbacks.append(callback)
                first = len(self._callbacks) == 1
        if ended:
            callback(self)
        elif first:
            from ._batch import sender  # which makes results

            sender().watch(self)

    def remove_done_callback(self, callback: Callable[[Result[R]], object]) -> None:
        """Takes back what add_done_callback() was given."""
        with _settling:
            self._callbacks = [kept for kept in self._callbacks if (kept.callback if isinstance(kept, _InLoop) else kept) != callback]

    def cancelled(self) -> bool:
        return isinstance(self.error, Cancelled)

    def __await__(self) -> Generator[Any, None, R]:
        loop = asyncio.get_running_loop()
        ended: asyncio.Future[None] = loop.create_future()

        def wake() -> None:
            if not ended.done():  # whoever waited may have given up
                ended.set_result(None)

        def tell(_: Result[R]) -> None:
            try:
                loop.call_soon_threadsafe(wake)
            except RuntimeError:
                pass  # the loop was closed meanwhile: nobody waits

        self.add_done_callback(tell)
        with _wire.lent_cpu():
            yield from ended.__await__()
        return self.get()

    def __iter__(self) -> Iterator[Any]:
        """The members of a list in order, each as soon as it is there. A workflow's error is raised where the first one is missing."""
        return (value for _, value in Members(self, ordered=True))

    async def __aiter__(self) -> AsyncIterator[Any]:
        async for _, value in Members(self, ordered=True):
            yield value

    def as_completed(self) -> Members:
        """Pairs of place and value of a list's members as they end, for `for` and `async for`.

        They come early if the workflow ends with a map or a parallel. One that fails gives those that had finished, then raises.
        """
        return Members(self, ordered=False)

    def cancel(self, reason: str = "") -> str:
        """Cancels the call, and gives the state that was reached: it may have ended before."""
        return str(self._ask("Tasks/CancelCall", {"id": self.id, "reason": reason}).get("state", ""))

    # Of workflows:

    def _workflow(self) -> dict[str, Any]:
        """The workflow that is meant: the call of a saved one, or of a function that answered with one, has it beside it."""
        call = self._ask("Tasks/GetCall", {"id": self.id})
        return self._ask("Tasks/GetCall", {"id": call["workflow"]}) if call.get("workflow") else call

    def pause(self) -> str:
        """Holds the workflow back: what is under way runs on, and nothing more begins. Gives its state."""
        return str(self._ask("Workflows/Pause", {"id": self._workflow()["id"]}).get("state", ""))

    def resume(self) -> str:
        """Lets it go on."""
        return str(self._ask("Workflows/Resume", {"id": self._workflow()["id"]}).get("state", ""))

    @property
    def awaits(self) -> list[str]:
        """The events that it waits for now, also in workflows that its steps have answered with; tree() has their paths."""
        return [str(e["event"]) for e in self._ask("Tasks/GetCall", {"id": self.id, "inner": True}).get("awaits", ())]

    def wait_for(self, event: str, timeout: float | str | None = None) -> None:
        """Waits until the workflow has come to an event: before that it takes no answer. If it fails first, that is raised."""
        until, pause = None if timeout is None else time.monotonic() + _time.seconds(timeout), 0.01
        while event not in self.awaits:
            if until is not None and time.monotonic() >= until:
                raise Timeout(f"workflow {self.id} has not come to the event {event} in time; it goes on")
            try:
                error = self.exception(pause if until is None else min(pause, max(until - time.monotonic(), 0.001)))
            except Timeout:
                pause = min(2 * pause, 1.0)
            else:
                raise error or Refused(f"workflow {self.id} has finished, and waits for no {event}")

    def question(self, event: str, *, path: str = "") -> Any:
        """What came into an event that it waits for: that which is to be answered."""
        return _values.decode(self._ask("Workflows/GetQuestion", {"id": self.id, "event": event, "path": _path(path)})["value"])

    def answer(self, event: str, value: Any = None, *, path: str = "") -> None:
        """Answers an event that it waits for (see wait_for); path names the part if several wait for the same one."""
        if not isinstance(event, str):
            raise Refused(f"the event's name comes first, then the value: answer(NAME, {event!r}); awaits has the names")
        self._ask("Workflows/Answer", {"id": self._workflow()["id"], "event": event, "path": _path(path), "data": _values.encode(value)})

    def refuse(self, event: str, reason: str = "", *, path: str = "") -> None:
        """Refuses an event: the part fails with this reason."""
        self._ask("Workflows/Answer", {"id": self._workflow()["id"], "event": event, "path": _path(path), "refuse": True, "reason": reason})

    def rerun(self, start: str | None = None, given: Any = ..., same_code: bool = False) -> Result[R]:
        """Runs a workflow that has ended again, as a new one: from where it failed, or from the part at a path, "root" being all of it.

        What had finished before is taken over. given is what comes in there, in place of what came in before. It runs
        today's code, or with same_code that with which the old one began. A call that has failed is sent again as it was.
        """
        old = self._workflow()
        if not old.get("isWorkflow") and start is None and given is ... and not same_code:
            return self._redrive(old)
        request = {"id": old["id"], "from": _path(start), "key": _wire.new_key(), "sameCode": same_code}
        if given is not ...:
            request["data"] = _values.encode(given)
        sent = self._ask("Workflows/Rerun", request)
        if sent.get("warning"):
            warnings.warn(sent["warning"], stacklevel=2)
        return Result(str(sent["id"]), network=self._network)

    def _redrive(self, call: Mapping[str, Any]) -> Result[R]:
        if call.get("state") not in ("failed", "expired"):
            raise Refused(f"call {self.id} is {call.get('state')}, and has not failed: submit() makes a new one")
        (sent,) = self._ask("Tasks/RedriveDead", {"ids": [self.id]})["redriven"]
        if "error" in sent:
            raise Refused(f"call {self.id} cannot be sent again: {sent['error'].get('reason', '')}")
        return Result(str(sent["call"]), network=self._network)

    def tree(self, path: str = "") -> str:
        """The workflow's tree with what has become of each part, as `flowcli workflow show` prints it; or the part at a path."""
        return _Text("\n".join(self._ask("Workflows/Get", {"id": self._workflow()["id"], "path": _path(path)})["lines"]))

    def logs(self, path: str = "") -> str:
        """What the function has printed; of a workflow, what its steps have, or those at a path, each line behind the step's path."""
        answer = self._ask("Tasks/Logs", {"id": self.id})
        call, texts = answer.get("call", {}), [_printed(answer)]
        if call.get("isWorkflow") or call.get("workflow"):
            for step in self._ask("Workflows/Get", {"id": call.get("workflow") or self.id, "path": _path(path), "steps": True}).get("steps", ()):
                with contextlib.suppress(Gone, NotFound):  # retention has dropped it meanwhile
                    place = f"[{step['path']}] " if step.get("path") else ""
                    texts += [place + line + "\n" for line in _printed(self._ask("Tasks/Logs", {"id": step["call"]})).splitlines()]
        return "".join(texts)

    if not TYPE_CHECKING:
        __getattr__ = _guesses.missing(_guesses.OF_RESULTS)

    def __reduce__(self) -> tuple[Any, ...]:
        """Its id names it in any process."""
        return Result, (self.id,)

    def _repr_html_(self) -> str:
        self._durable.wait(1.0)  # a cell that ends with submit() is shown before its call is durable
        return _notebook.html(self)

    def __repr__(self) -> str:
        if self._error is not None and not self._id:
            return f"<Result: not sent: {self._error}>"
        stands = self._call["state"] if self._call else "sent" if self._id else "being sent"
        return f"<Result {self._id or '…'}: {stands}>"


def _path(path: object) -> str:
    """Paths look like numbers and are none: 0.1 and 0.10 are different parts."""
    if path is not None and not isinstance(path, str):
        raise Refused(f'the path of a part is a text in quotes, such as "0" or "0.17", not {path!r}')
    return path or ""


def _printed(answer: Mapping[str, Any]) -> str:
    return "".join(str(attempt.get("text", "")) for attempt in answer.get("logs", ()))
