"""Keeps the sends of a method's thread pool from escaping its transaction.

A ThreadPoolExecutor does not copy context variables, so its jobs do not see the transaction. Such a job may be part of
the method, or background work that outlives it. Only bind_call can tell, so an unbound job cannot send while the method
runs. See _scope for the rules on imports.
"""

from __future__ import annotations

import functools
import sys

from .. import _worker
from .._values._rejection import Rejected

TYPE_CHECKING = False
if TYPE_CHECKING:
    from concurrent.futures import Future
    from typing import Any, Callable


_ESCAPE = (
    "a job of a thread pool cannot send a call or an answer for an actor's method, because a failure of the method would not undo it; "
    "wrap the job with bind_call, or send from the method itself"
)


def follow(method: Any) -> None:
    """Marks the jobs that a method passes to thread pools. Deployed commits of earlier releases are exempt."""
    if "concurrent.futures" in sys.modules and _worker.is_strict():
        _patch_pools()
        method.follows_jobs = True


def running_method() -> Any:
    """In a job, returns the transaction of its method, unless that has ended."""
    method = _worker.method_of_job.get()
    return None if method is None or method.ended else method


def check_send() -> None:
    """Raises in the job of a running method, and makes that method fail even if nothing reads the job's error."""
    if (method := running_method()) is not None:
        method.refusal = Rejected(_ESCAPE)
        raise method.refusal


def _run_job(method: Any, job: Callable[..., Any], /, *args: Any, **named: Any) -> Any:
    previous = _worker.method_of_job.set(method)
    try:
        return job(*args, **named)
    finally:
        _worker.method_of_job.reset(previous)


@functools.lru_cache(maxsize=1)
def _patch_pools() -> None:
    from concurrent.futures import ThreadPoolExecutor

    previous: Callable[..., Future[Any]] = ThreadPoolExecutor.submit

    @functools.wraps(previous)
    def submit(pool: ThreadPoolExecutor, job: Callable[..., Any], /, *args: Any, **named: Any) -> Future[Any]:
        method = _worker.scope.get() or _worker.method_of_job.get()
        if method is None or not method.follows_jobs or type(pool).__name__ == "InterpreterPoolExecutor":  # it pickles its jobs
            return previous(pool, job, *args, **named)
        return previous(pool, _run_job, method, job, *args, **named)

    ThreadPoolExecutor.submit = submit  # type: ignore
