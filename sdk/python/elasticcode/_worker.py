"""The package's interface to the worker that runs this process, if there is one.

A worker provides the module flow_runner. It can belong to the previous release, and outside a worker there is
none. See _durable._scope for the rules on imports.
"""

from __future__ import annotations

import os
import sys
from contextlib import nullcontext
from contextvars import ContextVar

TYPE_CHECKING = False  # typing takes milliseconds to import
if TYPE_CHECKING:
    from contextlib import AbstractContextManager
    from contextvars import Context
    from typing import Any, Callable, Protocol

    class Appender(Protocol):
        """Stores the checkpoints and items of an attempt."""

        def checkpoint(self, value: Any) -> None: ...
        def last(self) -> Any: ...
        def emit(self, value: Any) -> None: ...

    class Outputs(Protocol):
        """Stores the blobs and artifacts of an attempt."""

        artifacts: dict[str, Any]

        def store(self, contents: list[Any]) -> list[str]: ...
        def directory(self) -> str: ...


_NOT_LENT = nullcontext()


def _runner() -> Any:
    return sys.modules.get("flow_runner")


# A worker loads its own copy of the package in addition to the installed one. Both copies share these objects.
scope: ContextVar[Any] = getattr(_runner(), "scope", None) or ContextVar("scope", default=None)
step_parent: ContextVar[str] = getattr(_runner(), "step_parent", None) or ContextVar("step_parent", default="")  # its seed
method_of_job: ContextVar[Any] = getattr(_runner(), "method_of_job", None) or ContextVar("method_of_job", default=None)  # see _durable._pool_jobs
bound_tags: ContextVar[Any] = getattr(_runner(), "bound_tags", None) or ContextVar("bound_tags", default=None)  # overrides call_tags()
in_batch: ContextVar[bool] = getattr(_runner(), "in_batch", None) or ContextVar("in_batch", default=False)  # the code works for several calls
marked_blobs: dict[int, object] = getattr(_runner(), "blobs", {})
registered_types: dict[type, Any] = getattr(_runner(), "registered", {})
warned: set[str] = getattr(_runner(), "warned", set())


def is_present() -> bool:
    """Reports whether this process is a worker, or was forked from one."""
    return "flow_runner" in sys.modules


def bundled_package() -> str | None:
    """Returns the folder of the node's own copy of this package, or None outside a worker."""
    runner: str | None = getattr(_runner(), "__file__", None)
    return None if runner is None else os.path.join(os.path.dirname(os.path.dirname(runner)), "packages", "elasticcode")


def is_in_development() -> bool:
    """Reports whether this process is a worker that checks its code, as under `flowcli dev`."""
    return getattr(_runner(), "checked", False)


def is_strict() -> bool:
    """Reports whether mistakes that would give a wrong result are errors. A commit from before 0.8.0 gets warnings."""
    return getattr(_runner(), "strict", not is_present())


def is_debugged() -> bool:
    """Reports whether this process is a worker of `flowcli dev --debug`, whose calls have no time limits."""
    return getattr(_runner(), "debugged", False)


def is_forked_worker() -> bool:
    """Reports whether this process is a worker that its node has forked. It exits like a program's main process."""
    return getattr(_runner(), "forked_worker", 0) == os.getpid()


def retire() -> None:
    """Asks the worker to exit after the running call."""
    if is_present():
        _runner().retire()


def report_progress(done: int, total: int, details: bytes) -> None:
    """Publishes the running call's progress."""
    if is_present():
        _runner().progress(done, total, details)


def shutdown_deadline() -> int:
    """Returns when the node will interrupt its calls, in microseconds since 1970, or 0 if it is not stopping."""
    return getattr(_runner(), "stopping", lambda: 0)()


def step_name() -> str:
    """Returns the name of the running step, or "" outside a step."""
    step: ContextVar[str] | None = getattr(_runner(), "step", None)
    return "" if step is None else step.get()


def call_tags() -> Any:
    """Returns the running attempt's CallTags, or None outside a call."""
    tags = getattr(sys.modules.get("flow_runner"), "call_tags", None)
    return None if tags is None else tags()


def appender() -> Appender | None:
    """Returns the running call's Appender, or None outside a call."""
    return getattr(_runner(), "appender", lambda: None)()


def outputs() -> Outputs | None:
    """Returns the running call's Outputs, or None outside a call."""
    return getattr(_runner(), "current_outputs", lambda: None)()


def call_directory() -> str | None:
    """Returns the path for the temporary files of the running call or batch, or None outside a call. It may not exist yet."""
    owner = getattr(_runner(), "directory_owner", outputs)()
    return None if owner is None else owner.directory()


def share_directory(callers: list[Context]) -> AbstractContextManager[object]:
    """Returns a context in which temporary files belong to all callers of a batch."""
    return getattr(_runner(), "share_directory", nullcontext)(callers)


def flush_before_results(flush: Callable[[], None]) -> None:
    """Makes the worker call flush before it reports each result."""
    if is_present():
        _runner().flush = flush


def sends() -> Any:
    """Returns the Sends of the running transaction or attempt. It returns None outside a call, and in a worker of 0.7.0."""
    owner = scope.get() or _runner()
    return getattr(owner, "current_sends", lambda: None)()


def before_request() -> None:
    """Stops the running method if it runs ahead, because an API request could reveal uncommitted state."""
    if getattr(running := scope.get(), "is_ahead", False):
        running.before_request()
    check_request()


def check_request() -> None:
    """Raises SystemExit in a call that was cancelled and has outlasted its grace period."""
    check = getattr(_runner(), "check_request", None)
    if check is not None:
        check()


def check_owner(action: str) -> None:
    """Warns if the running code may have the context of another call."""
    check = getattr(sys.modules.get("flow_runner"), "check_owner", None)
    if check is not None:
        check(action)


def is_pooled() -> bool:
    """Reports whether calls run in threads, which a cancellation reaches only while they run Python code."""
    return getattr(_runner(), "pooled", False)


def lent_cpu(blocks: bool = False) -> AbstractContextManager[None]:
    """Returns the context for a wait. In a worker it lends the CPU, possibly to the awaited call.

    blocks means that the wait blocks its thread, including any event loop on it.
    """
    before_request()
    lending = sys.modules.get("flow_runner.lending")
    if lending is None:
        return _NOT_LENT
    lent: AbstractContextManager[None] = lending.LENT
    # Only a worker with the setting concurrency has BLOCKS.
    return getattr(lending, "BLOCKS", lent) if blocks else lent
