"""A FastAPI service and its task. The task waits until the test opens its gate."""

import asyncio
import os

from fastapi import FastAPI
from sqlalchemy import text

from elasticcode import task, this_call
from sessions import Session
from telemetry import log, record, tracer

app = FastAPI()


@app.post("/{tenant}/orders")
async def create(tenant: str, gate: int, declined: bool) -> str:
    return (await place.aenqueue(tenant, gate, declined)).id


@task
async def place(tenant: str, gate: int, declined: bool) -> str:
    call = this_call()
    with tracer.start_as_current_span(tenant, attributes={"call": call.id}, record_exception=False):
        await Session.execute(text("select set_config('app.tenant', :tenant, true)"), {"tenant": tenant})
        record("started", call.id, gate)
        while not os.path.exists(f"{os.environ['RECORDS']}.gate{gate}"):
            await asyncio.sleep(0.1)
        await Session.execute(text("insert into orders values (:call, current_setting('app.tenant')) on conflict do nothing"), {"call": call.id})
        await log.ainfo(tenant)
        if declined:
            raise LookupError(tenant)
        return os.environ["RELEASE"]
