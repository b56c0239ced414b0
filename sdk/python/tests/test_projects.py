"""Projects with a [tool.elasticcode] table on a real node. `make frameworks` also runs them under Django."""

import contextlib
import importlib.util
import json
import os
import shutil
import sqlite3
import subprocess
import sys
import threading
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).parent))

from deployment import BIN, ROOT, Deployment

from elasticcode import Actor, NotFound, Socket
from elasticcode._transport import _client

TASKS = """import os
import sqlite3

from elasticcode import Actor, actor, around_call, durable, on_start, readonly, task, this_call

from .base import Basket

_seen = []

@on_start
def started():
    _seen.append("start")

@around_call
def around(call):
    _seen.append(call.socket.rpartition("tasks.")[2])
    yield

@task
def hooks() -> list[str]:
    return _seen[:1] + _seen[-1:]

@task(retries=2, retry_delay="10ms")
def version() -> str:
    return "one"

@task
def read(name: str) -> str:
    with open(name) as file:
        return file.read()

@task
def variable(name: str) -> str:
    return os.environ.get(name, "")

@task
def insert() -> None:
    with sqlite3.connect("db.sqlite3") as db:
        db.execute("insert into note values ('from a worker')")

@task
def letters():
    yield from "ab"

@actor
class Cart(Basket):
    def add(self, n: int) -> int:
        self.count += n
        return self.count

    @readonly
    def hook(self) -> str:
        return _seen[-1]

@durable
async def checkout(user: str) -> list:
    return [await Actor(Cart, user).add.submit(1), await version.submit(), "checkout" in _seen]
"""

BASE = """class Basket:
    def __init__(self):
        self.count = 0

    def total(self) -> int:
        return self.count
"""

SETTINGS = """from pathlib import Path
BASE_DIR = Path(__file__).resolve().parent.parent
INSTALLED_APPS = [__package__ + ".orders"]
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": BASE_DIR / "db.sqlite3"}}
"""

READ_ONLY_SETTINGS = SETTINGS + "DATABASES['default']['NAME'] = f'file:{BASE_DIR}/db.sqlite3?mode=ro'\n"

CELERY = """import elasticcode.celery
from celery import Celery

app = Celery("proj", broker="elasticcode://", backend="elasticcode.celery:Backend")

@app.task(bind=True, autoretry_for=[KeyError])
def read(self, name):
    with open(name) as file:
        return file.read()
"""

HOTFIXES = {
    "version": "def version() -> str:\n    return 'fixed in ' + __name__.partition('.')[2]",
    "Cart.add": "def add(self, n: int) -> int:\n    self.count += 10 * n\n    return super().total()",
    "checkout": "@durable\nasync def checkout(user: str) -> list:\n    return [await version.submit()]",
}

WHERE = "import os\ndef where():\n    return [os.environ.get('FLOW_PROJECT'), os.environ.get('FLOW_EDITION'), sorted(os.listdir())]\n"
AROUND = """import { aroundCall } from "elasticcode";
let entered = 0;
aroundCall((_, next) => (entered++, next()));
/** @actor */
export class Box {
  hooks() { return entered; }
}
"""
HOOKED = "from elasticcode import on_start\n_ran = []\n@on_start\ndef hook():\n    _ran.append(1)\ndef ran():\n    return len(_ran)\n"


def table(*lines):
    return {"pyproject.toml": "\n".join(["[tool.elasticcode]", *lines, ""])}


def tasks(*names):
    return "from elasticcode import task\n" + "".join(f"@task\ndef {name}():\n    return 1\n" for name in names)


def edition(socket):
    return _client.current().ask("Tasks/GetEdition", {"socket": socket})["edition"]


def retries(socket):
    return _client.current().ask("Objects/Get", {"kind": "KIND_SOCKET", "name": socket})["object"]["socket"]["retries"]


def setUpModule():
    offline = mock.patch.dict(os.environ, PIP_NO_INDEX="1")  # the node would download uv
    offline.start()
    unittest.addModuleCleanup(offline.stop)


class Project(Deployment):
    def write(self, files):
        for name, text in files.items():
            (self.repository / name).parent.mkdir(parents=True, exist_ok=True)
            (self.directory / "saving").write_text(text)
            (self.directory / "saving").replace(self.repository / name)  # dev must not see an empty file

    def start(self, *args, folder="."):
        env = {**os.environ, "FLOW_API": self.node.address, "HOME": str(self.directory), "XDG_CACHE_HOME": str(self.directory / "cache")}
        return subprocess.Popen([BIN / "flowcli", *args], cwd=self.repository / folder, env=env, text=True, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)

    def spawn(self, *args, folder="."):
        """Returns the notes of a successful deployment."""
        with self.start("spawn", "--timeout", "600", *args, folder=folder) as process:
            notes = process.stderr.read()
        self.assertEqual(process.returncode, 0, notes)
        return notes

    @contextlib.contextmanager
    def dev(self, *args):
        """Runs flowcli dev. Yields a function that waits for a text in its output, and returns the lines up to there."""

        def until(text):
            lines = ""
            while text not in lines:
                line = process.stderr.readline()
                lines += line
                self.assertFalse(not line or line.startswith("Error") and text not in line, lines)
            return lines

        with self.start("dev", *args) as process:
            hung = threading.Timer(600, process.kill)
            hung.start()
            try:
                yield until
            finally:
                hung.cancel()
                process.terminate()


class EveryFeature(Project):
    def test_module(self):
        self.check("single", 'module = "single.orders.tasks"')

    def test_app(self):
        self.check("shop", 'app = "shop.*.tasks"')

    @unittest.skipUnless(importlib.util.find_spec("django"), "SKIPPED: Django is not installed; run make frameworks")
    def test_django(self):
        packages = Path(importlib.util.find_spec("django").origin).parents[1]
        flags = "--env", f"PYTHONPATH={packages}"
        self.assertNotIn("warning", "".join(self.check("site1", 'django = "site1.settings"', *flags)))
        problem = "the SQLite file of the database 'default' is inside the node's checkout"
        for settings, error in (
            (SETTINGS, problem),
            (SETTINGS + "DATABASES['default']['NAME'] = f'file:{BASE_DIR}/db.sqlite3?cache=shared'", problem),
            (READ_ONLY_SETTINGS + "MEDIA_ROOT = BASE_DIR / 'media'", "MEDIA_ROOT is inside the node's checkout"),
        ):
            self.commit({"site1/settings.py": settings})
            self.assertIn(error, self.flowcli("spawn", *flags, fails=True))

    def check(self, package, choice, *flags):
        """Uses every feature under dev and after spawn. Returns the notes of both commands."""
        self.module, code = f"{package}.orders.tasks", f"{package}/orders/tasks.py"
        self.write({f"{package}/{name}": text for name, text in {"__init__.py": "", "settings.py": SETTINGS, "orders/__init__.py": "", "orders/base.py": BASE}.items()})
        self.write({**table(choice), code: TASKS, "mail.txt": "hello", ".gitignore": ".env\n*.sqlite3\n", ".env": "COLOUR=red\n"})
        db = sqlite3.connect(self.repository / "db.sqlite3")
        self.addCleanup(db.close)
        db.execute("create table note (text)")
        names = ["Cart.add", "Cart.hook", "Cart.total", "checkout", "hooks", "insert", "letters", "read", "variable", "version"]
        self.assertEqual(self.flowcli("spawn", "--dry-run", "--python", sys.executable).split(), [f"{self.module}.{name}" for name in names])

        with self.dev("--env-file", ".env", *flags) as until:
            in_dev = until("Watching")
            self.use("ada", "one", "red")
            self.socket("insert")()
            self.assertEqual(db.execute("select * from note").fetchall(), [("from a worker",)])
            self.write({code: TASKS.replace('"one"', '"two"')})
            until("reloaded")
            self.assertEqual(self.socket("version")(), "two")
            self.write({".env": "COLOUR=blue\n"})
            until("reloaded")
            self.assertEqual(self.socket("variable")("COLOUR"), "blue")

        self.commit({".env": "COLOUR=green\n", f"{package}/settings.py": READ_ONLY_SETTINGS})
        in_spawn = self.spawn("--env-file", ".env", *flags)
        self.use("bob", "two", "green")
        self.assertEqual(self.cart("ada").total(), 3)

        for name, text in HOTFIXES.items():
            self.flowcli("task", "code", f"{self.module}.{name}", "-d", text)
        self.assertEqual(self.socket("checkout")("ada"), ["fixed in orders.tasks"])
        self.assertEqual(self.cart("ada").add(1), 13)
        self.assertEqual(self.flowcli("task", "code", f"{self.module}.version").strip(), HOTFIXES["version"])
        self.assertEqual(retries(f"{self.module}.version"), 2)
        self.commit({code: TASKS.replace('"one"', '"three"')})
        self.assertRegex(self.flowcli("spawn", *flags, fails=True), "changes the function .*version, but its override would keep running")
        self.flowcli("task", "code", f"{self.module}.version", "--remove")
        self.assertEqual(self.socket("version")(), "two")
        return in_dev, in_spawn

    def socket(self, name):
        return Socket(f"{self.module}.{name}")

    def cart(self, user):
        return Actor(f"{self.module}.Cart", user)

    def use(self, user, version, colour):
        self.assertEqual(self.socket("version")(), version)
        self.assertEqual(self.socket("variable")("COLOUR"), colour)
        self.assertEqual(self.socket("read")("mail.txt"), "hello")
        self.assertEqual(self.socket("hooks")(), ["start", "hooks"])
        self.assertEqual(list(self.socket("letters").enqueue().items()), ["a", "b"])
        self.assertEqual(self.cart(user).add(2), 2)
        self.assertEqual(self.cart(user).hook(), "Cart.hook")
        self.assertEqual(self.socket("checkout")(user), [3, version, False])
        self.assertEqual(edition(f"{self.module}.Cart.add"), 2)


@unittest.skipUnless(importlib.util.find_spec("celery"), "SKIPPED: Celery is not installed; run make celery")
class Celery(Project):
    def test_relative_paths_and_hotfixes(self):
        self.commit({**table('celery = "proj"'), "proj.py": CELERY, "mail.txt": "hello"})
        self.spawn("--env", f"PYTHONPATH={Path(importlib.util.find_spec('celery').origin).parents[1]}")
        self.assertEqual(self.call(), "hello")
        self.flowcli("task", "code", "celery.proj.read", "-d", "@app.task\ndef read(self, name='x'):\n    return self.name + ' ' + name")
        self.assertEqual(self.call(), "proj.read mail.txt")

    def call(self):
        env = {**os.environ, "FLOW_API": self.node.address, "PYTHONPATH": str(ROOT / "sdk/python")}
        program = "import proj; print(proj.read.delay('mail.txt').get(timeout=600), end='')"
        return subprocess.run([sys.executable, "-B", "-c", program], cwd=self.repository, env=env, text=True, stdout=subprocess.PIPE, check=True).stdout


class Table(Project):
    def test_the_edition_belongs_to_the_commit(self):
        self.commit({"editions.py": WHERE})
        self.assertIn("[tool.elasticcode]", self.flowcli("spawn", fails=True))
        self.assertNotIn("changing", self.spawn("-g", "."))
        self.assertEqual((Socket("editions.where")(), edition("editions.where")), ([None, "3", []], 2))
        self.write(table('module = "editions"'))
        self.assertIn("not in the commit", self.flowcli("spawn", fails=True))
        self.commit(table('module = "editions"', "edition = 2"))
        self.assertIn("from edition 3 to edition 2", self.spawn())
        self.assertEqual((Socket("editions.where")(), edition("editions.where")), (["1", "2", ["editions.py", "pyproject.toml"]], 2))
        self.commit({**table("edition = 1"), "editions.py": WHERE + "1 / 0\n"})
        self.assertIn("ZeroDivisionError", self.flowcli("spawn", fails=True))
        self.assertEqual(edition("editions.where"), 2)
        self.commit({"editions.py": WHERE})
        self.assertIn("from edition 2 to edition 1", self.spawn())
        self.assertEqual((Socket("editions.where")()[:2], edition("editions.where")), (["1", None], 1))
        self.assertRaises(NotFound, edition, "editions.missing")

    def test_a_module_runs_hooks_without_a_table(self):
        self.commit({"plain.py": HOOKED})
        self.assertEqual(self.flowcli("spawn", "-g", ".").split(), ["plain.ran"])
        self.assertEqual(Socket("plain.ran")(), 1)

    def test_hooks_enclose_the_methods_of_node_without_a_table(self):
        self.commit({"around.mjs": AROUND})
        self.flowcli("spawn", "-g", ".")
        self.assertEqual(Actor("around.Box", "a").hooks(), 1)

    def test_a_compose_file_hides_no_commit_behind_an_override(self):
        def compose(commit, **options):
            processor = {"gitrepo": self.repository.as_uri(), "module": "hidden", "commit": commit, "code": {"f": "def f(): return 2"}}
            return self.flowcli("compose", "apply", "-", "--yes", input=json.dumps({"processors": [processor]}), **options)

        def commit(text):
            self.commit({"hidden.py": text})
            return subprocess.run(["git", "rev-parse", "HEAD"], cwd=self.repository, text=True, stdout=subprocess.PIPE, check=True).stdout.strip()

        compose(commit("def f(): return 1\n"))
        compose(commit("def f(): return 1\ndef g(): pass\n"))
        self.assertIn("its override would keep running", compose(commit("def f(): return 3\n"), fails=True))

    def test_edition_1_runs_hooks_only_with_the_table(self):
        self.commit({"hooked.py": HOOKED})
        self.assertCountEqual(self.flowcli("spawn", "-g", ".", "--edition", "1").split(), ["hooked.hook", "hooked.ran"])
        self.assertEqual(Socket("hooked.ran")(), 0)
        self.commit(table())
        self.assertEqual(self.flowcli("spawn", "--prune").split(), ["hooked.ran"])
        self.assertEqual(Socket("hooked.ran")(), 1)

    def test_a_folder_of_a_repository_can_be_a_project(self):
        self.commit({"api/pyproject.toml": table('module = "inner"')["pyproject.toml"], "api/inner.py": WHERE, "outer.py": WHERE})
        self.spawn(folder="api")
        self.assertEqual(Socket("inner.where")(), ["1", "3", ["inner.py", "pyproject.toml"]])
        self.commit({"api/pyproject.toml": table('module = "outer"')["pyproject.toml"]})
        self.assertIn("does not apply to outer", self.flowcli("spawn", "-g", "api", fails=True))

    def test_the_table_can_change_an_app_and_flags_override_it(self):
        self.commit({**table('app = "first"'), "first.py": tasks("a"), "second.py": tasks("b"), "third.py": tasks("c")})
        self.assertEqual(self.flowcli("spawn").split(), ["first.a"])
        self.commit(table('app = "first,second"'))
        self.assertEqual(self.flowcli("spawn").split(), ["first.a", "second.b"])
        self.assertEqual(self.flowcli("spawn", "-m", "third").split(), ["third.c"])
        self.assertEqual(edition("third.c"), 2)

    def test_the_node_reads_the_table_of_a_remote_repository(self):
        remote = str(self.repository)  # flowcli does not read an absolute path itself
        self.commit({"remote.py": tasks("a")})
        self.assertIn("missing module name", self.flowcli("spawn", "-g", remote, fails=True))
        self.commit(table('app = "remote"'))
        self.assertEqual(self.flowcli("spawn", "-g", remote).split(), ["remote.a"])

    def test_mistakes_leave_the_old_commit_serving(self):
        self.commit({**table('app = "kept"'), "kept.py": tasks("a")})
        self.spawn()
        for text, cause in {
            "def b(): pass": "must define the function a",
            "def a(:": "cannot parse",
            "def a(): pass\ndef b(): pass": "must define only",
        }.items():
            self.assertIn(cause, self.flowcli("task", "code", "kept.a", "-d", text, fails=True))
        self.flowcli("task", "code", "kept.a", "--remove")
        self.assertIn("cannot add a function", self.flowcli("task", "code", "kept.b", "--mixin", "-d", "def b(): pass", fails=True))
        self.commit(table('app = "kept"', 'queue = "q"'))
        self.assertIn('unknown key "queue"', self.flowcli("proc", "restart", "kept", fails=True))
        self.commit({**table('app = "kept"'), "elasticcode/__init__.py": "def task(f): return f\n"})
        self.assertIn("too old for edition 3", self.flowcli("spawn", fails=True))
        self.assertEqual(Socket("kept.a")(), 1)

    @unittest.skipUnless(shutil.which("node"), "SKIPPED: Node.js is not installed")
    def test_nodejs(self):
        script = "import fs from 'node:fs';\nconst own = '%s';\n/** @task retries=2 */\nexport function read() { return fs.readFileSync('mail.txt', 'utf8') + process.env.FLOW_EDITION; }\n"
        self.commit({"web/package.json": '{"elasticcode": {"app": "jobs/*.mjs"}}', "web/mail.txt": "hello", "web/jobs/a.mjs": script % "a", "web/jobs/b.mjs": script % "b"})
        self.spawn(folder="web")
        self.assertEqual((Socket("b.read")(), edition("b.read")), ("hello3", 2))
        self.flowcli("task", "code", "b.read", "-d", "export function read() { return own; }")
        self.assertEqual((Socket("a.read")(), Socket("b.read")()), ("hello3", "b"))
        self.assertEqual(retries("b.read"), 2)


if __name__ == "__main__":
    unittest.main()
