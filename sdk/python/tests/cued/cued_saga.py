"""The parent of the functions in cued_work.py. It has its own processor, so that a test can delay its turns."""

import asyncio
import contextlib

from elasticcode import Actor, Socket, durable, parallel


def _work(name):
    return Socket("cued_work." + name)


def _outcome(child):
    return child.exception().type if child.exception() else child.result()


@durable
async def order(at, ledger, timer, timelimit):
    children = []

    def start(socket):
        children.append(socket.submit(at))
        return children[-1]

    try:
        await start(_work("reserve"))
        await asyncio.gather(start(_work("pack")), start(_work("label")), start(Actor("cued_work.Ledger", ledger).add), return_exceptions=True)
        with contextlib.suppress(asyncio.TimeoutError):
            await asyncio.wait_for(start(_work("quote")), timer)
        await start(_work("charge").options(retries=1, timelimit=timelimit))
        sent = await parallel([_work("mail").options(retries=1).step(), _work("text").step()], errors="collect").submit(at)
    except (Exception, asyncio.CancelledError) as error:
        await _work("release").submit(at, [type(error).__name__, *map(_outcome, children)])
        raise
    return [*map(_outcome, children), *("error" in member for member in sent)]
