"""Runs durable functions in testing.local, which replays them after every turn."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator
from typing import Any
from unittest import mock

from elasticcode import Socket, durable, testing
from elasticcode._durable._replay import Ending, Execution
from elasticcode._testing import _faults, _turns


class Journaled(Execution):
    journal: tuple[str, ...] = ()

    def run(self, turn: Any) -> Ending:
        record = json.loads(json.dumps(turn))
        ending = super().run(turn)
        self.journal += (json.dumps({**json.loads(ending.changes), **record}),)
        return ending

    def restarted(self) -> Journaled:
        self.discard()
        fresh = Journaled(self.program, self.seed, self.version, salt=self.salt)
        fresh.journal = self.journal
        for turn in self.journal:
            fresh.replay(json.loads(turn))
        return fresh


@contextlib.contextmanager
def restarts() -> Iterator[None]:
    """Continues a call from its journal after every turn. testing.local would only check a replay, and discard it."""
    run_turn = _turns.run_turn

    def run_and_restart(scheduler: Any, call: Any) -> None:
        run_turn(scheduler, call)
        if call.execution is not None:
            call.execution = scheduler.unlocked(call, call.execution.restarted)

    with mock.patch.multiple(_turns, CheckedExecution=Journaled, run_turn=run_and_restart):
        yield


@contextlib.contextmanager
def started(function):
    # Only a crash test applies retry policies. This plan has no faults.
    with mock.patch.object(_faults, "current", _faults.Plan(())), testing.local({"main": durable(function)}):
        yield Socket("main").submit()


def result_of(function):
    with started(function) as call:
        return call.get()


def messages(call):
    """Returns the messages of a completed call, each as its role and its parts."""
    return [(item["role"], *item["parts"]) for item in call.items() if item["type"] == "ai.message"]


def text(content):
    return {"type": "text", "text": content}


def tool_call(id, name, arguments):
    return {"type": "tool_call", "id": id, "name": name, "arguments": arguments}


def tool_result(id, name, content, error=False):
    return {"type": "tool_result", "id": id, "name": name, "text": content, "error": error}
