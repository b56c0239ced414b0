"""Runs the closure of a durable function's step, after turns.py has found it."""

from __future__ import annotations

import asyncio
import inspect
import threading
from contextvars import copy_context
from functools import partial

import flow_runner

from . import step_threads
from .bundled._values._files import step_source
from .bundled._values._rejection import Rejected
from .contexts import adopt, claim_locals, claim_shareable_locals
from .inputs import Fetched
from .results import PLAIN

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    from .attempts import Attempt

UNFETCHED = Fetched("")  # the node fetches no blobs for a step


class Step:
    """An attempt of a step. The parent's coroutine is not discarded until release(), since the closure uses its objects.

    It also stands for the attempt's Function, because the parent's declared types do not apply to a step.
    """

    types = None

    def __init__(self, attempt: Attempt, closure: Any, release: Callable[[], None]):
        self.attempt, self.closure, self.end = attempt, closure, release
        self.name, self.binary = "step " + attempt.context["step"]["name"], attempt.find().binary

    def release(self) -> None:
        del self.attempt  # the cycle would keep the call's frame until a garbage collection
        self.end()

    def explain_dict(self, _: AttributeError) -> None:
        """Does nothing, because a closure has no arguments."""

    def enter(self, appender: Callable[[], Any]) -> None:
        attempt = self.attempt
        attempt.function = self  # type: ignore
        self.closure.restore()
        flow_runner.step.set(attempt.context["step"]["name"])
        step_source.set(UNFETCHED)
        if attempt.checkpoint:
            appender().last = attempt.last_checkpoint

    def hooked(self, function: Callable[..., Any]) -> Callable[..., Any]:
        return self.attempt.runner.module.around_step(function)

    def run(self, appender: Callable[[], Any]) -> Any:
        """Runs the closure in a worker that runs one call at a time, like a plain function."""
        self.enter(appender)
        value = self.hooked(self.closure.function)()
        if type(value) in PLAIN:
            return value
        return self.attempt.runner.state.wait(settled(value)) if inspect.isawaitable(value) else checked(value)

    async def run_shared(self, appender: Callable[[], Any], is_interrupted: Callable[[], bool]) -> Any:
        """Runs the closure in a worker with concurrent calls."""
        self.enter(appender)
        function = self.closure.function

        async def body() -> Any:
            return await settled(function() if inspect.iscoroutinefunction(function) else await in_thread(function, appender))

        step_threads.track()
        try:
            return await self.hooked(body)()
        finally:
            if is_interrupted():
                appender().close()  # the node confirms no more items or checkpoints
                await step_threads.join()

    async def run_pooled(self, appender: Callable[[], Any], start: Callable[[Callable[..., Any]], None], interruptible: Callable[..., Any]) -> Any:
        """Runs the closure in a pooled worker. start runs a job in a thread, and interruptible is that of the call."""
        self.enter(appender)
        function = self.hooked(self.closure.function)
        if inspect.iscoroutinefunction(function):
            return await settled(function())
        return await settled(await in_thread(partial(interruptible, function), appender, start))


async def settled(value: Any) -> Any:
    return checked(await value if inspect.isawaitable(checked(value)) else value)


def checked(value: Any) -> Any:
    if hasattr(type(value), "__workflow__"):
        raise Rejected("a step cannot return a workflow, sleep() or event(); await it in the durable function instead")
    return value


def start_thread(job: Callable[..., Any]) -> None:
    threading.Thread(target=job, name="flow-step", daemon=True).start()


async def in_thread(function: Callable[[], Any], appender: Callable[[], Any], start: Callable[[Callable[..., Any]], None] = start_thread) -> Any:
    """Calls a function that may block. A cancellation waits for it, because the parent compensates once the step has ended."""
    loop = asyncio.get_running_loop()
    ended, context = loop.create_future(), copy_context()

    def run() -> None:
        outcome: tuple[Any, BaseException | None]
        try:
            claim_shareable_locals()
            outcome = function(), None
        except BaseException as error:
            outcome = None, error
        loop.call_soon_threadsafe(ended.set_result, outcome)

    start(partial(context.run, run))
    try:
        value, error = await asyncio.shield(ended)
    except asyncio.CancelledError:
        appender().close()  # the node confirms no more items or checkpoints
        value, _ = await ended
        if inspect.iscoroutine(value):
            value.close()
        raise
    finally:
        adopt(context)  # for the hooks, and for a coroutine that the function has returned
        claim_locals()
    if error is not None:
        raise error
    return value
