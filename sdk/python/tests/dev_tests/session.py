"""A test case that runs flowcli dev against a real node, as a user at a terminal would."""

from __future__ import annotations

import contextlib
import os
import re
import select
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from deployment import BIN, ROOT, Deployment  # noqa: E402

HUNG = 300  # seconds; it only stops a test that hangs
# The node installs tsx with this npm, which needs no registry.
NPM = f"#!/bin/sh\nmkdir -p node_modules && ln -sfn '{ROOT}/sdk/typescript/node_modules/tsx' node_modules/tsx\n"


class Session:
    """A running shell command."""

    def __init__(self, command: str, folder: Path, env: dict[str, str], terminal: bool) -> None:
        self.keyboard, stdin = os.openpty()
        self.process = subprocess.Popen(
            ["bash", "-c", command], cwd=folder, env=env, stdin=stdin if terminal else subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True
        )
        os.close(stdin)
        self.output, self.seen = "", 0

    def read(self) -> bool:
        ready = select.select([self.process.stdout], [], [], HUNG)[0]
        data = os.read(self.process.stdout.fileno(), 1 << 16) if ready else b""
        self.output += data.decode(errors="replace")
        return bool(data)

    def expect(self, pattern: str) -> re.Match[str]:
        """Waits for output after the previous match."""
        while not (found := re.compile(pattern).search(self.output, self.seen)):
            if not self.read():
                raise AssertionError(f"expected {pattern!r} in:\n{self.output}")
        self.seen = found.end()
        return found

    def has_printed(self, text: str) -> bool:
        while select.select([self.process.stdout], [], [], 0)[0] and self.read():
            pass
        return text in self.output

    def printed_command(self, word: str) -> str:
        """Waits for a suggested command that contains a word."""
        return self.expect(rf"(?m)^  (flow.*{word}.*)\n")[1]

    def type(self, line: str) -> None:
        os.write(self.keyboard, line.encode() + b"\n")

    def stop(self) -> None:
        if self.process.stdout.closed:
            return
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGTERM)
        while self.read():
            pass
        self.process.communicate(timeout=HUNG)
        os.close(self.keyboard)


class Development(Deployment):
    @classmethod
    def setUpClass(cls) -> None:
        programs = tempfile.TemporaryDirectory()
        cls.addClassCleanup(programs.cleanup)
        Path(programs.name, "npm").write_text(NPM)
        Path(programs.name, "npm").chmod(0o755)
        Path(programs.name, "node").symlink_to(shutil.which("node"))  # builds prefer the npm beside Node.js
        Path(programs.name, "flowcli").symlink_to(BIN / "flowcli")
        Path(programs.name, "flow-node").symlink_to(BIN / "node")
        cls.variables = {"PATH": programs.name + os.pathsep + os.environ["PATH"], "PIP_NO_INDEX": "1", "GOPROXY": "off", "VIRTUAL_ENV": "", "CONDA_PREFIX": ""}
        super().setUpClass()

    def start(self, command: str, folder: str = ".", terminal: bool = False) -> Session:
        env = {**os.environ, "FLOW_API": self.node.address, "HOME": str(self.directory), "XDG_CACHE_HOME": str(self.directory / "cache")}
        session = Session(command, self.repository / folder, env, terminal)
        self.addCleanup(session.stop)
        return session

    def save(self, name: str, text: str) -> None:
        (self.repository / name).parent.mkdir(parents=True, exist_ok=True)
        (self.directory / "saving").write_text(text)
        (self.directory / "saving").replace(self.repository / name)  # dev must not see an empty file

    def edit(self, name: str, old: str, new: str) -> None:
        text = (self.repository / name).read_text()
        self.assertIn(old, text)
        self.save(name, text.replace(old, new))

    def call(self, *args: str) -> str:
        return self.flowcli("run", *args).strip()
