"""Runs the operations of a Pydantic AI agent as steps."""

from __future__ import annotations

import copy
import dataclasses
from collections.abc import Awaitable
from contextvars import ContextVar
from typing import Any, Callable

from opentelemetry import context as tracing
from pydantic_ai import RunUsage, durable_exec

from .._agents._steps import Steps, in_turn
from ..call import this_call
from ._streaming import emits_deltas
from ._transcript import Transcript

# Their default names contain the model's ID, which is not the same in a replay for every model.
_MODEL_OPERATIONS = {
    durable_exec.ModelRequestId: "model request",
    durable_exec.ModelCountTokensId: "count tokens",
    durable_exec.ModelCompactMessagesId: "compact messages",
    durable_exec.ModelCancelSuspendedResponseId: "cancel response",
}


class Run:
    """One run of an agent in a durable function."""

    def __init__(self) -> None:
        outer = current_run.get(None)  # if a hook runs another agent, the framework's variables are set already
        self.steps: Steps = Steps() if outer is None else outer.steps
        self.transcript = Transcript()


current_run: ContextVar[Run] = ContextVar("current_run")


class Backend(durable_exec.JournalCallableOperationBackend[Any]):
    def __init__(self, agent: str, default_model_id: str | None, config: Any, stream: bool) -> None:
        super().__init__(agent_name=agent, default_model_id=default_model_id, config=config)
        self._agent, self._stream = agent, stream

    def execution_attempt(self) -> int:
        return this_call().attempt

    def bind(self, operation: Any) -> Any:
        if isinstance(operation.operation_id, durable_exec.ToolsetCallToolId):
            return _ToolOperation(super().bind(dataclasses.replace(operation, cache_identity=_Parameters())))
        return super().bind(operation)

    async def execute(self, *, operation_id: Any, name: str, body: Callable[[], Awaitable[object]], cache_key: tuple[Any, ...], config: Any) -> object:
        if not in_turn():
            return await body()
        run, span = current_run.get(None) or Run(), tracing.get_current()
        is_request = isinstance(operation_id, durable_exec.ModelRequestId)

        async def attempt() -> object:
            tracing.attach(span)  # the step has a context of its own, so there is nothing to restore
            emits_deltas.set(is_request and self._stream)
            return await body()

        if isinstance(operation_id, durable_exec.ToolsetCallToolId):
            return await self._call_tool(run, cache_key[0], attempt, config)
        if type(operation_id) in _MODEL_OPERATIONS:
            name = f"{self._agent}: {_MODEL_OPERATIONS[type(operation_id)]}"
        value, step = await run.steps.run(name, attempt, config)
        if is_request:
            run.transcript.model_step = step
        return value

    async def _call_tool(self, run: Run, call: Any, attempt: Callable[[], Awaitable[object]], policy: Any) -> object:
        """Stores the usage of an agent inside the tool with the result. A replay would skip a direct change."""
        total = call.ctx.usage

        async def counted() -> dict[str, Any]:
            before = copy.deepcopy(total)
            call.ctx.usage = copy.deepcopy(total)
            result = await attempt()
            added = call.ctx.usage - before
            return {"result": result, **({"usage": durable_exec.JSON_CODEC.dump(RunUsage, added)} if added.has_values() else {})}

        outcome, run.transcript.tool_steps[call.ctx.tool_call_id] = await run.steps.run(f"{self._agent}: tool {call.name}", counted, policy)
        if "usage" in outcome:
            total.incr(durable_exec.JSON_CODEC.load(RunUsage, outcome["usage"]))
        return outcome["result"]


class _Parameters:
    """Passes a tool call's parameters to execute(), as its cache key."""

    def project(self, params: Any) -> tuple[Any, ...]:
        return (params,)


class _ToolOperation:
    """Gives each tool call a RunContext that its step may change."""

    def __init__(self, bound: Any) -> None:
        self._bound, self.operation = bound, bound.operation

    async def __call__(self, params: Any, *, config: object = None) -> Any:
        return await self._bound(dataclasses.replace(params, ctx=copy.copy(params.ctx)), config=config)
