"""The outcome of a child call, which arrives in a turn of its parent instead of over the network."""

from __future__ import annotations

import asyncio
from collections.abc import Generator
from typing import TYPE_CHECKING, Any, Callable, Generic, NoReturn, TypeVar, cast

from .._durable import _scope
from ..errors import FlowError, Refused, remote_error
from . import _answers
from ._handle import CallHandle

if TYPE_CHECKING:
    from datetime import timedelta

    from .._durable._replay import Execution
    from .._durable._transaction import Request, Transaction

R = TypeVar("R")

METHODS_CANNOT_WAIT = (
    "an actor method cannot wait for a call, because the call is sent only after this method has returned; use submit(…) without waiting, or make the method @durable and await it"
)


class ChildHandle(CallHandle, Generic[R]):
    """Overrides the methods of Result for a request in a transaction."""

    def __init__(self, transaction: Transaction, request: Request) -> None:
        self._transaction, self._request = transaction, request
        self._watches: list[tuple[Callable[[Any], object], asyncio.Future[None]]] = []

    def _execution(self) -> Execution:
        if not self._transaction.durable:
            raise Refused(METHODS_CANNOT_WAIT)
        if _scope.current.get() is not self._transaction:
            raise Refused("this Result cannot be used here, because it belongs to another durable call; do not keep a Result in a global variable")
        return self._transaction  # type: ignore[return-value]

    def _refuse(self, what: str, instead: str) -> NoReturn:
        self._execution()
        raise Refused(f"{what} is not available in a durable function; {instead}")

    def __await__(self) -> Generator[Any, None, R]:
        yield from self._execution().wait(self._request)
        return self.result()

    def result(self, timeout: float | str | timedelta | None = None) -> R:
        error = self.exception()
        if error is not None:
            raise error
        assert self._request.outcome is not None
        value = self._request.outcome.get("value")
        return cast(R, value if self._declared is None else self._declared.convert(value))

    def exception(self, timeout: float | str | timedelta | None = None) -> FlowError | None:
        execution, outcome = self._execution(), self._request.outcome
        if outcome is None:
            self._refuse("blocking on a call", "write `await result`")
        if self._failure is None and outcome["state"] != "FINISHED":
            state = outcome["state"].lower()
            self._failure = remote_error(outcome.get("error") or {"type": state}, {"state": state})
            execution.retrieve(self._request, self._failure)
        return self._failure

    def done(self) -> bool:
        self._execution()
        return self._request.outcome is not None

    def cancelled(self) -> bool:
        return self._request.outcome is not None and self._request.outcome["state"] == "CANCELLED"

    def cancel(self, reason: str = "", *, force: bool = False) -> str:
        if force:
            self._refuse("cancel(force=True)", "use cancel(), and await the Result")
        self._execution().cancel(self._request)
        return "running" if self._request.outcome is None else str(self._request.outcome["state"]).lower()

    def add_done_callback(self, callback: Callable[[Any], object]) -> None:
        future = self._execution().watch(self._request)
        future.add_done_callback(lambda _: future.cancelled() or callback(self))
        self._watches.append((callback, future))

    def remove_done_callback(self, callback: Callable[[Any], object]) -> None:
        for kept, future in self._watches:
            if kept == callback:
                future.cancel()
        self._watches = [watch for watch in self._watches if watch[0] != callback]

    def _receiver(self) -> tuple[Transaction, str | Request] | None:
        running = _answers.transaction()
        return (running, self._request) if running is self._transaction else None

    def get(self, timeout: float | str | timedelta | None = None) -> R:
        self._refuse("get()", "write `await result`, or `await asyncio.wait_for(result, seconds)`")

    @property
    def id(self) -> str:
        self._refuse("a call's id", "let the call return its this_call().id, or pass it this_call().uuid()")

    @property
    def state(self) -> str:
        self._refuse("a call's state", "use done(), or write `await result`")

    @property
    def _group(self) -> NoReturn:  # type: ignore[override]
        self._refuse("this operation", "a Result supports only await, done() and cancel() in a durable function")

    def __hash__(self) -> int:
        """Returns a hash that is the same in every replay."""
        fields = self._request.fields
        return int(fields["digest"][:12], 16) + int(fields["ordinal"]) if "digest" in fields else id(self)

    def __repr__(self) -> str:
        return f"<Result of {self._request.fields.get('target', 'a workflow')}>"

    _repr_html_ = __repr__
