"""The edition of the code that this process runs. See _durable._scope for the rules on imports."""

from __future__ import annotations

import os

from .. import _worker

_MAX_WARNINGS = 1000
_EDITIONS = {"2": 2, "3": 3}
_local = 0  # the edition of testing.local, while it runs


def own() -> int:
    """Returns the edition of this worker or of testing.local. Returns 0 in a client, which has none."""
    return _local or _EDITIONS.get(os.environ.get("FLOW_EDITION", "")) or int(_worker.is_present())


def use(edition: int) -> None:
    """Sets the edition of testing.local, or 0 after it has ended."""
    global _local
    _local = edition


def warns() -> bool:
    """Reports whether code of an earlier edition than 3 is running in testing.local or under `flowcli dev`."""
    return bool(_local or _worker.is_in_development()) and own() < 3


def warn(place: str, difference: str) -> None:
    """If warns() is true, logs once for each place what edition 3 would do there. difference continues "in edition 3, ".

    It does not use the warnings module, because that would fail the test suites that treat warnings as errors.
    """
    if warns() and place not in _worker.warned and len(_worker.warned) < _MAX_WARNINGS:
        import logging  # slow to import

        _worker.warned.add(place)
        logging.getLogger("elasticcode").warning("%s: in edition 3, %s", place, difference)
