"""decode(), for the values that have no annotation."""

from __future__ import annotations

import sys
from typing import Any, TypeVar, overload

from ._durable import _scope
from ._values import _edition
from ._values._declarations import REMEDY
from ._values._typed import compiled
from ._values._types import Misfit, Reading
from .errors import Refused

T = TypeVar("T")


@overload
def decode(annotation: type[T], value: object) -> T: ...
@overload
def decode(annotation: Any, value: object) -> Any: ...
def decode(annotation: Any, value: object) -> Any:
    """Converts a value that has arrived as JSON and blobs to a type, or raises `Refused`.

        cursor = decode(Cursor | None, this_call().last_checkpoint)

    Use it for the values that have no annotation: checkpoints, answers to events, and the results of workflows and of
    calls by name. `annotation` can be any [supported annotation](values.md#supported-annotations).
    """
    module, running = sys._getframe(1).f_globals.get("__name__", ""), _scope.current.get()
    try:
        return compiled(annotation, module, _edition.own()).read(value, Reading(durable=running is not None and running.durable))
    except Misfit as misfit:
        raise Refused(misfit.explain("value", REMEDY)) from None
