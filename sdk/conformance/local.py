"""Runs the Python project in testing.local. README.md describes how its actions differ."""

from __future__ import annotations

import contextlib
import faulthandler
import importlib.util
import json
import logging
import shutil
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Callable, NoReturn
from unittest import mock

from driver import HERE, WAIT, Action, Project, Run, expect, short
from library import values

from elasticcode import Actor, RemoteError, Result, testing
from elasticcode._durable import _warnings
from elasticcode._testing import _faults
from elasticcode._testing._not_modelled import NotModelled
from elasticcode._values._time import milliseconds


class NeedsNode(Exception):
    """A case needs something that no test can ask testing.local for."""

    def __init__(self, need: str) -> None:
        super().__init__(need)
        self.feature = f"a node for {need}"


class _NoNode(testing.Node):
    def flowcli(self, *_: object) -> NoReturn:
        raise NeedsNode("flowcli")


class LocalProject(Project):
    """An imported copy of the Python folder. Each case gets a new block of testing.local."""

    local: testing.Local
    warnings: list[str]  # that the block has logged
    is_stopped: bool  # the clock

    def __init__(self, stack: contextlib.ExitStack, is_crash_test: bool) -> None:
        self.language, self.is_crash_test = "python", is_crash_test
        self.node = _NoNode(Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="flow-local-"))))
        self.folder = shutil.copytree(HERE / "python", self.node.directory / "python")
        (self.folder / "release.txt").write_text("first")
        spec = importlib.util.spec_from_file_location("python", self.folder / "python.py")
        assert spec and spec.loader
        self.module = sys.modules["python"] = importlib.util.module_from_spec(spec)
        stack.callback(sys.modules.pop, "python")
        spec.loader.exec_module(self.module)

    def refusal_of(self, case: dict[str, Any]) -> str | None:
        """Runs a case. Returns None if it passes, or the feature for which it is refused. Any other outcome raises."""
        if case.get("never_returns") or case.get("concurrent") or values(case, "waiting"):
            return NeedsNode("functions that block").feature  # testing.local runs a function before its sender continues
        try:
            with self._block():
                LocalRun(self, "python").run(case["do"])
        except NotModelled as error:
            return error.feature
        except AssertionError as error:
            if isinstance(error.__cause__, (NotModelled, NeedsNode)):
                return error.__cause__.feature
            raise
        return None

    @contextlib.contextmanager
    def _block(self) -> Iterator[None]:
        self.warnings, self.is_stopped = [], False
        with contextlib.ExitStack() as stack:
            faulthandler.dump_traceback_later(WAIT, exit=True)  # nothing else can stop a function that blocks
            stack.callback(faulthandler.cancel_dump_traceback_later)
            stack.enter_context(mock.patch.dict(_warnings.issued, clear=True))
            stack.enter_context(mock.patch.object(logging.getLogger("elasticcode"), "warning", lambda text, *arguments: self.warnings.append(text % arguments)))
            if self.is_crash_test:
                stack.enter_context(_faults.following(_faults.Plan(kinds=())))
            self.local = stack.enter_context(testing.local(self.module, strict=True))
            yield

    def deploy(self, release: str) -> NoReturn:
        raise NeedsNode("deployments")

    def check(self, release: str) -> NoReturn:
        raise NeedsNode("flowcli")

    def advance(self, duration: int) -> None:
        self.local.advance(duration / 1000)

    def clock(self, method: str, **fields: int) -> None:
        self.is_stopped = {"Stop": True, "Resume": False}[method]

    def kill(self) -> None:
        """Drops the actors' instances. testing.local replays every turn anyway."""
        self.local._scheduler.activations.clear()


class LocalRun(Run):
    """Reads from testing.local what the other runs read from a node's lists, histories and flowcli."""

    project: LocalProject

    def __init__(self, project: LocalProject, other: str) -> None:
        super().__init__(project, other)
        self.local, self.scheduler = project.local, project.local._scheduler

    def perform(self, action: Action) -> None:
        """Also checks the time, because testing.local would let years pass for a result."""
        latest = self.scheduler.now + (0 if self.project.is_stopped else WAIT * 10**6)
        super().perform(action)
        assert "advance" in action or self.scheduler.now <= latest, "timed out on the virtual clock"

    def until(self, holds: Callable[[], object]) -> None:
        if not holds():
            self.local.advance(0 if self.project.is_stopped else WAIT)
            assert holds(), "timed out on the virtual clock"

    def stored_calls(self, socket: str) -> set[str]:
        if self.project.is_crash_test:  # it keeps reads for its report
            return set()
        return {call.id for call in self.scheduler.calls.values() if call.socket == socket}

    def stalled_calls(self, family: str) -> list[str]:
        return [call.id for call in self.scheduler.calls.values() if call.stalled and call.outcome is None and family in (call.id, call.parent and call.parent.id)]

    def cause(self, action: Action) -> str | None:
        call = self.scheduler.calls[self.call_of(action).id]
        if call.stalled and call.outcome is None:
            return "stalled"
        return "shared_limit" if call.limit and call in self.scheduler.limits[call.limit]._waiting else None

    def do_call(self, action: Action) -> None:
        earlier = len(self.scheduler.calls)
        try:
            super().do_call(action)
        except testing.Stalled:  # the sender gets it as soon as a durable function stalls
            name = action.get("as", "main")
            self.variables[name] = list(self.scheduler.calls)[earlier]
            self.calls[name] = Result(self.variables[name])

    def do_warned(self, action: Action) -> None:
        self.call_of(action).exception()
        expect(sum("finished after a cancellation" in warning for warning in self.project.warnings), int(action["warned"]))

    def do_noted(self, action: Action) -> None:
        assert any(action["noted"] in warning for warning in self.project.warnings), self.project.warnings
        self.project.warnings.clear()  # another call needs its own warning
        _warnings.issued.clear()

    def do_lasted(self, action: Action) -> None:
        _, accepted = self.scheduler.calls[self.call_of(action).id].accepted
        assert self.scheduler.now - accepted >= 1000 * milliseconds(action["lasted"], "lasted"), self.scheduler.now - accepted

    def do_tags(self, action: Action) -> None:
        expect([f"{key}={value}" for key, value in self.local.tags(self.call_of(action)).items()], action["tags"])

    def do_dead(self, action: Action) -> None:
        """Includes the case's own failed calls, whose errors testing.local only returns."""
        direct = [error for call in self.calls.values() if call.done() and isinstance(error := call.exception(), RemoteError)]
        expect(sorted(short(error.type) for error in [*self.local.dead_letters, *direct]), action["dead"])

    def do_entries(self, action: Action) -> None:
        maps = self.scheduler.maps[f"python.{action['of']}", action["actor"]]
        expect(json.loads(maps.read({"map": action["map"]}))["entries"], action["entries"])

    def do_state(self, action: Action) -> None:
        expect(self.local.state(Actor(getattr(self.project.module, action["of"]), action["actor"])), action["state"])
