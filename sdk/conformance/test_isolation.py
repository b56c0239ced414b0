"""Checks that calls in one process observe the same as calls that each have a process. See README.md."""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import random
import re
import unittest
import uuid
from collections.abc import Iterator
from typing import Any, NamedTuple

from sharing import MARKER, App, Barrier, anonymize, compare, deployed, differences

# isort: split
from driver import HERE, WAIT, until

from elasticcode import NotFound, Result, Socket, run_tags
from elasticcode._transport import _client

HOOKS = ("none", "sync", "async")
STYLES = ("sync", "async")
KINDS = ("task", "step", "method", "readonly")
ENDINGS = ("return", "error", "deletion", "time limit", "cancellation", "deployment", "shutdown")
CARRIERS = ("nothing", "hook", "pool", "semaphore", "queue", "loader", "timer", "emitter")
ACCESSES = ("ambient", "captured", "bound")

SEED = 41907
CROWD = 5000  # calls with their own tags in one process
DIRECT = "nothing.ambient"
LIMIT = 0.3  # seconds; no result depends on how far a call gets in this time
AMBIENT_ONLY = ("print", "logger", "submit", "submitted", "inherited")  # a captured context has no member for these

Facts = dict[str, dict[str, Any]]  # by probe, and then by what was observed


class Case(NamedTuple):
    language: str
    hook: str
    style: str
    kind: str
    ending: str

    def __str__(self) -> str:
        return f"{self.style} {self.kind} with hook {self.hook} and {self.ending}"

    @property
    def is_actor(self) -> bool:
        return self.kind in ("method", "readonly")

    @property
    def blocks(self) -> bool:
        """Whether the function blocks its process. It then uses no barrier, and its neighbours are asynchronous."""
        return (self.language, self.style) == ("nodejs", "sync")

    def applies(self) -> bool:
        if self.hook != "sync" and self.ending not in ("return", "cancellation"):
            return False  # to a hook, the other endings look like these two
        return (self.ending != "deletion" or self.kind == "method") and (self.language != "go" or "async" not in (self.hook, self.style))

    def probes(self) -> list[str]:
        carriers = [each for each in CARRIERS[: 2 if self.blocks else None] if each != "hook" or self.hook != "none"]
        return [f"{carrier}.{access}" for carrier in carriers for access in self.accesses() if access != "ambient" or not self.loses_context(carrier)]

    def for_call(self, n: int) -> Case:
        return self._replace(style="async") if self.blocks and n % 2 == 0 else self

    def share(self, n: int) -> list[str]:
        """Returns the probes of a shared call. It uses each carrier once, and its peers use the other accesses."""
        groups = [list(group) for _, group in itertools.groupby(self.probes(), lambda probe: probe.split(".")[0])]
        return [group[(n // 2 + i) % len(group)] for i, group in enumerate(groups)]

    def accesses(self) -> list[str]:
        return [each for each in ACCESSES if each == "ambient" or (self.language != "go" and re.search(os.environ.get("ACCESSES", ""), each))]

    def loses_context(self, carrier: str) -> bool:
        """Reports whether the manual's table "Shared calls" says that a callback must be bound."""
        if self.changes_thread(carrier):
            return (carrier, self.kind) != ("pool", "task")
        return self.language != "go" and carrier in ("queue", "loader", "emitter")

    def changes_thread(self, carrier: str) -> bool:
        return self.language == "python" and (carrier == "pool" or (self.style == "sync" and carrier in ("queue", "loader", "timer")))


def cases_of(language: str) -> list[Case]:
    cases = [case for case in itertools.starmap(Case, itertools.product([language], HOOKS, STYLES, KINDS, ENDINGS)) if case.applies()]
    if pattern := os.environ.get("CASES"):
        return [case for case in cases if re.search(pattern, str(case))]
    return sample(cases) if os.environ.get("SHORT") else cases


def sample(cases: list[Case]) -> list[Case]:
    """Returns a few cases that have every quick ending, and every kind and hook in each style."""

    def traits(case: Case) -> set[object]:
        return {case.ending, (case.style, case.kind), (case.style, case.hook)}

    cases = [case for case in cases if case.ending not in ("deployment", "shutdown")]  # the stage libraries has both
    shuffled, chosen = random.Random(SEED).sample(cases, len(cases)), []
    missing = {trait for case in cases for trait in traits(case)}
    while missing:
        chosen.append(max(shuffled, key=lambda case: (len(traits(case) & missing), case.ending == "return")))
        missing -= traits(chosen[-1])
    return sorted(chosen, key=cases.index)


def ask(method: str, **request: Any) -> dict[str, Any]:
    return _client.current().ask(method, request, patience=WAIT)


def tenant_of(call: dict[str, Any]) -> str:
    return dict(tag.split("=") for tag in call.get("runTags", ())).get("tenant", "nobody")


class Run:
    """One run of a case. The early calls probe first, and get the case's ending. Then the late calls probe, and return."""

    def __init__(self, app: App, case: Case, barrier: Barrier) -> None:
        self.app, self.case, self.barrier, self.markers = app, case, barrier, app.markers()
        self.early, self.late = self.markers[::2], self.markers[1::2]
        self.waiting = [] if case.blocks else self.late
        self.ids: dict[str, str] = {}  # by marker
        self.names: dict[str, str] = {}  # of IDs
        self.seen: dict[str, Facts] = {}

    def calls(self, markers: list[str]) -> dict[str, Result[Any]]:
        return {marker: Result(self.ids[marker]) for marker in markers}

    def send(self, markers: list[str]) -> None:
        for marker in markers:
            n, is_early = self.markers.index(marker), marker in self.early
            case = self.case.for_call(n)
            probes, ending = case.share(n) if self.app.shared else case.probes(), case.ending if is_early else "return"
            request = {
                "case": self.markers[0],
                "marker": marker,
                "port": self.barrier.port,
                "peers": len(self.early),  # the number of calls that probe together
                "probes": probes,
                # Only this probe sets the progress, an artifact and a reminder, because later ones would replace them.
                "once": probes[(n + ENDINGS.index(case.ending)) % len(probes)],
                "writes": case.kind != "readonly",
                # An early call leaves callbacks behind, and its neighbour runs them after it has ended.
                "leaves": [f"late.{access}" for access in case.accesses() if access != "ambient" or case.language == "go"],
                "inherits": self.markers[n - 1] if self.app.shared and not is_early and not self.overlaps() else "",
                "ending": ending,
                "limit": LIMIT if ending == "time limit" else None,
            }
            trace = uuid.uuid4().hex
            self.names[trace] = f"{marker} trace"
            self.ids[marker] = ask(
                "Tasks/Submit",
                id=marker,
                socket=f"probes.{'Owner.' * case.is_actor}{case.style}_{case.kind}",
                data=json.dumps([marker] * case.is_actor + [request]),
                runTags=[f"tenant={marker}"],
                traceparent=f"00-{trace}-{trace[:16]}-01",
                policy=None if case.kind == "step" else {"retries": 0, "timelimit": int(1000 * LIMIT) if ending == "time limit" else 0},
            )["id"]

    def overlaps(self) -> bool:
        """Reports whether the late calls run while the early ones still wait."""
        return self.case.blocks and self.case.ending == "return"

    def probe(self, markers: list[str]) -> None:
        self.barrier.release(*markers)
        for message in self.barrier.wait(self.calls(markers)):
            assert any("." in probe for probe in message["seen"]), f"{message['marker']} has started again, so its process has probably crashed"
            self.seen[message["marker"]] = message["seen"]

    def finish(self, markers: list[str]) -> None:
        for call in self.calls(markers).values():
            call.exception(WAIT)

    def start_early(self) -> None:
        self.app.meet(self.barrier, self.calls(self.early + self.waiting))
        self.probe(self.early)

    def end_early(self) -> None:
        if self.case.ending == "cancellation":
            for call in self.calls(self.early).values():
                call.cancel()
            self.finish(self.early)
            self.barrier.wait_closed(*self.early)
        elif self.case.ending == "deployment":
            self.deployment = self.app.start_deployment()
        elif self.case.ending == "shutdown":
            self.app.stop()
            self.barrier.release(*self.markers)
            self.app.start()
            self.start_early()
        elif self.overlaps():
            self.run_late()
        self.barrier.release(*self.early)

    def run_late(self) -> None:
        if self.case.blocks:
            self.send(self.late)
            self.seen.update((marker, call.get(WAIT)) for marker, call in self.calls(self.late).items())
        else:
            self.probe(self.late)
            self.barrier.release(*self.late)
            self.finish(self.late)

    def run(self) -> list[Facts]:
        for call in [Socket("probes.Owner.create").enqueue(marker, marker) for marker in self.markers if self.case.is_actor]:
            call.get(WAIT)
        self.send(self.waiting)
        self.barrier.wait(self.calls(self.waiting))
        self.send(self.early)
        if self.case.ending != "time limit":
            self.start_early()
            self.end_early()
        self.finish(self.early)
        if not self.overlaps():
            self.run_late()
        if self.case.ending == "deployment":
            self.deployment.result(WAIT)
        until(lambda: not ask("Tasks/ListCalls", socket="probes.echo", unfinished=True).get("calls"))
        facts = {marker: self.collect(marker) for marker in self.markers}
        return [anonymize(facts[marker], marker, self.names) for marker in self.markers]

    def collect(self, marker: str) -> Facts:
        """Returns what a call has seen, and what the node has stored for it."""
        root = ask("Tasks/GetCall", id=self.ids[marker], progress=True)
        run = ask("Tasks/ListCalls", tracking=root["tracking"], results=True, rows=100)["calls"]
        call = next((ask("Tasks/GetCall", id=each["id"], progress=True) for each in run if each.get("stepName")), root)
        self.names.update({root["tracking"]: f"{marker} run", call["id"]: f"{marker} step", root["id"]: f"{marker} call"})
        facts: Facts = json.loads(re.sub(r"-[0-9a-f]{16}-01", "-span", json.dumps(self.seen.get(marker, {}))))
        stored = facts["stored"] = {"state": root["state"], "error": root.get("error", {}).get("type")}
        stored["progress"], stored["artifacts"] = call.get("progress", {}).get("message"), list(json.loads(call.get("artifacts", "{}")))
        log = "".join(each.get("text", "") for each in ask("Tasks/Logs", id=call["id"]).get("logs", ()))
        effects = re.findall(rf"(print|logger)=({MARKER.pattern}:\w+\.\w+)", log)
        if root["state"] == "cancelled":  # it completes before its attempt has reported these, so only foreign data counts
            effects = [each for each in effects if not each[1].startswith(marker)]
            stored["artifacts"] = [name for name in stored["artifacts"] if name != marker]
            stored["progress"] = stored["progress"] or marker
        effects += [("submitted", json.loads(each["result"])) for each in run if each.get("name") == "probes.echo"]
        effects += [("inherited", f"{tenant_of(each)}:{json.loads(each['result']).split(':')[1]}") for each in run if each.get("name") == "probes.echo"]
        # The tags of a cancelled attempt may not have arrived yet.
        stored["tags"] = [tag for tag in root["tags"] if root["state"] != "cancelled" or tag != f"visitor={marker}"]
        if self.case.is_actor:
            effects += self.actor_effects(marker, stored)
        elif root.get("items"):
            effects += [("items", json.loads(item)) for item in ask("Generators/Items", id=root["id"])["items"]]
        # An attempt that the shutdown has interrupted may or may not have stored its effects.
        for what, label in sorted(set(effects) if self.case.ending == "shutdown" else effects):
            owner, probe = label.split(":")
            # A task has no transaction, so its leftovers may still send calls.
            if not (probe.startswith("late") and owner == marker and what in ("submitted", "inherited") and not self.case.is_actor):
                facts.setdefault(probe, {}).setdefault(what, []).append(owner)
        for seen in facts.values():
            if seen.get("attempt") == call.get("attempts", 0):  # a busy process returns calls to the queue, which raises the number
                seen["attempt"] = "last"
        return facts

    def actor_effects(self, marker: str, stored: dict[str, Any]) -> Iterator[tuple[str, str]]:
        actor = {"class": "probes.Owner", "actorId": marker}
        with contextlib.suppress(NotFound):
            stored["reminders"] = [each["method"] for each in ask("Actors/Get", **actor).get("reminders", ())]
            for entry in ask("Actors/ReadMap", **actor, range={"map": "notes", "limit": 1000}).get("entries", ()):
                if entry["key"] == '"owner"':
                    stored["owner"] = json.loads(entry["value"])
                else:
                    yield "entries", json.loads(entry["value"])
            for each in ask("Actors/Watch", **actor, offset="0", timeout=1).get("notifications", ()):
                yield "notifications", json.loads(each["value"])


def observe(app: App, cases: list[Case]) -> Iterator[list[Facts] | Exception]:
    for case in cases:
        if (hook := app.folder / "hook.txt").read_text() != case.hook:
            hook.write_text(case.hook)
            app.deploy()
        with contextlib.closing(Barrier()) as barrier:
            run = Run(app, case, barrier)
            try:
                yield run.run()
            except Exception as error:
                for call in run.calls(list(run.ids)).values():
                    call.cancel(force=True)
                yield error


def check_oracle(case: Case, early: Facts, late: Facts) -> Iterator[str]:
    """Finds faults that both deployments have. Every probe must agree with the direct one, which must have effects."""
    expected = ["logger", *{"method": ["entries", "notifications"], "readonly": []}.get(case.kind, ["items"])]
    if case.kind == "method" or not (case.is_actor or case.blocks):
        expected += ["submitted", "inherited"]
    for what in expected:
        yield from compare(set(late[DIRECT].get(what, ())), {"own"}, f"oracle/{DIRECT}/{what}")
    for probe in case.probes():
        want = {what: value for what, value in late[DIRECT].items() if not (probe.endswith("captured") and what in AMBIENT_ONLY)}
        if case.is_actor and probe.endswith("captured") and case.changes_thread(probe.split(".")[0]):
            want.pop("entries", None)  # a map refuses an unbound thread
            want.update({what: "failed: Refused" for what in ("read", "write") if what in want})
        yield from compare(late[probe], want, f"oracle/{probe}")
    yield from compare(late["function"]["hooked"], case.hook != "none", "oracle/hooked")
    yield from compare(late["stored"]["progress"], "own", "oracle/progress")
    yield from compare(late["stored"]["tags"], ["tenant=own", "visitor=own"], "oracle/tags")
    state = {"error": "failed", "time limit": "failed", "cancellation": "cancelled"}.get(case.ending, "finished")
    yield from compare([early["stored"]["state"], late["stored"]["state"]], [state, "finished"], "oracle/states")


def check_shared(case: Case, shared: list[Facts], oracle: list[Facts]) -> list[str]:
    wanted = []
    for n in range(len(shared)):
        others = set(case.for_call(n).probes()) - set(case.for_call(n).share(n))
        wanted.append({probe: seen for probe, seen in oracle[n % 2].items() if probe not in others})
    return differences(shared, wanted)


class Isolation(unittest.TestCase):
    def check(self, language: str) -> None:
        cases, runs = cases_of(language), []
        self.assertTrue(cases, "CASES matches no case")
        for is_shared in (False, True):
            with deployed(HERE / "isolation" / language, is_shared, "--name=probes") as app:
                runs.append(list(observe(app, cases)))
                if is_shared:
                    with self.subTest("crowd"):
                        self.check_crowd()
        for case, oracle, shared in zip(cases, *runs):
            with self.subTest(str(case)):
                if isinstance(oracle, Exception):
                    raise AssertionError("the case fails without concurrency") from oracle
                if isinstance(shared, Exception):
                    raise shared
                if faults := [*check_oracle(case, *oracle), *check_shared(case, shared, oracle)]:
                    self.fail("\n".join(["", *faults]))

    def check_crowd(self) -> None:
        """Each call sets a tag, lets others run, and returns its tags. Every tenth call has no run tag."""
        sent, calls = [{"tenant": str(n)} if n % 10 else {} for n in range(CROWD)], []
        for n, tags in enumerate(sent):
            with run_tags(**tags):
                calls.append(Socket("probes.crowd").submit(str(n)))
        results = [call.get(WAIT) for call in calls]
        self.assertEqual(len({result["pid"] for result in results}), 1, "the number of processes")
        pages = (ask("Tasks/ListCalls", socket="probes.crowd", rows=1000, page=page + 1) for page in range(CROWD // 1000))
        stored = {call["id"]: dict(tag.split("=") for tag in call["tags"]) for page in pages for call in page["calls"]}
        for n, call in enumerate(calls):
            self.assertEqual([results[n]["tags"], stored[call.id]], 2 * [{**sent[n], "visitor": str(n)}])

    def test_python(self) -> None:
        self.check("python")

    def test_nodejs(self) -> None:
        self.check("nodejs")

    def test_go(self) -> None:
        self.check("go")


if __name__ == "__main__":
    unittest.main()
