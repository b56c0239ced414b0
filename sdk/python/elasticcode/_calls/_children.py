"""The calls that a method or durable function submits. They are sent when its changes commit."""

from __future__ import annotations

from collections.abc import Generator, Mapping
from typing import TYPE_CHECKING, Any, Callable, NoReturn, TypeVar, cast

from .._durable import _scope
from .._durable._transaction import MAX_VALUE, Request, Transaction, size_of
from .._transport import _encoding, _policy
from ..errors import FlowError, Refused, remote_error
from ..result import Result

if TYPE_CHECKING:
    import asyncio

    from .._durable._replay import Execution

R = TypeVar("R")

_OPTIONS = {"priority": "priority", "delay": "delay", "notBefore": "not_before", "tags": "tags"}  # names in the API, and in a request
_METHODS_CANNOT_WAIT = (
    "an actor method cannot wait for a call, because the call is sent only after this method has returned; use submit(…) without waiting, or make the method @durable and await it"
)


def submit(transaction: Transaction, request: Mapping[str, Any], data: str | None) -> Child[Any]:
    """Adds a call or workflow, given as the fields of a RunRequest, to a transaction."""
    if "key" in request:
        raise Refused("cannot set an idempotency key inside an actor method or durable function; remove key=, because calls submitted there are never duplicated")
    if (request.get("tags") or "workflow" in request and "notBefore" in request) and not getattr(transaction, "has_call_options", False):
        raise Refused("upgrade required: this node cannot give a child call tags, or at= together with retry options or timelimit=")
    if "tracking" in request:
        raise Refused("cannot set a tracking ID inside an actor method or durable function; calls submitted there use the current call's tracking ID")
    if "policy" in request:  # journals identify such a child by its wrapper
        request, data = _policy.wrap(request, data), None
    fields = {ours: request[theirs] for theirs, ours in _OPTIONS.items() if theirs in request} if len(request) > 1 else {}
    if not (type(priority := fields.get("priority", 0)) is int and abs(priority) < 1 << 31):
        raise Refused(f"priority must be an integer, not {priority!r}")
    if _encoding.UPLOADS in request:
        request, data = request[_encoding.UPLOADS].complete(None, request, data)
    tree = request.get("workflow", "")
    if tree:
        fields["kind"], args = "workflow", "[{}]" if data is None else f"[{data},{{}}]"
    else:
        fields["kind"], fields["target"], args = "call", request["socket"], _arguments(request, data)
    if (size := size_of(args) + size_of(tree)) > MAX_VALUE:
        raise Refused(f"the arguments are too large: {size} bytes of JSON (limit {MAX_VALUE})")
    return Child(transaction, transaction.submit(fields, args, tree))


def _arguments(request: Mapping[str, Any], data: str | None) -> str:
    """Returns a call's arguments as one JSON list, which ends with an object of the named ones."""
    if data is None:
        named = ",".join(f"{_encoding.encode(name)}:{value}" for name, value in request["named"].items())
        return f"[{','.join(request['positional'])},{{{named}}}]"
    return f"[{data}]" if data[0] == "{" else "[{}]" if data == "[]" else data[:-1] + ",{}]"


def forbid_blocking() -> None:
    """Raises in a method or durable function, where a call cannot start before the caller continues."""
    if (transaction := _scope.current.get()) is not None:
        raise Refused("a durable function cannot block on a call; use `await socket.submit(…)` instead" if transaction.durable else _METHODS_CANNOT_WAIT)


class Child(Result[R]):
    """The Result of such a call. In a durable function, asyncio.wait() can use it as a future."""

    def __init__(self, transaction: Transaction, request: Request) -> None:
        self._transaction, self._request = transaction, request
        self._watches: list[tuple[Callable[[Any], object], asyncio.Future[None]]] = []

    def _execution(self) -> Execution:
        if not self._transaction.durable:
            raise Refused(_METHODS_CANNOT_WAIT)
        if _scope.current.get() is not self._transaction:
            raise Refused("this Result cannot be used here, because it belongs to another durable call; do not keep a Result in a global variable")
        return cast("Execution", self._transaction)

    def _refuse(self, what: str, instead: str) -> NoReturn:
        self._execution()
        raise Refused(f"{what} is not available in a durable function; {instead}")

    def __await__(self) -> Generator[Any, None, R]:
        yield from self._execution().wait(self._request)
        return self.result()

    def result(self, timeout: float | str | None = None) -> R:
        error = self.exception()
        if error is not None:
            raise error
        assert self._request.outcome is not None
        value = self._request.outcome.get("value")
        return cast(R, value if self._declared is None else self._declared.convert(value))

    def exception(self, timeout: float | str | None = None) -> FlowError | None:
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

    def add_done_callback(self, callback: Callable[[Result[R]], object]) -> None:
        future = self._execution().watch(self._request)
        future.add_done_callback(lambda _: future.cancelled() or callback(self))
        self._watches.append((callback, future))

    def remove_done_callback(self, callback: Callable[[Result[R]], object]) -> None:
        for kept, future in self._watches:
            if kept == callback:
                future.cancel()
        self._watches = [watch for watch in self._watches if watch[0] != callback]

    def get(self, timeout: float | str | None = None) -> R:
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
