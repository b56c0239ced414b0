"""The code of a durable function's step. See _scope for the rules on imports."""

from __future__ import annotations

from contextvars import copy_context

from .. import _worker
from .._values._rejection import written

TYPE_CHECKING = False
if TYPE_CHECKING:
    from contextvars import Context
    from typing import Any, Callable


class Closure:
    """A callable, with the context variables that the durable function had set when it requested the step.

    The other variables describe the worker and the turn, so the step gets its own.
    """

    write: Callable[[Any], Any] | None = None  # converts the result, or raises ValueError if it does not fit its type

    def __init__(self, function: Callable[[], Any], initial: Context) -> None:
        """initial is the context in which the durable function started."""
        self.function = function
        self._variables = [(variable, value) for variable, value in copy_context().items() if initial.get(variable, self) is not value]
        self._parent = getattr(initial.get(_worker.scope), "seed", "")

    def restore(self) -> None:
        """Sets the variables in the current context."""
        for variable, value in self._variables:
            variable.set(value)
        _worker.step_parent.set(self._parent)

    def result(self, value: Any) -> Any:
        """Returns what to record for the value that the function has returned."""
        return written(value, self.write)
