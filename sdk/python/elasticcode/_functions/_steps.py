"""The public function step()."""

from __future__ import annotations

import inspect
from typing import TYPE_CHECKING, Any, Callable, TypeVar, overload

from .._durable import _scope
from .._transport import _policy
from ..call import execution_with_steps
from ..errors import Refused
from ..result import Child
from ..socket import policy_of

if TYPE_CHECKING:
    from collections.abc import Awaitable, Sequence
    from typing import TypedDict

    from typing_extensions import Unpack

    class Policy(TypedDict, total=False):
        retries: int | None
        retry_delay: float | str | None
        time_limit: float | str | None
        timelimit: float | str | None
        no_retry: str | type[BaseException] | Sequence[str | type[BaseException]] | None


R = TypeVar("R")

_MAX_NAME = 256  # bytes, as in messages/steps.go


@overload
async def step(name: str, function: Callable[[], Awaitable[R]], /, **policy: Unpack[Policy]) -> R: ...
@overload
async def step(name: str, function: Callable[[], R], /, **policy: Unpack[Policy]) -> R: ...
async def step(name: str, function: Callable[[], Any], /, **policy: Any) -> Any:
    """In a durable function, runs a closure as a call of its own, and records its outcome. The closure may do I/O.

    `function` takes no arguments. It can be `async`, return an awaitable, or block. It runs at least once, and never
    again after its outcome is stored. It must not change the durable function's variables, because a replay skips it.

    The step returns its result as decoded from JSON, or raises a `RemoteError`. A replay recognizes the step by `name`,
    and by the number of earlier steps with that name.

    The keywords are the step's policy: `retries`, `retry_delay`, `no_retry` and `time_limit` (alias `timelimit`).

    Outside a durable function, and inside another step, `step` only calls `function`.
    """
    if not callable(function):
        if inspect.iscoroutine(function):
            function.close()
        raise TypeError(f"step() needs a function, not {function!r}; write `await step(name, lambda: …)`")
    if not isinstance(name, str) or not name.isprintable() or not 0 < len(name.encode()) <= _MAX_NAME:
        raise Refused(f"a step's name must be a printable string of 1 to {_MAX_NAME} bytes, not {name!r}")
    if unknown := policy.keys() - {"retries", "retry_delay", "time_limit", "timelimit", "no_retry"}:
        raise TypeError(f"step() got an unexpected keyword argument {min(unknown)!r}; pass arguments to the function with a lambda")
    fields = _policy.to_api(policy_of(**policy))
    running = _scope.current.get()
    if running is None or not running.durable:
        value = function()
        return await value if inspect.isawaitable(value) else value
    execution = execution_with_steps("step()")
    return await Child(execution, execution.step(name, function, fields))
