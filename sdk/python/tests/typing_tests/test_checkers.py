"""mypy and pyright accept the correct lines of uses.py, and reject the wrong ones. `make typing` runs this file."""

import importlib.util
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

USES = Path(__file__).resolve().with_name("uses.py")
SDK = USES.parents[2]


class Checkers(unittest.TestCase):
    def check(self, *command: str) -> None:
        done = subprocess.run([*command, USES.name], cwd=USES.parent, env={**os.environ, "MYPYPATH": str(SDK), "PYTHONPATH": str(SDK)}, text=True, capture_output=True)
        rejected = {int(line) for line in re.findall(r"uses\.py:(\d+):(?:\d+ -)? error", done.stdout)}
        wrong = {number for number, line in enumerate(USES.read_text("utf-8").splitlines(), 1) if line.endswith("# wrong")}
        self.assertEqual(rejected, wrong, done.stdout + done.stderr)

    def test_mypy(self) -> None:
        self.check(sys.executable, "-m", "mypy", "--config-file=", "--strict", "--no-site-packages", "--follow-imports=silent", f"--cache-dir={SDK.parents[1] / 'bin/mypy/uses'}")

    def test_pyright(self) -> None:
        program = Path(importlib.util.find_spec("pyright").origin).with_name("dist") / "index.js"  # the Python wrapper would look for updates
        self.check("node", str(program), "--pythonpath", sys.executable)
