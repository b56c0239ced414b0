"""Runs event loops for testing.local, even if the test is itself a coroutine."""

from __future__ import annotations

import asyncio
from concurrent.futures import ThreadPoolExecutor
from contextvars import copy_context
from typing import Callable, TypeVar

T = TypeVar("T")


def outside_loop(run: Callable[[], T]) -> T:
    """Calls a function that needs an event loop of its own. A thread has at most one, so an async caller blocks."""
    if asyncio._get_running_loop() is None:
        return run()
    with ThreadPoolExecutor(1) as other:
        return other.submit(copy_context().run, run).result()
