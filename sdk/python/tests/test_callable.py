"""What deploys can be called. Otherwise flowcli spawn or flowcli check names the function."""

import json
import os
import subprocess

from deployment import BIN, Deployment

from elasticcode import Actor, RemoteError, Socket

DEVICES = """
from dataclasses import dataclass
from elasticcode import StoredMap, actor, durable, event, task

@dataclass
class Reading:
    value: float

@actor
class Device:
    readings: StoredMap[int, Reading]
    def report(self, key, value): self.readings[key] = Reading(value)
    def read(self, key): return self.readings[key]
    def clear(self):
        for key in self.readings:
            if self.readings and key in self.readings: del self.readings[key]
        return list(self.readings.range())

@durable
async def wait(): await event("go")

@task(interval=86400)
def sweep(): pass

def send(customer): pass
"""

MISTAKES = """
import abc, dataclasses, enum, uuid
from elasticcode import StoredMap, actor, task

@dataclasses.dataclass
class Shape(abc.ABC):
    @abc.abstractmethod
    def area(self): ...

@dataclasses.dataclass
class Login:
    password: dataclasses.InitVar[str]

def draw(shape: Shape, color: enum.Enum, login: Login, grid: dict[tuple[int, int], str]): pass

@task(interval=86400)
def two(a, b): pass

@task(interval=86400)
def purge(days: int = 30): pass

@task(interval=86400)
def correct(at: str, limit: int = 1): pass

@actor
class Shop:
    orders: StoredMap[uuid.UUID, int]
    correct: StoredMap[tuple[str, int], int]
    def count(self): pass
"""


class Callable(Deployment):
    def cli(self, *args: str) -> subprocess.CompletedProcess:
        env = {**os.environ, "FLOW_API": self.node.address, "HOME": str(self.directory)}
        return subprocess.run([BIN / "flowcli", *args], cwd=self.repository, env=env, text=True, capture_output=True, timeout=600)

    def deploy(self, module: str, code: str, *flags: str) -> str:
        self.commit({f"{module}.py": code, "pyproject.toml": f'[tool.elasticcode]\nmodule = "{module}"\nedition = 3\n'})
        done = self.cli("spawn", "-g", ".", "--workers=1", *flags)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stderr

    def findings(self, *changes: tuple[str, str]) -> list[tuple[str, str, str]]:
        code = DEVICES
        for old, new in changes:
            code = code.replace(old, new)
        (self.repository / "devices.py").write_text(code)
        return sorted((each["level"], each["name"], each["kind"]) for each in json.loads(self.cli("-o", "json", "check", "devices").stdout)["findings"])

    def test_spawn_warns(self) -> None:
        warnings = "\n".join(line for line in self.deploy("mistakes", MISTAKES).splitlines() if "warning" in line)
        for want in ("shape: Shape is abstract", "Enum has no members", "requires password", "grid: .* key", "two: .*argument for b", "purge: .*days", "Shop.orders: UUID"):
            self.assertRegex(warnings, want)
        self.assertNotIn("correct", warnings)
        self.assertNotIn("compared", warnings)  # a first deployment replaces nothing

    def test_check_covers_maps_schedules_and_older_callers(self) -> None:
        self.deploy("devices", DEVICES)
        device = Actor("devices.Device", 1)
        device.report(1, 2.5)
        Socket("devices.wait").enqueue().wait_for("go")
        self.flowcli("schedule", "set", "devices.send", "ada", "--interval=24h", "--data", '["ada"]')
        self.assertEqual(self.findings(("key, value", "key, value, note=None")), [])
        self.assertEqual(self.findings(("readings: StoredMap[int, Reading]", "pass")), [("change", "devices.Device", "map")])
        self.assertIn(("error", "devices.Device", "state"), self.findings(("readings: StoredMap[int, Reading]", "def __init__(self): self.readings = {}")))
        changes = ("float", "float\n    unit: str"), ("key, value", "key"), ("sweep()", "sweep(r: Reading)"), ("def send(customer)", "@task(interval=86400)\ndef send(a, b)")
        self.assertEqual(
            self.findings(*changes),
            [
                ("change", "devices.Device.report", "signature"),
                ("change", "send", "schedule"),
                ("error", "devices.Device", "map"),
                ("error", "devices.send", "schedule"),
                ("error", "devices.sweep", "schedule"),
            ],
        )
        self.deploy("devices", DEVICES.replace(*changes[0]), "--accept-changes")
        self.assertRaisesRegex(RemoteError, r"readings\[1\].unit", device.read, 1)
        self.assertEqual(device.clear(), [])

    def test_a_run_and_a_preview_refuse_a_possible_title(self) -> None:
        self.commit({"read.yaml": "map: {value: item.Sales}\nover: csv.decode(input)\n"})
        self.flowcli("workflow", "save", "read.yaml", "--name", "saved")
        for command in (("run", "read.yaml"), ("run", "saved"), ("eval", "csv.decode(input).map(row, row.Sales)")):
            done = self.cli("workflow", *command, "--input", r'"Sales,\nid,name\n1,Ada"')
            self.assertNotEqual(done.returncode, 0, done.stdout)
            self.assertIn("header on line 2", done.stderr)
