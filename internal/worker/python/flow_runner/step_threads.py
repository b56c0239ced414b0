"""Tracks the work that a step passes to thread pools, as with asyncio.to_thread. A cancellation cannot stop that work."""

from __future__ import annotations

import asyncio
import functools
from concurrent.futures import Future, ThreadPoolExecutor
from contextvars import ContextVar

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

JOBS: ContextVar[set[Future[Any]] | None] = ContextVar("flow_step_jobs", default=None)  # of the current step, until they end


@functools.lru_cache(maxsize=None)
def patch_pools() -> None:
    previous: Callable[..., Future[Any]] = ThreadPoolExecutor.submit

    @functools.wraps(previous)
    def submit(*args: Any, **named: Any) -> Future[Any]:
        job, jobs = previous(*args, **named), JOBS.get()
        if jobs is not None:
            jobs.add(job)
            job.add_done_callback(jobs.discard)
        return job

    ThreadPoolExecutor.submit = submit  # type: ignore


def track() -> None:
    """Starts to record the jobs of the current context."""
    patch_pools()
    JOBS.set(set())


async def join() -> None:
    """Waits for the recorded jobs. The node kills a worker whose cancelled call takes too long."""
    while jobs := list(JOBS.get() or ()):
        await asyncio.gather(*map(asyncio.wrap_future, jobs), return_exceptions=True)
