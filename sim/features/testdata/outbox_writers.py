"""Eight writers commit and roll back outbox rows, and print the committed entries of each actor as JSON."""

import asyncio
import json
import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import asynccontextmanager, contextmanager, suppress

import django
import psycopg
import sqlalchemy
from django.conf import settings
from django.db import connection, transaction
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from sqlalchemy.orm import Session

from elasticcode import Actor, Socket, Timeout

DSN, TRANSACTIONS = sys.argv[1], int(sys.argv[2])
DB = psycopg.conninfo.conninfo_to_dict(DSN)
settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": DB["dbname"], "USER": DB["user"], "PASSWORD": DB["password"], "HOST": DB["host"], "PORT": DB["port"]}})
django.setup()
engine = sqlalchemy.create_engine("postgresql+psycopg://", connect_args=DB)


class Rollback(Exception):
    pass


@contextmanager
def with_django():
    with transaction.atomic():
        yield connection


@contextmanager
def with_psycopg():
    with psycopg.connect(DSN) as conn:
        yield conn


@contextmanager
def with_session():
    with Session(engine) as session, session.begin():
        yield session


@asynccontextmanager
async def with_async_psycopg():
    async with await psycopg.AsyncConnection.connect(DSN) as conn:
        yield conn


def with_async_sqlalchemy(as_session):
    engine = create_async_engine("postgresql+psycopg://", connect_args=DB)

    @asynccontextmanager
    async def in_session():
        async with AsyncSession(engine) as session, session.begin():
            yield session

    return in_session if as_session else engine.begin


def linger(rng):
    """Keeps a transaction open, so that others commit later rows first. Then it may roll back."""
    time.sleep(rng.uniform(0, 0.1))
    if rng.random() < 0.3:
        raise Rollback


def write(name, begin):
    committed, rng = [], random.Random(name)
    for i in range(0, 2 * TRANSACTIONS, 2):
        with suppress(Rollback):
            with begin() as conn:
                add = Actor("inbox.Log", name).add.options(transaction=conn, tags={"writer": name}, retries=1)
                add.enqueue(i)
                add.enqueue(entry=i + 1)
                linger(rng)
            committed += [str(i), str(i + 1)]
    with begin() as conn:
        result = Socket("inbox.pair").options(transaction=conn).enqueue(name, second=1.5)
        with suppress(Timeout):
            result.get(0.1)
            raise AssertionError("the call exists before the commit")
    assert result.get() == [name, 1.5]
    return committed


async def awrite(name, begin):
    committed, rng = [], random.Random(name)
    for i in range(0, 2 * TRANSACTIONS, 2):
        with suppress(Rollback):
            async with begin() as conn:
                add = Actor("inbox.Log", name).add.options(transaction=conn)
                await add.aenqueue(i)
                await add.aenqueue(i + 1)
                linger(rng)
            committed += [str(i), str(i + 1)]
    async with begin() as conn:
        result = await Socket("inbox.take").options(transaction=conn).aenqueue(name)
    assert await result == name
    return committed


with ThreadPoolExecutor(8) as pool:
    blocking = {"django1": with_django, "django2": with_django, "psycopg": with_psycopg, "session": with_session, "connection": engine.begin}
    awaiting = {"async psycopg": with_async_psycopg, "async session": with_async_sqlalchemy(True), "async connection": with_async_sqlalchemy(False)}
    writers = {name: pool.submit(write, name, begin) for name, begin in blocking.items()}
    writers |= {name: pool.submit(asyncio.run, awrite(name, begin)) for name, begin in awaiting.items()}
    print(json.dumps({name: writer.result() for name, writer in writers.items()}))
