"""Emits the messages of a run. Items cannot be deleted, so a message waits for the guardrails that could reject it."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from .._agents import _conversation


class Transcript:
    def __init__(self) -> None:
        self._unanswered: dict[str, str] = {}  # the names of the tool calls without an emitted result, by ID
        self._unchecked: dict[str, tuple[str | None, bool]] = {}  # the step of each held result, and whether it failed
        self._held: tuple[list[_conversation.Part], dict[str, Any]] | None = None  # the parts and other fields of a response

    def response(self, response: Any, step: str, model: str, *, hold: bool) -> None:
        parts = []
        for item in response.output:
            if item.type == "message":
                parts += [_conversation.text(getattr(each, "text", None) or getattr(each, "refusal", None) or "") for each in item.content]
            elif item.type == "reasoning":
                parts += [_conversation.text(each.text, "thinking") for each in item.summary or ()]
            elif item.type in ("function_call", "custom_tool_call"):
                parts.append(_conversation.tool_call(item.call_id, item.name, item.arguments if item.type == "function_call" else item.input))
                self._unanswered[item.call_id] = item.name
        self._held = parts, {"step": step, "model": model, "tokens": (response.usage.input_tokens, response.usage.output_tokens)}
        if not hold:
            self.release()

    def release(self, *, rejected: bool = False) -> None:
        """Emits the held response. A rejected one keeps only its usage."""
        if self._held is not None:
            (parts, fields), self._held = self._held, None
            _conversation.emit_message("assistant", [] if rejected else parts, **fields)

    def result(self, id: str, content: str, *, step: str | None = None, error: bool = False, hold: bool = False) -> None:
        if hold:
            self._unchecked[id] = step, error
        elif id in self._unanswered:
            _conversation.emit_tool_result(id, self._unanswered.pop(id), content, step=step, error=error)

    def accept(self, items: Iterable[Any]) -> None:
        """Emits what was held, and the results of handoffs. It takes them from items that have passed the guardrails."""
        self.release()
        outputs = {item["call_id"]: item["output"] for item in items if isinstance(item, dict) and item.get("type") in ("function_call_output", "custom_tool_call_output")}
        for id in [id for id in outputs if id in self._unanswered]:
            step, error = self._unchecked.pop(id, (None, False))
            self.result(id, str(outputs[id]), step=step, error=error)
