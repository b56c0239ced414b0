"""Runs Pydantic AI agents in durable functions. It needs the extra `elasticcode[pydantic-ai]`."""

from __future__ import annotations

import asyncio
import copy
from collections.abc import AsyncIterable, AsyncIterator, Mapping
from datetime import datetime, timezone
from typing import Any, Callable
from weakref import WeakValueDictionary

from pydantic_ai import DeferredToolResults, ToolDenied, UserError, durable_exec
from pydantic_ai._utils import disable_threads
from pydantic_ai.capabilities import AbstractCapability, CapabilityOrdering, Instrumentation, ModelFallback, RetryOnModelErrors
from pydantic_ai.models import Model

from ._agents import _approvals
from ._agents._steps import in_turn, without_retries_of
from ._pydantic_ai._backend import Backend, Run, current_run
from ._pydantic_ai._streaming import streaming, with_deltas
from ._pydantic_ai._transcript import Transcript
from .call import execution, this_call

__all__ = ["Durability"]


class Durability(durable_exec.BaseDurabilityCapability[Any]):
    """A Pydantic AI capability that runs an agent's model requests, tools and MCP requests as steps. Pass it to
    `Agent` or to `Agent.run`, in `capabilities`. Outside a durable function, it has no effect.

    A tool that needs approval waits for the event `approve:TOOL_CALL_ID`. The conversation is emitted as items.
    """

    engine_spec = durable_exec.DurabilityEngineSpec(
        engine_name="Flow",
        durable_unit_noun="step",
        durable_container_noun="durable function",
        codec=durable_exec.JSON_CODEC,
        serialization_failure=lambda error: UserError(f"cannot store the result of the step as JSON: {error}"),
        toolset_lifecycles={"function": "enter-outside-durable", "mcp": "enter-outside-durable", "dynamic": "enter-never"},
        unsupported_runtime_toolset_kinds=frozenset({"function", "mcp", "dynamic"}),
        tool_config_key="flow",
        thread_wakeable_loop=False,
        _records_unit_failures=True,
    )
    _records_wrapper_toolset_leaves = True

    def __init__(self, *, model: Mapping[str, Any] | None = None, tool: Mapping[str, Any] | None = None, stream: bool | None = None, **options: Any) -> None:
        """`model` and `tool` are the policies of the steps, as in `model={"retries": 3}`. A tool can override its
        policy with `metadata={"flow": {…}}`. Model responses are streamed, unless a hook could replace them.
        `stream=True` streams them even then, and `stream=False` never does.

        If `model` has a `shared_limit`, a response with `Retry-After` snoozes the request and pauses that limit.
        If the step's limit counts costs, a model request costs the tokens that its provider's rate limit counts.

        `options` are those of Pydantic AI's other durability capabilities: `name`, `models` and `event_stream_handler`.
        """
        super().__init__(**options)
        self._model_policy, self._tool_policy, self._stream = dict(model or {}), dict(tool or {}), stream
        self._instances: WeakValueDictionary[str, Any] = WeakValueDictionary()

    @property
    def in_durable_context(self) -> bool:
        return in_turn()

    def for_agent(self, agent: Any) -> Any:
        if self.name or agent.name:
            return super().for_agent(agent)
        named = copy.copy(self)
        named.name = "agent"  # steps need no unique names
        return named.for_agent(agent)

    def _companion_capabilities(self) -> list[Any]:
        return [_TurnScope(), *super()._companion_capabilities()]

    def get_durable_operation_backend(self) -> Any:
        def policy(given: Any) -> Any:
            return given and without_retries_of(durable_exec.NON_RETRYABLE_ERRORS, given)

        resolve = self._build_resolve_tool_config(self._tool_policy)
        config = durable_exec.RoleBasedOperationConfig(
            model=policy(self._model_policy), tool=policy(self._tool_policy), event={}, capability={}, resolve_tool=lambda _, tool, name: policy(resolve(tool, name))
        )
        return Backend(self.name, self.default_model_id, config, self._stream)

    # Values that must be the same in a replay

    def get_default_run_id(self) -> str | None:
        return str(this_call().uuid()) if in_turn() else None

    def get_default_conversation_id(self, run_id: str) -> str | None:
        return durable_exec.conversation_id_from_run_id(run_id) if in_turn() else None

    def get_run_clock(self) -> Callable[[], datetime] | None:
        if not in_turn():
            return None
        now = this_call().now
        return lambda: now() if in_turn() else datetime.now(timezone.utc)

    # Models

    def _find_model_id(self, model: Any) -> Any:
        """Accepts any model instance, as from `Agent.override`. A step has the same objects as its function."""
        try:
            return super()._find_model_id(model)
        except UserError:
            self._instances[key := f"instance {id(model)}"] = model
            return key

    @property
    def _registered_models(self) -> dict[str, Any]:
        return {**super()._registered_models, **self._instances}

    def get_wrapper_model(self, model: Model) -> Model | None:
        return streaming(model)

    def _model_stream_event_handler(self) -> Any:
        handler = super()._model_stream_event_handler()

        async def handle(ctx: Any, events: AsyncIterable[Any]) -> None:
            tapped: AsyncIterator[Any] = with_deltas(events)
            if handler is not None:
                await handler(ctx, tapped)
            async for _ in tapped:
                pass

        return handle

    # The hooks of a run

    async def before_model_request(self, ctx: Any, request_context: Any) -> Any:
        if in_turn():
            current_run.get().transcript.request(request_context.messages[-1])
        return await super().before_model_request(ctx, request_context)

    async def prepare_model_request(self, ctx: Any, request_context: Any) -> Any:
        if in_turn():
            current_run.get().model = request_context.model
        return await super().prepare_model_request(ctx, request_context)

    async def after_model_request(self, ctx: Any, *, request_context: Any, response: Any) -> Any:
        if transcript := _transcript(outermost=False):
            transcript.response(response, request_context)
        return response

    async def wrap_tool_execute(self, ctx: Any, *, call: Any, **others: Any) -> Any:
        executing = super().wrap_tool_execute(ctx, call=call, **others)
        transcript = _transcript(outermost=False)
        return await (transcript.tool(call, executing) if transcript else executing)

    async def handle_deferred_tool_calls(self, ctx: Any, *, requests: Any) -> Any:
        if not in_turn() or not requests.approvals:
            return None
        rejections = await asyncio.gather(*(_approvals.rejection(call.tool_call_id, call.tool_name, call.args_as_json_str()) for call in requests.approvals))
        return DeferredToolResults(approvals={call.tool_call_id: True if why is None else ToolDenied(why) for call, why in zip(requests.approvals, rejections)})


class _TurnScope(AbstractCapability[Any]):
    """Starts a run, and applies the rules of a turn to all other capabilities. Durability itself is the innermost one."""

    def get_ordering(self) -> CapabilityOrdering:
        return CapabilityOrdering(position="outermost", wraps=(Instrumentation,))

    async def wrap_run(self, ctx: Any, *, handler: Any) -> Any:
        if not in_turn():
            return await handler()
        running, run = execution("Durability"), Run(ctx.agent, may_replace_responses=_may_replace_responses(ctx.root_capability))
        token = current_run.set(run)
        try:
            # Synchronous instructions, validators and hooks run in the turn, which cannot use threads.
            with disable_threads(), durable_exec.replay_scope(is_replaying=lambda: running.replaying or running.loop.stopped is not None):
                result = await handler()
        except Exception:
            if run.steps.version >= 3:
                run.transcript.fail()
            raise
        finally:
            current_run.reset(token)
        run.transcript.release()
        for message in result.new_messages()[-1:]:  # such as the result of an output tool
            run.transcript.request(message)
        return result

    async def after_model_request(self, ctx: Any, *, request_context: Any, response: Any) -> Any:
        if transcript := _transcript(outermost=True):
            transcript.response(response, request_context)
        return response

    async def wrap_tool_execute(self, ctx: Any, *, call: Any, args: Any, handler: Any, **_: Any) -> Any:
        transcript = _transcript(outermost=True)
        return await (transcript.tool(call, handler(args)) if transcript else handler(args))


def _may_replace_responses(root: Any) -> bool:
    """Reports whether a hook of the program sees a model's response before the run does."""
    capabilities: list[Any] = []
    root.apply(capabilities.append)
    keep_responses = (Durability, _TurnScope, Instrumentation, ModelFallback, RetryOnModelErrors)
    return any((each._has_after_model_request or each._has_wrap_model_request) and not isinstance(each, keep_responses) for each in capabilities)


def _transcript(*, outermost: bool) -> Transcript | None:
    """Returns the transcript to the capability that emits results. From version 3 on, other hooks can change them first."""
    return current_run.get().transcript if in_turn() and (current_run.get().steps.version >= 3) == outermost else None
