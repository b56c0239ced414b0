"""The actors and durable functions that the benchmarks call."""

from __future__ import annotations

import os
import time
from collections.abc import Iterator

import elasticcode
from elasticcode import Socket, actor, durable, event, sleep, this_call

step = Socket("stateful.same")


def same(value: int) -> int:
    return value


@actor
class Counter:
    def __init__(self) -> None:
        self.count = 0

    def add(self) -> int:
        self.count += 1
        return self.count


@durable
async def three_steps(value: int) -> int:
    for _ in range(3):
        value = await step.submit(value)
    return value


@durable
async def many_steps(count: int) -> int:
    total = 0
    for _ in range(count):
        total = await step.submit(total + 1)
    await event("finish")
    return total


@durable
async def nap(value: int) -> int:
    await sleep("30d")
    return value


@durable
async def empty_children(count: int) -> None:
    for _ in range(count):
        await step.submit(0)


@durable
async def empty_steps(count: int) -> None:
    for _ in range(count):
        await elasticcode.step("empty", int)


@durable
async def step_cpu(count: int, rows: list) -> float:
    """Returns the mean CPU time of a step and its turn, over the consecutive steps that ran in one process."""
    samples = [await elasticcode.step("clock", lambda: [os.getpid(), time.process_time()]) for _ in range(count + 1)]
    spent = [after[1] - before[1] for before, after in zip(samples, samples[1:]) if before[0] == after[0]]
    return sum(spent) / len(spent)


def yielded_items(count: int) -> Iterator[dict[str, int]]:
    for n in range(count):
        yield {"n": n}


@durable
async def emitted_items(count: int) -> None:
    def speak() -> None:
        call = this_call()
        for n in range(count):
            call.emit({"n": n})

    await elasticcode.step("speak", speak)


@durable
async def tool_calls(count: int) -> None:
    """Imitates an agent. Each model request reads the whole conversation, which grows."""
    history: list[str] = []
    for _ in range(count):
        history.append(await elasticcode.step("model", lambda: str(sum(map(len, history))).ljust(500)))
        history.append(await elasticcode.step("tool", lambda: history[-1] * 8))
