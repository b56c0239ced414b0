"""A real node for tests, in a temporary directory."""

from __future__ import annotations

import contextlib
import os
import re
import secrets
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType

from .._transport import _client
from ..errors import FlowError, NotFound, Unreachable

_TIMEOUT = 60.0  # seconds for a node to start, and to stop
_PORTS = range(10_000, 32_000, 3)  # an outgoing connection could take a higher port before the node listens on it


class Node:
    """A single-node network for tests. `Socket` and `Result` use it while it runs."""

    def __init__(self, directory: Path) -> None:
        self.directory, self.address = directory, ""
        # Ignore the user's FLOW_JOIN and FLOW_TOKEN, and the GIT_INDEX_FILE of a git hook that runs the
        # tests.
        self._environment = {name: value for name, value in os.environ.items() if not name.startswith(("FLOW_", "GIT_DIR", "GIT_INDEX", "GIT_WORK"))}

    def flowcli(self, *arguments: object) -> str:
        """Runs a flowcli command against this node, and returns its output. Raises `FlowError` if the command fails."""
        return self._run(_program("flowcli"), *map(str, arguments))

    def spawn(self, module: str | ModuleType | None = None, *options: str, directory: str | os.PathLike[str] = ".") -> None:
        """Deploys a module from a directory, including uncommitted changes. `options` are passed to `flowcli spawn`.

        If `module` is `None`, the directory's `pyproject.toml` selects the code, such as an app or a Django project.
        """
        module = module.__name__ if isinstance(module, ModuleType) else module
        source = Path(directory).resolve()
        store = self.directory / "code" / (module or source.name)
        store.mkdir(parents=True, exist_ok=True)
        settings = ("user.name=test", "user.email=test@localhost", "commit.gpgSign=false", f"core.hooksPath={os.devnull}")
        git = ["git", "-C", str(source), f"--git-dir={store / '.git'}", f"--work-tree={source}", *(word for s in settings for word in ("-c", s))]
        environments = [f"/{found.parent.name}" for found in source.glob("*/pyvenv.cfg")]
        self._run(*git, "init", "--quiet", "--initial-branch=main")
        (store / "ignored").write_text("\n".join(["__pycache__", "node_modules", self.directory.name, *environments]), "utf-8")
        self._run(*git, "-c", f"core.excludesFile={store / 'ignored'}", "add", "--all")
        self._run(*git, "commit", "--quiet", "--allow-empty", "--message=test")
        self.flowcli("spawn", "--gitrepo", store.as_uri(), *(("--module", module) if module else ()), "--prune", *options)

    @contextlib.contextmanager
    def worker_node(self, *options: str, scheduler: str = "default") -> Iterator[str]:
        """Returns a context manager that runs a worker node in the pool of an existing scheduler, and yields its name.

        `options` are passed to `flow-node`.
        """
        home = Path(tempfile.mkdtemp(prefix="worker-", dir=self.directory))
        name, token, log = home.name, home / "token", home / "node.log"
        token.write_text(self.flowcli("add", "join-token", name, "--scheduler", scheduler), "utf-8")
        gossip = int(self.address.rpartition(":")[2]) + 2
        with self._process(home, _free_ports(), "--role=worker", f"--name={name}", f"--join=127.0.0.1:{gossip}", f"--join-token={token}", *options) as process:
            until = time.monotonic() + _TIMEOUT
            while not self._is_up(name):
                if process.poll() is not None or time.monotonic() > until:
                    within = f" within {_TIMEOUT:g} s" if process.poll() is None else ""
                    raise Unreachable(f"the worker node did not join{within}: {log.read_text('utf-8', 'replace').strip()}")
                time.sleep(0.1)
            yield name

    def _is_up(self, name: str) -> bool:
        with contextlib.closing(_client.Network(self.address, anonymous=True)) as network:
            nodes = network.ask("Objects/GetNetwork", {}, patience=_TIMEOUT)["nodes"]
        return any(each["name"] == name and each.get("status") == "up" for each in nodes)

    @contextlib.contextmanager
    def _process(self, home: Path, port: int, *options: str) -> Iterator[subprocess.Popen[bytes]]:
        """Runs flow-node with its data and its log in `home`."""
        command = [_program("flow-node"), f"--data={home}/data", f"--runtime={home}/run", f"--port={port}", "--stop-grace=1ms", *options]
        with (home / "node.log").open("wb") as output:
            process = subprocess.Popen(command, env=self._environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        try:
            yield process
        finally:
            _stop(process)

    def _run(self, *command: str) -> str:
        done = subprocess.run(command, env={**self._environment, "FLOW_API": self.address}, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", errors="replace")
        if done.returncode != 0:
            raise FlowError(f"{Path(command[0]).name} exited with code {done.returncode}: {done.stderr.strip()}")
        return done.stdout


@contextlib.contextmanager
def node(*modules: str | ModuleType, directory: str | os.PathLike[str] = ".", port: int | None = None) -> Iterator[Node]:
    """Returns a context manager that runs a real node, deploys `modules` from `directory`, and cleans up on exit.

    It needs `flow-node` and `flowcli` in `PATH`, or in the directory that the environment variable `FLOW_BIN` names.
    The node listens on loopback, on `port` and the next two ports (by default, any three free ones). It does not join
    other nodes.
    """
    with tempfile.TemporaryDirectory(prefix="elasticcode-") as temporary, contextlib.ExitStack() as undo:
        made, log = Node(Path(temporary)), Path(temporary, "node.log")
        process = undo.enter_context(made._process(made.directory, port or _free_ports()))
        made.address = _address(process, log)
        network = _client.Network(made.address, anonymous=True)
        undo.callback(network.close)
        undo.callback(_client.use, _client.use(network))
        _wait_for_features(network)
        for module in modules:
            made.spawn(module, directory=directory)
        yield made


def _program(name: str) -> str:
    folder = os.environ.get("FLOW_BIN") or None
    found = shutil.which(name, path=folder)
    if found is None and folder and name == "flow-node":
        found = shutil.which("node", path=folder)  # the name that `make build` uses; in PATH, node is Node.js
    if found is None:
        raise NotFound(f"{name} not found in {folder or 'PATH'}: run `make install`, or set FLOW_BIN to its directory")
    return os.path.abspath(found)


def _free_ports() -> int:
    """Returns the first of three consecutive free ports. The default ports are left for the user's own node."""
    for _ in range(100):
        first = secrets.choice(_PORTS)  # a test may have seeded the module random
        with contextlib.ExitStack() as held, contextlib.suppress(OSError):
            for port in range(first, first + 3):
                held.enter_context(socket.create_server(("127.0.0.1", port)))
                held.enter_context(socket.socket(type=socket.SOCK_DGRAM)).bind(("127.0.0.1", port))
            return first
    raise Unreachable("cannot find three consecutive free ports on 127.0.0.1")


def _address(process: subprocess.Popen[bytes], log: Path) -> str:
    """Waits until a node logs its API address, and returns it."""
    until = time.monotonic() + _TIMEOUT
    while process.poll() is None and time.monotonic() < until:
        if said := re.search(r"API on (\S+),", log.read_text("utf-8", "replace")):
            return said[1]
        time.sleep(0.02)
    raise Unreachable(f"the node did not start: {log.read_text('utf-8', 'replace').strip()}")


def _wait_for_features(network: _client.Network) -> None:
    """Waits until a new network has its feature level. Before that, it rejects secrets, actors and other features."""
    until = time.monotonic() + _TIMEOUT
    while not network.ask("Objects/GetNetwork", {}, patience=_TIMEOUT).get("featureLevel"):
        if time.monotonic() > until:
            raise Unreachable("the node did not finish creating its network")
        time.sleep(0.02)


def _stop(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    try:
        process.wait(_TIMEOUT)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()
