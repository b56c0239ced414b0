"""An app whose behaviour depends on the variable RELEASE, as if each value were another image."""

import os

from elasticcode import Result, Socket, actor, durable, event, step, task

RELEASE = os.environ.get("RELEASE", "git")
if RELEASE == "broken":
    raise RuntimeError("the image is broken")


@task
def release():
    return RELEASE


@task
def reserve():
    return "reserved"


if RELEASE == "v2":

    @task
    def added():
        return RELEASE


@actor
class Counter:
    def __init__(self):
        self.count = 0

    def add(self):
        self.count += 1
        return self.count


@durable
async def order():
    return [await Socket(release).submit(), await step("release", lambda: RELEASE)]


@durable
async def approval():
    await Socket(reserve).submit()
    await event("go")
    return await Socket(release).submit()


@durable
async def changed():
    await Socket(reserve if RELEASE == "v1" else release).submit()
    await event("go")
    return RELEASE


@task
def call(socket):
    return Socket(socket).enqueue().id


@task
def read(call_id):
    return Result(call_id).get()


@durable
async def request(socket):
    return await Socket(socket).submit()
