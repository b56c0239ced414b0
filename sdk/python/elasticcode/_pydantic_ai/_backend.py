"""Runs the operations of a Pydantic AI agent as steps."""

from __future__ import annotations

import copy
from collections.abc import Awaitable
from contextvars import ContextVar
from typing import Any, Callable

from opentelemetry import context as tracing
from pydantic_ai import RunUsage, _utils, durable_exec
from pydantic_ai.models.fallback import FallbackModel
from pydantic_ai.models.wrapper import WrapperModel

from .._agents import _threads
from .._agents._providers import Provider, Tokens, identify
from .._agents._steps import Steps, in_turn
from .._agents._usage import Meter, max_tokens_in
from ..call import this_call
from ._streaming import emits_deltas, repeats_streams
from ._tools import ToolCall, ToolOperation
from ._transcript import Transcript

# Their default names contain the model's ID, which is not the same in a replay for every model.
_MODEL_OPERATIONS = {
    durable_exec.ModelRequestId: "model request",
    durable_exec.ModelCountTokensId: "count tokens",
    durable_exec.ModelCompactMessagesId: "compact messages",
    durable_exec.ModelCancelSuspendedResponseId: "cancel response",
}

# Synchronous tools run in anyio's threads, which a cancellation of asyncio abandons.
_run_sync = vars(_utils)["run_sync"]
vars(_utils)["run_sync"] = lambda function, *args, **options: _run_sync(_threads.tracked(function), *args, **options)


class Run:
    """One run of an agent in a durable function."""

    def __init__(self, agent: Any = None, *, may_replace_responses: bool = False) -> None:
        outer = current_run.get(None)  # if a hook runs another agent, the framework's variables are set already
        self.steps: Steps = Steps([_utils._thread_executor]) if outer is None else outer.steps
        self.transcript = Transcript(checks_output=self.steps.version >= 3 and bool(getattr(agent, "_output_validators", None)))
        self.may_replace_responses = may_replace_responses  # so deltas could reveal what a hook removes
        self.model: Any = None  # of the next request


current_run: ContextVar[Run] = ContextVar("current_run")


class Backend(durable_exec.JournalCallableOperationBackend[Any]):
    def __init__(self, agent: str, default_model_id: str | None, config: Any, stream: bool | None) -> None:
        super().__init__(agent_name=agent, default_model_id=default_model_id, config=config)
        self._agent, self._stream = agent, stream

    def execution_attempt(self) -> int:
        return this_call().attempt

    def bind(self, operation: Any) -> Any:
        if isinstance(operation.operation_id, durable_exec.ToolsetCallToolId):
            return ToolOperation(operation, super().bind)
        return super().bind(operation)

    async def execute(self, *, operation_id: Any, name: str, body: Callable[[], Awaitable[object]], cache_key: tuple[Any, ...], config: Any) -> object:
        if not in_turn():
            return await body()
        run, span = current_run.get(None) or Run(), tracing.get_current()
        is_request = isinstance(operation_id, durable_exec.ModelRequestId)

        async def attempt() -> object:
            tracing.attach(span)  # the step has a context of its own, so there is nothing to restore
            streams = not run.may_replace_responses if self._stream is None else self._stream
            emits_deltas.set(is_request and streams and not run.transcript.checks_output)
            repeats_streams.set(run.steps.version >= 3)
            return await body()

        if isinstance(operation_id, durable_exec.ToolsetCallToolId):
            return await self._call_tool(run, cache_key[0], attempt, config)
        if type(operation_id) in _MODEL_OPERATIONS:
            name = f"{self._agent}: {_MODEL_OPERATIONS[type(operation_id)]}"
        meter = _meter(run.model, *cache_key[1:4]) if is_request else None
        value, step = await run.steps.run(name, attempt, config, of_model=type(operation_id) in _MODEL_OPERATIONS, meter=meter)
        if is_request:
            run.transcript.model_step = step
        return value

    async def _call_tool(self, run: Run, call: ToolCall, attempt: Callable[[], Awaitable[object]], policy: Any) -> object:
        """Stores the usage of an agent inside the tool with the result. A replay would skip a direct change."""
        ctx, call.keeps_type = call.params.ctx, run.steps.keeps_types
        total = ctx.usage

        async def counted() -> dict[str, Any]:
            before = copy.deepcopy(total)
            ctx.usage = copy.deepcopy(total)
            outcome = {"result": await attempt(), **({"typed": call.typed} if call.typed else {})}
            added = ctx.usage - before
            return {**outcome, **({"usage": durable_exec.JSON_CODEC.dump(RunUsage, added)} if added.has_values() else {})}

        outcome, run.transcript.tool_steps[ctx.tool_call_id] = await run.steps.run(f"{self._agent}: tool {call.params.name}", counted, policy)
        if "usage" in outcome:
            total.incr(durable_exec.JSON_CODEC.load(RunUsage, outcome["usage"]))
        call.typed = outcome.get("typed")
        return outcome["result"]


def _meter(model: Any, messages: Any, settings: Any, parameters: Any) -> Meter:
    first, may_fall_back = model, False
    while isinstance(first, (WrapperModel, FallbackModel)):
        first, may_fall_back = (first.models[0], True) if isinstance(first, FallbackModel) else (first.wrapped, may_fall_back)
    provider = identify(first.system, first.base_url, first.model_name) if first else Provider("", "")

    def contents() -> Any:
        parts = [[getattr(part, "content", None), getattr(part, "args", None)] for message in messages for part in message.parts]
        tools = [[tool.name, tool.description, tool.parameters_json_schema] for tool in (*parameters.function_tools, *parameters.output_tools)]
        return [parts, tools, parameters.output_object, [getattr(message, "instructions", None) for message in messages[-1:]]]

    def used(stored: Any) -> tuple[Provider, Tokens]:
        response = stored.get("response", stored)
        usage = response.get("usage") or {}
        sender = identify(response.get("provider_name") or "", response.get("provider_url"), response.get("model_name") or "") if may_fall_back else provider
        return sender, Tokens(*(usage.get(name, 0) for name in ("input_tokens", "output_tokens", "cache_read_tokens")))

    return Meter(provider, contents, max_tokens_in((settings or {}).get("extra_body"), settings, first and first.settings), used)
