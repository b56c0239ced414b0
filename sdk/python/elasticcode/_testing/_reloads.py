"""The run of a crash test in which each method of an actor gets a new instance."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import Any, Callable

from .._durable._parts import CONTAINERS, snapshot
from .._durable._slots import slots_of
from .._durable._warnings import warn
from ._faults import Plan


def differences(old: Any, new: Any) -> Iterator[str]:
    """Yields the names of the attributes that a new instance did not get back."""
    cls: Any = type(old)
    for name in [*vars(old), *slots_of(cls)]:
        before, after = (snapshot(vars(each).get(name) if name in vars(old) else getattr(each, name, None)) for each in (old, new))
        if before != after and not (type(before) is type(after) is str and " at 0x" in before):  # such as two locks
            yield f"{cls.__name__}.{name}"
    if isinstance(old, CONTAINERS) and old != new:
        yield f"the items of {cls.__name__}"


def check(run: Callable[[Plan], str], kinds: Collection[str], test: str) -> None:
    """Warns if a test fails in that run. The test may be counting the loads of a model, so it still passes."""
    plan = Plan(kinds)
    plan.reloads = True
    if failure := run(plan):
        unstored = f"; not stored: {', '.join(sorted(plan.unstored))}" if plan.unstored else ""
        warn(f"{test} fails if its actors are loaded again between methods ({failure.splitlines()[0]}){unstored}")
