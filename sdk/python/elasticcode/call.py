"""What a function can say of itself, and learn of its call, while it runs in the network.

from elasticcode import Retry, task, this_call

@task(retries=3, retry_delay="60s", no_retry=[ValueError])
def clean(lines):
    for n, line in enumerate(lines):
        this_call().progress(n, len(lines))
        …
"""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from contextvars import ContextVar
from functools import partial
from types import FunctionType
from typing import TYPE_CHECKING, Any, Callable, NoReturn, Protocol, TypeVar, overload

from .errors import Refused

if TYPE_CHECKING:
    from datetime import datetime

F = TypeVar("F", bound=Callable[..., Any])
_SETTINGS = ("retries", "retry_delay", "no_retry", "timelimit", "rate", "ordered", "cron", "timezone", "interval", "missed", "overlap", "description")
# What people call on a task of Celery, and what a Socket has in its place.
_OF_CELERY = {"delay": "submit", "apply_async": "submit", "s": "step", "si": "step_without_input"}

# The call that testing.local runs: the variables that a worker would set, and what the network would say of it.
_local: ContextVar[dict[str, str] | None] = ContextVar("local", default=None)


class _Decorator(Protocol):
    def __call__(self, function: F, /) -> F: ...


# The overloads keep a function's types, so that Socket(function) has them.
@overload
def task(function: F, /, **settings: Any) -> F: ...
@overload
def task(
    *,
    retries: int | None = None,
    retry_delay: float | str | None = None,
    no_retry: Sequence[str | type[BaseException]] = (),
    timelimit: float | str | None = None,
    rate: str | None = None,
    ordered: bool | None = None,
    cron: str | None = None,
    timezone: str | None = None,
    interval: float | str | None = None,
    missed: str | None = None,
    overlap: str | None = None,
    description: str | None = None,
    convert: bool = False,
) -> _Decorator: ...
def task(function: Any = None, /, *, convert: bool = False, **settings: Any) -> Any:
    """Says how a function's socket is to be set. `flowcli spawn` reads the values from the text, so they stand there as they
    are, not as variables. What somebody has set by hand stays.

    The function stays as it is, unless convert=True: then its arguments become what their annotations say, such as a
    data class, a pydantic model or a date.
    """
    if unknown := settings.keys() - _SETTINGS:
        raise TypeError(f"@task has no setting {min(unknown)}; there are: convert, {', '.join(_SETTINGS)}")

    def mark(function: Any) -> Any:
        if convert:
            from ._convert import converting  # which takes long to import

            function = converting(function)
        if isinstance(function, FunctionType):
            for name, ours in _OF_CELERY.items():
                vars(function).setdefault(name, partial(_not_here, function.__name__, name, ours))
        return function

    return mark if function is None else mark(function)


def _not_here(function: str, name: str, ours: str, /, *_: Any, **__: Any) -> NoReturn:
    raise Refused(f"@task leaves {function} a plain function, without {name}(…): write Socket({function}).{ours}(…)")


class Call:
    """The call that runs in this process."""

    def __init__(self) -> None:
        self._known: dict[str, Any] | None = _local.get()
        variables = self._known or os.environ
        self.id: str = variables.get("FLOW_CALL", "")
        if not self.id:
            raise Refused("this_call() is for functions that run in the network: no call runs in this process; a test calls Socket(function) within testing.local(module)")
        self.tracking, self.socket = variables["FLOW_TRACKING"], variables["FLOW_SOCKET"]
        self.attempt = int(variables["FLOW_ATTEMPT"])
        self.traceparent = variables.get("TRACEPARENT", "")  # its place in a trace, as W3C writes it; empty: it is not traced

    @property
    def key(self) -> str:
        """A text that is the same in each attempt, and in no other call: with it, what the function does outside happens once."""
        return self.id

    # These three the network is asked for, once.

    @property
    def workflow(self) -> str:
        """The id of the workflow of which this call is a step; empty: of none."""
        return str(self._info().get("flowparent", ""))

    @property
    def path(self) -> str:
        """Where the step stands in its workflow's tree: "2.0.17"."""
        return str(self._info().get("path", ""))

    @property
    def tick(self) -> datetime | None:
        """The time for which a schedule made this call; None: none did."""
        from datetime import datetime, timedelta, timezone

        micros = int(self._info().get("tick", 0))
        return datetime(1970, 1, 1, tzinfo=timezone.utc) + timedelta(microseconds=micros) if micros else None

    def _info(self) -> dict[str, Any]:
        if self._known is None:
            from .result import Result  # which takes long to import

            self._known = Result(self.id)._ask("Tasks/GetCall", {"id": self.id})
        return self._known

    def progress(self, done: int, total: int = 0) -> None:
        """Says how far the function is. `flowcli ls call` and the workflow's tree show the latest; it costs about a microsecond."""
        if not (done >= 0 and total >= 0):
            raise Refused(f"progress is told in numbers that are not negative, and not as {done!r} of {total!r}")
        runner = sys.modules.get("flow_runner")  # a worker has it, and no other program
        if runner is not None:
            runner.progress(int(done), int(total))

    def __repr__(self) -> str:
        return f"<Call {self.id} of {self.socket}, attempt {self.attempt}>"


def this_call() -> Call:
    """The call that runs now. Outside of the network there is none."""
    return Call()
