"""The public functions for writing durable functions."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Callable, cast, overload

from ..call import execution, task

if TYPE_CHECKING:
    from collections.abc import Coroutine

    from ..call import P, R, Task, _Decorator

_RETRY_SETTINGS = ("retries", "retry_delay", "no_retry")


@overload
def durable(function: Callable[P, Coroutine[Any, Any, R]], /) -> Task[P, Coroutine[Any, Any, R], R]: ...
@overload
def durable(
    *,
    timelimit: float | str | None = None,
    rate: str | None = None,
    ordered: bool | None = None,
    per: str | None = None,
    concurrency: int | None = None,
    key_rate: str | None = None,
    max_waiting: int | None = None,
    busy: str | None = None,
    debounce: float | str | None = None,
    max_wait: float | str | None = None,
    cache: float | str | None = None,
    cron: str | None = None,
    timezone: str | None = None,
    interval: float | str | None = None,
    missed: str | None = None,
    overlap: str | None = None,
    description: str | None = None,
    convert: bool = False,
    binary: bool = False,
) -> _Decorator: ...
def durable(function: Any = None, /, **settings: Any) -> Any:
    """A decorator for an `async` function or method that survives crashes, and holds no worker while it waits.

    Flow records what the function has awaited in a journal. To resume the function, Flow replays it: it runs the body
    from the start, and supplies the recorded results.

    The body must therefore be deterministic. It can await `submit()`, `sleep()` and `event()`, and must leave all I/O
    to the calls that it submits. It must get the time and random values from `this_call()`.

    The settings are those of `@task`, except for the retry settings. `timelimit` applies to each turn, which is the
    execution from one wait to the next.
    """
    if retrying := settings.keys() & _RETRY_SETTINGS:
        raise TypeError(f"@durable has no setting {min(retrying)}; configure retries on the @task functions that this function calls")
    try:
        configure = task(**settings)
    except TypeError as error:
        raise TypeError(str(error).replace("@task", "@durable").replace(" retries, retry_delay, no_retry,", "")) from None

    def mark(function: Any) -> Any:
        if not callable(function) or isinstance(function, type):
            raise TypeError(f"@durable can only be applied to an async function, not {function!r}")
        marked = configure(function)
        vars(marked)["__durable__"] = True
        return marked

    return mark if function is None else mark(function)


def continue_as_new(*args: Any, **named: Any) -> R:  # type: ignore[type-var]
    """Restarts the running durable function with new arguments. Write `return continue_as_new(…)`.

    The call starts over with an empty journal, and runs the currently deployed code. It keeps its ID, and any answers
    to events that it has not read yet.
    """
    from .._transport._encoding import encode  # slow to import

    return cast("R", execution("continue_as_new()").continue_as_new(encode([*args, named], "an argument", {})))
