"""What a guardrail, a validator or a hook rejects does not stay in the conversation."""

import json
from typing import Any

import agents
import openai_programs
import pydantic_programs
import pytest
from local import started
from model_server import ModelServer
from pydantic_ai import Agent, ModelRetry, TextPart, capabilities
from scripts import DONE, Invoice, Reply, World, calls

from elasticcode.pydantic_ai import Durability


@pytest.fixture
def world(server: ModelServer) -> World:
    return World(server.url, "chat", on_flow=True)


def items(run: Any) -> list[Any]:
    """Returns the items of a run, followed by the name of its exception or None."""

    async def main() -> Any:
        try:
            await run()
        except Exception as error:
            return type(error).__name__

    with started(main) as call:
        return [*call.items(), call.get()]


def pin() -> str:
    return "PRIVATE"


@pytest.mark.parametrize("rejects", [True, False])
@pytest.mark.parametrize("checked", ["input", "output", "final tool", "tool"])
def test_openai_guardrails(server: ModelServer, world: World, checked: str, rejects: bool) -> None:
    def verdict(*_: Any) -> Any:
        if checked == "tool":
            return agents.ToolGuardrailFunctionOutput.reject_content("hidden") if rejects else agents.ToolGuardrailFunctionOutput.allow()
        return agents.GuardrailFunctionOutput(None, rejects)

    options = {
        "input": {"input_guardrails": [agents.input_guardrail(verdict)]},
        "output": {"output_guardrails": [agents.output_guardrail(verdict)]},
        "final tool": {"output_guardrails": [agents.output_guardrail(verdict)], "tools": [agents.function_tool(pin)], "tool_use_behavior": "stop_on_first_tool"},
        "tool": {"tools": [agents.function_tool(pin, tool_output_guardrails=[agents.tool_output_guardrail(verdict)])]},
    }[checked]
    server.play([calls("pin"), DONE] if "tools" in options else [Reply("PRIVATE")])
    emitted = json.dumps(items(lambda: openai_programs.ask(world, **options)))
    assert emitted.count("PRIVATE") == (0 if rejects else 1)
    assert (("hidden" if checked == "tool" else "TripwireTriggered") in emitted) == rejects


@pytest.mark.parametrize("error", [ModelRetry, ValueError])
@pytest.mark.parametrize("output", [str, Invoice])
def test_pydantic_validators(server: ModelServer, world: World, output: type, error: type[Exception]) -> None:
    agent = pydantic_programs.agent(world, output_type=output)

    @agent.output_validator
    def check(value: Any) -> Any:
        if "PRIVATE" in str(value):
            raise error("no")
        return value

    server.play([Reply(note) if output is str else calls("final_result", id=note.lower(), total=1, due="2020-01-02", note=note) for note in ("PRIVATE", "PUBLIC")])
    emitted = items(lambda: agent.run("go"))
    assert "PRIVATE" not in json.dumps(emitted) and json.dumps(emitted).count("PUBLIC" if error is ModelRetry else "ValueError") == 1
    assert emitted[1]["usage"] == {"input_tokens": 10, "output_tokens": 5}


@pytest.mark.parametrize("raises", [True, False])
def test_pydantic_hooks(server: ModelServer, world: World, raises: bool) -> None:
    class Redaction(capabilities.AbstractCapability[Any]):
        async def wrap_tool_execute(self, ctx: Any, *, args: Any, handler: Any, **_: Any) -> Any:
            return len(await handler(args))

        async def after_model_request(self, ctx: Any, *, response: Any, **_: Any) -> Any:
            if response.text and raises:
                raise ValueError
            response.parts = response.tool_calls or [TextPart("hidden")]
            return response

    server.play([calls("pin"), Reply("PRIVATE")])
    *earlier, message, _ = items(lambda: pydantic_programs.ask(world, Redaction(), tools=[pin]))
    assert "PRIVATE" not in json.dumps([earlier, message]) and message["type"] == "ai.message"
    assert "ai.delta" not in [item["type"] for item in earlier]


@pytest.mark.parametrize(("hook", "stream", "has_deltas"), [("after", None, False), ("after", True, True), ("before", None, True), ("before", False, False)])
def test_pydantic_streams_unless_a_hook_sees_the_response(server: ModelServer, world: World, hook: str, stream: bool | None, has_deltas: bool) -> None:
    hooks = capabilities.Hooks[Any]()
    if hook == "after":
        hooks.on.after_model_request(lambda _, *, response, **__: response)
    else:
        hooks.on.before_model_request(lambda _, request: request)

    async def ask() -> Any:
        return (await Agent(pydantic_programs.model(world), capabilities=[hooks, Durability(stream=stream)]).run("go")).output

    server.play([Reply("text")])
    *emitted, error = items(ask)
    assert error is None and ("ai.delta" in [item["type"] for item in emitted]) == has_deltas
