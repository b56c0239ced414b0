"""The modules of runner.py. They use only the standard library of Python 3.8."""

from __future__ import annotations

from contextvars import ContextVar

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

progress: Callable[..., object]  # Runner.progress, for elasticcode.this_call()
stopping: Callable[[], int]  # Live.stopping, for elasticcode.this_call()
appender: Callable[[], Any]  # returns the running call's appends.Appender, for its checkpoints
current_outputs: Callable[[], Any]  # returns the running call's outputs.Outputs, or None
scope: ContextVar[Any] = ContextVar("scope", default=None)  # see elasticcode._durable._scope
blobs: dict[int, object] = {}  # see elasticcode._values._tags

# The package elasticcode sets this hook when a function first submits a call. It waits until the running call's
# submissions are durable, and raises the first error of theirs that the function has not read.
flush: Callable[[], None] | None = None
