"""Pydantic AI agents in durable functions."""

import asyncio
import json
import sys
import threading
from pathlib import Path

import pytest
from local import messages, result_of, started, text, tool_call, tool_result
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from pydantic import BaseModel
from pydantic_ai import Agent, FunctionToolset, ModelResponse, ModelRetry, RunContext, TextPart, ToolCallPart, UserError
from pydantic_ai.capabilities import HandleDeferredToolCalls, Instrumentation
from pydantic_ai.mcp import MCPToolset
from pydantic_ai.models.function import FunctionModel
from pydantic_ai.models.instrumented import InstrumentationSettings
from pydantic_ai.models.test import TestModel

from elasticcode import Cancelled, Socket, durable, testing, this_call
from elasticcode.pydantic_ai import Durability


def calling(*calls):
    """Returns a model that calls tools, given as (ID, name, arguments), and then answers with their results."""

    def respond(history, _):
        if len(history) == 1:
            return ModelResponse([ToolCallPart(name, arguments, id) for id, name, arguments in calls])
        return ModelResponse([TextPart(" | ".join(str(part.content) for part in history[-1].parts))])

    return FunctionModel(respond, model_name="script")


def running(agent, durability=None, **options):
    async def main():
        return (await agent.run("go", capabilities=[durability or Durability()], **options)).output

    return main


def test_each_tool_runs_once_in_a_step_of_its_own():
    agent, ran = Agent(calling(("a", "blocking", {"n": 1}), ("b", "waiting", {}))), []

    @agent.instructions
    def synchronous():
        return "Be brief."

    @agent.tool_plain
    def blocking(n: int):
        ran.append((this_call().step, this_call().id))
        assert asyncio._get_running_loop() is None  # it does not block the worker's other calls
        return n + 1

    @agent.tool_plain
    async def waiting():
        ran.append((this_call().step, this_call().id))
        return await asyncio.to_thread(lambda: "done")

    with started(running(agent)) as call:
        assert call.get() == "2 | done"
        assert messages(call) == [
            ("user", text("go")),
            ("assistant", tool_call("a", "blocking", '{"n":1}'), tool_call("b", "waiting", "{}")),
            ("tool", tool_result("a", "blocking", "2")),
            ("tool", tool_result("b", "waiting", "done")),
            ("assistant", text("2 | done")),
        ]
        items = list(call.items())
    assert ran == [("agent: tool blocking", items[2]["step"]), ("agent: tool waiting", items[3]["step"])]
    assert items[1]["model"] == "script" and items[1]["usage"]["input_tokens"] > 0


def test_a_retried_model_request_streams_again():
    async def stream(*_):
        yield "Hel"
        if this_call().attempt == 1:
            raise ConnectionError
        yield "lo"

    with started(running(Agent(FunctionModel(stream_function=stream)), Durability(model={"retries": 1}))) as call:
        assert call.get() == "Hello"
        _, *deltas, message = call.items()
    assert [(delta["attempt"], delta["text"]) for delta in deltas] == [(1, "Hel"), (2, "Hel"), (2, "lo")]
    assert {delta["step"] for delta in deltas} == {message["step"]}


@pytest.mark.parametrize("stream", [True, False])
def test_a_streamed_run_emits_its_text_once(stream):
    async def main():
        async with Agent(TestModel(custom_output_text="one two")).run_stream("go", capabilities=[Durability(stream=stream)]) as run:
            return await run.get_output()

    with started(main) as call:
        assert call.get() == "one two"
        assert "".join(item["text"] for item in call.items() if item["type"] == "ai.delta") == ("one two" if stream else "")
        assert messages(call) == [("user", text("go")), ("assistant", text("one two"))]


def refunding(**options):
    agent, refunded = Agent(calling(("a", "refund", {"order": 1}), ("b", "refund", {"order": 2})), **options), []

    @agent.tool_plain(requires_approval=True)
    def refund(order: int):
        refunded.append(order)
        return "refunded"

    return agent, refunded


@pytest.mark.parametrize(
    ("method", "value", "seen"),
    [("answer", None, "refunded"), ("answer", False, "rejected."), ("answer", "no", "rejected: no"), ("refuse", "too late", "too late")],
)
def test_approvals_wait_concurrently(method, value, seen):
    agent, refunded = refunding()
    with started(running(agent)) as call:
        call.wait_for("approve:b")
        assert call.awaits == ["approve:a", "approve:b"] and not refunded
        assert call.question("approve:b") == {"tool": "refund", "arguments": {"order": 2}}
        getattr(call, method)("approve:b", value)
        call.answer("approve:a", True)
        assert call.get().startswith("refunded | ") and call.get().endswith(seen)
        assert {part["id"]: part["error"] for role, part, *_ in messages(call) if role == "tool"} == {"a": False, "b": seen != "refunded"}
    assert refunded == ([1, 2] if seen == "refunded" else [1])


def test_the_agents_own_approval_handler_comes_first():
    agent, refunded = refunding(capabilities=[HandleDeferredToolCalls(lambda _, requests: requests.build_results(approve_all=True))])
    assert result_of(running(agent)) == "refunded | refunded"


def test_a_call_that_waits_for_an_approval_can_be_cancelled():
    agent, refunded = refunding()
    with started(running(agent)) as call:
        call.wait_for("approve:a")
        call.cancel()
        assert isinstance(call.exception(), Cancelled) and not refunded


def test_arguments_that_are_too_large_to_show_are_rejected():
    agent = Agent(calling(("a", "send", {"body": "x" * 300_000})))
    agent.tool_plain(name="send", requires_approval=True)(lambda body: pytest.fail("it ran"))
    assert "its approval could not be requested" in result_of(running(agent))


def test_tools_have_policies_and_fail_with_their_exceptions():
    agent, attempts = Agent(calling(("a", "flaky", {}))), []

    @agent.tool_plain(metadata={"flow": {"retries": 2}})
    def flaky():
        attempts.append(this_call().attempt)
        raise KeyError("gone")

    with started(running(agent, Durability(tool={"retries": 5}))) as call:
        assert isinstance(call.exception(), KeyError) and attempts == [1, 2, 3]


def test_model_retry_goes_to_the_model():
    agent = Agent(calling(("a", "picky", {})))

    @agent.tool_plain
    def picky():
        raise ModelRetry("try another")

    with started(running(agent, Durability(tool={"retries": 5}))) as call:
        assert call.get() == "try another"
        assert messages(call)[2][1]["error"]


def test_an_overridden_model_and_structured_output():
    class Order(BaseModel):
        number: int

    agent = Agent("openai:unused", defer_model_check=True, output_type=Order, capabilities=[Durability()])

    async def main():
        with agent.override(model=TestModel(custom_output_args={"number": 7})):
            return (await agent.run("go")).output.number

    with started(main) as call:
        assert call.get() == 7
        assert [role for role, *_ in messages(call)] == ["user", "assistant", "tool"]


def test_an_agent_inside_a_tool_is_part_of_its_step():
    inner, outer = Agent(TestModel(custom_output_text="inner"), capabilities=[Durability()]), Agent(calling(("a", "delegate", {})))

    @outer.tool
    async def delegate(ctx: RunContext):
        return (await inner.run("go", usage=ctx.usage)).output

    async def main():
        result = await outer.run("go", capabilities=[Durability()])
        # The next request differs in a replay if the replay has other values.
        return await Socket("echo").submit([result.output, result.usage.requests, result.run_id])

    with testing.local({"main": durable(main), "echo": lambda value: value}):
        call = Socket("main").submit()
        assert call.get()[:2] == ["inner", 3]
        assert len(list(call.items())) == 4


def test_data_that_looks_like_a_file_stays_data():
    tag = {"$flow.blob": "data:application/octet-stream;base64,aGk=", "type": "application/octet-stream", "size": 2}
    agent = Agent(calling(("a", "fetch", {"page": tag})))
    agent.tool_plain(name="fetch", requires_approval=True)(lambda page: page)
    with started(running(agent)) as call:
        call.wait_for("approve:a")
        assert json.loads(call.question("approve:a")["arguments"]) == {"page": tag}
        call.answer("approve:a")
        assert call.get() == str(tag)


def test_long_parts_are_truncated_and_never_fail_the_turn():
    agent = Agent(calling(*((str(n), "echo", {"text": "é" * 20_000}) for n in range(30))))
    agent.tool_plain(name="echo")(lambda text: text)
    with started(running(agent)) as call:
        assert call.get().count("é") == 30 * 20_000
        assert all(part["truncated"] for _, *parts in messages(call)[1:] for part in parts) and len(messages(call)) == 33


def test_tools_that_would_run_in_the_function_are_rejected():
    with pytest.raises(UserError):
        result_of(running(Agent(TestModel()), toolsets=[FunctionToolset([threading.active_count], id="late")]))


def test_mcp_requests_are_steps(tmp_path):
    server = MCPToolset(
        {"mcpServers": {"stock": {"command": sys.executable, "args": [str(Path(__file__).with_name("mcp_server.py")), str(tmp_path / "log")]}}}, id="stock", init_timeout=300
    )
    assert result_of(running(Agent(calling(("a", "stock", {"sku": "tea"})), toolsets=[server]))) == "3 of tea"
    assert (tmp_path / "log").read_text() == "tea\n"


def test_replays_export_no_spans():
    exporter, provider = InMemorySpanExporter(), TracerProvider()
    provider.add_span_processor(SimpleSpanProcessor(exporter))
    agent = Agent(calling(("a", "one", {})), capabilities=[Instrumentation(InstrumentationSettings(tracer_provider=provider))])
    agent.tool_plain(name="one")(lambda: 1)
    assert result_of(running(agent)) == "1"
    assert [span.name.split()[0] for span in exporter.get_finished_spans()] == ["chat", "execute_tool", "chat", "invoke_agent"]


def test_outside_a_durable_function_the_capability_has_no_effect():
    assert Agent(TestModel(custom_output_text="plain"), capabilities=[Durability()]).run_sync("go").output == "plain"
