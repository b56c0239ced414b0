"""Apps with the setting concurrency on a real node, which forks their workers."""

import json
import os
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))

from deployment import BIN

from elasticcode import Socket, testing

TIMEOUT = 120  # seconds; it only stops a test that hangs
APP = """import os
from elasticcode import task

with open(os.environ["IMPORTS"], "a") as file:
    print(os.getpid(), file=file)

@task(alone=True)
def alone() -> int:
    return os.getpid()

@task
def shared() -> int:
    return os.getpid()
"""


def until(holds):
    deadline = time.monotonic() + TIMEOUT
    while not holds():
        if time.monotonic() > deadline:
            raise AssertionError("timed out")
        time.sleep(0.05)


class Forks(unittest.TestCase):
    def test_an_app_is_imported_once_unless_forks_are_unsafe(self):
        os.environ.setdefault("FLOW_BIN", str(BIN))
        with testing.node() as node:
            code, imports = node.directory / "work", node.directory / "imports"
            code.mkdir()
            (code / "pyproject.toml").write_text('[tool.elasticcode]\napp = "work"\nconcurrency = 10\n')

            def deploy(source):
                (code / "work.py").write_text(source)
                node.spawn(None, "-n", "work", "--max-calls", "1", "--env", f"IMPORTS={imports}", directory=code)

            def workers():
                return {Socket("work." + name)() for name in ("alone", "shared") * 2}

            def reasons():
                return json.loads(node.flowcli("explain", "processor", "work", "-o", "json")).get("unforked", [])

            deploy(APP)
            self.assertEqual(len(workers()), 4)
            [template] = imports.read_text().split()
            self.assertEqual(reasons(), [])

            deploy(APP + "SOURCE = open(__file__)\n")
            until(reasons)
            self.assertRegex(reasons()[0], "not forked.*the open file .*work.py; create it in an on_start hook")
            self.assertIn(str(Socket("work.alone")()), imports.read_text().split())
            until(lambda: not os.path.exists("/proc/" + template))


if __name__ == "__main__":
    unittest.main()
