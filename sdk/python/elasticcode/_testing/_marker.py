"""Repeats a pytest test that has the marker flow_faults, and reports the result."""

from __future__ import annotations

import contextlib
from collections.abc import Generator, Iterator
from typing import Any

from . import _faults, _search
from ._faults import Plan
from ._search import Verdict


class CrashTest:
    def __init__(self, item: Any, marker: Any, pytest: Any) -> None:
        self._item, self._marker, self._pytest = item, marker, pytest
        self._kinds = (*_faults.ALWAYS, *marker.args)
        self._phase = "call"  # in which the last failing run failed

    @contextlib.contextmanager
    def last_run(self) -> Iterator[None]:
        """Searches for faults. In the context, the test runs with those that make it fail."""
        verdict = self._search()
        plan = Plan(self._kinds, verdict.seed, verdict.faults)
        reporter = _Reporter(self._item, verdict, plan, self._phase if verdict.failure else "call")
        plugins = self._item.config.pluginmanager
        self._pytest.hookimpl(hookwrapper=True, trylast=True)(_Reporter.pytest_runtest_makereport)
        plugins.register(reporter)
        try:
            with _faults.following(plan):
                yield
        finally:
            plugins.unregister(reporter)

    def _search(self) -> Verdict:
        options, seed = self._marker.kwargs, self._item.config.getoption("flow_seed")
        runs, kinds = options.get("runs", _search.RUNS), (*_faults.ALWAYS, *_faults.OPTIONAL)
        if unknown := [kind for kind in self._marker.args if kind not in kinds]:
            return Verdict(problem=f"flow_faults has no fault {unknown[0]!r}; valid faults: {', '.join(kinds)}")
        if options.keys() - {"runs"}:
            return Verdict(problem=f"flow_faults has no option {min(options.keys() - {'runs'})}; its only option is runs")
        if type(runs) is not int or runs < 1:
            return Verdict(problem=f"flow_faults: runs must be a positive integer, not {runs!r}")
        if seed is not None and seed < 0:
            return Verdict(problem=f"--flow-seed must not be negative, but is {seed}")
        try:
            return _search.search(self._run, self._kinds, range(1, runs + 1) if seed is None else [seed] if seed else [], self._item.nodeid)
        except _Skipped:
            return Verdict()

    def _run(self, plan: Plan) -> str:
        """Runs the test and its function-scoped fixtures without reporting them."""
        item, properties = self._item, list(self._item.user_properties)
        try:
            with _faults.following(plan):
                errors = {"setup": self._run_phase("setup")}
                if errors["setup"] is None and not item.config.getoption("setuponly", False):
                    errors["call"] = self._run_phase("call")
                errors["teardown"] = self._run_phase("teardown", nextitem=item.parent)  # keeps the fixtures of wider scopes
        finally:
            item.user_properties[:] = properties
            _reset(item)
        for phase, error in errors.items():
            if error is not None and not error.errisinstance(self._pytest.skip.Exception):
                self._phase = phase
                return str(error.exconly())
        if not plan.seed and (any(errors.values()) or "call" not in errors):
            raise _Skipped
        return ""

    def _run_phase(self, phase: str, **arguments: Any) -> Any:
        item, pytest = self._item, self._pytest
        hook = getattr(item.ihook, f"pytest_runtest_{phase}")
        call = pytest.CallInfo.from_call(lambda: hook(item=item, **arguments), phase, reraise=(pytest.exit.Exception, KeyboardInterrupt))
        item.ihook.pytest_runtest_makereport(item=item, call=call)  # tmp_path and unittest depend on this hook
        return call.excinfo


class _Skipped(Exception):
    """The test does not run, even without faults."""


def _reset(item: Any) -> None:
    """Makes an item forget its last run. pytest has no public way to do that."""
    item._report_sections.clear()
    if hasattr(item, "_initrequest"):
        item._initrequest()
    if getattr(item, "cls", None) is not None:  # each run gets a new instance
        vars(item).pop("_instance", None)
        item._obj = None


class _Reporter:
    """A plugin that adds a verdict to the reports of a test's last run."""

    def __init__(self, item: Any, verdict: Verdict, plan: Plan, phase: str) -> None:
        self._item, self._verdict, self._plan, self._phase = item, verdict, plan, phase
        self._has_failed = False

    def pytest_runtest_makereport(self, item: Any, call: Any) -> Generator[None, Any, None]:
        report, verdict = (yield).get_result(), self._verdict
        if item is not self._item or self._has_failed:
            return
        if call.when == self._phase and (verdict.problem or verdict.failure and not report.failed):
            self._has_failed = True
            report.outcome, report.longrepr = "failed", verdict.problem or _search.nondeterministic(verdict.seed, verdict.failure)
        elif report.failed and verdict.seed:
            self._has_failed = True
            if hasattr(report.longrepr, "addsection"):
                report.longrepr.addsection("Flow crash test", _search.describe(self._plan))
            else:
                report.sections.append(("Flow crash test", _search.describe(self._plan)))
