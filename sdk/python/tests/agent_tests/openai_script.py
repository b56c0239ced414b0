"""A model for the OpenAI Agents SDK whose response depends only on the request, as a replay needs."""

import inspect

from agents import Model, Usage
from agents.testing import ModelStep, ScriptedModel


def tool_results(input):
    return {item["call_id"]: item["output"] for item in input if item.get("type") == "function_call_output"}


class Script(Model):
    model = "script"

    def __init__(self, respond):
        """respond receives the input items, and returns the output items."""
        self.respond = respond

    async def once(self, input):
        output = self.respond(input)
        output = await output if inspect.isawaitable(output) else output
        return ScriptedModel([ModelStep(output=output, usage=Usage(requests=1, input_tokens=5, output_tokens=2, total_tokens=7))])

    async def get_response(self, system_instructions, input, *args, **kwargs):
        return await (await self.once(input)).get_response(system_instructions, input, *args, **kwargs)

    async def stream_response(self, system_instructions, input, *args, **kwargs):
        async for event in (await self.once(input)).stream_response(system_instructions, input, *args, **kwargs):
            yield event
