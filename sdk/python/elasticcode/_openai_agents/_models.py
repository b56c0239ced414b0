"""Runs model requests as steps."""

from __future__ import annotations

import contextlib
from typing import Any, NoReturn

from agents import Model, ModelBehaviorError, ModelProvider, ModelResponse, ModelTracing, Usage, UserError
from agents.models.fake_id import normalize_response_id
from openai.types.responses import Response

from .._agents import _conversation
from ._run import USAGE, Run

_FIELDS = ("response_id", "request_id", "raw_usage", "checkpoint_reason", "end_turn")  # of a ModelResponse


class StepProvider(ModelProvider):
    """Wraps the models that agents select by name."""

    def __init__(self, run: Run) -> None:
        self._run = run

    def get_model(self, model_name: str | None) -> Model:
        return StepModel(self._run, self._run.config.model_provider.get_model(model_name))


class StepModel(Model):
    def __init__(self, run: Run, wrapped: Model) -> None:
        self._run, self._wrapped = run, wrapped
        name = getattr(wrapped, "model", None)
        self._name = name if isinstance(name, str) else type(wrapped).__name__
        # The runner uses these to complete the model's settings, and to retry requests.
        for method in ("get_default_model_settings", "get_retry_advice", "_get_request_settings", "_supports_default_prompt_cache_key"):
            if hasattr(wrapped, method):
                setattr(self, method, getattr(wrapped, method))

    def stream_response(self, *_: Any, **__: Any) -> NoReturn:
        raise UserError("a durable function cannot use Runner.run_streamed; read the call's items instead")

    async def get_response(self, system_instructions: Any, input: Any, model_settings: Any, tools: Any, output_schema: Any, handoffs: Any, tracing: Any, **others: Any) -> Any:
        run = self._run
        tracing = ModelTracing.DISABLED if run.config.tracing_disabled else ModelTracing.ENABLED if run.config.trace_include_sensitive_data else ModelTracing.ENABLED_WITHOUT_DATA
        arguments = (system_instructions, input, model_settings, tools, output_schema, handoffs, tracing)
        for item in [] if isinstance(input, str) else input:  # the results of handoffs, and of tools that a guardrail has stopped
            if isinstance(item, dict) and item.get("type") == "function_call_output" and item["call_id"] in run.unanswered:
                run.emit_result(item["call_id"], str(item["output"]))

        async def request() -> dict[str, Any]:
            if run.stream:
                with contextlib.suppress(NotImplementedError):
                    return await _streamed(self._wrapped.stream_response(*arguments, **others))
            response = await self._wrapped.get_response(*arguments, **others)
            return _encoded(response.output, response.usage, **{name: getattr(response, name) for name in _FIELDS})

        stored, step = await run.step("model request", request, run.model_policy)
        # Like OpenAI's client, this does not validate. Providers omit fields, and add kinds of items.
        output = Response.construct(output=stored["output"]).output
        response = ModelResponse._from_provider_output(output=output, usage=USAGE.validate_python(stored["usage"]), **{name: stored.get(name) for name in _FIELDS})
        self._emit(response, step)
        return response

    def _emit(self, response: Any, step: str) -> None:
        parts = []
        for item in response.output:
            if item.type == "message":
                parts += [_conversation.text(getattr(each, "text", None) or getattr(each, "refusal", None) or "") for each in item.content]
            elif item.type == "reasoning":
                parts += [_conversation.text(each.text, "thinking") for each in item.summary or ()]
            elif item.type in ("function_call", "custom_tool_call"):
                parts.append(_conversation.tool_call(item.call_id, item.name, item.arguments if item.type == "function_call" else item.input))
                self._run.unanswered[item.call_id] = item.name
        _conversation.emit_message("assistant", parts, step=step, model=self._name, tokens=(response.usage.input_tokens, response.usage.output_tokens))


async def _streamed(events: Any) -> dict[str, Any]:
    """Emits the text of a streamed response, and returns the encoded response."""
    last, items = None, []
    with _conversation.Deltas() as deltas:
        async for event in events:
            if event.type == "response.output_text.delta":
                deltas.add(event.delta)
            elif event.type == "response.output_item.done":
                items.append(event.item)
            elif event.type in ("response.completed", "response.incomplete", "response.failed", "error"):
                last = event
    decision = {name: getattr(getattr(last, "_agents_control", None), name, None) for name in ("checkpoint_reason", "end_turn")}
    if last is None or last.type != "response.completed" and not decision["checkpoint_reason"]:
        raise ModelBehaviorError(f"the model's stream ended without a complete response: {last!r:.1000}")
    response, usage = last.response, Usage(requests=1)
    if response.usage is not None:
        usage = Usage(requests=1, **{name: getattr(response.usage, name, None) or 0 for name in ("input_tokens", "output_tokens", "total_tokens")})
        usage.input_tokens_details = response.usage.input_tokens_details or usage.input_tokens_details
        usage.output_tokens_details = response.usage.output_tokens_details or usage.output_tokens_details
    return _encoded(response.output or items, usage, response_id=normalize_response_id(response.id), request_id=getattr(response, "_request_id", None), **decision)


def _encoded(output: Any, usage: Usage, **fields: Any) -> dict[str, Any]:
    items = [item if isinstance(item, dict) else item.model_dump(mode="json", by_alias=True, exclude_unset=True, warnings=False) for item in output]
    return {"output": items, "usage": USAGE.dump_python(usage, mode="json", warnings=False), **{name: value for name, value in fields.items() if value is not None}}
