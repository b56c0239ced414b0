"""Pydantic AI's own conformance suite for durable engines.

The suite builds its agents in this process, and cuts their journals. So the engine drives the replay code directly.
"""

import asyncio
import contextlib
import contextvars
import json
from types import SimpleNamespace

import pytest
from pydantic_ai.durable_exec.conformance import DurableEngineSuite, EngineRun

from elasticcode._durable._replay import VERSION, Execution, Program
from elasticcode._testing._failures import failure_of
from elasticcode._testing._payloads import encode, store
from elasticcode.call import _local, _local_checkpoints
from elasticcode.pydantic_ai import Durability


def as_call(id):
    context = contextvars.Context()
    context.run(_local.set, {"FLOW_CALL": id, "FLOW_TRACKING": "run", "FLOW_SOCKET": "main", "FLOW_ATTEMPT": "1"})
    context.run(_local_checkpoints.set, SimpleNamespace(emit=json.dumps))
    return context


async def outcome_of(number, closure):
    closure.restore()
    try:
        return {"request": number, "state": "FINISHED", "value": json.loads(encode(await closure.function(), "result"))}
    except Exception as error:
        return {"request": number, "state": "FAILED", "error": failure_of(error)}


class Engine:
    name = "Flow"
    durability = Durability

    def __init__(self):
        self.records = {}

    async def run(self, agent, prompt):
        async def main():
            return (await agent.run(prompt)).output

        return await self.resume(Program(main, __file__, lambda: ([], {}, None), encode, store, contextlib.nullcontext), [])

    async def recover(self, run, *, after=None):
        program, journal = self.records[run.id]
        return await self.resume(program, journal if after is None else journal[: after + 1])

    async def resume(self, program, recorded):
        """Replays the recorded turns, and continues. Every turn after the first receives the outcome of one step."""
        execution, journal, running = Execution(program, "0" * 32, VERSION, salt="0" * 32), json.loads(json.dumps(recorded)), {}
        for turn in json.loads(json.dumps(recorded)):
            await asyncio.to_thread(as_call("main").run, execution.replay, turn, may_end=True)
        while not execution._ended():
            turn = {"number": len(journal) + 1, "time": journal[-1]["time"] + 1 if journal else 1, "inputs": []}
            for number in execution._open.keys() - running.keys():
                running[number] = asyncio.create_task(outcome_of(number, execution.closure(number)), context=as_call(f"step {number}"))
            if journal:
                deadline = journal[-1]["deadline"]
                done, _ = await asyncio.wait(running.values(), timeout=(deadline - turn["time"]) / 1e6 if deadline else None, return_when=asyncio.FIRST_COMPLETED)
                if done:
                    turn["inputs"].append(running.pop(min(task.result()["request"] for task in done)).result())
                else:
                    turn["time"] = deadline
            stored = json.loads(json.dumps(turn))
            changes = json.loads((await asyncio.to_thread(as_call("main").run, execution.run, turn)).changes)
            journal.append({**stored, "requests": changes.get("requests", []), "deadline": changes.get("deadline", 0)})
        names = {request["number"]: request["target"] for turn in journal for request in turn["requests"]}
        outcomes = [received for turn in journal for received in turn["inputs"]]
        units, failed = ([names[each["request"]] for each in outcomes if each["state"] == state] for state in ("FINISHED", "FAILED"))
        self.records[id := str(len(self.records))] = program, journal
        return EngineRun(id, execution._error or execution._value, units, failed=failed)


class TestFlow(DurableEngineSuite):
    @pytest.fixture
    def engine(self):
        return Engine()
