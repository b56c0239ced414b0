"""Emits the messages of a Pydantic AI run."""

from __future__ import annotations

from collections.abc import Awaitable
from typing import Any

from pydantic_ai import ModelRequest, RetryPromptPart, TextPart, ThinkingPart, ToolCallPart, ToolReturn, ToolReturnPart, UserPromptPart

from .._agents import _conversation
from ..errors import RemoteError


class Transcript:
    """Emits each message of one run once. Items cannot be deleted, so an output waits for its validators."""

    def __init__(self, checks_output: bool) -> None:
        self.checks_output = checks_output
        self._held: Any = None  # a response that validators may reject
        self.model_step: str | None = None  # of the latest response, until that is emitted
        self.tool_steps: dict[str, str] = {}  # by the ID of the tool call
        self._answered: set[str] = set()  # the tool calls of the latest response whose results were emitted
        self._request: Any = None  # the latest one that was emitted

    def request(self, message: Any) -> None:
        if not isinstance(message, ModelRequest) or message is self._request:
            return
        self._request = message
        self.release(rejected=any(part.part_kind in ("retry-prompt", "retry-feedback") or getattr(part, "outcome", "success") != "success" for part in message.parts))
        for part in message.parts:
            if isinstance(part, UserPromptPart):
                contents = [part.content] if isinstance(part.content, str) else part.content
                _conversation.emit_message("user", [_conversation.text(each if isinstance(each, str) else f"[{type(each).__name__}]") for each in contents])
            elif isinstance(part, ToolReturnPart):
                self._result(part, part.model_response_str(), error=part.outcome != "success")
            elif isinstance(part, RetryPromptPart) and part.tool_name is not None:
                self._result(part, part.model_response(), error=True)
            elif isinstance(part, RetryPromptPart):
                _conversation.emit_message("user", [_conversation.text(part.model_response())])

    def response(self, response: Any, request: Any) -> None:
        self._answered.clear()
        self.tool_steps.clear()
        outputs = {tool.name for tool in request.model_request_parameters.output_tools} if self.checks_output else set()
        if self.checks_output and all(call.tool_name in outputs for call in response.tool_calls):
            self._held = response
        else:  # an approval needs its tool call now
            self._emit(response, [part for part in response.parts if getattr(part, "tool_name", None) not in outputs])

    def release(self, *, rejected: bool = False) -> None:
        """Emits the held response. A rejected one keeps only its usage."""
        response, self._held = self._held, None
        if response is not None:
            self._emit(response, [] if rejected else response.parts)

    def fail(self) -> None:
        """Replaces the deltas of a response that has made the run fail."""
        self.release(rejected=True)
        if self.model_step is not None:
            _conversation.emit_message("assistant", [], step=self.model_step)

    def _emit(self, response: Any, shown: Any) -> None:
        parts = []
        for part in shown:
            if isinstance(part, ToolCallPart):
                parts.append(_conversation.tool_call(part.tool_call_id, part.tool_name, part.args_as_json_str()))
            elif isinstance(part, (TextPart, ThinkingPart)):
                parts.append(_conversation.text(part.content, part.part_kind))
        _conversation.emit_message("assistant", parts, step=self.model_step, model=response.model_name, tokens=(response.usage.input_tokens, response.usage.output_tokens))
        self.model_step = None

    async def tool(self, call: Any, executing: Awaitable[Any]) -> Any:
        """Emits a tool's result as soon as it is known. The next request has it only after all tools have completed."""
        try:
            result = await executing
        except RemoteError as error:
            self.tool_steps[call.tool_call_id] = error.call
            self._result(call, f"{error.type}: {error}", error=True)
            raise
        value = result.return_value if isinstance(result, ToolReturn) else result
        self._result(call, ToolReturnPart(call.tool_name, value, call.tool_call_id).model_response_str(), error=False)
        return result

    def _result(self, part: Any, content: str, error: bool) -> None:
        if part.tool_call_id not in self._answered:
            self._answered.add(part.tool_call_id)
            _conversation.emit_tool_result(part.tool_call_id, part.tool_name, content, step=self.tool_steps.get(part.tool_call_id), error=error)
