"""Gives each call an async SQLAlchemy session."""

import asyncio

from sqlalchemy.ext.asyncio import async_scoped_session, async_sessionmaker, create_async_engine

from elasticcode import around_call, on_start

engine = create_async_engine("postgresql+psycopg://", pool_size=20, max_overflow=0, pool_timeout=None)
Session = async_scoped_session(async_sessionmaker(engine), asyncio.current_task)


@on_start
async def pool():
    yield
    await engine.dispose()


@around_call
async def transaction(call):
    try:
        yield
        await Session.commit()
    finally:
        await Session.remove()
