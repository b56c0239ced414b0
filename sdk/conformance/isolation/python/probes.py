"""The functions of test_isolation.py, which describes their requests."""

import asyncio
import contextlib
import json
import logging
import os
import select
import socket
import threading
import time
from contextvars import ContextVar
from functools import partial
from pathlib import Path

from carriers import Tasks, Threads

import elasticcode
from elasticcode import StoredMap, actor, around_call, durable, on_start, readonly, step, task, this_call

STARTED, HOOKED = ContextVar("started", default=False), ContextVar("hooked", default=None)
LOCK, CARRIERS, LEFTOVERS = threading.Lock(), {}, {}


def start():
    STARTED.set(True)


async def async_start():
    start()


def hook(call):
    token = HOOKED.set(call)
    try:
        yield
    finally:
        HOOKED.reset(token)  # fails in another context


async def async_hook(call):
    with contextlib.contextmanager(hook)(call):
        await asyncio.sleep(0)
        yield


if hooks := {"sync": (start, hook), "async": (async_start, async_hook)}.get(Path(__file__).with_name("hook.txt").read_text()):
    on_start(hooks[0])
    around_call(hooks[1])


def outcome(function, *args):
    try:
        value = function(*args)
    except elasticcode.Refused:
        return "failed: Refused"
    except Exception as error:
        return f"failed: {type(error).__name__}: {error}"
    return value.is_dir() if isinstance(value, Path) else value


class Visit:
    """One call's probes."""

    def __init__(self, request, owner, carriers):
        self.request, self.owner, self.marker, self.call = request, owner, request["marker"], this_call()
        self.seen = {"function": {"hooked": STARTED.get() and HOOKED.get() is not None}}
        self.create_carriers = partial(carriers, request["peers"])

    def carriers(self):
        """Returns the case's carriers. They start in the context of the first call that needs them."""
        with LOCK:
            if self.request["case"] not in CARRIERS:
                CARRIERS[self.request["case"]] = self.create_carriers()
            return CARRIERS[self.request["case"]]

    def job(self, probe):
        carrier, access = probe.split(".")
        if access == "captured":
            return partial(outcome, self.observe, probe, HOOKED.get() if carrier == "hook" else self.call)
        job = partial(outcome, self.observe, probe)
        return elasticcode.bind_call(job) if access == "bound" else job

    def observe(self, probe, captured=None):
        label, writes, seen = f"{self.marker}:{probe}", self.request["writes"], {}
        if not captured:
            print(f"print={label}\n", end="")
            logging.warning("logger=%s", label)
            if writes:
                seen["submit"] = outcome(lambda: bool(echo.submit(label) if self.owner else echo.enqueue(label).id))
        if self.owner:
            seen["read"] = outcome(lambda: self.owner.notes.get("owner"))
            if writes:
                seen["write"] = outcome(lambda: self.owner.notes.__setitem__(label, label))
        call = captured or this_call()
        once = {"progress": (1, 2, self.marker), "artifact": (self.marker, b"x"), "remind": ("wake", "30d")}
        always = {"emit": (label,), "notify": (label,), "checkpoint": (self.marker,), "set_cost": (1,), "temp_dir": (), "now": (), "random": (), "uuid": (), "visits": ()}
        seen["set_tags"] = outcome(lambda: call.set_tags(visitor=self.marker))
        seen["tags"] = outcome(lambda: dict(call.tags))
        # The checkpoint follows the item, because it waits until both are stored.
        for name in sorted(dir(call), key=lambda name: (name != "emit", name)):
            if name.startswith("_") or name in ("delete_state", "set_tags", "tags") or (name in ("notify", "remind") and not writes):
                continue
            if name == "notify" and self.request["ending"] == "deletion":  # a method cannot do both
                continue
            if not callable(member := outcome(getattr, call, name)):
                seen[name] = member
            elif name not in once:
                seen[name] = outcome(member, *always[name])
            elif probe == self.request["once"] or probe.startswith("late"):
                self.seen["function"][name] = outcome(member, *once[name])
        return seen

    def exchange_leftovers(self):
        self.carriers()
        LEFTOVERS[self.marker] = [self.job(probe) for probe in self.request["leaves"]]
        for job in LEFTOVERS.pop(self.request["inherits"], ()):
            with contextlib.suppress(SystemExit, asyncio.CancelledError):  # its call was interrupted
                job()

    def message(self):
        return json.dumps({"marker": self.marker, "pid": os.getpid(), "seen": self.seen}).encode() + b"\n"

    def end(self):
        if self.request["ending"] == "error":
            raise ValueError(self.marker)
        return self.marker


def visit(request, owner=None):
    def meet():
        with socket.create_connection(("127.0.0.1", request["port"])) as connection:
            connection.sendall(v.message())
            while not select.select([connection], [], [], 0.2)[0]:
                pass  # a thread can only be interrupted between blocking calls

    v = Visit(request, owner, Threads)
    if request["ending"] == "time limit":
        v.exchange_leftovers()
        while True:
            time.sleep(0.05)
    meet()
    v.exchange_leftovers()
    for probe in request["probes"]:
        v.seen[probe] = getattr(v.carriers(), probe.split(".")[0])(v.job(probe))
    meet()
    if request["ending"] == "deletion":
        v.carriers().emitter(v.call.delete_state)
    return v.end()


async def async_visit(request, owner=None):
    async def meet():
        reader, writer = await asyncio.open_connection("127.0.0.1", request["port"])
        with contextlib.closing(writer):
            writer.write(v.message())
            await reader.read()

    v = Visit(request, owner, Tasks)
    if request["ending"] == "time limit":
        v.exchange_leftovers()
        await asyncio.Future()
    await meet()
    v.exchange_leftovers()
    for probe in request["probes"]:
        v.seen[probe] = await getattr(v.carriers(), probe.split(".")[0])(v.job(probe))
    await meet()
    if request["ending"] == "deletion":
        await v.carriers().emitter(v.call.delete_state)
    return v.end()


@task
def echo(label):
    return label


@task
async def crowd(visitor):
    this_call().set_tags(visitor=visitor)
    await asyncio.sleep(0.01)
    return {"pid": os.getpid(), "tags": dict(this_call().tags)}


@task
def sync_task(request):
    return visit(request)


@task
async def async_task(request):
    return await async_visit(request)


@durable
async def sync_step(request):
    return await step(request["marker"], partial(visit, request), retries=0, time_limit=request["limit"])


@durable
async def async_step(request):
    return await step(request["marker"], partial(async_visit, request), retries=0, time_limit=request["limit"])


@actor
class Owner:
    notes: StoredMap[str, str]

    def create(self, marker):
        self.notes["owner"] = marker

    def wake(self):
        pass

    def sync_method(self, request):
        return visit(request, self)

    async def async_method(self, request):
        return await async_visit(request, self)

    @readonly
    def sync_readonly(self, request):
        return visit(request, self)

    @readonly
    async def async_readonly(self, request):
        return await async_visit(request, self)
