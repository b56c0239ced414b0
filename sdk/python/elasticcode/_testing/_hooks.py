"""Runs the hooks of on_start and around_call in testing.local."""

from __future__ import annotations

import inspect
from collections.abc import Iterator
from contextlib import AsyncExitStack, ExitStack, asynccontextmanager, contextmanager
from contextvars import ContextVar, copy_context
from functools import partial
from typing import Any, Callable

from .. import _lifecycle
from .._binding import await_in
from ..call import this_call
from ._event_loop import outside_loop, shared_loop


class Hooks:
    """The hooks of one block. It has none unless it is started."""

    def __init__(self) -> None:
        self._around: list[Callable[..., Any]] = []
        self.variables: dict[ContextVar[Any], Any] = {}  # that on_start has set

    @contextmanager
    def started(self) -> Iterator[None]:
        before, context = copy_context(), copy_context()

        def run(function: Callable[..., Any], *args: Any) -> None:
            value = outside_loop(lambda: context.run(function, *args))
            if inspect.iscoroutine(value):
                outside_loop(lambda: shared_loop().run(await_in(context, value)))

        with ExitStack() as exits:  # the hooks do not receive the test's exception
            for hook in _lifecycle.STARTS:
                if inspect.isasyncgenfunction(hook):
                    manager: Any = asynccontextmanager(hook)()
                    run(manager.__aenter__)
                    exits.callback(run, manager.__aexit__, None, None, None)
                elif inspect.isgeneratorfunction(hook):
                    manager = contextmanager(hook)()
                    run(manager.__enter__)
                    exits.callback(run, manager.__exit__, None, None, None)
                else:
                    run(hook)
            self.variables = {variable: value for variable, value in context.items() if before.get(variable, self) is not value}
            self._around = list(_lifecycle.AROUND)
            yield

    def around(self, function: Any, start: Callable[[], Any]) -> Any:
        """Calls start, which calls the function, inside the hooks. Both return a value or a coroutine."""
        return self._enclose(function, start) if self._around else start()

    async def _enclose(self, function: Any, start: Callable[[], Any]) -> Any:
        is_async, call = inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function), this_call()

        def run(code: Callable[..., Any], *args: Any) -> Any:
            return code(*args) if is_async else outside_loop(partial(code, *args))

        async with AsyncExitStack() as stack:
            for hook in self._around:
                if inspect.isasyncgenfunction(hook):
                    await stack.enter_async_context(asynccontextmanager(hook)(call))
                else:
                    manager = contextmanager(hook)(call)
                    run(manager.__enter__)
                    stack.push(partial(run, manager.__exit__))
            value = run(start)
            return await value if inspect.iscoroutine(value) else value
