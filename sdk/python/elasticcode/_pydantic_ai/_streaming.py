"""Emits the text of a model's response while its step runs."""

from __future__ import annotations

from collections.abc import AsyncIterable, AsyncIterator
from contextvars import ContextVar
from typing import Any

from pydantic_ai import PartDeltaEvent, PartStartEvent, TextPart, TextPartDelta
from pydantic_ai.models import Model
from pydantic_ai.models.fallback import FallbackModel
from pydantic_ai.models.wrapper import WrapperModel

from .._agents._conversation import Deltas

# It is true only in a model step. An agent inside a tool is not part of the conversation.
emits_deltas: ContextVar[bool] = ContextVar("emits_deltas", default=False)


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
        async with self.wrapped.request_stream(messages, model_settings, model_request_parameters) as stream:
            async for _ in with_deltas(stream):
                pass
        return stream.get()
