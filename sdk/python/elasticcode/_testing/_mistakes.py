"""Reports in testing.local the mistakes for which edition 3 refuses a deployment."""

from __future__ import annotations

from types import ModuleType

from .._durable._mistakes import mistakes
from .._values import _edition
from ..errors import Refused


def report(given: object) -> None:
    """Checks the modules in the first argument of testing.local."""
    for each in given if isinstance(given, (list, tuple)) else ():
        report(each)
    for mistake in mistakes(given) if isinstance(given, ModuleType) else ():
        if _edition.own() >= 3:
            raise Refused(mistake)
        _edition.warn(mistake, "this is refused")
