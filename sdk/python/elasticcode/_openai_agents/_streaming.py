"""Emits the text of a model's response while its step runs."""

from __future__ import annotations

import copy
import dataclasses
from collections.abc import AsyncIterator
from typing import Any

from agents import ModelBehaviorError, ModelResponse, OpenAIChatCompletionsModel, Usage
from agents.models.fake_id import normalize_response_id
from agents.usage import _extract_raw_usage_snapshot, _response_usage_to_usage

from .._agents._conversation import Deltas
from .._agents._streams import IncompleteStream


async def complete_response(model: Any, instructions: Any, input: Any, settings: Any, *arguments: Any, **others: Any) -> Any:
    """Streams the response that get_response() would return. The SDK ensures that only for OpenAI's own servers."""
    if isinstance(model, OpenAIChatCompletionsModel):
        fetch, model = model._fetch_response, copy.copy(model)

        async def fetch_checked(*args: Any, **kwargs: Any) -> Any:
            response, chunks = await fetch(*args, **kwargs)
            return response, _CheckedChunks(chunks)

        model._fetch_response = fetch_checked
    if settings.include_usage is None:
        settings = dataclasses.replace(settings, include_usage=True)
    return await response_of(model.stream_response(instructions, input, settings, *arguments, **others), IncompleteStream)


class _CheckedChunks:
    def __init__(self, chunks: Any) -> None:
        self._chunks = chunks

    def __getattr__(self, name: str) -> Any:
        return getattr(self._chunks, name)

    async def __aiter__(self) -> AsyncIterator[Any]:
        finished = False
        async for chunk in self._chunks:
            finished = finished or any(choice.finish_reason for choice in chunk.choices or ())
            yield chunk
        if not finished:
            raise IncompleteStream


async def response_of(events: Any, if_cut: type[Exception] | None = None) -> Any:
    """Emits the text of a stream, and returns its response."""
    last, items = None, []
    with Deltas() as deltas:
        async for event in events:
            if event.type == "response.output_text.delta":
                deltas.add(event.delta)
            elif event.type == "response.output_item.done":
                items.append(event.item)
            elif event.type in ("response.completed", "response.incomplete", "response.failed", "error"):
                last = event
    if last is None and if_cut is not None:
        raise if_cut
    decision = {name: getattr(getattr(last, "_agents_control", None), name, None) for name in ("checkpoint_reason", "end_turn")}
    if last is None or last.type != "response.completed" and not decision["checkpoint_reason"]:
        raise ModelBehaviorError(f"the model's stream ended without a complete response: {last!r:.1000}")
    response = last.response
    return ModelResponse._from_provider_output(
        output=response.output or items,
        usage=Usage(requests=1) if response.usage is None else _response_usage_to_usage(response.usage),
        response_id=normalize_response_id(response.id),
        request_id=getattr(response, "_request_id", None),
        raw_usage=_extract_raw_usage_snapshot(response),
        **decision,
    )
