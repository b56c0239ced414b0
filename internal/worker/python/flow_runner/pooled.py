"""Runs all kinds of calls concurrently, for a node with a concurrency. Synchronous functions run in threads.

Calls start in the order of their arrival, and none starts while the process is computing. The node then recalls them.
A thread that completes a call takes the next one itself, so a stream of short calls needs only one thread.
"""

from __future__ import annotations

import asyncio
import functools
import inspect
import os
import signal
from _thread import allocate_lock, get_ident
from collections import deque
from concurrent.futures import Future, ThreadPoolExecutor
from contextvars import copy_context
from time import time_ns

import flow_runner

from .admission import INTERVAL, Admission
from .attempts import Attempt, is_success
from .concurrency import CURRENT, OUTPUT_INTERVAL, Call, ConcurrentRunner, Target, send_shared_output
from .contexts import claim_locals, claim_shareable_locals
from .instances import forget
from .pipe import ALIVE, ANSWERS, BEGUN, BEGUN_FRAME, LEFT, NOTHING, OK, SEND_LOCK, TREE, send, write_all
from .results import PLAIN, BadResult, is_coroutine
from .tags import split_tags
from .threads import Interruption, Threads, interrupt

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Coroutine

    from .attempts import Answer
    from .functions import Function

QUICK = 200_000  # nanoseconds below which a call cannot have waited
PROMPT_WRITES = 100  # in each OUTPUT_INTERVAL
MAX_TARGETS = 1024  # that are cached
SEQ_SIZE = BEGUN_FRAME.size - 4


class PooledTarget(Target):
    """A target and its function, which is looked up once."""

    def __init__(self, data: bytes, module: Any, is_plain: bool = False):
        super().__init__(data)
        if is_plain:
            self.function = self.function[1:]
        self.has_context = self.function.startswith("@")
        self.plain: PooledTarget | None = None  # for the calls whose context has only tags
        self.found: Function | None = None
        self.error: Exception | None = None  # why the function was not found
        try:
            self.found = None if self.has_context else module.find(self.function)
        except AttributeError as error:
            self.error = error
        self.threaded = self.found is not None and not inspect.iscoroutinefunction(self.found.function)


class PooledCall(Call):
    """A call from its arrival on."""

    in_context: Attempt | None
    arguments: bytes
    threaded: bool  # it runs in a thread from its start to its end
    counted: bool  # it is threaded or a step, so it needs admission
    error: Exception | None = None  # why it cannot run
    thread = 0  # the thread that is running its code, and may be interrupted
    refused = False  # it is overdue
    inner: asyncio.Task[Any] | None = None  # the coroutine that its thread waits for
    jobs: set[Future[Any]] | None = None  # what it has passed to other threads
    writes = 0  # output frames since the last timer

    def tell_soon(self) -> None:
        """Sends the first output of a call that is alone immediately, because a crash would lose it."""
        if len(self.server.running) == 1 and self.writes < PROMPT_WRITES and SEND_LOCK.acquire(False):  # a finalizer may print under the lock
            try:
                self.writes += 1
                self.write_output()
            finally:
                SEND_LOCK.release()
        else:
            super().tell_soon()

    def send_output(self) -> None:
        self.writes = 0
        super().send_output()

    def track(self, job: Future[Any]) -> None:
        jobs = vars(self).setdefault("jobs", set())
        jobs.add(job)
        job.add_done_callback(jobs.discard)

    def interruptible(self, function: Callable[..., Any], *args: Any) -> Any:
        """Calls a function in a thread. A cancellation raises its exception in here, or not at all."""
        try:
            self.thread = get_ident()
            if self.interrupted:
                raise Interruption
            return function(*args)
        finally:
            self.thread = 0
            if self.interrupted:
                with SEND_LOCK:  # cancel() holds it while it reads the thread and sends the exception
                    pass
                receive_exception()


def receive_exception() -> None:
    """Does nothing. Calling a Python function delivers a pending exception."""


def call_in(call: PooledCall, tags: Any, function: Callable[..., Any], /, *args: Any, **named: Any) -> Any:
    """Runs a job of a thread pool on behalf of a call."""
    token, bound = CURRENT.set(call), flow_runner.bound_tags.set(tags)
    try:
        return function(*args, **named)
    finally:
        CURRENT.reset(token)
        flow_runner.bound_tags.reset(bound)


def follow_thread_pools() -> None:
    """Makes the jobs of a ThreadPoolExecutor belong to the call that submits them."""
    previous: Callable[..., Future[Any]] = ThreadPoolExecutor.submit

    @functools.wraps(previous)
    def submit(pool: ThreadPoolExecutor, function: Callable[..., Any], /, *args: Any, **named: Any) -> Future[Any]:
        call = CURRENT.get()
        if not isinstance(call, PooledCall) or type(pool).__name__ == "InterpreterPoolExecutor":  # it pickles its jobs
            return previous(pool, function, *args, **named)
        job = previous(pool, call_in, call, flow_runner.bound_tags.get(), function, *args, **named)
        call.track(job)
        return job

    ThreadPoolExecutor.submit = submit  # type: ignore


class PooledRunner(ConcurrentRunner):
    """The main thread reads the node's frames and runs the event loop. SEND_LOCK guards the start and the end of calls."""

    def __init__(self, runner: Any):
        super().__init__(runner)
        self.pending: deque[PooledCall] = deque()  # the calls that have not started
        self.threads, self.admission = Threads(), Admission()
        self.busy = 0  # the running calls that are counted
        self.newest: PooledCall | None = None  # the counted call that started last
        self.scheduled = self.ticking = False  # admit() will run in the loop's next iteration; after an interval
        self.targets: dict[bytes, PooledTarget] = {}
        self.strays: deque[bytes] = deque()  # output without a running call
        self.streams = self.state.stdout.buffer, self.state.stderr.buffer
        self.state.wait_in_thread = self.wait_in_thread
        flow_runner.pooled, flow_runner.check_request = True, self.check_request
        follow_thread_pools()

    def serve(self) -> None:
        for stream in self.streams:
            stream.divert = self.add_stray
        try:
            super().serve()
        finally:
            self.stop_diverting()
            self.send_strays()

    def close(self) -> None:
        self.stop_diverting()  # the node may read no more frames
        super().close()

    def in_fork(self) -> None:
        super().in_fork()
        self.stop_diverting()
        self.strays.clear()
        self.state.wait_in_thread = None
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        if SEND_LOCK.locked():  # by a thread that the child does not have
            SEND_LOCK.release()

    # Output without a running call. On the file descriptors, the node could take it for that of a call.

    def add_stray(self, data: bytes) -> None:
        self.strays.append(data)
        if len(self.strays) == 1:
            self.loop.call_soon_threadsafe(self.loop.call_later, OUTPUT_INTERVAL, self.send_strays)

    def send_strays(self) -> None:
        while self.strays:
            send_shared_output(b"".join([self.strays.popleft() for _ in range(len(self.strays))]))

    def stop_diverting(self) -> None:
        for stream in self.streams:
            stream.divert = None

    # Starting calls

    def begin(self, request: tuple[Any, ...], data: bytes, at: int, end: int) -> None:
        """Queues a call."""
        arguments = at + request[4]
        target = self.targets.get(data[at:arguments]) or self.new_target(data[at:arguments])
        call = PooledCall(self, request, target)
        call.in_context, call.arguments = None, data[arguments:end]
        if target.has_context and (plain := split_tags(data, arguments, end)):
            if target.plain is None or target.plain.error is not None:
                target.plain = PooledTarget(data[at:arguments], self.runner.module, is_plain=True)
            call.arguments, call.sent_tags = plain
            call.target = target = target.plain
        call.threaded = call.counted = target.threaded
        if target.has_context:
            try:
                attempt = call.in_context = Attempt(self.runner, target.function[1:], call.seq, call.id, target.attempt, call.arguments)
                call.sent_tags = attempt.own_tags
                call.threaded = not attempt.is_async()
                call.counted = call.threaded or "step" in attempt.context
            except (ValueError, RecursionError) as error:
                call.error = error
        self.pending.append(call)
        if not self.scheduled:
            self.admit_soon()

    def new_target(self, data: bytes) -> PooledTarget:
        if len(self.targets) >= MAX_TARGETS:  # each traced call has its own
            self.targets.clear()
        target = PooledTarget(data, self.runner.module)
        if target.error is None:  # an exception grows each time that it is raised
            self.targets[data] = target
        return target

    def admit_soon(self) -> None:
        if self.pending and not self.scheduled:
            self.scheduled = True
            self.loop.call_soon(self.admit)

    def tick(self) -> None:
        self.ticking = False
        if not self.scheduled:
            self.admit()

    def admit(self) -> None:
        """Starts as many calls as the running ones allow."""
        self.scheduled = False
        pending, admission = self.pending, self.admission
        if not self.running and self.state.is_changed(0):
            self.state.restore()
        if self.busy and pending:
            admission.measure()
        while pending and not self.runner.ending:
            try:
                call = pending[0]
            except IndexError:  # a thread has taken it
                return
            if not self.busy and call.counted:
                admission.reset()
            if self.busy and (admission.computing or call.counted and admission.allowed <= 0):
                break
            try:
                thread = self.threads.take() if call.threaded else None
            except RuntimeError:  # the call starts when a thread is free, or the node recalls it
                break
            with SEND_LOCK:
                begins = bool(pending) and pending[0] is call
                if begins:
                    begins, frame = self.start_next()
                    if begins and call.counted:
                        self.busy += 1
                        admission.add()
                    write_all(ANSWERS, frame)
            if thread is not None:
                thread.run(functools.partial(self.serve_thread, [call]) if begins else None)
            elif begins:
                self.start_task(call)
                self.admit_soon()  # its first step may compute, and runs before the next call starts
                return
        if pending and not self.ticking and not self.runner.ending:
            self.ticking = True
            self.loop.call_later(INTERVAL, self.tick)

    def start_next(self) -> tuple[bool, bytes]:
        """Starts the first pending call, or skips the recalled ones. Returns which it did, and the frames to send.

        The caller holds SEND_LOCK.
        """
        pending, begins = self.pending, self.runner.begins
        call = pending.popleft()
        if begins(call.seq):
            self.running[call.seq] = call
            if call.counted:
                self.newest = call
            return True, BEGUN_FRAME.pack(SEQ_SIZE, BEGUN, call.seq)
        skipped = [call]
        while pending and self.runner.live.is_recalled(pending[0].seq):
            skipped.append(pending.popleft())
        return False, b"".join([BEGUN_FRAME.pack(SEQ_SIZE, LEFT, call.seq) for call in skipped])

    # Calls in the event loop

    def start_task(self, call: PooledCall) -> None:
        answer = self.answer_in_context(call, call.in_context) if call.in_context else self.answer(call, call.target.found, call.error or call.target.error, call.arguments)
        call.task = self.context(call).run(self.loop.create_task, answer)

    async def run_step(self, call: Any, step: Any) -> Any:
        try:
            return await step.run_pooled(self.appender, self.threads.run, call.interruptible)
        finally:
            await self.join_jobs(call)  # while the step still holds its parent's objects

    async def join_jobs(self, call: PooledCall) -> None:
        """Waits for the threads of a cancelled call, so that they do not overlap its retry."""
        while call.interrupted and (jobs := list(call.jobs or ())):
            try:
                await asyncio.gather(*(asyncio.shield(asyncio.wrap_future(job)) for job in jobs), return_exceptions=True)
            except asyncio.CancelledError:
                pass  # the cancellation has only now reached the task

    async def respond(self, call: Any, *response: Any) -> None:
        if call.interrupted and not self.runner.forked:
            self.forget_instance(call)
            await self.join_jobs(call)
        call.in_context, call.arguments = None, b""
        await super().respond(call, *response)
        if call.counted:
            with SEND_LOCK:
                self.busy -= 1
            self.admit_soon()

    # Calls in threads

    def serve_thread(self, first: list[PooledCall]) -> None:
        """Runs a call, and then further ones. The list lets go of the first, which may be large."""
        call: PooledCall | None = first.pop()
        while call is not None:
            started = time_ns()
            outcome, result, others, changes = self.context(call).run(self.run_in_thread, call)
            ended = time_ns()
            frames, done = self.response(call, started, ended, outcome, result, others, changes), call
            with SEND_LOCK:
                call = None
                if self.may_continue(done, ended - started):
                    first_pending = self.pending[0]
                    begins, frame = self.start_next()
                    frames += frame
                    if begins:
                        call = first_pending
                        self.admission.started += 1
                if call is None:
                    self.busy -= 1
                del self.running[done.seq]
                write_all(ANSWERS, frames)
            took, result, changes, frames = ended - started, b"", b"", b""
        if self.pending or not self.running and (self.runner.ending or self.state.is_changed(took)):
            self.loop.call_soon_threadsafe(self.after_thread, took)

    def may_continue(self, done: PooledCall, took: int) -> bool:
        """Reports whether a thread may take the next call. If several compute, only the one that started last does."""
        if not self.pending or not self.pending[0].threaded or self.runner.ending:
            return False
        if self.busy == 1:
            return not self.state.restorers or len(self.running) > 1  # only the main thread can reset the process
        return done is self.newest or took > QUICK and not self.admission.computing

    def after_thread(self, took: int) -> None:
        if not self.running:
            self.quiet(took)
        self.admit_soon()

    def run_in_thread(self, call: PooledCall) -> Answer:
        runner, attempt = self.runner, call.in_context
        claim_shareable_locals()
        try:
            answer = call.interruptible(self.call_in_context if attempt else self.call_plain, call)
        except BaseException as error:
            answer = attempt.failed(error) if attempt else (*runner.failed(call.target.found, error), b"")
        if runner.forked:
            os._exit(0)
        if flow_runner.has_sends and (sends := flow_runner.used_sends()) and answer[0] in (OK, TREE) and (refusal := sends.uncaught()):
            answer = *runner.failed(attempt.function if attempt else call.target.found, refusal), b""
        if runner.outputs or runner.submits():
            try:
                call.interruptible(self.flush_in_thread, call, answer[0] in (OK, TREE))
            except BaseException as error:
                if answer[0] in (OK, TREE):  # the function's own error comes first
                    answer = *runner.failed(attempt.function if attempt else call.target.found, error), b""
        with SEND_LOCK:  # a cancellation has either happened, or is ignored
            call.over = True
        if call.interrupted:
            self.forget_instance(call)
            while jobs := list(call.jobs or ()):
                for job in jobs:
                    if not Future.cancel(job):  # subprocesses.Job would take job.cancel() for the end of a wait
                        job.exception()
            for termination in self.subprocesses.finish(call):
                termination.result()
        call.in_context, call.arguments = None, b""  # they may be large, and the call is still the newest
        return answer

    def call_plain(self, call: Any) -> Answer:
        runner, function, outcome = self.runner, call.target.found, OK
        positional, named = runner.decode(call.arguments, function)
        routed = function.route(named) if function.routes else None
        try:
            value = function.function(*positional, **named)
            if type(value) not in PLAIN:
                if is_coroutine(value):  # a plain decorator may hide it
                    value = self.wait_in_thread(value)
                if hasattr(type(value), "__workflow__"):  # an elasticcode.Tree
                    outcome, value = TREE, value.__workflow__()
        except TypeError as error:
            function.explain(error)
            raise
        except SystemExit as error:
            if not is_success(error):
                raise
            value = None
        if function.types is not None and outcome == OK:
            function.types.check_result(value)
        result = runner.results.encode(value, "result", function.binary)
        return outcome, result, runner.routed(result, routed, function.binary) if routed else NOTHING, b""

    def call_in_context(self, call: Any) -> Answer:
        attempt = call.in_context
        try:
            value = attempt.start(self.appender)
            if type(value) not in PLAIN and is_coroutine(value):
                value = self.wait_in_thread(value)
        except SystemExit as error:
            if not is_success(error):
                raise
            value = None
        return attempt.finish(value)

    def flush_in_thread(self, call: PooledCall, succeeded: bool) -> None:
        """Sends the large files of the result, and waits until the call's submissions are durable."""
        if succeeded and call.seq in self.runner.outputs:
            try:
                self.runner.outputs[call.seq].flush()
            except Exception as error:
                raise BadResult(f"result cannot be sent: {error}") from None
        if self.runner.submits():
            self.runner.flush()

    def wait_in_thread(self, coroutine: Coroutine[Any, Any, Any]) -> Any:
        """Runs a coroutine in the event loop, to which the app's connections are bound, and blocks until it has ended."""
        call: Any = CURRENT.get()
        cleans_up = call.interrupted
        started: list[asyncio.Task[Any]] = []
        running = allocate_lock()  # an interruption could leave the lock of a Future held
        running.acquire()

        def start() -> None:
            if started:
                return
            claim_locals()
            task = call.inner = self.loop.create_task(coroutine)
            started.append(task)
            task.add_done_callback(lambda _: running.release())
            if call.interrupted and not cleans_up:
                self.loop.call_soon(task.cancel)

        try:
            self.loop.call_soon_threadsafe(start, context=copy_context())
            running.acquire()
        finally:
            if not (started and started[0].done()):  # after an interruption, hooks must not clean up while it runs
                self.loop.call_soon_threadsafe(start, context=copy_context())
                running.acquire()
        return started[0].result()

    # Ending calls

    def forget_instance(self, call: PooledCall) -> None:
        """Discards the instance of an interrupted method, which may have caught the exception and left its work half done."""
        key = getattr(call.in_context, "key", None)
        if key is not None:
            forget(key)

    def cancel(self, call: Any) -> None:
        with SEND_LOCK:  # so the exception cannot cut a frame short
            if call.interrupted or call.over:
                return
            call.interrupted = True
            if thread := call.thread:
                interrupt(thread)
        self.subprocesses.interrupt(call)
        for task in (call.task, call.inner):
            if task is not None:
                self.loop.call_soon(task.cancel)
        if call.counted and call.appender is not None:
            call.appender.close()  # wakes the thread, because the node confirms no more items or checkpoints

    def overdue(self, seq: int) -> None:
        call = self.running.get(seq)
        if call is not None:
            call.refused = True  # type: ignore
        self.loop.call_soon(send, BEGUN_FRAME.pack(SEQ_SIZE, ALIVE, seq))  # not while a function blocks the loop

    def check_request(self) -> None:
        call = CURRENT.get()
        if isinstance(call, PooledCall) and call.refused:
            raise Interruption
