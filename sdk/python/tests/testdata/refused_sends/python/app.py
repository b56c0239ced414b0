import asyncio
import inspect
from concurrent.futures import ThreadPoolExecutor, wait

from elasticcode import Actor, Result, Socket, actor, bind_call, durable, event, pipeline, readonly, sleep, step, task, this_call

missing = Socket("app.missing")


@task
def sink(value):
    return value


@durable
async def waits():
    return await event("go")


SENDS = {
    "call: valid": lambda ids: sink.aenqueue(1),
    "call: not JSON": lambda ids: sink.aenqueue(object()),
    "call: unknown option": lambda ids: sink.options(speed=1).aenqueue(1),
    "call: tag too long": lambda ids: sink.options(tags={"a": "x" * 5000}).aenqueue(1),
    "call: unknown socket": lambda ids: missing.aenqueue(1),
    "call: unknown socket with a policy": lambda ids: missing.options(retries=1).aenqueue(1),
    "call: wrong arguments": lambda ids: Socket("app.sink").aenqueue(1, 2),
    "enqueue: not JSON": lambda ids: sink.enqueue(object()),
    "submit: not JSON": lambda ids: sink.submit(object()),
    "submit: unknown socket": lambda ids: missing.submit(1),
    "method: unknown": lambda ids: Actor("app.Account", "other").missing.aenqueue(),
    "map: not JSON": lambda ids: sink.map().aenqueue([object()]),
    "map: unknown socket": lambda ids: missing.map([1, 2]).aenqueue(),
    "workflow: not JSON": lambda ids: sink.step().submit(object()),
    "workflow: unknown socket": lambda ids: pipeline([sink.step(), missing.step()]).aenqueue(1),
    "answer: not JSON": lambda ids: Result(ids["waiting"]).answer("other", object()),
    "answer: unknown call": lambda ids: Result(ids["unknown"]).answer("go", 1),
    "answer: finished call": lambda ids: Result(ids["finished"]).answer("go", 1),
    "answer: undefined match": lambda ids: waits.answer("go", 1, match=None),
    "answer: unknown socket": lambda ids: missing.answer("go", 1, match=7),
    "answer: no selection": lambda ids: waits.answer("go", 1),
    "answer: tags of an unknown socket": lambda ids: missing.answer("go", 1, tags={}),
    "ask: with a match": lambda ids: Result(ids["waiting"]).ask("other", 1, match=7),
    "ask: unknown call": lambda ids: Result(ids["unknown"]).ask("go", 1),
    "refusal: no match": lambda ids: waits.refuse("go", "no"),
    "refusal: empty event": lambda ids: Result(ids["waiting"]).refuse("", "no"),
    "refusal: unknown call": lambda ids: Result(ids["unknown"]).refuse("go", "no"),
    "step: no name": lambda ids: step("", lambda: 1),
    "notification: not JSON": lambda ids: this_call().notify(object()),
    "reminder: unknown method": lambda ids: this_call().remind("missing", 1),
}
STYLES = ["awaited", "in a task that is not awaited", "caught"]


async def send(given):
    sent = SENDS[given["send"]](given["ids"])
    if inspect.iscoroutine(sent):
        await sent


async def attempt(given):
    if given["style"] == "in a task that is not awaited":
        asyncio.ensure_future(send(given))
        return None
    try:
        return await send(given)
    except Exception:
        if given["style"] == "caught":
            return "caught"
        raise


@task
def cases():
    return {"sends": list(SENDS), "styles": STYLES}


@task
async def from_task(given):
    return await attempt(given)


@durable
async def from_turn(given):
    return await attempt(given)


@durable
async def from_step(given):
    return await step("send", lambda: attempt(given))


@actor
class Account:
    def __init__(self):
        self.cents = 100

    async def pay(self, given):
        self.cents -= 10
        return await attempt(given)

    @readonly
    async def peek(self, given):
        return await attempt(given)

    @durable
    async def settle(self, given):
        self.cents -= 10
        return await attempt(given)

    def pay_in_a_pool(self, is_bound):
        self.cents -= 10
        with ThreadPoolExecutor(1) as pool:
            wait([pool.submit(bind_call(sink.enqueue) if is_bound else sink.enqueue, 10)])

    @readonly
    def balance(self):
        return self.cents


@durable
async def catches_then_waits():
    sent = asyncio.ensure_future(sink.aenqueue(object()))
    await sleep(0.001)
    await asyncio.gather(sent, return_exceptions=True)
    return "finished"
