"""Agents that test_upgrade.py starts on the last release. Their steps are named for what version 3 of the replay rules changes."""

from datetime import date
from typing import Any

import agents
import openai_programs
import pydantic_ai
import pydantic_programs
from scripts import World

from elasticcode import RemoteError, durable, openai_agents, step
from elasticcode.pydantic_ai import Durability


def _since() -> date:
    return date(2020, 1, 2)


async def _ask(framework: str, world: World, **policy: Any) -> Any:
    if framework == "pydantic":
        agent = pydantic_ai.Agent(pydantic_programs.model(world), tools=[_since, pydantic_programs.stock(world, requires_approval=True)])
        return (await agent.run("go", capabilities=[Durability(model=policy)])).output
    allow = agents.tool_output_guardrail(lambda _: agents.ToolGuardrailFunctionOutput.allow())
    tools = [agents.function_tool(_since, tool_output_guardrails=[allow]), openai_programs.stock(world, needs_approval=True)]
    return (await openai_agents.run(openai_programs.agent(world, tools=tools), "go", model=policy)).final_output


@durable
async def chat(framework: str, url: str, retry_delay: int = 0) -> Any:
    world, seen = World(url, "chat", on_flow=True), ""
    try:
        await _ask(framework, world, retries=2, retry_delay=retry_delay)
    except RemoteError as error:
        seen = "whole error" if isinstance(error, pydantic_ai.ModelHTTPError) or hasattr(error, "response") else "partial error"
        await step(seen, lambda: None)
    return [seen, await _ask(framework, world)]
