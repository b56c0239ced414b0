"""The edition of the code that this process runs. See _durable._scope for the rules on imports."""

from __future__ import annotations

import os

from .. import _worker

_local = 0  # the edition of testing.local, while it runs


def own() -> int:
    """Returns the edition of this worker or of testing.local. Returns 0 in a client, which has none."""
    return _local or (2 if os.environ.get("FLOW_EDITION") == "2" else int(_worker.is_present()))


def use(edition: int) -> None:
    """Sets the edition of testing.local, or 0 after it has ended."""
    global _local
    _local = edition
