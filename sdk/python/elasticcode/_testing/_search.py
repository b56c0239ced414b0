"""Searches for faults that make a test fail, and reduces them to those that are needed."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Callable, NamedTuple

from . import _reloads
from ._faults import END, Entry, Fault, Offer, Plan, Point

Run = Callable[[Plan], str]  # runs the test with a plan, and returns its failure, or "" if it passes

RUNS = 200
_FAULTS_PER_RUN = (1, 2, 4, 8)  # on average
_REORDER_RATES = (0.0, 0.2, 0.5)
_MAX_RATE = 0.3
_MAX_LINES = 20  # of a log that is printed in full
_CONTEXT = 2  # lines around each fault of a longer log
_VERBS = {"error": "got ConnectionError", "timeout": "timed out", "cancel": "was cancelled", "deadline": "reached its deadline", "reorder": "was delayed"}


class Verdict(NamedTuple):
    """The result of a search. If `problem` is set, the test is unsuitable as a crash test."""

    failure: str = ""  # the test's own, under the faults
    seed: int = 0  # 0 is the run without faults
    faults: Mapping[Point, Fault] = {}
    problem: str = ""


def search(run: Run, kinds: Collection[str], seeds: Collection[int], name: str = "the test") -> Verdict:
    """Runs a test without faults, and then with each seed until it fails."""
    baseline = Plan(kinds)
    if failure := run(baseline):
        return Verdict(failure)
    if baseline.open_blocks:
        return Verdict(problem="testing.local outlives this crash test; enter it in the test, or in a fixture with function scope")
    if not baseline.offers:
        return Verdict(problem="this crash test has no place for a fault, because it runs no call inside `with testing.local(…):`")
    planner = Planner(kinds, baseline.offers)
    for seed in seeds:
        plan = planner.plan(seed)
        if failure := run(plan):
            if not run(Plan(kinds, seed, plan.injected)):
                return Verdict(problem=f"{nondeterministic(seed, failure)}\n{describe(plan)}")
            return _move_into_bodies(run, kinds, _shrink(run, kinds, Verdict(failure, seed, plan.injected)), [*baseline.offers, *plan.offers])
    if baseline.reuses_instances and seeds:
        _reloads.check(run, kinds, name)
    return Verdict()


def nondeterministic(seed: int, failure: str) -> str:
    how = f"with --flow-seed {seed}" if seed else "without faults"
    return f"the test is nondeterministic: it failed {how}, but passed when that run was repeated\n{failure}"


class Planner:
    """Derives plans from the run without faults. Odd seeds try its faults one by one. Other seeds combine faults at random."""

    def __init__(self, kinds: Collection[str], offers: Sequence[Offer]) -> None:
        self._kinds = kinds
        seen: Counter[tuple[str, str, Fault]] = Counter()
        ranked = []
        for offer in offers:
            site = offer.socket, offer.point.position, offer.fault
            seen[site] += 1
            ranked.append((seen[site], offer))
        self._singles = [offer for _, offer in sorted(ranked, key=lambda pair: pair[0])]  # all lines of code before any repeats
        self._size = max(1, sum(offer.fault.kind != "reorder" for offer in offers))

    def plan(self, seed: int) -> Plan:
        index, is_odd = divmod(seed, 2)
        if is_odd and index < len(self._singles):
            return Plan(self._kinds, seed, {self._singles[index].point: self._singles[index].fault})
        rate = min(_FAULTS_PER_RUN[index % len(_FAULTS_PER_RUN)] / self._size, _MAX_RATE)
        return Plan(self._kinds, seed, rate=rate, reorder_rate=_REORDER_RATES[index % len(_REORDER_RATES)])


def _shrink(run: Run, kinds: Collection[str], found: Verdict) -> Verdict:
    """Removes ever smaller groups of faults, until the test needs each one that is left."""
    size = max(1, len(found.faults) // 2)
    while size:
        points = list(found.faults)
        for start in range(0, len(points), size):
            plan = Plan(kinds, found.seed, _without(found.faults, set(points[start : start + size])))
            if failure := run(plan):
                found = Verdict(failure, found.seed, plan.injected)
                break
        else:
            size //= 2
    return found


def _move_into_bodies(run: Run, kinds: Collection[str], found: Verdict, offers: Sequence[Offer]) -> Verdict:
    """Moves each fault at the end of an attempt to the function's last call, if possible. The report then has a line."""
    for end, fault in [(point, fault) for point, fault in found.faults.items() if point.position == END]:
        points = [offer.point for offer in offers if (offer.point.call, offer.fault) == (end.call, fault)]
        last = next((point for point, following in zip(points, points[1:]) if following == end), None)
        if last is not None and last not in found.faults:
            plan = Plan(kinds, found.seed, {**_without(found.faults, [end]), last: fault})
            if (failure := run(plan)) and len(plan.injected) == len(found.faults):
                found = _shrink(run, kinds, Verdict(failure, found.seed, plan.injected))
    return found


def _without(faults: Mapping[Point, Fault], removed: Collection[Point]) -> dict[Point, Fault]:
    """Removes faults. A later attempt's fault at the same point takes the place of a removed one."""
    kept: dict[Point, Fault] = {}
    for point, fault in faults.items():
        if point not in removed:
            kept[point._replace(repeat=sum(point._replace(repeat=n) not in removed for n in range(point.repeat)))] = fault
    return kept


def describe(plan: Plan) -> str:
    """Returns a summary of the faults of a run, and its log."""
    crashes = Counter(entry.name for entry in plan.log if entry.kind == "crash")
    runs = {name: "ran twice" if count == 1 else f"ran {count + 1} times" for name, count in crashes.items()}
    phrases = [f"{entry.subject} {_VERBS.get(entry.kind) or runs[entry.name]}" for entry in plan.log if entry.kind]
    summary = ", ".join(dict.fromkeys(phrases)) or "no fault is needed, only this seed's IDs and random numbers"
    return "\n".join([f"{summary}; repeat with --flow-seed {plan.seed}", *_lines(plan.log)])


def _lines(log: Sequence[Entry]) -> Iterable[str]:
    shown = [i for i in range(len(log)) if len(log) <= _MAX_LINES or any(entry.kind for entry in log[max(0, i - _CONTEXT) : i + _CONTEXT + 1])]
    width = max((len(log[i].call) for i in shown), default=0)
    for previous, i in zip([-1, *shown], [*shown, len(log)]):
        if i > previous + 1:
            yield f"  … {i - previous - 1} more"
        if i < len(log):
            yield f"  {log[i].call:{width}}  {log[i].event} {log[i].position}".rstrip()
