"""The same agent in both frameworks, for test_kills.py. Every model request and tool waits until the test allows it."""

import asyncio
import json
import os
import time
from pathlib import Path

import agents
import pydantic_ai
from agents.testing import assistant_message, function_call
from openai_script import Script, tool_results
from pydantic_ai.models.function import DeltaToolCall, FunctionModel

from elasticcode import durable, openai_agents
from elasticcode.pydantic_ai import Durability

_PLAN = {0: ["weather", "stock"], 2: ["refund"]}  # the tools that the model calls, by the number of results so far


def _work(framework, name):
    directory = Path(os.environ["DRILL"], framework)
    with (directory / "started").open("a") as log:
        print(name, file=log)
    while not (directory / name).exists():
        time.sleep(0.05)
    return f"{name} ok"


def _tools(framework):
    async def weather():
        return await asyncio.to_thread(_work, framework, "weather")

    def stock():
        return _work(framework, "stock")

    def refund():
        return _work(framework, "refund")

    return weather, stock, refund


async def _pydantic_model(messages, _):
    results = [part.content for message in messages for part in message.parts if part.part_kind == "tool-return"]
    await asyncio.to_thread(_work, "pydantic", f"model{len(results)}")
    names = _PLAN.get(len(results))
    yield {n: DeltaToolCall(name, json.dumps({}), tool_call_id=name) for n, name in enumerate(names)} if names else ", ".join(results)


async def _openai_model(input):
    results = list(tool_results(input).values())
    await asyncio.to_thread(_work, "openai", f"model{len(results)}")
    return [function_call(name, {}, call_id=name) for name in _PLAN.get(len(results), ())] or [assistant_message(", ".join(results))]


_PYDANTIC = pydantic_ai.Agent(FunctionModel(stream_function=_pydantic_model), tools=[pydantic_ai.Tool(f, requires_approval=f.__name__ == "refund") for f in _tools("pydantic")])
_OPENAI = agents.Agent("drill", model=Script(_openai_model), tools=[agents.function_tool(f, needs_approval=f.__name__ == "refund") for f in _tools("openai")])


@durable
async def pydantic():
    return (await _PYDANTIC.run("go", capabilities=[Durability()])).output


@durable
async def openai():
    return (await openai_agents.run(_OPENAI, "go")).final_output
