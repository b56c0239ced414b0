"""The functions of test_call_ownership.py."""

import asyncio
import json
import pickle
import threading
from contextvars import copy_context

from ownership_actors import outcome

from elasticcode import StoredMap, actor, bind_call, durable, step, task, this_call

left = {}  # what an earlier call has left in the process


def _leave():
    left.update(context=copy_context(), call=this_call(), bound=bind_call(lambda: this_call().id))


def _in_thread(function):
    results = []
    thread = threading.Thread(target=lambda: results.append(function()))
    thread.start()
    thread.join()
    return results[0]


@actor
class Room:
    seen: StoredMap[str, int]

    def __init__(self):
        self._call = this_call()

    def leave(self):
        _leave()

    def use_call(self):
        call = this_call()
        return left["context"].run(lambda: [call.notify("own"), call.actor_id, call.subject][1:])

    def use_left_call(self):
        return [outcome(lambda: left["call"].notify("left")), left["call"].subject]

    def use_constructors_call(self):
        self._call.notify("kept")
        return self._call.subject

    async def use_bound(self):
        def see(kind):
            self.seen[kind] = 1
            return this_call().id

        async def later(kind):
            await asyncio.sleep(0)
            return see(kind)

        def generator():
            yield see("generator")

        async def async_generator():
            yield await later("async generator")

        async def consume(plain, coroutine, hidden, items, async_items):
            return [plain("plain"), await coroutine("async"), await hidden(), *items(), *[each async for each in async_items()]]

        jobs = map(bind_call, (see, later, lambda: later("lambda"), generator, async_generator))
        ids = await left["context"].run(asyncio.create_task, consume(*jobs))
        return [*ids, _in_thread(bind_call(lambda: see("thread")))], len(list(self.seen))


@task
def leave():
    _leave()


@task
def use_call():
    call = this_call()
    left["context"].run(call.emit, "own")
    _in_thread(lambda: call.checkpoint(1))
    return [this_call().last_checkpoint, pickle.loads(pickle.dumps(call)).key, json.loads(json.dumps(vars(call)))["id"]]


@task
def use_left_call():
    for method in (left["call"].emit, left["call"].checkpoint):
        outcome(lambda method=method: method("left"))
    return [left["bound"](), this_call().last_checkpoint]


@task
async def cancel_bound():
    started, ids = asyncio.Event(), []

    async def wait():
        try:
            started.set()
            await asyncio.Event().wait()
        finally:
            await asyncio.sleep(0)
            ids.append(this_call().id)

    waiting = left["context"].run(asyncio.create_task, bind_call(wait)())
    await started.wait()
    waiting.cancel()
    await asyncio.wait([waiting])
    return [waiting.cancelled(), *ids]


@durable
async def use_call_in_step():
    call = this_call()

    def body():
        call.emit("own")
        refusal = outcome(lambda: left["durable"].emit("left"))
        left["durable"] = call
        return [call.key, refusal]

    return await step("body", bind_call(body))


async def _consume(queue):
    while True:
        job, done = await queue.get()
        done.set_result(outcome(job))


async def _queued(job):
    if "queue" not in left:
        left["queue"] = asyncio.Queue()
        left["consumer"] = asyncio.create_task(_consume(left["queue"]))
    left["queue"].put_nowait((job, done := asyncio.get_running_loop().create_future()))
    return await done


@actor
class Sender:
    async def first(self):
        async def child():
            return this_call().id

        call = this_call()
        await asyncio.gather(child(), _queued(bind_call(lambda: this_call().id)), _queued(lambda: call.notify(1)))
        await _queued(lambda: leave.enqueue())  # warning

    async def later(self):
        await _queued(bind_call(lambda: leave.enqueue()))
        await _queued(lambda: this_call().id)  # warning
