"""Gives each tool call a RunContext that its step may change, and lets its result keep its type."""

from __future__ import annotations

import copy
import dataclasses
import typing
from typing import Any, Callable

from pydantic_ai import ToolReturn, UserError
from pydantic_ai.messages import MULTI_MODAL_CONTENT_TYPES

from .._agents import _results
from .._values import _edition


@dataclasses.dataclass
class ToolCall:
    params: Any
    keeps_type: bool = False
    typed: dict[str, Any] | None = None  # from _results.dump(), if the framework's own JSON would change the result

    def annotation(self) -> Any:
        schema = getattr(getattr(getattr(self.params, "tool", None), "call_func", None), "__self__", None)
        return _unwrapped(_results.annotation_of(getattr(schema, "function", None)))


def _unwrapped(annotation: Any) -> Any:
    return typing.get_args(annotation)[0] if typing.get_origin(annotation) is ToolReturn else annotation


class ToolOperation:
    """A bound operation that passes a ToolCall to Backend.execute(), as its cache key."""

    def __init__(self, operation: Any, bind: Callable[[Any], Any]) -> None:
        self.operation = operation
        self._bound = bind(dataclasses.replace(operation, handler=self._handle, cache_identity=self, invocation_label=lambda call: call.params.name))

    def project(self, call: ToolCall) -> tuple[Any, ...]:
        return (call,)

    async def __call__(self, params: Any, *, config: object = None) -> Any:
        call = ToolCall(dataclasses.replace(params, ctx=copy.copy(params.ctx)))
        outcome = await self._bound(call, config=config)
        return outcome if call.typed is None else _with_value(outcome, _results.load(call.typed, call.annotation()))

    async def _handle(self, call: ToolCall) -> Any:
        call.typed = None
        outcome, codec = await self.operation.handler(call.params), self.operation.result_codec
        if not hasattr(outcome, "result") or not (call.keeps_type or _edition.warns()):
            return outcome
        value, restored = _value(outcome), codec.load(codec.dump(outcome))
        if _results.is_same(value, _value(restored), MULTI_MODAL_CONTENT_TYPES):
            return outcome
        if not call.keeps_type:
            _results.warn(call.params.name)
            return _with_value(outcome, _value(restored))  # the codec may have consumed an iterator
        call.typed = _results.dump(value, call.annotation())
        if call.typed is None:
            raise UserError(_results.refusal(call.params.name, value))
        return _with_value(outcome, None)


def _is_wrapped(outcome: Any) -> bool:
    return isinstance(outcome.result, ToolReturn) or outcome.kind == "tool_return_with_raw_content"


def _value(outcome: Any) -> Any:
    return outcome.result.return_value if _is_wrapped(outcome) else outcome.result


def _with_value(outcome: Any, value: Any) -> Any:
    return dataclasses.replace(outcome, result=dataclasses.replace(outcome.result, return_value=value) if _is_wrapped(outcome) else value)
