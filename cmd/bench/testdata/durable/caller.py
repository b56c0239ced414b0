"""A durable function that calls another module of its repository."""

from __future__ import annotations

from elasticcode import Socket, durable

step = Socket("stateful.same")


@durable
async def three_steps(value: int) -> int:
    for _ in range(3):
        value = await step.submit(value)
    return value
