"""The schedules of crash tests have the same effects and outcomes in testing.local and on a real node.

Each schedule first runs locally, which yields a script of cues, faults and turns. The test then forces that script on a
node: every attempt waits at each cue, until the test lets it continue, raise or exit.
"""

import contextlib
import itertools
import json
import os
import select
import socket
import sys
import time
import unittest
import uuid
from pathlib import Path
from unittest import mock

CUED = Path(__file__).resolve().parent / "cued"
sys.path[:0] = [str(CUED.parents[1]), str(CUED)]

import cued_saga  # noqa: E402
import cued_work  # noqa: E402
import cues  # noqa: E402
from deployment import Deployment  # noqa: E402

from elasticcode import Actor, Result, Socket, testing  # noqa: E402
from elasticcode._testing import _faults, _search, _turns  # noqa: E402
from elasticcode._testing._faults import ALWAYS, OPTIONAL, Entry, Plan  # noqa: E402

# The schedules take turns with these sets of faults. Few positions have a timer, so timeouts also get a set without crashes.
KINDS = [(*ALWAYS, *OPTIONAL), ("reorder", "timeout"), (*ALWAYS, "error"), (*ALWAYS, "cancel"), (*ALWAYS, "timeout")]
SEEDS = range(1, 1 + 7 * int(os.environ.get("FLOW_SCHEDULES", 50)), 7)  # spreads the single faults over the program
TURN = "turn"
NEVER = 3600  # seconds
PATIENCE = 120  # seconds; it only stops a test that hangs
# Seconds of a timer that must expire. If it expires before its cue, the schedule is repeated with the next value.
TIMERS = (0.5, 2, 8, 32)


def observation(effects, result, entries):
    """Returns what must be equal. A key becomes the index of its first use."""
    keys, error = [cue["key"] for cue in effects], result.exception()
    lines = [f"{cue['socket']} {cue['step']}: key {keys.index(cue['key'])}, {cue['retries']} retries, {cue['crashes']} crashes" for cue in effects]
    return [*lines, f"{result.state}: {error.type if error else result.get()}", f"{entries} entries"]


def run_locally(plan):
    """Adds the cues and turns to the plan's log, and returns the observation."""
    run_turn = _turns.run_turn
    with contextlib.ExitStack() as stack:
        stack.enter_context(mock.patch.object(cues, "send", lambda _, cue: plan.log.append(cue)))
        stack.enter_context(mock.patch.object(_turns, "run_turn", lambda *arguments: plan.log.append(TURN) or run_turn(*arguments)))
        stack.enter_context(_faults.following(plan))
        local = stack.enter_context(testing.local([cued_saga, cued_work]))
        result = Socket("cued_saga.order").submit(0, "local", NEVER, NEVER)
        result.exception()
        state = local.state(Actor("cued_work.Ledger", "local")) or {"entries": 0}
        return observation([event for event in plan.log if isinstance(event, dict)], result, state["entries"])


def schedules():
    """Yields the plan of each seed, after its local run, and that run's observation."""
    baselines = [Plan(kinds) for kinds in KINDS]
    for baseline in baselines:
        run_locally(baseline)
    for seed, baseline in zip(SEEDS, itertools.cycle(baselines)):
        plan = _search.Planner(baseline.kinds, baseline.offers).plan(seed)
        yield plan, run_locally(plan)


class Conductor:
    """Forces one script on a node."""

    def __init__(self, stack, node, script, seconds):
        self._stack, self._node, self._script, self._seconds = stack, node, script, seconds
        self._listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        self._waiting = []  # cues with their connections
        self._cue = self._connection = None  # at which the current attempt waits
        self._paused = stack.enter_context(contextlib.ExitStack())
        self._effects, self._ledger = [], uuid.uuid4().hex
        timed = {event.subject for event in script if isinstance(event, Entry) and event.kind == "timeout"}
        self._patience = 5 * seconds + 2 if timed and seconds < TIMERS[-1] else PATIENCE
        timers = [seconds if name in timed else NEVER for name in ("cued_saga.order", "cued_work.charge")]
        self._result = Socket("cued_saga.order").enqueue(self._listener.getsockname()[1], self._ledger, *timers)
        stack.callback(self._result.cancel, force=True)

    def run(self):
        for event in self._script:
            if event is TURN:
                self._paused.close()
            elif isinstance(event, dict):
                self._advance(event["socket"])
                self._effects.append(self._cue)
            elif event.kind != "reorder":  # the order of the cues has it
                self._follow(event)
        self._until("the end, or an attempt that the script lacks", lambda: self._result.done() or self._unexpected())
        entries = Actor("cued_work.Ledger", self._ledger).count.submit()
        self._until("the ledger", lambda: entries.done() or self._unexpected())
        assert not self._unexpected(), f"the script lacks {self._unexpected()}"
        return observation(self._effects, self._result, entries.get())

    def _follow(self, entry):
        if entry.position == _faults.START:
            self._advance(entry.call.partition("(")[0])
        if entry.kind in ("timeout", "cancel") and entry.position == _faults.STORE:
            self._node.flowcli("proc", "pause", "cued_saga")
            self._paused.callback(self._node.flowcli, "proc", "resume", "cued_saga")
            time.sleep(self._seconds if entry.kind == "timeout" else 0)
        if entry.kind == "cancel":
            self._result.cancel()
        elif entry.kind in ("crash", "error"):
            self._reply(b"x" if entry.kind == "crash" else b"l" if entry.position == _faults.END else b"e")
        elif entry.event in ("stopped", "exceeded its time limit"):
            self._until("the node to stop the attempt", lambda: select.select([self._connection], [], [], 0)[0])
            self._connection = None
        elif entry.event == "finished":
            self._reply(b"c")
            self._until("the result", Result(self._cue["id"]).done)
        if entry.kind == "error":
            call = Result(self._cue["id"])
            self._until("the error", lambda: call.done() or call._ask("Tasks/GetCall", {"id": call.id}).get("tries", 0) > self._cue["retries"])

    def _reply(self, reply):
        if self._connection is not None:
            self._connection.sendall(reply)
        self._connection = None

    def _advance(self, name):
        """Lets the current attempt continue, and waits for the next cue of a socket."""
        self._reply(b"c")
        self._cue, self._connection = found = self._until(f"a cue of {name}", lambda: next((pair for pair in self._waiting if pair[0]["socket"] == name), None))
        self._waiting.remove(found)

    def _unexpected(self):
        return [cue for cue, _ in self._waiting if not Result(cue["id"]).cancelled()]

    def _until(self, what, find):
        deadline = time.monotonic() + self._patience
        while not (found := find()):
            assert time.monotonic() < deadline, f"timed out waiting for {what}"
            if select.select([self._listener], [], [], 0.01)[0]:
                connection = self._stack.enter_context(self._listener.accept()[0])
                with connection.makefile("rb") as reader:
                    if line := reader.readline():
                        self._waiting.append((json.loads(line), connection))
        return found


class Fidelity(Deployment):
    maxDiff = None
    node_flags = ("--cpus=4",)  # enough to keep every idle worker

    def force(self, script, seconds):
        with contextlib.ExitStack() as stack:
            return Conductor(stack, self.node, script, seconds).run()

    def test_seeded_schedules_agree(self):
        self.node.spawn("cued_work", "-w", "4", "--call-cpus", "0.02", directory=CUED)
        self.node.spawn("cued_saga", "-w", "1", "--call-cpus", "0.02", directory=CUED)
        for plan, expected in schedules():
            with self.subTest(seed=plan.seed):
                for seconds in TIMERS[:-1] if any(fault.kind == "timeout" for fault in plan.injected.values()) else ():
                    with contextlib.suppress(AssertionError, OSError):
                        if self.force(plan.log, seconds) == expected:
                            break
                else:
                    self.assertEqual(self.force(plan.log, TIMERS[-1]), expected)

    def test_the_schedules_have_every_fault(self):
        events = {event.event for plan, _ in schedules() for event in plan.log if isinstance(event, Entry) and event.kind}
        timeouts = {"exceeded its time limit", "a timer of cued_saga.order expired"}
        self.assertEqual(events, {"crashed", "was delayed", "got ConnectionError", "cued_saga.order was cancelled", *timeouts})


if __name__ == "__main__":
    unittest.main()
