"""The modules of runner.py. They use only the standard library of Python 3.8."""

from __future__ import annotations

from contextvars import ContextVar

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

progress: Callable[..., object]  # Runner.progress, for elasticcode.this_call()
retire: Callable[[], None]  # Runner.retire, for Celery's worker_max_memory_per_child
stopping: Callable[[], int]  # Live.stopping, for elasticcode.this_call()
appender: Callable[[], Any]  # returns the running call's appends.Appender, for its checkpoints
current_outputs: Callable[[], Any]  # returns the running call's outputs.Outputs, or None
call_tags: Callable[[], Any]  # returns the running attempt's CallTags, or None
bound_tags: ContextVar[Any] = ContextVar("bound_tags", default=None)  # see elasticcode._worker
method_of_job: ContextVar[Any] = ContextVar("method_of_job", default=None)  # see elasticcode._durable._pool_jobs
scope: ContextVar[Any] = ContextVar("scope", default=None)  # see elasticcode._durable._scope
step: ContextVar[str] = ContextVar("step", default="")  # the running step's name, for elasticcode.this_call()
step_parent: ContextVar[str] = ContextVar("step_parent", default="")  # see elasticcode._worker
blobs: dict[int, object] = {}  # see elasticcode._values._tags
registered: dict[type, Any] = {}  # see elasticcode._values._registry
warned: set[str] = set()  # see elasticcode._values._edition
checked = False  # the worker runs under `flowcli dev`
strict = False  # mistakes that would give a wrong result are errors
shared = False  # the worker runs calls concurrently
pooled = False  # synchronous calls run in threads, which a cancellation reaches only while they run Python code
check_request: Callable[[], None] | None = None  # raises if the running call may send no more requests
check_owner: Callable[[str], None] | None = None  # Ownership.check, if calls share the process
forked_worker = 0  # the process ID of a worker that was forked from a template
debugged = False  # the worker runs under `flowcli dev --debug`
in_batch: ContextVar[bool] = ContextVar("in_batch", default=False)  # see elasticcode._worker
batch_directory: ContextVar[Any] = ContextVar("batch_directory", default=None)  # see batch_files

# The package elasticcode sets this hook when a function first submits a call. It waits until the running call's
# submissions are durable, and raises the first error of theirs that the function has not read.
flush: Callable[[], None] | None = None

has_sends = False  # some attempt has used current_sends()


def current_sends() -> Any:
    """Returns the running attempt's Sends, or None outside a call. Those of a transaction are separate."""
    global has_sends
    from .bundled._durable._sends import Sends  # asyncio is slow to import

    if (tags := call_tags()) is None:  # noqa: F821
        return None
    has_sends, tags.sends = True, tags.sends or Sends()
    return tags.sends


def used_sends() -> Any:
    """Like current_sends(), but it returns None if the attempt has not used them."""
    return getattr(call_tags(), "sends", None)  # noqa: F821


def directory_owner() -> Any:
    """Returns the running batch's BatchDirectory, the running call's Outputs, or None."""
    batch = batch_directory.get()
    return batch if batch is not None and not batch.closed else current_outputs()  # noqa: F821


def share_directory(callers: list[Any]) -> Any:
    """Returns a context manager in which temporary files belong to all callers, which are contextvars.Context objects."""
    from .batch_files import BatchDirectory

    return BatchDirectory([caller.run(directory_owner) for caller in callers], batch_directory)
