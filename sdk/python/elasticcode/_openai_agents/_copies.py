"""Copies agents and what they refer to, so that their I/O runs in steps. The user's objects stay unchanged."""

from __future__ import annotations

import copy
import dataclasses
import functools
import weakref
from types import SimpleNamespace
from typing import Any

from agents import Agent, Model, OpenAIConversationsSession, UserError
from pydantic_core import to_jsonable_python

from ._guardrails import step_guardrail
from ._models import StepModel, StepProvider
from ._run import Run
from ._servers import step_server
from ._tools import step_tool

_SESSION_METHODS = ("get_items", "add_items", "pop_item", "clear_session", "run_compaction")


class Copies:
    def __init__(self, run: Run) -> None:
        self._run = run
        self._agents: dict[int, Agent[Any]] = {}  # by the ID of the original, which each copy keeps alive

    def config(self) -> Any:
        config = self._run.config
        if config.sandbox is not None:
            raise UserError("a durable function cannot run an agent in a sandbox; run that agent inside a step")
        self._run.note_guardrails(config, first=True)
        guardrails = {name: self._guardrails(getattr(config, name)) for name in ("input_guardrails", "output_guardrails")}
        return dataclasses.replace(config, model=self._model(config.model), model_provider=StepProvider(self._run), tracing_disabled=True, **guardrails)

    def agent(self, agent: Agent[Any]) -> Agent[Any]:
        agent = vars(agent).get("_flow_original", agent)  # as for the last_agent of an earlier run
        if id(agent) not in self._agents:
            self._run.note_guardrails(agent, first=not self._agents)
            made = self._agents[id(agent)] = copy.copy(agent)
            vars(made).update(_flow_original=agent, tools=[self._with_guardrails(step_tool(self._run, tool)) for tool in agent.tools])
            made.model = self._model(agent.model)
            made.mcp_servers = [self._with_guardrails(step_server(self._run, server)) for server in agent.mcp_servers]
            made.get_mcp_tools = functools.partial(self._mcp_tools, made)
            made.input_guardrails, made.output_guardrails = self._guardrails(agent.input_guardrails), self._guardrails(agent.output_guardrails)
            made.handoffs = [self.agent(each) if isinstance(each, Agent) else self._handoff(each) for each in agent.handoffs]
        return self._agents[id(agent)]

    async def _mcp_tools(self, made: Agent[Any], context: Any) -> list[Any]:
        return [step_tool(self._run, tool) for tool in await type(made).get_mcp_tools(made, context)]

    def _model(self, model: Any) -> Any:
        return StepModel(self._run, model) if isinstance(model, Model) else model

    def _handoff(self, handoff: Any) -> Any:
        async def invoke(context: Any, arguments: Any = None) -> Any:
            return self.agent(await handoff.on_invoke_handoff(context, arguments))

        made = copy.copy(handoff)
        made.on_invoke_handoff = invoke
        if handoff._agent_ref is not None and (target := handoff._agent_ref()) is not None:
            made._agent_ref = weakref.ref(self.agent(target))
        return made

    def _with_guardrails(self, made: Any) -> Any:
        """Replaces the guardrails in the copy of a tool or an MCP server."""
        for name in ("tool_input_guardrails", "tool_output_guardrails"):
            if getattr(made, name, None):
                setattr(made, name, self._guardrails(getattr(made, name)))
        return made

    def _guardrails(self, guardrails: Any) -> Any:
        return guardrails and [step_guardrail(self._run, each) for each in guardrails]

    def session(self, session: Any) -> Any:
        if session is None:
            return None
        if isinstance(session, OpenAIConversationsSession):
            raise UserError("a durable function cannot use an OpenAIConversationsSession; pass conversation_id= instead")
        methods = {name: self._session_method(name, getattr(session, name)) for name in _SESSION_METHODS if hasattr(session, name)}
        return SimpleNamespace(session_id=session.session_id, session_settings=getattr(session, "session_settings", None), **methods)

    def _session_method(self, name: str, method: Any) -> Any:
        @functools.wraps(method)  # the runner reads its signature
        async def in_step(*args: Any, **kwargs: Any) -> Any:
            async def attempt() -> Any:
                return to_jsonable_python(await method(*args, **kwargs))

            return (await self._run.step(f"session {name}", attempt, self._run.tool_policy))[0]

        return in_step
