"""The steps and the messages of one run."""

from __future__ import annotations

import copy
from collections.abc import Awaitable
from typing import Any, Callable

from agents import RunConfig, Usage, UserError, trace
from pydantic import TypeAdapter

from .._agents import _conversation
from .._agents._steps import Policy, Steps, without_retries_of
from ..call import this_call

USAGE = TypeAdapter(Usage)


class Run:
    def __init__(self, config: Any, model: Policy | None, tool: Policy | None, stream: bool) -> None:
        self.config = RunConfig(**config) if isinstance(config, dict) else config or RunConfig()  # as the user wrote it
        self.model_policy = without_retries_of([UserError], model) if model else {}
        self.tool_policy: Policy = tool or {}
        self.stream = stream
        self.unanswered: dict[str, str] = {}  # the names of the tool calls without a result, by ID
        self._steps, self._call = Steps(), this_call().id

    async def step(self, name: str, operation: Callable[[], Awaitable[Any]], policy: Policy) -> tuple[Any, str]:
        """Runs an operation with a trace of its own. A trace of the whole run would be exported by every replay."""
        config = self.config

        async def traced() -> Any:
            group = config.group_id or self._call
            with trace(f"{config.workflow_name}: {name}", group_id=group, metadata=config.trace_metadata, tracing=config.tracing, disabled=config.tracing_disabled):
                return await operation()

        return await self._steps.run(name, traced, policy)

    async def step_with_context(self, name: str, context: Any, operation: Callable[[Any], Awaitable[Any]], policy: Policy) -> tuple[Any, str]:
        """Gives the operation a copy of the run's context, and stores the usage of the agents that it runs."""

        async def counted() -> dict[str, Any]:
            own = copy.copy(context)
            own.usage = Usage()
            if getattr(own, "run_config", None) is not None:
                own.run_config = self.config
            result = await operation(own)
            return {"result": result, **({"usage": USAGE.dump_python(own.usage, mode="json")} if own.usage.requests else {})}

        outcome, step = await self.step(name, counted, policy)
        if "usage" in outcome:
            context.usage.add(USAGE.validate_python(outcome["usage"]))
        return outcome["result"], step

    def emit_result(self, id: str, content: str, *, step: str | None = None, error: bool = False) -> None:
        if id in self.unanswered:
            _conversation.emit_tool_result(id, self.unanswered.pop(id), content, step=step, error=error)
