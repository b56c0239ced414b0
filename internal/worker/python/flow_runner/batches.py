"""Runs a function that has the setting batch. docs/internals/worker-protocol.md specifies its arguments and its result."""

from __future__ import annotations

import inspect
import json

from .bundled._durable._snoozes import snooze_in
from .bundled._values._batches import fitting, outcomes
from .bundled._values._declarations import declaration
from .bundled._values._rejection import Rejected
from .failures import bounded, described, retry_after
from .results import Results, Verbatim, is_coroutine

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

MARKER = "@batch"  # as in messages/batches.go
MAX_RESULT = 64 << 20  # bytes, as in messages/bounds.go; the runner limits the whole batch


class Members(list):  # type: ignore[type-arg]
    """The values of a batch, each of which may be a Rejected."""


class BatchTypes:
    """Takes the place of a function's Declaration. The members are converted and checked separately."""

    def __init__(self, function: Callable[..., Any]) -> None:
        self.of_member = declaration(function)

    def read_call(self, values: list[Any], text: bytes, revive: Callable[[list[Any]], list[Any]] | None = None, durable: bool = False) -> tuple[list[Any], dict[str, Any]]:
        if MARKER in values[-1]:
            return [Members(self.of_member.read_members(values[:-1], text, revive))], {}
        if len(values) == 1 and values[0] and list(values[0]) != list(self.of_member.named)[:1]:  # the fields of the value
            values, text = [values[0], {}], b"[%s,{}]" % json.dumps(json.loads(text)[0]).encode()
        positional, named = self.of_member.read_call(values, text, revive)
        if (count := len(positional) + len(named)) != 1:
            raise Rejected(f"each call must pass one value, but this one has {count} arguments", "bad_value", "arguments")
        return [*positional, *named.values()], {}

    def check_result(self, value: Any) -> None:
        """Does nothing, because Batches has checked each result."""

    def check_item(self, value: Any) -> None:
        self.of_member.check_item(value)


class Batches:
    """Calls a function for the members of a batch, or for one call that runs alone."""

    def __init__(self, name: str, code: Callable[..., Any], binary: bool) -> None:
        self.name, self.code, self.binary = name, code, binary
        self.types, self.results = BatchTypes(self.code), Results(MAX_RESULT)
        self.function = self.run_async if inspect.iscoroutinefunction(self.code) else self.run

    def run(self, given: Any) -> Any:
        values = fitting(given) if type(given) is Members else [given]
        returned = self.code(values) if values else None
        return self.finish_async(given, returned) if is_coroutine(returned) else self.finish(given, returned)

    async def run_async(self, given: Any) -> Any:
        value = self.run(given)
        return await value if is_coroutine(value) else value

    async def finish_async(self, given: Any, returned: Any) -> Any:
        return self.finish(given, await returned)

    def finish(self, given: Any, returned: Any) -> Any:
        if type(given) is Members:
            return Verbatim(f"[{','.join(map(self.entry, outcomes(given, returned)))}]")
        (result,) = outcomes([given], returned)
        if isinstance(result, BaseException):
            raise result
        self.types.of_member.check_result(result)
        return result

    def entry(self, outcome: Any) -> str:
        """Returns the JSON of one member's outcome."""
        if isinstance(outcome, BaseException):
            return json.dumps(self.failure(outcome))
        try:
            self.types.of_member.check_result(outcome)
            return f"[{self.results.encode(outcome, 'result', self.binary).decode()}]"
        except Rejected as rejected:
            return json.dumps(self.failure(rejected))

    def failure(self, error: BaseException) -> dict[str, Any]:
        """Returns a MemberOutcome."""
        if isinstance(error, Rejected):
            return {"outcome": "BAD_RESULT", "failure": {"type": error.type, "message": bounded(f"{self.name}: {error}", 4096).decode(), "misfit": error.misfit}}
        if (snooze := snooze_in(error)) is not None:
            return {"outcome": "EXCEPTION", "failure": described(error), "snooze": {"after": snooze.milliseconds, "pause": snooze.pause or ""}}
        return {"outcome": "EXCEPTION", "failure": {**described(error), "retryAfter": int(retry_after(error) or 0)}}
