"""Runs the hooks that an app registers with elasticcode.on_start and elasticcode.around_call."""

from __future__ import annotations

import inspect
import sys
from contextlib import AsyncExitStack, ExitStack, asynccontextmanager, contextmanager
from contextvars import copy_context
from functools import partial

import flow_runner

from .contexts import adopt, await_in, move_here, resume_in
from .django_connections import forget_cache_clients, needs_threads
from .results import is_coroutine

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Awaitable, Callable

    Wait = Callable[[Any], Any]  # runs a coroutine in the worker's event loop


def registered(name: str) -> list[Callable[..., Any]]:
    return getattr(sys.modules.get("elasticcode._lifecycle"), name, [])


def is_async(function: Callable[..., Any]) -> bool:
    return inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function)


def is_generator(function: Callable[..., Any]) -> bool:
    function = inspect.unwrap(function)
    return inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function)


def is_unfinished(value: Any) -> bool:
    """Reports whether the worker awaits a function's value. A decorator may hide a coroutine, and a step can return any awaitable."""
    return hasattr(value, "__await__") and (is_coroutine(value) or bool(flow_runner.step.get()) and inspect.isawaitable(value) and not hasattr(type(value), "__workflow__"))


class HookStack(ExitStack):
    """Runs hooks of both kinds from synchronous code. The code inside them must run in its context too."""

    def __init__(self, wait: Wait):
        super().__init__()
        self.context, self.wait = copy_context(), wait
        self.entered: list[Any] = []  # the async hooks that are suspended at their yield
        self.task: Any = None  # a HookTask, from the first async hook on

    def enter(self, manager: Any) -> None:
        """Runs a hook's context manager up to its yield. The rest runs when the stack closes."""
        if hasattr(manager, "__enter__"):
            self.context.run(manager.__enter__)
            self.push(partial(self.context.run, manager.__exit__))
            return
        if self.task is None:
            from .hook_task import HookTask  # asyncio is slow to import

            self.task = HookTask(self.entered)
        # This comes first, because an interruption can reach this thread after the hook has reached its yield.
        self.push(lambda *error: self.complete(self.exit_async(manager, error)))
        self.complete(self.enter_async(manager))

    async def enter_async(self, manager: Any) -> None:
        await manager.__aenter__()
        self.entered.append(manager)

    async def exit_async(self, manager: Any, error: tuple[Any, ...]) -> bool:
        if manager not in self.entered:
            return False
        self.entered.remove(manager)
        return await manager.__aexit__(*error)

    def complete(self, awaitable: Awaitable[Any]) -> Any:
        """Awaits in the worker's event loop, and returns the value."""
        try:
            if self.task is None:
                return self.wait(await_in(self.context, awaitable))
            value, error = self.wait(self.task.run(await_in(self.context, awaitable)))
        finally:
            move_here(self.context)
        if error is not None:
            raise error
        return value


def start(exits: ExitStack, wait: Wait) -> None:
    """Runs the on_start hooks in one context, and copies their variables into the one that calls start from."""
    context = copy_context()

    def run(function: Callable[..., Any], *args: Any) -> Any:
        value = context.run(function, *args)
        return wait(await_in(context, value)) if is_coroutine(value) else value

    for hook in registered("STARTS"):
        if inspect.isasyncgenfunction(hook):
            manager: Any = asynccontextmanager(hook)()
            run(manager.__aenter__)
            exits.push(partial(run, manager.__aexit__))
        elif inspect.isgeneratorfunction(hook):
            manager = contextmanager(hook)()
            context.run(manager.__enter__)
            exits.push(partial(run, manager.__exit__))
        else:
            run(hook)
    adopt(context)
    if needs_threads():
        forget_cache_clients()


def django_hooks(function: Callable[..., Any]) -> list[Callable[..., Any]]:
    if not needs_threads():
        return []
    from .django_threads import async_query_thread, patch_connect, query_thread

    patch_connect()
    in_loop = is_async(function) or inspect.isasyncgenfunction(inspect.unwrap(function))
    return [async_query_thread if in_loop else query_thread]


def wrap(function: Callable[..., Any], own: list[Callable[..., Any]], wait: Wait) -> Callable[..., Any]:
    """Returns a function of the same kind that runs inside the hooks. own are the loader's hooks."""
    hooks = django_hooks(function) + own + registered("AROUND")
    if not hooks:
        return function
    from elasticcode import this_call

    factories = [(asynccontextmanager if inspect.isasyncgenfunction(hook) else contextmanager)(hook) for hook in hooks]

    def enter_all(stack: HookStack) -> None:
        call = this_call()
        for factory in factories:
            stack.enter(factory(call))

    async def enter_all_async(stack: AsyncExitStack) -> None:
        call = this_call()
        for factory in factories:
            manager: Any = factory(call)
            if hasattr(manager, "__enter__"):
                stack.enter_context(manager)
            else:
                await stack.enter_async_context(manager)

    def plain(*args: Any, **named: Any) -> Any:
        with HookStack(wait) as stack:
            enter_all(stack)
            value = stack.context.run(function, *args, **named)
            return stack.complete(value) if is_unfinished(value) else value

    def generator(*args: Any, **named: Any) -> Any:
        with HookStack(wait) as stack:
            enter_all(stack)
            value = stack.context.run(function, *args, **named)
            return (yield from resume_in(stack.context, value)) if inspect.isgenerator(value) else value

    async def coroutine(*args: Any, **named: Any) -> Any:
        async with AsyncExitStack() as stack:
            await enter_all_async(stack)
            return await function(*args, **named)

    async def async_generator(*args: Any, **named: Any) -> Any:
        async with AsyncExitStack() as stack:
            await enter_all_async(stack)
            items = function(*args, **named)
            if inspect.isasyncgen(items):
                stack.push_async_callback(items.aclose)  # its cleanup belongs inside the hooks
            async for item in items:
                yield item

    if inspect.isasyncgenfunction(inspect.unwrap(function)):
        return async_generator
    return coroutine if is_async(function) else generator if is_generator(function) else plain
