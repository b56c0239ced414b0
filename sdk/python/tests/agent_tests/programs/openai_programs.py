"""Programs for the OpenAI Agents SDK."""

import asyncio
from dataclasses import replace
from datetime import date
from typing import Any

import agents
from agents import Agent, GuardrailFunctionOutput, ModelSettings, RunConfig, RunContextWrapper, Runner, ToolGuardrailFunctionOutput, function_tool
from agents.extensions.handoff_filters import remove_all_tools
from scripts import DONE, INVOICE, LIMITED, OVERLOADED, PARCEL, Invoice, OutOfStock, Parcel, Reply, World, calls, program

from elasticcode import openai_agents


def agent(world: World, name: str = "shop", client_retries: int = 0, **options: Any) -> Agent[Any]:
    model = agents.OpenAIChatCompletionsModel if world.api == "chat" else agents.OpenAIResponsesModel
    return Agent(name, model=model("scripted", world.client(client_retries)), **options)


async def run(world: World, first: Agent[Any], input: Any = "go", **options: Any) -> Any:
    return await (openai_agents.run if world.on_flow else Runner.run)(first, input, **options)


def summary(result: Any) -> Any:
    items = [(item.type, getattr(item, "output", None)) for item in result.new_items]
    responses = [(each.response_id, each.request_id, each.raw_usage) for each in result.raw_responses]
    return result.final_output, result.last_agent.name, result.context_wrapper.usage, items, responses


async def ask(world: World, **options: Any) -> Any:
    return summary(await run(world, agent(world, **options)))


def stock(world: World, name: str = "stock", **options: Any) -> Any:
    def count(sku: str = "tea") -> int:
        world.effect(sku)
        return 3

    return function_tool(count, name_override=name, **options)


def plain(*replies: Reply, **expected: Any) -> Any:
    return program(*replies, **expected)(lambda world: ask(world))


no_usage = plain(replace(DONE, bare=True), shows="signed")
no_finish_reason = plain(replace(DONE, finish=None), shows="signed", repeats=True)
refusal = plain(Reply("I must not", refuses=True), shows="I must not")
token_limit = plain(replace(DONE, finish="length"), shows="output_tokens=5")
cut_response = plain(replace(DONE, cut="quietly"), shows="raised", repeats=True)
lost_connection = plain(replace(DONE, cut="abruptly"), shows="APIConnectionError", repeats=True)
rate_limit = plain(LIMITED, shows="RateLimitError")
bad_request = plain(Reply("too long", status=400), shows="BadRequestError")
unknown_tool = plain(calls("missing"), shows="ModelBehaviorError")


@program(DONE, shows="Serve ada")
async def instructions_and_settings(world: World) -> Any:
    settings = ModelSettings(temperature=0.5, max_tokens=50, extra_headers={"X-Tenant": "ada"}, preserve_raw_usage=True)
    shop = agent(world, instructions=lambda context, _: f"Serve {context.context}", model_settings=settings)
    return summary(await run(world, shop, [{"role": "user", "content": [{"type": "input_image", "image_url": "data:image/png;base64,aGk="}]}], context="ada"))


@program(Reply(INVOICE.model_dump_json()), shows="Decimal('1.10')")
async def structured_output(world: World) -> Any:
    return await ask(world, output_type=Invoice)


@program(replace(calls("stock", "reserve"), text="One moment", thinking="I should check"), DONE, shows="reasoning_item")
async def reasoning_and_parallel_tools(world: World) -> Any:
    tools = [stock(world), stock(world, "reserve"), stock(world, "hidden", is_enabled=lambda *_: False)]
    return await ask(world, tools=tools, model_settings=ModelSettings(tool_choice="required"))


@program(calls("bill", "pack"), shows="Decimal('3.30')")
async def typed_tool_results(world: World) -> Any:
    def bill() -> Invoice:
        return INVOICE

    async def pack() -> list[Parcel]:
        return [PARCEL]

    def finish(_: Any, results: Any) -> Any:
        seen.extend((results[0].output.total * 3, results[0].output.model_dump(exclude_unset=True)))
        return agents.ToolsToFinalOutputResult(True, results[0].output)

    seen: list[Any] = []
    return await ask(world, tools=[function_tool(bill), function_tool(pack)], tool_use_behavior=finish, output_type=Invoice), seen


@program(calls("photo"), DONE, shows="ToolOutputImage")
async def tool_content(world: World) -> Any:
    content = [agents.ToolOutputText(text="a teapot"), agents.ToolOutputImage(image_url="data:image/png;base64,aGk=")]
    return await ask(world, tools=[function_tool(lambda: content, name_override="photo")])


def order() -> str:
    raise OutOfStock(["tea"])


@program(calls("order", "stock", sku=7), DONE, shows="no ['tea']")
async def handled_tool_errors(world: World) -> Any:
    failing = function_tool(lambda sku: order(), name_override="order", failure_error_function=lambda _, error: f"no {error.skus}")
    return await ask(world, tools=[failing, stock(world)])


@program(calls("order"), shows="UserError")
async def unhandled_tool_error(world: World) -> Any:
    return await ask(world, tools=[function_tool(order, failure_error_function=None)])


@program(calls("stock"), calls("transfer_to_billing", total="1.10", due="2020-01-02", note=""), DONE, shows="[Invoice(")
async def handoff_with_input(world: World) -> Any:
    seen: list[Invoice] = []
    billing = agents.handoff(agent(world, "billing"), input_type=Invoice, on_handoff=lambda _, invoice: seen.append(invoice), input_filter=remove_all_tools)
    return await ask(world, tools=[stock(world)], handoffs=[billing]), seen


@program(calls("delegate", input="count"), calls("stock"), Reply("three"), DONE, shows="requests=4")
async def agent_as_tool(world: World) -> Any:
    return await ask(world, tools=[agent(world, "inner", tools=[stock(world)]).as_tool("delegate", "Counts.")])


@program(calls("spent"), DONE, shows="OutputGuardrailTripwireTriggered")
async def budget_guardrail(world: World) -> Any:
    def spent(context: RunContextWrapper[Any]) -> int:
        return context.usage.total_tokens

    budget = agents.output_guardrail(lambda context, *_: GuardrailFunctionOutput(None, context.usage.total_tokens > 20))
    return await run(world, agent(world, tools=[function_tool(spent)]), run_config=RunConfig(output_guardrails=[budget]))


@program(Reply("rude"), shows="InputGuardrailTripwireTriggered")
async def guardrail_with_an_agent(world: World) -> Any:
    @agents.input_guardrail(run_in_parallel=False)
    async def polite(context: Any, _: Any, input: Any) -> GuardrailFunctionOutput:
        return GuardrailFunctionOutput(None, (await Runner.run(agent(world, "judge"), input)).final_output == "rude")

    return await ask(world, input_guardrails=[polite])


@program(calls("customer", "stock"), DONE, shows="hidden 2020")
async def tool_guardrails(world: World) -> Any:
    allow = agents.tool_output_guardrail(lambda _: world.effect("checked") or ToolGuardrailFunctionOutput.allow())
    hide = agents.tool_output_guardrail(lambda data: ToolGuardrailFunctionOutput.reject_content(f"hidden {data.output['since'].year} from {data.agent.name}"))
    stop = agents.tool_input_guardrail(lambda data: ToolGuardrailFunctionOutput.reject_content(f"no {data.context.tool_name}"))
    customer = function_tool(lambda: {"since": date(2020, 1, 2)}, name_override="customer", tool_output_guardrails=[allow, hide])
    return await ask(world, tools=[customer, stock(world, tool_input_guardrails=[stop])])


@program(calls("customer"), DONE, shows="UserError")
async def failing_tool_guardrail(world: World) -> Any:
    broken = agents.tool_output_guardrail(lambda _: order())
    return await ask(world, tools=[function_tool(lambda: date(2020, 1, 2), name_override="customer", tool_output_guardrails=[broken])])


@program(calls("stock"), calls("transfer_to_billing"), DONE, shows="on_handoff")
async def hooks(world: World) -> Any:
    seen, recorder = [], agents.RunHooks()
    for name in ("on_agent_start", "on_llm_start", "on_llm_end", "on_tool_start", "on_tool_end", "on_handoff", "on_agent_end"):

        async def record(context: Any, *_: Any, name: str = name, **__: Any) -> None:
            seen.append((name, context.usage.total_tokens))

        setattr(recorder, name, record)
    return summary(await run(world, agent(world, tools=[stock(world)], handoffs=[agent(world, "billing")]), hooks=recorder)), seen


@program(calls("stock"), calls("stock", id="again"), shows="MaxTurnsExceeded")
async def turn_limit(world: World) -> Any:
    return await run(world, agent(world, tools=[stock(world)]), max_turns=2)


@program(calls("stock"), DONE, shows="effect")
async def approval(world: World) -> Any:
    shop = agent(world, tools=[stock(world, needs_approval=True)])
    result = await run(world, shop)
    if not world.on_flow:
        state = result.to_state()
        state.approve(result.interruptions[0])
        result = await run(world, shop, state)
    return summary(result)


@program(Reply("hello"), DONE, shows="hello")
async def history(world: World) -> Any:
    first = await run(world, agent(world))
    config = RunConfig(call_model_input_filter=lambda data: replace(data.model_data, instructions="Be brief."))
    return summary(await run(world, first.last_agent, [*first.to_input_list(), {"role": "user", "content": "more"}], run_config=config))


@program(calls("stock"), DONE, shows="signed")
async def stored_responses(world: World) -> Any:
    return summary(await run(world, agent(world, tools=[stock(world)]), auto_previous_response_id=world.api == "responses"))


@program(calls("stock"), DONE, shows="earlier")
async def session(world: World) -> Any:
    class Session:
        session_id, session_settings = "ada", None

        async def get_items(self, limit: Any = None) -> Any:
            return [{"role": "user", "content": "earlier"}]

        async def add_items(self, items: Any) -> None:
            world.effect([item.get("role") or item["type"] for item in items])

    return summary(await run(world, agent(world, tools=[stock(world)]), session=Session()))


@program(DONE, shows="signed")
async def concurrent_runs(world: World) -> Any:
    return await asyncio.gather(ask(world), ask(world))


@program(LIMITED, DONE, shows="signed")
async def retries_of_the_client(world: World) -> Any:
    return await ask(world, client_retries=1)


@program(LIMITED, OVERLOADED, DONE, shows="(429, 0.01")
async def retries_of_the_runner(world: World) -> Any:
    def policy(context: Any) -> bool:
        seen.append((context.normalized.status_code, context.normalized.retry_after, context.normalized.error_code))
        return True

    seen: list[Any] = []
    retry = agents.ModelRetrySettings(max_retries=2, policy=policy, backoff={"initial_delay": 0.01})
    return await ask(world, model_settings=ModelSettings(retry=retry)), seen


@program(LIMITED, DONE, shows="RateLimitError")
async def disabled_retries(world: World) -> Any:
    return await ask(world, client_retries=1, model_settings=ModelSettings(retry=agents.ModelRetrySettings(max_retries=0)))
