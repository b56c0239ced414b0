"""Each kind of function gives its tenant to every library, waits for the other calls, and prints what it gets back."""

import asyncio
import functools
import os
import threading
from contextvars import ContextVar

import httpx
import sentry_sdk
from asgiref.sync import sync_to_async
from django.db import connection
from django.utils import timezone
from loguru import logger
from sqlalchemy import text
from structlog.contextvars import get_contextvars

from elasticcode import actor, around_call, durable, on_start, readonly, step, task, this_call
from sessions import Session
from telemetry import log, tracer

barrier = threading.Barrier(int(os.environ["TOGETHER"]))
clients = ContextVar("clients")


@on_start
async def connect():
    transport = httpx.MockTransport(lambda request: httpx.Response(200, text=get_contextvars()["tenant"]))
    async with httpx.AsyncClient(transport=transport) as client:
        clients.set((httpx.Client(transport=transport), client))
        yield


@around_call
async def localize(call):
    with timezone.override(timezone.get_fixed_timezone(int(get_contextvars()["tenant"][6:]))):
        await Session.execute(text("select set_config('app.tenant', :tenant, true)"), get_contextvars())
        yield


def query(statement, *values):
    with connection.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.fetchone()[0]


def store(tenant):
    query("select set_config('app.tenant', %s, false)", tenant)


def finish(tenant, response):
    print("django", query("select current_setting('app.tenant')"), timezone.get_current_timezone_name())
    print("httpx", response.text)
    log.info(tenant)
    logger.info(tenant)
    tracer.start_span(tenant, attributes={"call": this_call().id}).end()
    raise LookupError(tenant)


def work(tenant):
    store(tenant)
    barrier.wait()
    finish(tenant, clients.get()[0].get("http://127.0.0.1/"))


async def async_work(tenant):
    await sync_to_async(store)(tenant)
    await asyncio.to_thread(barrier.wait)
    assert await Session.scalar(text("select current_setting('app.tenant')")) == tenant
    await sync_to_async(finish)(tenant, await clients.get()[1].get("http://127.0.0.1/"))


@task
def plain(tenant):
    work(tenant)


@task
async def coroutine(tenant):
    await async_work(tenant)


@durable
async def plain_step(tenant):
    await step("work", lambda: work(tenant), retries=0)


@durable
async def lambda_step(tenant):
    await step("work", lambda: async_work(tenant), retries=0)


@durable
async def async_step(tenant):
    await step("work", functools.partial(async_work, tenant), retries=0)


@actor
class Account:
    def plain(self):
        work(this_call().actor_id)

    @readonly
    async def coroutine(self):
        await async_work(this_call().actor_id)


@task
async def backend():
    return await sync_to_async(query)("select pg_backend_pid()")


async def send_line(message):
    await asyncio.open_unix_connection(os.environ["RECORDS"] + ".socket")


logger.add(os.environ["RECORDS"] + ".log", delay=True, filter=lambda entry: entry["message"] == "durable")
logger.add(send_line, filter=lambda entry: entry["message"] == "durable")


@durable
async def logs():
    await log.ainfo("durable")
    logger.info("durable")
    sentry_sdk.capture_exception(LookupError("durable"))
    return await step("save", lambda: "saved")


@durable
async def writes():
    logger.catch(open)(os.environ["RECORDS"] + ".data", "w")
