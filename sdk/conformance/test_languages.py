"""Runs every case in every language. See README.md."""

from __future__ import annotations

import contextlib
import itertools
import os
import re
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "python/tests"))

import sharded  # noqa: E402
from deployment import BIN, start_node  # noqa: E402
from driver import HERE, LANGUAGES, Project, Run  # noqa: E402
from library import Embedded, External, Flowtest, Program, build  # noqa: E402
from local import LocalProject  # noqa: E402

from elasticcode import testing  # noqa: E402

CASES: dict[str, Any] = {f"{file.stem}: {name}": case for file in sorted(HERE.glob("cases/*.yaml")) for name, case in yaml.safe_load(file.read_text("utf-8")).items()}
LOCAL_REFUSALS: dict[str, dict[str, Any]] = yaml.safe_load((HERE / "local_refusals.yaml").read_text("utf-8"))


def is_exempt(title: str, case: dict[str, Any]) -> bool:
    reason = case.get("unsharded", case.get("unraised") if sharded.RAISES else None)
    return sharded.exempts(title, sharded.Reason[reason] if reason else None)


def run_case(title: str, case: dict[str, Any], project: Project, other: str) -> None:
    run, shards = Run(project, other), sharded.number(project.processor())
    try:
        run.run(case["do"])
    finally:
        raised = sharded.number(project.processor()) > shards
        sharded.count(title, spread=bool(run.sockets & sharded.spread_sockets(project.processor())), raised=raised)


class Cached(unittest.TestCase):
    languages = list(LANGUAGES)
    replays = False
    concurrent = False
    declared = False
    options: tuple[str, ...] = ()

    def test_cases(self) -> None:
        os.environ["FLOW_BIN"] = str(BIN)
        with contextlib.ExitStack() as stack:
            deployed = self.run_cases(start_node(stack, "--test-clock", f"--cpus={2 * len(LANGUAGES)}"))
        self.assertTrue(deployed, "CASES matches no case")

    def run_cases(self, node: testing.Node) -> int:
        """Returns the number of projects that the cases needed."""
        projects: dict[str, Project] = {}
        for (name, case), language, other in itertools.product(CASES.items(), self.languages, self.languages):
            title = f"{name} in {language}" + (f" and {other}" if case.get("pairs") else "")
            if (other != language and not case.get("pairs")) or not re.search(os.environ.get("CASES", ""), title):
                continue
            if case.get("concurrent") and not self.concurrent or case.get("once") and type(self) is not Cached:
                continue
            if is_exempt(title, case):
                continue
            # A later deployment would use up the raises between two cases.
            for needed in sorted(set(self.languages if sharded.RAISES else (language, other)) - projects.keys()):
                projects[needed] = Project(node, needed, self.replays, self.concurrent, self.options, self.declared)
            has_gap = {language, other} & case.get("gaps", {}).keys()
            with self.subTest(title), self.assertRaises(AssertionError, msg="a declared gap passes") if has_gap else contextlib.nullcontext():
                run_case(title, case, projects[language], other)
        return len(projects)


class Replayed(Cached):
    replays = True


class Shared(Cached):
    languages = [name for name, language in LANGUAGES.items() if language.shares_workers]
    options = ("--call-cpus=0.01",)


class Concurrent(Cached):
    concurrent = True


class Declared(Replayed):
    languages = ["nodejs"]
    declared = True


class DeclaredConcurrent(Concurrent):
    languages = ["nodejs"]
    declared = True


class Library(unittest.TestCase):
    program: Path

    @classmethod
    def setUpClass(cls) -> None:
        os.environ["FLOW_BIN"] = str(BIN)
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.program = build(Path(folder.name))

    def run_cases(self, mode: type[Program]) -> None:
        cases = {f"{name} in go": case for name, case in CASES.items() if mode.supports(case) and re.search(os.environ.get("CASES", ""), f"{name} in go")}
        self.assertTrue(cases, "CASES matches no case")
        with contextlib.ExitStack() as stack:
            project = mode(stack, self.program)
            for title, case in cases.items():
                if is_exempt(title, case):
                    continue
                with self.subTest(title), self.assertRaises(AssertionError, msg="a declared gap passes") if "go" in case.get("gaps", {}) else contextlib.nullcontext():
                    run_case(title, case, project, "go")

    def test_embedded(self) -> None:
        self.run_cases(Embedded)

    def test_external(self) -> None:
        self.run_cases(External)

    def test_flowtest(self) -> None:
        self.run_cases(Flowtest)


class Local(unittest.TestCase):
    def run_cases(self, is_crash_test: bool) -> None:
        refusals = {**LOCAL_REFUSALS["always"], **LOCAL_REFUSALS["in crash tests" if is_crash_test else "in ordinary tests"]}
        self.assertFalse(refusals.keys() - CASES.keys(), "local_refusals.yaml lists cases that do not exist")
        cases = {name: case for name, case in CASES.items() if re.search(os.environ.get("CASES", ""), f"{name} in python")}
        self.assertTrue(cases, "CASES matches no case")
        with contextlib.ExitStack() as stack:
            project = LocalProject(stack, is_crash_test)
            for name, case in cases.items():
                with self.subTest(name):
                    self.assertEqual(project.refusal_of(case), refusals.get(name), "the case's refusal differs from local_refusals.yaml")

    def test_ordinary(self) -> None:
        self.run_cases(is_crash_test=False)

    def test_crash_test(self) -> None:
        self.run_cases(is_crash_test=True)


if __name__ == "__main__":
    unittest.main()
