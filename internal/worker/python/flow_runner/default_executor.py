"""The threads of asyncio.to_thread in a worker with concurrent calls."""

from __future__ import annotations

import os
from concurrent.futures import ThreadPoolExecutor

TYPE_CHECKING = False
if TYPE_CHECKING:
    from asyncio import AbstractEventLoop


class DefaultExecutor(ThreadPoolExecutor):
    """Queues its jobs if the system has no more threads."""

    def _adjust_thread_count(self) -> None:
        try:
            super()._adjust_thread_count()
        except RuntimeError:
            if not self._threads:
                raise


def widen_executor(loop: AbstractEventLoop, concurrency: int) -> None:
    """Allows a thread for each call, unless the app has set its own executor, or its kind of loop hides that."""
    executor = getattr(loop, "_default_executor", loop)
    if executor is None or getattr(executor, "_thread_name_prefix", "") == "asyncio":
        usual = getattr(executor, "_max_workers", min(32, (os.cpu_count() or 1) + 4))
        if concurrency > usual:
            loop.set_default_executor(DefaultExecutor(concurrency, "asyncio"))
