"""The conformance matrix checks that every way to send a call gives the same guarantees. `make conformance` runs it.

To run part of it, name a test, as in `Matrix.test_order`. To select rows or targets, set CELLS to a regular expression
that matches `SPELLING | TARGET`.
"""

from __future__ import annotations

import contextlib
import os
import re
import sys
import unittest
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parents[1]), str(HERE.parent), str(HERE / "project")]

import guarantees  # noqa: E402
import network  # noqa: E402
import page  # noqa: E402
import sharded  # noqa: E402
import table  # noqa: E402
from adapters import ADAPTERS  # noqa: E402
from table import SPELLINGS, TARGETS, Spelling  # noqa: E402

from elasticcode import FlowError  # noqa: E402

_STEPS = ("step", "element", "child step")  # the adapters that send the steps of a workflow


def _title(guarantee: str, spelling: Spelling, target: str) -> str:
    return f"{guarantee} | {spelling.name} | {target}"


def _why_unsharded(guarantee: str, spelling: Spelling, target: str) -> sharded.Reason | None:
    """Returns why a cell is exempt from the condition Sharded, if it is."""
    if guarantee == "batching" and target == "actor" and spelling.adapter in _STEPS:  # a workflow relays each of its methods
        return sharded.Reason.COUNTS_PER_SHARD
    return None


class Run:
    """The progress and outcome of one cell."""

    def __init__(self, shared: network.Network, guarantee: str, spelling: Spelling, target: str) -> None:
        # Each spelling and each target meets both partitions.
        alternating = ("near", "far")[(SPELLINGS.index(spelling) + list(TARGETS).index(target)) % 2]
        processor = {"code": "far", "batching": "idle"}.get(guarantee, alternating)
        self._case = guarantees.Case(shared, spelling, shared.adapters[spelling.adapter], target, processor)
        self.cell, self.expected = (spelling, target), table.expected(guarantee, spelling, target)
        self.socket = self._case.socket(TARGETS[target])
        self._stages = self._check(guarantee)
        self.failure = ""
        self._shards: set[int] = set()  # the numbers that its processor has had under the condition Raised

    def was_raised(self) -> bool:
        return len(self._shards) > 1

    def __str__(self) -> str:
        return f"{self._case.spelling.name} | {self._case.target}"

    def _check(self, guarantee: str) -> Iterator[None]:
        try:
            yield from getattr(guarantees, guarantee)(self._case) or ()
        except Exception as error:
            if guarantees.error_name(error) != self.expected.error:
                self.failure = f"{type(error).__name__}: {error}"
        else:
            self.failure = self.expected.error and f"the check did not raise {self.expected.error}"
        for result in self._case.started if self.failure or guarantee == "access" else ():
            with contextlib.suppress(FlowError):
                result.cancel(force=True)

    def advance(self) -> None:
        self._note_shards()
        next(self._stages, None)
        self._note_shards()

    def _note_shards(self) -> None:
        if self._case.spelling.adapter != "local":
            self._shards.add(sharded.number(self._case.network.processors[self._case.processor]))


class Matrix(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        cls.network = network.Network(stack)
        pattern = re.compile(os.environ.get("CELLS", ""))
        cls.cells = [(spelling, target) for spelling in SPELLINGS for target in TARGETS if pattern.search(f"{spelling.name} | {target}")]
        for name in sorted({spelling.adapter for spelling, _ in cls.cells}):
            try:
                cls.network.adapters[name] = ADAPTERS[name](cls.network)
            except unittest.SkipTest as skip:
                print(f"conformance: the rows of {name} are SKIPPED, because {skip}", file=sys.stderr)

    def run_cells(self, guarantee: str, cells: list[tuple[Spelling, str]]) -> list[Run]:
        runs = [Run(self.network, guarantee, *cell) for cell in cells]
        local = [run for run in runs if run.cell[0].adapter == "local"]
        stages = guarantees.STAGES.get(guarantee, lambda _: [None])
        with ThreadPoolExecutor(1 if guarantee == "batching" else network.THREADS) as threads:  # cells share the count of log entries
            for _ in stages(self.network):
                list(threads.map(Run.advance, [run for run in runs if run not in local]))
        for run in local:
            with self.network.adapters["local"].replace_network():
                run.advance()
        return runs

    def check(self, guarantee: str) -> None:
        cells = [(spelling, target) for spelling, target in self.cells if spelling.adapter in self.network.adapters and not table.expected(guarantee, spelling, target).reason]
        cells = [cell for cell in cells if not sharded.exempts(_title(guarantee, *cell), _why_unsharded(guarantee, *cell))]
        runs = self.run_cells(guarantee, cells)
        spread = sharded.spread_sockets(*self.network.processors.values())
        for run in runs:
            sharded.count(_title(guarantee, *run.cell), spread=run.socket in spread and run.cell[0].adapter != "local", raised=run.was_raised())
        report = [f"{run}: {run.failure}" for run in runs if run.failure]
        if report:
            self.fail("\n".join([f"{len(report)} of {len(runs)} cells differ from table.py", *report]))

    def test_once(self) -> None:
        self.check("once")

    def test_order(self) -> None:
        self.check("order")

    def test_limits(self) -> None:
        self.check("limits")

    def test_access(self) -> None:
        self.check("access")

    def test_code(self) -> None:
        self.check("code")

    def test_cancellation(self) -> None:
        self.check("cancellation")

    def test_deadlock(self) -> None:
        self.check("deadlock")

    def test_failure(self) -> None:
        self.check("failure")

    def test_tags(self) -> None:
        self.check("tags")

    def test_with_batching(self) -> None:  # Its name puts it last, because it leaves many calls behind.
        self.check("batching")


class Reference(unittest.TestCase):
    def test_the_page_is_current(self) -> None:
        self.assertEqual(page.PAGE.read_text("utf-8"), page.render(), "run make generate")


if __name__ == "__main__":
    unittest.main()
