"""Adds the names of elasticcode.Topic to a manifest, so that the deployment creates those topics."""

from __future__ import annotations

import json
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def with_topics(functions: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Returns the entries of a manifest's functions. The first one carries the names."""
    names = sorted(getattr(sys.modules.get("elasticcode._topics"), "DECLARED", ()))
    if not names or not functions:
        return functions
    settings = [*functions[0].get("settings", []), {"name": "topics", "value": json.dumps(names)}]
    return [dict(functions[0], settings=settings), *functions[1:]]
