"""Adds the declarations of elasticcode.Limit to a manifest. A processor has the limits of all its functions."""

from __future__ import annotations

import json
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def with_limits(entry: dict[str, Any], everything: bool) -> dict[str, Any]:
    """Returns a function's entry with the declarations of its own limit, or of all limits."""
    settings = entry.get("settings", [])
    own = [setting["value"] for setting in settings if setting.get("name") == "shared_limit"]
    declared = getattr(sys.modules.get("elasticcode._limits"), "DECLARED", ())
    texts = sorted(json.dumps(each, separators=(",", ":")) for each in declared if everything or each["name"] in own)
    return dict(entry, settings=[*settings, {"name": "limits", "value": f"[{','.join(texts)}]"}]) if texts else entry
