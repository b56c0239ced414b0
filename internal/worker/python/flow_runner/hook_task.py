"""The asyncio task that runs the async hooks of a synchronous function, and any coroutine that the function returns.

Task groups, timeouts and SQLAlchemy's async_scoped_session need all that code to run in one task.
"""

from __future__ import annotations

import asyncio
from collections import deque

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Awaitable, Sized


class Job(asyncio.Future):  # type: ignore[type-arg]
    """The value and the exception of an awaitable. A cancellation goes to the task that awaits it."""

    awaitable: Awaitable[Any]
    task: asyncio.Task[Any]

    def cancel(self, *_: Any, **__: Any) -> bool:
        self.get_loop().call_soon(lambda: self.done() or self.task.cancel())  # after the job has started
        return not self.done()


class HookTask:
    def __init__(self, entered: Sized):
        """entered holds the hooks that are suspended at their yield. The task exits when there are none."""
        self.entered = entered
        self.jobs: deque[Job] = deque()
        self.task: asyncio.Task[Any] | None = None
        self.wakeup: asyncio.Future[Any] | None = None

    async def run(self, awaitable: Awaitable[Any]) -> tuple[Any, BaseException | None]:
        """Passes an awaitable to the task, and returns its value and its exception."""
        if self.task is None or self.task.done():
            self.task = asyncio.create_task(self.serve())
        elif self.wakeup is not None and not self.wakeup.done():
            self.wakeup.set_result(None)
        job = Job()
        job.awaitable, job.task = awaitable, self.task
        self.jobs.append(job)
        return await job

    async def serve(self) -> None:
        while self.jobs or self.entered:
            if self.jobs:
                job = self.jobs.popleft()
                try:
                    job.set_result((await job.awaitable, None))
                except BaseException as error:
                    job.set_result((None, error))
                continue
            self.wakeup = asyncio.get_running_loop().create_future()
            try:
                await self.wakeup
            except asyncio.CancelledError:
                pass  # a hook's own timeout cannot stop synchronous code
