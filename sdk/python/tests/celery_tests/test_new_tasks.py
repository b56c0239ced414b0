"""Publishers that have newer code than the external nodes, with the package installed from its wheel."""

import contextlib
import os
import subprocess
import sys
import time
import unittest
import zipfile
from pathlib import Path
from types import SimpleNamespace

ROOT = Path(__file__).resolve().parents[4]
sys.path[:0] = [str(ROOT / "sdk/python"), str(ROOT / "sdk/python/build")]
sys.path.append(str(ROOT / "sdk/python/tests"))

import backend  # noqa: E402
from deployment import BIN  # noqa: E402

from elasticcode import Socket, testing  # noqa: E402
from elasticcode._testing import _node  # noqa: E402
from elasticcode._transport import _client  # noqa: E402

TIMEOUT = 120  # seconds; it only stops a test that hangs
CELERY_APP = "from celery import Celery\napp = Celery('store')\n"  # it does not mention Flow
PROJECT = '[tool.elasticcode]\napp = "{}"\nedition = 3\n'
running = SimpleNamespace(stack=contextlib.ExitStack())


def start_network(test):
    """Starts a network for one test, because two Celery apps without a prefix cannot share one."""
    test.addCleanup(running.stack.close)
    os.environ.setdefault("FLOW_BIN", str(BIN))
    running.node = node = running.stack.enter_context(testing.node())
    with zipfile.ZipFile(node.directory / backend.build_wheel(str(node.directory))) as wheel:
        wheel.extractall(node.directory / "site")
    running.variables = {
        "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}",
        "PYTHONPATH": str(node.directory / "site"),
        "TMPDIR": str(node.directory),
        "CELERY_BROKER_URL": "elasticcode://",
        "CELERY_RESULT_BACKEND": "elasticcode.celery:Backend",
    }


def until(holds):
    deadline = time.monotonic() + TIMEOUT
    while not (found := holds()):
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.05)
    return found


def ask(method, **request):
    return _client.current().ask(method, request)


def celery_tasks(*names):
    return CELERY_APP + "".join(f"@app.task\ndef {name}(x): return ['{name}', x]\n" for name in names)


class Release:
    """One release of an app, in its own folder. An installed app is on the path instead."""

    def __init__(self, app, label, source, *, table=False, installed=False):
        self.app, self.label, self.folder = app, label, running.node.directory / app / label
        self.folder.mkdir(parents=True)
        ((running.node.directory / "site" if installed else self.folder) / f"{app}.py").write_text(source)
        self.flags = [] if table else ["--celery", app]
        if table:
            (self.folder / "pyproject.toml").write_text(PROJECT.format(app))

    def start(self):
        """Starts an external node, and waits until its version is current."""
        if not hasattr(running, self.app):
            setattr(running, self.app, running.node.flowcli("add", "join-token", self.app, "--processor", self.app).strip())
        gossip = int(running.node.address.rpartition(":")[2]) + 2
        command = [_node._program("flow-node"), "worker", *self.flags, "--cpus=1", f"--name={self.app}-{self.label}", f"--release={self.label}"]
        with (self.folder.parent / f"{self.label}.log").open("wb") as log:
            process = subprocess.Popen(
                [*command, f"--port={_node._free_ports()}", f"--join=127.0.0.1:{gossip}"],
                cwd=self.folder,
                env={**running.variables, "FLOW_WORKER_TOKEN": getattr(running, self.app)},
                stdout=log,
                stderr=log,
            )
        running.stack.callback(_node._stop, process)

        def is_current():
            assert process.poll() is None, Path(log.name).read_text()
            return ask("Objects/Get", kind="KIND_PROCESSOR", name=self.app)["object"]["processor"].get("resolvedCommit", "").startswith(self.label)

        until(is_current)
        return self

    def run(self, program, **variables):
        """Runs a program with this release's code, and returns its output and its log."""
        environment = {**running.variables, "FLOW_API": running.node.address, **variables}
        done = subprocess.run([sys.executable, "-c", f"from {self.app} import *\n{program}"], cwd=self.folder, env=environment, capture_output=True, text=True, timeout=TIMEOUT)
        assert done.returncode == 0, done.stderr
        return done.stdout.strip(), done.stderr

    def error_of(self, statement):
        """Returns the message of the NotFound that a statement raises."""
        return self.run(f"import elasticcode\ntry: {statement}\nexcept elasticcode.NotFound as error: print(error)\nelse: raise SystemExit('no error')")[0]


class Unchanged(unittest.TestCase):
    """These programs behave as they did before calls could wait for their code."""

    setUp = start_network

    def test_a_program_can_fall_back_on_not_found(self):
        source = "from elasticcode import task\n@task\ndef old(): pass\n"
        Release("plain", "v1", source, table=True).start()
        newer = Release("plain", "v2", source + "@task\ndef new(): pass\n", table=True)
        self.assertIn("no such socket", newer.error_of("new.enqueue()"))
        self.assertNotIn("plain.new", running.node.flowcli("ls", "sockets"))

    def test_another_broker_does_not_import_the_package(self):
        program = "import sys\nf.delay(1)\nprint('elasticcode' in sys.modules)"
        output = Release("memory", "v1", celery_tasks("f")).run(program, CELERY_BROKER_URL="memory://", CELERY_RESULT_BACKEND="cache+memory://")
        self.assertEqual(output, ("False", ""))


class NewTasks(unittest.TestCase):
    setUp = start_network

    def test_celery_tasks_wait_for_their_release(self):
        first = Release("store", "v1", celery_tasks("old"), installed=True).start()
        self.assertEqual(first.run("old.delay(0)", CELERY_RESULT_BACKEND=""), ("", ""))  # only the URL names Flow
        self.assertEqual(first.run("print(old.delay(1).get(60))")[0], "['old', 1]")
        second = Release("store", "v2", celery_tasks("old", "new", "late"))
        self.assertIn("--wait-for-code", second.error_of("new.delay(1)"))

        running.node.flowcli("update", "processor", "store", "--wait-for-code", "24h")
        ids, log = second.run("from celery import group\nprint(*(r.id for r in [*group(new.s(1), new.s(2))(), new.delay(3)]))")
        self.assertEqual(log.count("celery.store.new is not deployed yet"), 1, log)
        self.assertIn("not deployed", second.error_of("app.send_task('store.nwe')"))
        self.assertIn("not deployed", first.error_of("app.send_task('store.new')"))
        self.assertIn("socket celery.store.new", running.node.flowcli("status"))
        second.start()
        self.assertEqual(second.run(f"print([app.AsyncResult(i).get(60)[1] for i in {ids.split()}])")[0], "[1, 2, 3]")

        third = Release("store", "v3", celery_tasks("old", "new", "late", "later"))
        task_id = third.run("print(later.delay(4).id)")[0]
        running.node.flowcli("update", "processor", "store", "--wait-for-code", "1ms")
        (letter,) = until(lambda: ask("Tasks/ListDead").get("letters"))  # until then, the removed socket's name can be unknown
        self.assertEqual(ask("Tasks/ListDead", socket="celery.store.later")["letters"], [letter])
        self.assertIn("--wait-for-code", str(letter))
        self.assertIn("waited too long", third.error_of("later.delay(5)"))
        third.start()
        running.node.flowcli("dead", "redrive", letter["call"]["id"])
        self.assertEqual(third.run(f"print(app.AsyncResult({task_id!r}).get(60))")[0], "['later', 4]")

    def test_later_tasks_of_a_canvas_wait_for_their_release(self):
        Release("mill", "v1", celery_tasks("old")).start()
        running.node.flowcli("update", "processor", "mill", "--wait-for-code", "24h")
        second = Release("mill", "v2", celery_tasks("old", "third", "body", "left", "right"))
        canvases = "old.s(1) | old.s() | third.s(), chord([old.s(1), old.s(2)], body.s()), old.s(1) | group(left.s(), right.s()) | old.s()"
        ids = second.run(f"from celery import chord, group\nprint(*(canvas.delay().id for canvas in [{canvases}]))")[0]
        second.run("(old.s(1) | app.signature('mill.thrid')).delay()")
        until(lambda: ask("Tasks/ListDead", socket="celery.mill.old").get("letters"))
        until(lambda: all(f"celery.mill.{name}" in running.node.flowcli("ls", "sockets") for name in ("third", "body", "left", "right")))
        self.assertNotIn("thrid", running.node.flowcli("ls", "sockets"))
        second.start()
        one = ["old", 1]
        expected = [["third", ["old", one]], ["body", [one, ["old", 2]]], ["old", [["left", one], ["right", one]]]]
        self.assertEqual(second.run(f"print([app.AsyncResult(i).get(60) for i in {ids.split()}])")[0], str(expected))

    def test_python_tasks_wait_in_their_edition(self):
        source = "import asyncio, datetime\nfrom elasticcode import Result, Socket, durable, task\n@task\ndef old(): return 1\n"
        Release("shop", "v1", source, table=True).start()
        running.node.flowcli("update", "processor", "shop", "--wait-for-code", "24h")
        added = "@task\ndef kind(x): return type(x).__name__\n@durable\nasync def order(n: int): return n + await old.submit()\n"
        second = Release("shop", "v2", source + added, table=True)
        program = "day = datetime.date(2020, 1, 2)\nprint(kind.enqueue(day).id, asyncio.run(kind.aenqueue(7)).id, order.enqueue(2).id)"
        ids, log = second.run(program)
        self.assertEqual(log.count("is not deployed yet"), 2, log)
        for statement in ("Socket('shop.kind').enqueue(1)", "Socket('shop.knid').enqueue(1)", "Socket(kind).run(1)"):
            self.assertIn("no such socket", second.error_of(statement))
        self.assertIn("declares socket shop.kind", running.node.flowcli("explain", "call", ids.split()[0]))
        second.start()
        expected = second.run("print([kind.enqueue(datetime.date(2020, 1, 2)).get(60), 'int', 3])")[0]
        self.assertEqual(second.run(f"print([Result(i).get(60) for i in {ids.split()}])")[0], expected)
        self.assertEqual(Socket("shop.kind")(1), "int")


if __name__ == "__main__":
    unittest.main()
