"""Emits the text of a model's response while its step runs."""

from __future__ import annotations

from collections.abc import AsyncIterable, AsyncIterator
from contextvars import ContextVar
from typing import Any

from pydantic_ai import PartDeltaEvent, PartStartEvent, TextPart, TextPartDelta, UserError
from pydantic_ai.models import Model
from pydantic_ai.models.fallback import FallbackModel
from pydantic_ai.models.wrapper import WrapperModel

from .._agents import _streams
from .._agents._conversation import Deltas

# It is true only in a model step. An agent inside a tool is not part of the conversation.
emits_deltas: ContextVar[bool] = ContextVar("emits_deltas", default=False)
repeats_streams: ContextVar[bool] = ContextVar("repeats_streams", default=False)  # from version 3 of the replay rules


async def with_deltas(events: AsyncIterable[Any]) -> AsyncIterator[Any]:
    """Yields the events of a response, and emits their text."""
    with Deltas() as deltas:
        async for event in events:
            if emits_deltas.get():
                if isinstance(event, PartStartEvent) and isinstance(event.part, TextPart):
                    deltas.add(event.part.content)
                elif isinstance(event, PartDeltaEvent) and isinstance(event.delta, TextPartDelta):
                    deltas.add(event.delta.content_delta)
            yield event


def streaming(model: Model) -> Model | None:
    """Returns a model that streams its ordinary requests, or None if that is impossible or could change the response."""
    can_stream = type(model).request_stream is not Model.request_stream and getattr(model, "stream_function", True) is not None
    return _Streaming(model) if emits_deltas.get() and can_stream and not isinstance(model, (WrapperModel, FallbackModel)) else None


class _Streaming(WrapperModel):
    async def request(self, messages: Any, model_settings: Any, model_request_parameters: Any) -> Any:
        model, arguments = self.wrapped, (messages, model_settings, model_request_parameters)
        checked = repeats_streams.get() and model.provider is not None  # scripted models report no finish reason

        async def streamed() -> Any:
            async with model.request_stream(*arguments) as stream:
                async for _ in with_deltas(stream):
                    pass
            response = stream.get()
            if checked and not _is_complete(stream, response):
                raise _streams.IncompleteStream
            return response

        if not checked:
            return await streamed()
        has_effects = "openai_conversation_id" in (model_settings or {}) or any(tool.kind == "mcp_server" for tool in model_request_parameters.native_tools)
        return await _streams.respond(model.model_name, streamed, lambda: model.request(*arguments), (Exception if has_effects else UserError,))


def _is_complete(stream: Any, response: Any) -> bool:
    if hasattr(stream, "_has_finish_reason"):  # for Chat Completions, the framework fills in a missing one
        return stream._has_finish_reason
    return response.finish_reason is not None or "finish_reason" in (response.provider_details or {}) or response.state == "suspended"
