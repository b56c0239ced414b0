"""A test case with a real node on loopback, and a repository to deploy from."""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "sdk/python"))

import private_home  # noqa: E402

from elasticcode import testing  # noqa: E402
from elasticcode._testing import _node  # noqa: E402
from elasticcode._transport import _client  # noqa: E402

private_home.enter()

BIN = Path(os.environ.get("FLOW_BIN", ROOT / "bin"))
# Workers cache their bytecode here. A test that replaces HOME sets XDG_CACHE_HOME to it.
CACHE = os.environ["XDG_CACHE_HOME"]

# This function runs until its latch opens, and returns how many times it has started.
WAITS_FOR_FILE = """import os, time

def until(path):
    with open(path + ".started", "a") as starts:
        starts.write(".")
    while not os.path.exists(path):
        time.sleep(0.02)
    return os.path.getsize(path + ".started")
"""


class Latch:
    """A file that holds a call in its state. The function creates `path + ".started"`, and waits until `path` exists."""

    def __init__(self, path, until):
        self.path, self._until = str(path), until

    def await_start(self):
        """Waits until the function runs. A call's state is already "running" when it is leased."""
        self._until(lambda: os.path.exists(self.path + ".started"))

    def open(self):
        Path(self.path).touch()


def start_node(stack, *flags):
    """Starts a node with more flags, and stops it when the stack closes."""
    start = testing.Node._process
    with mock.patch.object(testing.Node, "_process", lambda *arguments: start(*arguments, *flags)):
        return stack.enter_context(testing.node())


@unittest.skipUnless((BIN / "node").exists(), f"there is no {BIN / 'node'}: run make build")
class Deployment(unittest.TestCase):
    node_flags = ()
    variables = {}  # of this process and the node

    @classmethod
    def setUpClass(cls):
        cls.directory = Path(tempfile.mkdtemp(prefix="flow-apps-"))
        cls.addClassCleanup(shutil.rmtree, cls.directory, ignore_errors=True)
        undo = contextlib.ExitStack()
        cls.addClassCleanup(undo.close)
        undo.enter_context(mock.patch.dict(os.environ, cls.variables, XDG_CACHE_HOME=CACHE, FLOW_BIN=str(BIN)))
        os.environ.update(XDG_RUNTIME_DIR=str(cls.directory), XDG_DATA_HOME=str(cls.directory))
        os.environ.pop("FLOW_API", None)
        cls.node = start_node(undo, *cls.node_flags)

    def setUp(self):
        self.repository = Path(tempfile.mkdtemp(dir=self.directory))
        self.git("init", "-q", "--template=", "-b", "main")

    def git(self, *args):
        subprocess.run(["git", "-c", "user.name=a", "-c", "user.email=a@localhost", "-c", "maintenance.auto=false", *args], cwd=self.repository, check=True)

    def commit(self, files):
        for name, text in files.items():
            (self.repository / name).parent.mkdir(parents=True, exist_ok=True)
            (self.repository / name).write_text(text)
        self.git("add", ".")
        self.git("commit", "-qm", "change")

    def flowcli(self, *args, fails=False, input=None):
        """Runs flowcli in the repository. Returns its output, or its errors if it is expected to fail."""
        done = self.run_flowcli(*args, fails=fails, input=input)
        return done.stderr if fails else done.stdout

    def run_flowcli(self, *args, fails=False, input=None):
        """Like flowcli, but returns the completed process."""
        env = {**os.environ, "FLOW_API": self.node.address, "HOME": str(self.directory)}
        done = subprocess.run([str(BIN / "flowcli"), *args], cwd=self.repository, env=env, input=input, text=True, capture_output=True, timeout=600)
        self.assertEqual(done.returncode != 0, fails, done.stderr)
        return done

    def json(self, *args):
        return json.loads(self.flowcli("-o", "json", *args))

    def latch(self):
        """Returns a closed latch, which opens at the latest when the test ends."""
        latch = Latch(Path(tempfile.mkdtemp(dir=self.directory), "open"), self.until)
        self.addCleanup(latch.open)
        return latch

    def history(self, call, *names):
        """Returns a call's events with these names, oldest first. Unlike a state, an event cannot pass between two polls."""
        return [event for event in call._ask("Tasks/GetCall", {"id": call.id}).get("events", ()) if event["name"] in names]

    def until(self, holds):
        deadline = time.monotonic() + 120  # it only stops a test that hangs
        pause = 0.02  # it grows, because a check may start a program
        while not holds():
            self.assertLess(time.monotonic(), deadline, "timed out")
            time.sleep(pause)
            pause = min(1.5 * pause, 0.5)


class Upgradable(Deployment):
    """Each test has its own node, which starts at the last release's feature level."""

    def setUp(self):
        super().setUp()
        self.node, self.port, self.running = testing.Node(Path(tempfile.mkdtemp(dir=self.directory))), _node._free_ports(), contextlib.ExitStack()
        self.addCleanup(self.running.close)
        self._restart("--feature-level=15")

    def upgrade(self):
        self._restart()
        self.until(lambda: subprocess.run([BIN / "flowcli", "--api", self.node.address, "upgrade", "finish", "--yes"], capture_output=True).returncode == 0)

    def _restart(self, *flags):
        self.running.close()
        process = self.running.enter_context(self.node._process(self.node.directory, self.port, *flags))
        self.node.address = _node._address(process, self.node.directory / "node.log")
        network = self.running.enter_context(contextlib.closing(_client.Network(self.node.address, anonymous=True)))
        self.running.callback(_client.use, _client.use(network))
        _node._wait_for_features(network)
