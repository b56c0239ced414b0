"""Programs for Pydantic AI."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from typing import Any

import pydantic_ai
from pydantic_ai import Agent, BinaryContent, FunctionToolset, ModelRetry, RunContext, Tool, ToolReturn, UsageLimits, capabilities
from pydantic_ai.models.fallback import FallbackModel
from pydantic_ai.models.openai import OpenAIChatModel, OpenAIResponsesModel
from pydantic_ai.providers.openai import OpenAIProvider
from scripts import DONE, INVOICE, LIMITED, OVERLOADED, PARCEL, Invoice, OutOfStock, Parcel, Reply, World, calls, program

from elasticcode.pydantic_ai import Durability

_POOL = ThreadPoolExecutor(1, "shop")


def model(world: World, name: str = "scripted") -> Any:
    return (OpenAIChatModel if world.api == "chat" else OpenAIResponsesModel)(name, provider=OpenAIProvider(openai_client=world.client()))


def agent(world: World, *added: Any, using: Any = None, **options: Any) -> Agent[Any, Any]:
    return Agent(using or model(world), name="shop", capabilities=[*added, *([Durability()] if world.on_flow else [])], **options)


def summary(result: Any) -> Any:
    parts = [(part.part_kind, getattr(part, "content", None)) for message in result.all_messages() for part in message.parts]
    return result.output, result.usage, parts, result.response.finish_reason, result.response.provider_response_id


async def ask(world: World, *added: Any, **options: Any) -> Any:
    return summary(await agent(world, *added, **options).run("go"))


def stock(world: World, name: str = "stock", **options: Any) -> Tool[Any]:
    def count(sku: str = "tea") -> int:
        world.effect(sku)
        return 3

    return Tool(count, name=name, **options)


def plain(*replies: Reply, **expected: Any) -> Any:
    return program(*replies, **expected)(lambda world: ask(world))


no_usage = plain(replace(DONE, bare=True), shows="signed")
no_finish_reason = plain(replace(DONE, finish=None), shows="signed", repeats=True)
token_limit = plain(replace(DONE, finish="length"), shows="length")
cut_response = plain(replace(DONE, cut="quietly"), shows="raised", repeats=True)
lost_connection = plain(replace(DONE, cut="abruptly"), shows="ModelConnectionError", repeats=True)
rate_limit = plain(LIMITED, shows="ModelHTTPError")
bad_request = plain(Reply("too long", status=400), shows="code_400")


@program(Reply("I must not", refuses=True), shows="I must not")
async def refusal(world: World) -> Any:
    try:
        return await ask(world)
    except pydantic_ai.exceptions.ContentFilterError as error:
        return error.message  # its body has timestamps


@program(DONE, shows="Serve ada")
async def instructions_and_settings(world: World) -> Any:
    def instructions(ctx: RunContext[str]) -> str:
        return f"Serve {ctx.deps}"

    shop = agent(world, deps_type=str, instructions=instructions, system_prompt="Be brief.", model_settings={"max_tokens": 50, "extra_headers": {"X-Tenant": "ada"}})
    return summary(await shop.run(["What is this?", BinaryContent(b"\xff", media_type="image/png")], deps="ada"))


@program(calls("final_result", total="much"), calls("final_result", id="again", total="1.10", due="2020-01-02"), shows="Decimal('1.10')")
async def output_tool(world: World) -> Any:
    return await ask(world, output_type=Invoice)


@program(Reply(INVOICE.model_dump_json()), shows="Decimal('1.10')")
async def native_output(world: World) -> Any:
    return await ask(world, output_type=pydantic_ai.NativeOutput(Invoice))


@program(Reply("rude"), DONE, shows="SIGNED")
async def output_validator(world: World) -> Any:
    shop = agent(world)

    @shop.output_validator
    def polite(output: str) -> str:
        if output == "rude":
            raise ModelRetry("be polite")
        return output.upper()

    return summary(await shop.run("go"))


@program(replace(calls("stock", "reserve"), text="One moment", thinking="I should check"), DONE, shows="I should check")
async def reasoning_and_parallel_tools(world: World) -> Any:
    return await ask(world, tools=[stock(world), stock(world, "reserve"), stock(world, "hidden", prepare=lambda *_: None)])


@program(calls("bill", "pack"), DONE, shows="Parcel(size=(2, 3)")
async def typed_tool_results(world: World) -> Any:
    def bill() -> Invoice:
        return INVOICE

    async def pack() -> ToolReturn[list[Parcel]]:
        return ToolReturn([PARCEL], content="It is packed.")

    return await ask(world, tools=[bill, pack])


@program(calls("photo"), DONE, shows="base64")
async def tool_content(world: World) -> Any:
    return (await ask(world, tools=[Tool(lambda: ["a teapot", BinaryContent(b"\xff", media_type="image/png")], name="photo")]))[:2]


@program(calls("pay", total="1.10", due="2020-01-02"), calls("pay", id="again", total="2.20", due="2020-01-02"), DONE, shows="too little")
async def tool_retry(world: World) -> Any:
    def pay(ctx: RunContext[None], invoice: Invoice) -> str:
        world.effect((invoice, ctx.retry, ctx.usage.input_tokens, len(ctx.messages)))
        if invoice.total < 2:
            raise ModelRetry("too little")
        return "paid"

    return await ask(world, tools=[pay])


@program(calls("wait"), DONE, shows="Timed out")
async def tool_timeout(world: World) -> Any:
    async def wait() -> None:
        await asyncio.Event().wait()

    return await ask(world, tools=[Tool(wait, timeout=0.01)])


@program(calls("order"), shows="OutOfStock")
async def tool_error(world: World) -> Any:
    def order() -> str:
        raise OutOfStock(["tea"])

    return await ask(world, tools=[order])


@program(calls("thread"), DONE, shows="shop_0")
async def thread_executor(world: World) -> Any:
    return await ask(world, capabilities.UseThreadExecutor(_POOL), tools=[Tool(lambda: threading.current_thread().name, name="thread")])


@program(calls("eu_stock", "late"), DONE, shows="tool_calls=2")
async def toolsets(world: World) -> Any:
    dynamic = pydantic_ai.toolsets.DynamicToolset(lambda _: FunctionToolset([stock(world, "late")]), id="dynamic")
    return await ask(world, toolsets=[FunctionToolset([stock(world)], id="stock").prefixed("eu"), dynamic])


@program(calls("delegate"), Reply("three"), DONE, shows="requests=3")
async def delegation(world: World) -> Any:
    async def delegate(ctx: RunContext[None]) -> Any:
        return (await agent(world).run("count", usage=ctx.usage)).output

    return await ask(world, tools=[delegate])


@program(calls("stock"), DONE, shows="UsageLimitExceeded")
async def usage_limit(world: World) -> Any:
    return await agent(world, tools=[stock(world)]).run("go", usage_limits=UsageLimits(total_tokens_limit=20))


@program(calls("stock"), DONE, shows="effect")
async def approval(world: World) -> Any:
    handlers = [] if world.on_flow else [capabilities.HandleDeferredToolCalls(lambda _, requests: requests.build_results(approve_all=True))]
    return await ask(world, *handlers, tools=[stock(world, requires_approval=True)])


@program(calls("later"), DONE, shows="from outside")
async def deferred_tool(world: World) -> Any:
    def later() -> str:
        raise pydantic_ai.CallDeferred({"ticket": 7})

    shop = agent(world, tools=[later], output_type=[str, pydantic_ai.DeferredToolRequests])
    first = await shop.run("go")
    results = pydantic_ai.DeferredToolResults(calls={"call_later": "from outside"})
    return first.output.metadata, summary(await shop.run(message_history=first.all_messages(), deferred_tool_results=results))


@program(Reply("hello"), DONE, shows="hello")
async def history(world: World) -> Any:
    shop = agent(world, capabilities.ProcessHistory(lambda messages: messages[-2:]))
    saved = (await shop.run("go")).all_messages_json()
    return summary(await shop.run("more", message_history=pydantic_ai.ModelMessagesTypeAdapter.validate_json(saved)))


@program(calls("stock"), DONE, shows="CallToolsNode")
async def iteration(world: World) -> Any:
    async with agent(world, tools=[stock(world)]).iter("go") as run:
        return [type(node).__name__ async for node in run], summary(run.result)


@program(calls("stock"), DONE, shows="signed")
async def streamed_run(world: World) -> Any:
    async with agent(world, tools=[stock(world)]).run_stream("go") as run:
        return "".join([text async for text in run.stream_text(delta=True, debounce_by=None)]), run.usage


@program(calls("stock"), DONE, shows="FunctionToolResultEvent")
async def streamed_events(world: World) -> Any:
    async with agent(world, tools=[stock(world)]).run_stream_events("go") as events:
        return [type(event).__name__ async for event in events if event.event_kind != "part_delta"]  # the framework merges the deltas of a step


@program(DONE, shows="signed")
async def concurrent_runs(world: World) -> Any:
    return await asyncio.gather(ask(world), ask(world))


@program(LIMITED, DONE, shows="second")
async def fallback(world: World) -> Any:
    return await ask(world, capabilities.ModelFallback(model(world, "second"), fallback_on=(pydantic_ai.ModelHTTPError,)))


@program(LIMITED, OVERLOADED, shows="FallbackExceptionGroup")
async def failed_fallback(world: World) -> Any:
    return await ask(world, using=FallbackModel(model(world), model(world, "second")))


@program(LIMITED, OVERLOADED, DONE, shows="signed")
async def retries_of_the_agent(world: World) -> Any:
    return await ask(world, capabilities.RetryOnModelErrors(initial_delay=0.01))
