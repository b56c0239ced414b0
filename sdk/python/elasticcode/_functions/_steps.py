"""The public function step()."""

from __future__ import annotations

import inspect
from functools import cache, partial, wraps
from types import FunctionType
from typing import TYPE_CHECKING, Any, Callable, TypeVar, cast, overload

from .. import _costs, _limits, _sending, _tagging
from .._durable import _scope
from .._transport import _policy
from .._values import _edition
from .._values._introspection import has_annotations
from ..call import execution_with_steps
from ..errors import Refused, RemoteError
from ..result import Child
from ..socket import policy_of

if TYPE_CHECKING:
    from collections.abc import Awaitable, Sequence
    from datetime import timedelta
    from typing import Literal, TypedDict

    from typing_extensions import Unpack

    from .._values._typed import Typed

    class Policy(TypedDict, total=False):
        retries: int | None
        retry_delay: float | str | timedelta | None
        time_limit: float | str | timedelta | None
        timelimit: float | str | timedelta | None
        no_retry: str | type[BaseException] | Sequence[str | type[BaseException]] | None
        after_retries: Literal["fail", "stall"] | None
        deadline: float | str | timedelta | None
        shared_limit: _limits.Limit | str | Literal[False] | None
        cost: int | None


R = TypeVar("R")

_MAX_NAME = 256  # bytes, as in messages/steps.go
_DECLARE = "declare its type, as in step(name, function, returns=TYPE)"


def _checked(start: _sending.F) -> _sending.F:
    """Reports the refusals of step() in a durable function. A step that has run and failed is no refusal."""

    @wraps(start)
    async def run(*a: Any, **k: Any) -> Any:
        try:
            return await start(*a, **k)
        except Exception as error:
            if getattr(_scope.current.get(), "durable", False) and not isinstance(error, RemoteError):
                _sending.note(error)
            raise

    return cast(_sending.F, run)


@overload
async def step(name: str, function: Callable[[], Awaitable[R]], /, **policy: Unpack[Policy]) -> R: ...
@overload
async def step(name: str, function: Callable[[], R], /, **policy: Unpack[Policy]) -> R: ...
@overload
async def step(name: str, function: Callable[[], object], /, *, returns: type[R], **policy: Unpack[Policy]) -> R: ...
@overload
async def step(name: str, function: Callable[[], Awaitable[R]], /, *, returns: object, **policy: Unpack[Policy]) -> R: ...
@overload
async def step(name: str, function: Callable[[], R], /, *, returns: object, **policy: Unpack[Policy]) -> R: ...
@_checked
async def step(name: str, function: Callable[[], Any], /, *, returns: Any = ..., **policy: Any) -> Any:
    """In a durable function, runs a closure as a call of its own, and records its outcome. The closure may do I/O.

    `function` takes no arguments. It can be `async`, return an awaitable, or block. It runs at least once, and never
    again after its outcome is stored. It must not change the durable function's variables, because a replay skips it.

    The step returns its result, or raises a `RemoteError`. A replay recognizes the step by `name`, and by the number of
    earlier steps with that name.

    `returns` is the result's type, and can be any [supported annotation](values.md#supported-annotations). In edition 3,
    it defaults to the return annotation of `function`. Without either, a result that JSON would change fails the step.
    Earlier editions return such a result as JSON.

    The other keywords are the step's policy: `retries`, `retry_delay`, `no_retry`, `after_retries`, `deadline`,
    `shared_limit`, `cost` and `time_limit` (alias `timelimit`). With `shared_limit=False`, the step runs without the
    limit of its function.

    Outside a durable function, and inside another step, `step` only calls `function`.
    """
    if not callable(function):
        if inspect.iscoroutine(function):
            function.close()
        raise TypeError(f"step() needs a function, not {function!r}; write `await step(name, lambda: …)`")
    if not isinstance(name, str) or not name.isprintable() or not 0 < len(name.encode()) <= _MAX_NAME:
        raise Refused(f"a step's name must be a printable string of 1 to {_MAX_NAME} bytes, not {name!r}")
    fields, options = _request_fields(policy) if policy else ({}, {})
    running = _scope.current.get()
    if running is None or not running.durable:
        value = function()
        return await value if inspect.isawaitable(value) else value
    execution = execution_with_steps("step()")
    options.update(_tagging.differences())
    if returns is ... and _edition.own() < 3:
        request = execution.step(name, function, fields)
        request.fields.update(options)
        if _edition.warns():
            execution.declare_result(request, partial(_warn_if_changed, name, request.fields["line"]))
        return await Child(execution, request)
    is_undeclared = returns is ... and type(function) is FunctionType and not has_annotations(function) and not hasattr(function, "__wrapped__")
    typed = _json_type() if is_undeclared else _result_type(name, function, returns, execution.program.function.__module__)
    request = execution.step(name, function, fields)
    request.fields.update(options)
    execution.declare_result(request, typed.write)
    value = await Child(execution, request)
    try:
        return typed.read(value)
    except ValueError as error:
        raise Refused(f"step {name}: {error}") from None


def _request_fields(policy: dict[str, Any]) -> tuple[dict[str, Any], dict[str, Any]]:
    """Returns the policy of a step's request, and its other fields."""
    if unknown := policy.keys() - {"retries", "retry_delay", "time_limit", "timelimit", "no_retry", "after_retries", "deadline", "shared_limit", "cost"}:
        raise TypeError(f"step() got an unexpected keyword argument {min(unknown)!r}; pass arguments to the function with a lambda")
    options = _limit_fields(policy.pop("shared_limit", None))
    if isinstance(policy.get("cost"), _costs.Estimate):
        options["estimate"] = int(policy.pop("cost"))
    return _policy.to_api(policy_of(**policy)), options


def _limit_fields(limit: _limits.Limit | str | Literal[False] | None) -> dict[str, Any]:
    if limit is False:
        return {"no_limit": True}
    return {} if limit is None else {"shared_limit": _limits.name_of(limit)}


def _result_type(name: str, function: Callable[[], Any], returns: Any, module: str) -> Typed:
    """Refuses an unusable annotation before the step has had any effect."""
    from .._values._typed import Typed, compiled, result_of  # slow to import
    from .._values._types import JSON, Unsupported

    declared = result_of(function) if returns is ... else compiled(returns, module)
    if isinstance(declared, Unsupported):
        raise Refused(f"step {name}: result: {declared.problem}; {declared.remedy}" + ", or pass returns=" * (returns is ...))
    return Typed(declared, "result", _DECLARE if declared is JSON else "")


@cache
def _json_type() -> Typed:
    return _result_type("", lambda: None, ..., "")


def _warn_if_changed(name: str, line: str, value: Any) -> Any:
    try:
        _result_type(name, object, Any, "").write(value)
    except ValueError as error:
        _edition.warn(line or name, f"a step's result keeps its declared type, or is refused: {error}")
    return value
