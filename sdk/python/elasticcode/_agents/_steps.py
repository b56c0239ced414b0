"""Runs the operations of an agent framework as steps."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Awaitable, Iterable, Mapping
from contextvars import Context, copy_context
from typing import Any, Callable

from .._durable import _scope
from .._functions._steps import step
from ..call import this_call

TAG = '"$flow.'  # in JSON, it can start a key that Flow decodes as a file or a number
_MAX_NAME = 256  # bytes

Policy = Mapping[str, Any]


def in_turn() -> bool:
    """Reports whether the caller is a durable function, and not one of its steps."""
    running = _scope.current.get()
    return running is not None and running.durable


def without_retries_of(errors: Iterable[type], policy: Policy | None) -> Policy:
    policy = policy or {}
    listed = policy.get("no_retry") or ()
    return {**policy, "no_retry": [*([listed] if isinstance(listed, (str, type)) else listed), *errors]}


class Steps:
    """Starts the steps of one run of an agent. Create it before the framework sets its context variables.

    Those variables refer to the run's queues and tasks, which a step must not change. So a step sees them unset.
    """

    def __init__(self) -> None:
        self._before = copy_context()

    async def run(self, name: str, operation: Callable[[], Awaitable[Any]], policy: Policy) -> tuple[Any, str]:
        """Returns the result of an operation, which must be JSON data, and the ID of its step."""
        of_turn = copy_context()

        async def attempt() -> dict[str, Any]:
            value = await self._isolated(of_turn).run(asyncio.ensure_future, _awaited(operation))
            encoded = json.dumps(value)
            # A model or a web page chooses this data, so it must not be able to refer to stored files.
            return {"step": this_call().id, **({"json": encoded} if TAG in encoded else {"value": value})}

        outcome = await step(name.encode()[:_MAX_NAME].decode(errors="ignore"), attempt, **policy)
        return json.loads(outcome["json"]) if "json" in outcome else outcome["value"], outcome["step"]

    def _isolated(self, of_turn: Context) -> Context:
        context = Context()
        for variable, value in copy_context().items():
            if variable not in of_turn or of_turn[variable] is not value:  # the worker has set it for the step
                context.run(variable.set, value)
            elif variable in self._before:
                context.run(variable.set, self._before[variable])
        return context


async def _awaited(operation: Callable[[], Awaitable[Any]]) -> Any:
    return await operation()
