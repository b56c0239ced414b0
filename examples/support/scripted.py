"""A model that follows a script, so that the example needs no API key."""

import json
import re
from collections.abc import AsyncIterator

from pydantic_ai import ModelMessage, RetryPromptPart, ToolReturnPart, UserPromptPart
from pydantic_ai.models.function import AgentInfo, DeltaToolCall, DeltaToolCalls, FunctionModel


async def _stream(
    messages: list[ModelMessage], info: AgentInfo
) -> AsyncIterator[str | DeltaToolCalls]:
    part = messages[-1].parts[-1]
    if isinstance(part, ToolReturnPart | RetryPromptPart):
        for word in re.findall(r"\S+\s*", _summary(part)):
            yield word
    elif isinstance(part, UserPromptPart) and (order := re.search(r"\d+", str(part.content))):
        tool = "refund" if "refund" in str(part.content).lower() else "find_order"
        arguments = json.dumps({"order": int(order[0])})
        yield {0: DeltaToolCall(tool, arguments, tool_call_id=f"{tool}-{len(messages)}")}
    else:
        yield "What is the number of your order?"


def _summary(result: ToolReturnPart | RetryPromptPart) -> str:
    if not isinstance(result, ToolReturnPart) or result.outcome != "success":
        return f"Sorry. {result.content}"
    if result.tool_name == "refund":
        return f"I have {result.content}."
    order = result.model_response_object()
    return f"Your {order['item']} is {order['status']}."


scripted_model = FunctionModel(stream_function=_stream, model_name="scripted")
