"""The node that all cells share, with its processors."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import subprocess
import time
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Callable, TypeVar

import sharded
from deployment import start_node

from elasticcode._transport import _client

T = TypeVar("T")

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[3]
CELERY = ROOT / "bin/env/basic/bin/python3"
TIMEOUT = float(os.environ.get("FLOW_TEST_TIMEOUT", 120))  # seconds; it only stops a check that hangs
THREADS = 4  # cells that run concurrently

# All processors serve project/functions.py. Targets are in `near` and `far`, which have different partitions, and
# in `idle`, which never runs a call. Parents are in `senders`.
_PROCESSORS = {"near": (1, THREADS + 1), "far": (2, THREADS + 1), "senders": (1, 2), "idle": (2, 1)}  # partition and concurrency
_CPUS = 10  # A node keeps two idle workers for each CPU. With fewer, it would restart workers all the time.


def until(what: str, find: Callable[[], T | None]) -> T:
    """Polls until a function returns a true value, and returns that value."""
    deadline, pause = time.monotonic() + TIMEOUT, 0.005
    while not (found := find()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(pause)
        pause = min(1.5 * pause, 0.5)
    return found


def ask(method: str, **request: Any) -> dict[str, Any]:
    return _client.current().ask(method, request)


def list_calls(**filters: Any) -> list[dict[str, Any]]:
    """Returns calls in the order in which they were stored. Of the two calls of a relay, it returns the one that runs."""
    return [call for call in ask("Tasks/ListCalls", ascend=True, rows=100, noTotal=True, **filters).get("calls", []) if not sharded.is_relayed(call)]


def create(kind: str, name: str, **fields: Any) -> dict[str, Any]:
    return ask("Objects/Create", object={"kind": "KIND_" + kind.upper(), "name": name, kind: fields})["object"]


def update(kind: str, name: str, **fields: Any) -> None:
    ask("Objects/Update", kind="KIND_" + kind.upper(), name=name, object={kind: fields}, fields=[f"{kind}.{field}" for field in fields])


def get(kind: str, name: str) -> dict[str, Any]:
    return ask("Objects/Get", kind="KIND_" + kind.upper(), name=name)["object"]


class Network:
    def __init__(self, stack: contextlib.ExitStack) -> None:
        os.environ.setdefault("FLOW_BIN", str(ROOT / "bin"))
        self.stack, self.node, self.version = stack, start_node(stack, f"--cpus={_CPUS}"), 0
        self.directory, self.code = self.node.directory, self.node.directory / "project"
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith(("GIT_", "FLOW_"))}
        self.environment.update(FLOW_API=self.node.address)
        self.adapters: dict[str, Any] = {}  # those that have been started
        shutil.copytree(HERE / "project", self.code, ignore=shutil.ignore_patterns("__pycache__"))
        self._git("init", "-q", "-b", "main")
        self._git("add", ".")
        self._git("commit", "-qm", "Start")
        shared = ["-g", self.code.as_uri(), "--call-cpus", 0.02]
        for name, (partition, workers) in _PROCESSORS.items():
            own = ["--prefix", name, "--partition", partition, "-w", workers, "-e", "/" + name]
            self.node.flowcli("spawn", *shared, *own, "-m", "functions", "--retries", 1, "--retrydelay", "1ms")
        self.processors = {name: f"{name}.functions" for name in _PROCESSORS}
        if sharded.APPLIES:  # A gate would send it home later, and lists show both calls of a relay.
            for processor in self.processors.values():
                update("socket", f"{processor}.gated", home=True)
        if CELERY.with_name("celery").exists():
            (packages,) = CELERY.parents[1].glob("lib/*/site-packages")
            self.node.flowcli("spawn", *shared, "--celery", "tasks", "-n", "celery", "--partition", 1, "-w", 1, "--python", CELERY, "--env", f"PYTHONPATH={packages}")
            self.processors["celery"] = "celery"
        self.control("pause", "idle")

    def _git(self, *arguments: str) -> str:
        settings = ["-c", "user.name=test", "-c", "user.email=test@localhost", "-c", "commit.gpgSign=false"]
        return subprocess.check_output(["git", *settings, *arguments], cwd=self.code, env=self.environment, text=True).strip()

    def control(self, command: str, *names: str) -> None:
        for name in self.processors.keys() & names:
            self.node.flowcli("proc", command, self.processors[name])

    @contextlib.contextmanager
    def paused(self, *names: str) -> Iterator[None]:
        self.control("pause", *names)
        try:
            yield
        finally:
            self.control("resume", *names)

    def deploy(self, *names: str) -> None:
        """Deploys a new commit, whose functions return the next version."""
        self.version += 1
        module = self.code / "functions.py"
        module.write_text(re.sub(r"VERSION = \d+", f"VERSION = {self.version}", module.read_text("utf-8")), "utf-8")
        self._git("commit", "-qam", f"Version {self.version}")
        for name in self.processors.keys() & names:
            self.node.flowcli("update", "processor", self.processors[name], "--commit", self._git("rev-parse", "HEAD"))

    def await_deployments(self) -> None:
        """Waits until each processor serves its newest commit."""
        for name in self.processors.values():
            until(f"the deployment of {name}", lambda name=name: "serving" not in get("processor", name)["processor"])

    def entries(self) -> int:
        """Returns the number of entries in all Raft logs."""
        with urllib.request.urlopen(self.node.address + "/metrics", timeout=TIMEOUT) as response:
            return int(sum(map(float, re.findall(r"^flow_group_last_index\S* (\S+)$", response.read().decode(), re.M))))
