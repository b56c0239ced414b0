"""Applies a project's [tool.elasticcode] table to the worker."""

from __future__ import annotations

import os
from importlib.util import find_spec


def has_table() -> bool:
    return os.environ.get("FLOW_PROJECT") == "1"


def check_package(bundled: str) -> None:
    """Rejects an elasticcode package that predates edition 2. bundled is the folder with the node's own copy."""
    if os.environ.get("FLOW_EDITION") != "2":
        return
    spec = find_spec("elasticcode")
    folder = os.path.dirname(spec.origin or "") if spec else bundled
    if not folder.startswith(bundled) and not os.path.exists(os.path.join(folder, "_values", "_registry.py")):
        raise ImportError(
            "the elasticcode package in %s is too old for edition 2; remove it from the project, because workers provide "
            "the package, or set edition = 1 in [tool.elasticcode]" % folder
        )
