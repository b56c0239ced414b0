"""Real debuggers under flowcli dev --debug. With FLOW_PAUSE, each stop before the reload lasts that many seconds."""

from __future__ import annotations

import importlib.util
import os
import socket
import time
import venv
from pathlib import Path
from typing import Any, Callable

from debuggers import Debugpy, Inspector, Pdb
from session import HUNG, Development, Session

from elasticcode import Socket

PYTHON = """
import os
from elasticcode import Socket, actor, durable, step, task
BASE = 100

@task(time_limit="1ms")
def plain(n):
    seen = BASE + n
    STOP
    return seen

@actor
class Cart:
    def add(self, n):
        seen = BASE + n
        STOP
        return seen

def inner(n):
    seen = n + 1
    STOP
    return seen

@durable
async def order(n):
    seen = BASE + n
    STOP
    return await step("inner", lambda: inner(seen))

@task
def pid():
    return os.getpid()

@task
def nested():
    return Socket(pid)() != os.getpid()

@task(time_limit="1ms")
def endless():
    while True:
        pass
"""

TYPESCRIPT = """
import { step, task } from "elasticcode";
const BASE = 100;

// The other functions have tags.
export const plain = task({ name: "bakery.plain", timeLimit: "1ms", run(n: number) { const seen = BASE + n; debugger; return seen; } });

/** @actor */
export class Cart {
  add(n: number) { const seen = BASE + n; debugger; return seen; }
}

function inner(n: number) { const seen = n + 1; debugger; return seen; }

/** @durable */
export async function order(n: number) { const seen = BASE + n; debugger; return await step("inner", () => inner(seen)); }

/** @task */
export function pid() { return process.pid; }
"""


class Debugging(Development):
    def python(self, name: str, code: str) -> Path:
        self.save("pyproject.toml", f'[tool.elasticcode]\napp = "{name}"\nedition = 3\n')
        self.save(name + ".py", code)
        return self.repository.resolve() / (name + ".py")

    def check(self, dev: Session, file: Path, attach: Callable[[], Any]) -> None:
        """Stops in each kind of function, before and after a reload. A repeated stop would show the wrong value, or block its call."""
        dev.expect("Watching")
        first = self.stop_everywhere(file.stem, attach(), 100, float(os.environ.get("FLOW_PAUSE", 0)))
        self.edit(file.name, "BASE = 100", "BASE = 200")
        dev.expect("reloaded")
        self.assertRaises(ProcessLookupError, os.kill, first, 0)
        self.stop_everywhere(file.stem, attach(), 200, 0)

    def stop_everywhere(self, module: str, debugger: Any, base: int, pause: float) -> int:
        """Returns the ID of the only worker process."""
        if hasattr(debugger, "stream"):
            self.addCleanup(debugger.stream.close)
        processes = set()
        for function, arguments, stops in ("plain", [1], [1]), ("Cart.add", ["ada", 2], [2]), ("order", [3], [3, 4]):
            call, others = Socket(f"{module}.{function}").enqueue(*arguments), []
            for value in stops:
                self.assertEqual(debugger.read_at_stop("seen"), str(base + value))
                others.append(Socket(module + ".pid").enqueue())
                time.sleep(pause)
                debugger.resume()
            self.assertEqual(call.get(HUNG), base + stops[-1])
            processes.update(other.get(HUNG) for other in others)
        self.assertEqual(len(processes), 1)
        return processes.pop()

    def test_pdb(self) -> None:
        file = self.python("cafe", PYTHON.replace("STOP", "breakpoint()"))
        venv.create(self.repository / ".venv", symlinks=True)
        dev = self.start("flowcli dev", terminal=True)
        dev.expect("(?s)Running in place.*Watching")
        self.flowcli("run", "cafe.Cart.add", "ada", "1", fails=True)
        command = dev.printed_command("--debug")
        dev.stop()
        dev = self.start(command, terminal=True)
        pdb = Pdb(dev, file)
        self.check(dev, file, lambda: pdb)

        paused = Socket("cafe.plain").enqueue(1)
        self.assertEqual(pdb.read_at_stop("seen"), "201")
        self.edit("cafe.py", "BASE = 200", "BASE = 300")
        self.assertEqual(pdb.read_at_stop("seen"), "301")
        pdb.resume()
        self.assertEqual(paused.get(HUNG), 301)

        dev.stop()
        self.assertIn("time limit", self.flowcli("run", "cafe.endless", fails=True))

    def test_the_code_runs_with_its_limits_if_debugging_is_not_possible(self) -> None:
        self.python("diner", PYTHON.replace("STOP", "pass"))
        for variables, terminal, reason in ("", False, "not a terminal"), (f"TMPDIR={self.directory}/missing", True, "set TMPDIR"):
            dev = self.start(f"{variables} flowcli dev --debug", terminal=terminal)
            dev.expect("Watching")
            self.assertRegex(dev.output, f"(?s)level=DEBUG.*warning: breakpoints are off.*{reason}")
            self.assertIn("time limit", self.flowcli("run", "diner.endless", fails=True))
            dev.stop()

    def reserve_port(self) -> int:
        reserved = socket.socket()  # only a listener with SO_REUSEADDR can share its port
        self.addCleanup(reserved.close)
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        return reserved.getsockname()[1]

    def start_with_debugpy(self) -> Session:
        packages = Path(importlib.util.find_spec("debugpy").origin).parents[1]
        return self.start(f"flowcli dev --debug --env PYTHONPATH={packages}", terminal=True)

    def test_breakpoint_stops_in_pdb_until_an_editor_attaches(self) -> None:
        port = self.reserve_port()
        file = self.python("bistro", f"import debugpy; debugpy.listen({port})" + PYTHON.replace("STOP", "breakpoint()"))
        dev = self.start_with_debugpy()
        dev.expect("Watching")
        self.stop_everywhere("bistro", Pdb(dev, file), 100, 0)
        self.stop_everywhere("bistro", Debugpy(port, file, []), 100, 0)
        self.assertNotIn("settrace", dev.output)

    def test_debugpy(self) -> None:
        port = self.reserve_port()
        code = f"import debugpy; debugpy.listen({port})" + PYTHON
        file = self.python("deli", code.replace("STOP", "seen += 0"))
        lines = [number for number, line in enumerate(code.splitlines(), 1) if "STOP" in line]
        dev = self.start_with_debugpy()
        self.check(dev, file, lambda: Debugpy(port, file, lines))
        self.assertEqual(self.call("deli.nested"), "true")

    def test_inspector(self) -> None:
        self.save("package.json", '{"type": "module", "elasticcode": {"app": "*.ts", "edition": 3}}')
        self.save("tsconfig.json", "{}")
        self.save("node_modules/.keep", "")  # so that it runs in place
        self.save("bakery.ts", TYPESCRIPT)
        file = self.repository.resolve() / "bakery.ts"
        dev = self.start("flowcli dev --debug", terminal=True)
        port = int(dev.expect(r"node inspect 127\.0\.0\.1:(\d+)\n")[1])
        self.check(dev, file, lambda: Inspector(port, file))
