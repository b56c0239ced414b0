"""Describes what a call is waiting for."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any


def wait_reason(call: Mapping[str, Any]) -> str:
    """Returns the node's text, but names an attempt only after a failure. The node also counts a durable call's turns."""
    text: str = call.get("waiting", "")
    if not text.startswith("running on node "):
        return text
    failures = sum(call.get(name, 0) for name in ("tries", "crashes", "lost"))
    counted = f", attempt {call.get('attempts')}"
    if not failures:
        return text.replace(counted, "")
    return text.replace(counted, f", attempt {failures + 1}") if "DURABLE" in call.get("kind", "") else text
