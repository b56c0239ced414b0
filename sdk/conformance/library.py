"""Runs the Go project with package flownode, in each of its modes."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from driver import HERE, WAIT, Project, until

from elasticcode import Socket, testing
from elasticcode._testing._node import _free_ports
from elasticcode._transport import _client

FLOWNODE = HERE.parent / "go/flownode"
ACTIVE = {"running", "leased", "turn", "no_worker", "no_cpu", "starting", "building"}  # the causes of calls that need no timer or request


def build(folder: Path) -> Path:
    """Builds the project with a replacement for flow.Main."""
    for file in HERE.glob("go/*.go"):
        source = file.read_text("utf-8").replace("flow.Main(", "serve(")
        (folder / file.name).write_text(source, "utf-8")
    (folder / "serve.go").write_bytes((FLOWNODE / "testdata/conformance/serve.go").read_bytes())
    subprocess.run(["go", "build", "-ldflags=-s -w", "-o", folder / "suite", *sorted(folder.glob("*.go"))], cwd=FLOWNODE, check=True)
    return folder / "suite"


def values(case: dict[str, Any], action: str) -> list[Any]:
    return [each[action] for each in case["do"] if isinstance(each, dict) and action in each]


class Program(Project):
    """A project that contains its node."""

    has_clock = False
    keeps_old_code = False
    stop_signal = signal.SIGKILL

    def __init__(self, stack: contextlib.ExitStack, program: Path) -> None:
        self.language, self.program, self.releases = "go", program, 0
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="flownode-")))
        self.processes: list[subprocess.Popen[str]] = []
        self.open(stack)
        if not self.has_clock:  # flowtest does this itself
            for targets in ("*", "event:*"):  # functions answer the driver's calls
                self.node.flowcli("add", "privilege", "-p", "go", "-n", "RUN_TASK", "--on", targets)

    @classmethod
    def supports(cls, case: dict[str, Any]) -> bool:
        if case.get("never_returns") or case.get("once"):
            return False
        needs_clock = "stop_clock" in case["do"] or any(values(case, "advance"))
        return (cls.has_clock or not needs_clock) and (cls.keeps_old_code or not values(case, "redeploy"))

    def open(self, stack: contextlib.ExitStack) -> None:
        """Starts the program as the only node of a network."""
        stack.callback(self.stop)
        self.node, self.port = testing.Node(self.folder), _free_ports()
        self.deploy("first")
        self.node.address = self.address
        network = stack.enter_context(contextlib.closing(_client.Network(self.address, anonymous=True)))
        stack.callback(_client.use, _client.use(network))

    def flags(self) -> list[str]:
        raise NotImplementedError

    def start(self) -> None:
        command = [str(self.program), f"-release=r{self.releases}", f"-runtime={self.folder}/run", *self.flags()]
        environment = {name: value for name, value in os.environ.items() if not name.startswith("FLOW_")}
        self.processes.append(subprocess.Popen(command, cwd=self.folder, env={**environment, "TMPDIR": str(self.folder)}, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        assert self.processes[-1].stdout
        self.address = self.processes[-1].stdout.readline().strip()
        assert self.address, "the program did not start"

    def stop(self) -> None:
        while self.processes:
            with self.processes.pop() as process:
                process.send_signal(self.stop_signal)

    def deploy(self, release: str) -> None:
        (self.folder / "release.txt").write_text(release)
        self.releases += 1
        self.start()

    def kill(self) -> None:
        self.stop()
        self.start()

    def advance(self, duration: int) -> None:
        def is_idle() -> bool:
            calls = _client.current().ask("Tasks/ListCalls", {"unfinished": True, "rows": 1000}).get("calls", ())
            return not any(call.get("cause") in ACTIVE for call in calls)

        assert duration == 0
        until(is_idle)


class Embedded(Program):
    def flags(self) -> list[str]:
        return [f"-data={self.folder}/data", f"-port={self.port}"]


class External(Program):
    keeps_old_code = True
    stop_signal = signal.SIGTERM  # after a kill, each takeover would wait for the lost node

    def open(self, stack: contextlib.ExitStack) -> None:
        self.node = stack.enter_context(testing.node())
        stack.callback(self.stop)
        self.token = self.node.flowcli("add", "join-token", "go", "--processor", "go").strip()
        for permission in ("ADD_QUEUE", "READ_SOCKET"):
            self.node.flowcli("add", "privilege", "-p", "go", "-n", permission, "--on", "go.news")
        self.deploy("first")

    def flags(self) -> list[str]:
        return [f"-api={self.node.address}", f"-token={self.token}", f"-port={_free_ports()}"]

    def deploy(self, release: str) -> None:
        def serves() -> bool:
            call = Socket("go.echo").enqueue(0)
            call.get(WAIT)
            return bool(_client.current().ask("Tasks/GetCall", {"id": call.id})["commit"].startswith(f"r{self.releases}~"))

        super().deploy(release)
        until(serves)


class Flowtest(Program):
    has_clock = True

    @classmethod
    def supports(cls, case: dict[str, Any]) -> bool:
        return super().supports(case) and not case.get("concurrent")  # it runs four calls at a time

    def flags(self) -> list[str]:
        return ["-flowtest"]

    def processor(self) -> str:
        return "test"

    def kill(self) -> None:
        """Does nothing, because flowtest replays every turn."""

    def advance(self, duration: int) -> None:
        Project.advance(self, duration)
