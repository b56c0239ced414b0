"""The matrix's targets, and the functions that send calls to them. A target's first argument says what it does."""

from __future__ import annotations

import asyncio
import contextlib
import fcntl
import time
from collections.abc import Iterator
from typing import Any

import sending
from sending import Call

import elasticcode
from elasticcode import FlowError, RemoteError, Socket, actor, durable, event, sleep, step, task, this_call

VERSION = 0  # each deployment replaces the number

Job = dict[str, Any]

# How long a cancelled attempt takes to stop. No check needs this time to pass, but a parent that does not wait is
# more likely to be caught.
_LINGER = 0.2


def _finish(job: Job) -> Job:
    if job.get("do") == "fail":
        raise ValueError("as requested")
    if job.get("do") == "tags":
        return {"tags": dict(this_call().tags)}
    return {"n": job["n"], "version": VERSION}


def _report() -> None:
    print("printed")
    this_call().progress(1, 2, "halfway")
    this_call().artifact("note.txt", b"stored")


@contextlib.contextmanager
def _locked(path: str) -> Iterator[None]:
    """Locks a file for as long as the attempt runs, and writes to it to show that the attempt has started."""
    with open(path, "a") as file:
        fcntl.flock(file, fcntl.LOCK_SH)
        print("started", file=file, flush=True)
        yield


def _act(job: Job) -> Job:
    if job.get("do") == "report":
        _report()
    elif job.get("do") == "hold":
        with _locked(job["lock"]):
            try:
                time.sleep(3600)
            finally:
                time.sleep(job.get("linger", 0) * _LINGER)
    return _finish(job)


async def _act_async(job: Job) -> Job:
    if job.get("do") != "hold":
        return _act(job)
    with _locked(job["lock"]):
        try:
            await asyncio.sleep(3600)
        finally:
            await asyncio.sleep(job.get("linger", 0) * _LINGER)
    return _finish(job)


def _sibling(name: str) -> Socket[..., Any]:
    return Socket(f"{this_call().socket.partition('.')[0]}.functions.{name}")


def _error_type(error: FlowError) -> str:
    return error.type if isinstance(error, RemoteError) else type(error).__name__


# Targets


def plain(job: Job, note: Any = None) -> Job:
    return _act(job)


async def coroutine(job: Job, note: Any = None) -> Job:
    return await _act_async(job)


@elasticcode.batched(wait="1ms")
async def _batch(outcomes: list[Job]) -> list[Job]:
    return outcomes


async def batched(job: Job, note: Any = None) -> Job:
    return await _batch(await _act_async(job))


def generator(job: Job, note: Any = None) -> Iterator[str]:
    yield from "ab"
    return _act(job)


@durable
async def resumable(job: Job, note: Any = None) -> Any:
    if job.get("do") == "report":
        print("printed")
        return await event("question")
    if job.get("do") == "stall":
        await asyncio.to_thread(print)  # a durable function must not use threads
    if job.get("do") == "hold":
        try:
            await _sibling("coroutine").submit(job)
        except asyncio.CancelledError:
            if not job.get("linger"):
                await event("never")  # only force ends this call
            raise
    return _finish(job)


@durable
async def stepped(job: Job, note: Any = None) -> Job:
    async def act() -> Job:
        this_call().emit(this_call().id)
        return await _act_async(job)

    return await step("act", act)


@actor
class Account:
    def __init__(self) -> None:
        self.seen: list[int] = []

    def method(self, job: Job, note: Any = None) -> Job:
        self.seen.append(job["n"])
        return _act(job)

    def other(self, job: Job, note: Any = None) -> Job:
        return self.method(job)

    def history(self) -> list[int]:
        return self.seen

    @durable
    async def wait(self, how: str, call: Call, turn: str = "") -> Any:
        """Waits for a call while it holds the actor, and returns the type of the call's error."""
        try:
            if turn == "after an event":
                await event("go")
            result = _start(how, call)
            if turn == "later":
                await sleep(0.001)
            return await result
        except FlowError as error:
            return _error_type(error)


@task(per="job.key", concurrency=1)
def keyed(job: Job, note: Any = None) -> Any:
    if job.get("do") == "wait":
        return (blocking if job["how"] in _BLOCKING else _sibling("waiting"))(job["how"], job["call"])
    return _act(job)


def gated(job: Job, note: Any) -> Job:
    return _act(job)


def spare(job: Job, note: Any = None) -> None:
    """A second socket for an idempotency key."""


# Senders

_BLOCKING = ("run", "enqueue", "submit", "aenqueue")


def _send(how: str, calls: list[Call]) -> list[Any]:
    return sending.submit(calls) if how == "children" else [getattr(sending, how)(calls).submit()]


def _start(how: str, call: Call) -> Any:
    if how == "closure":
        return step("call", lambda: blocking("run", call))
    return _sibling("blocking").submit(how, call) if how in _BLOCKING else _send(how, [call])[0]


def blocking(how: str, call: Call) -> Any:
    try:
        if how == "run":
            return sending.handle(call).run(*call["args"], **call["named"])
        return getattr(sending, how)([call, call])[1].get()  # buffered calls share a batch
    except FlowError as error:
        return _error_type(error)


@durable
async def waiting(how: str, call: Call) -> Any:
    try:
        return await _start(how, call)
    except FlowError as error:
        return _error_type(error)


@durable
async def parent(how: str, calls: list[Call], after: str = "") -> None:
    """Awaits a workflow, so that a rerun repeats it. Other children are not awaited, so they become dead letters if they fail."""
    if after:
        await event(after)
    children = _send(how, calls)
    if how != "children":
        await children[0]


@durable
async def compensating(how: str, call: Call) -> Any:
    """Awaits a call. When it is cancelled, it returns whether an attempt of that call is still running."""
    try:
        await _start(how, call)
    except asyncio.CancelledError:
        return await _sibling("is_locked").submit(call["args"][0]["lock"])


@actor
class Sender:
    def send(self, how: str, calls: list[Call]) -> None:
        _send(how, calls)


async def is_locked(path: str) -> bool:
    with open(path) as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


def source(job: Job) -> Job:
    return job
