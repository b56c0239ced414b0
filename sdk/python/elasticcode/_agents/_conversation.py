"""The items `ai.delta` and `ai.message`, which the web UI shows as a conversation."""

from __future__ import annotations

import asyncio
import json
from typing import Any
from weakref import WeakKeyDictionary

from ..call import execution, this_call

_MAX_PART = 16_000  # characters
# The characters of a part, and the bytes that a turn's messages may total with such parts. A turn can emit 256 KiB.
_LIMITS = ((_MAX_PART, 128 << 10), (200, 224 << 10))
_DELTA_INTERVAL = 0.05  # seconds for which text is collected, so that not every token becomes an item

Part = dict[str, Any]

_emitted: WeakKeyDictionary[object, tuple[int, int]] = WeakKeyDictionary()  # each execution's latest turn, and the bytes of its messages


def text(content: str, type: str = "text") -> Part:
    return {"type": type, "text": content}


def tool_call(id: str, name: str, arguments: str) -> Part:
    return {"type": "tool_call", "id": id, "name": name, "arguments": arguments}


def emit_tool_result(id: str, name: str, content: str, *, step: str | None, error: bool) -> None:
    emit_message("tool", [{"type": "tool_result", "id": id, "name": name, "text": content, "error": error}], step=step)


def emit_message(role: str, parts: list[Part], *, step: str | None = None, model: str | None = None, tokens: tuple[int, int] | None = None) -> None:
    """Emits a message from a turn. Near the turn's limit for items, it shortens or omits the message."""
    usage = None if tokens is None else {"input_tokens": tokens[0], "output_tokens": tokens[1]}
    running = execution("an agent")
    turn, used = _emitted.get(running, (0, 0))
    for limit, budget in _LIMITS:
        message = {"type": "ai.message", "step": step, "role": role, "parts": [_truncated(part, limit) for part in parts], "model": model, "usage": usage}
        total = len(json.dumps(message)) + (used if turn == running.number else 0)
        if total <= budget:
            _emitted[running] = running.number, total
            this_call().emit(message)
            return


def _truncated(part: Part, limit: int) -> Part:
    field = "arguments" if part["type"] == "tool_call" else "text"
    return part if len(part[field]) <= limit else {**part, field: part[field][:limit], "truncated": True}


class Deltas:
    """Emits the text that a model streams in a step. Use it in a `with` block."""

    def __init__(self) -> None:
        self._call, self._unsent = this_call(), ""
        self._timer: asyncio.TimerHandle | None = None

    def __enter__(self) -> Deltas:
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        if self._timer is not None:
            self._timer.cancel()
        if kind is None:
            self._flush()

    def add(self, content: str) -> None:
        self._unsent += content
        if self._timer is None:
            self._tick()

    def _tick(self) -> None:
        self._timer = asyncio.get_running_loop().call_later(_DELTA_INTERVAL, self._tick) if self._unsent else None
        self._flush()

    def _flush(self) -> None:
        unsent, self._unsent = self._unsent, ""
        for start in range(0, len(unsent), _MAX_PART):
            self._call.emit({"type": "ai.delta", "step": self._call.id, "attempt": self._call.attempt, "text": unsent[start : start + _MAX_PART]})
