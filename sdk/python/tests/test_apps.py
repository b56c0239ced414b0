"""Apps on a real node: discovery by import, hooks, variables and retry counts."""

import os
import sys
import time
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).parent))

from deployment import Deployment

from elasticcode import NotFound, Refused, RemoteError, Socket, around_call

HOOKS = """import os
from elasticcode import around_call, on_start

seen = []

@on_start
async def pool():
    seen.append("start")
    yield
    with open(os.environ["STOPPED"], "w"):
        pass

@around_call
def outer(call):
    seen.append("outer " + call.socket)
    try:
        yield
    except KeyError:
        raise LookupError("from the hook")

@around_call
async def inner(call):
    seen.append("inner")
    yield
"""

ORDERS = """import os
from dataclasses import dataclass
from elasticcode import task, this_call
from shop.hooks import seen

@dataclass
class Order:
    count: int

@task(retries=int(os.environ["RETRIES"]), retry_delay="10ms")
def last_try():
    call = this_call()
    if call.retries < call.max_retries:
        raise ValueError
    return call.retries

@task(convert=True, name="count")
def count(order: Order, label: str = ""):
    return [order.count, label]

@task
async def hooks():
    return seen[:1] + seen[-2:]

@task
def missing():
    raise KeyError

@task
def lines():
    yield from "ab"

def helper():
    pass
"""

MAIL = """import os
from elasticcode import task

@task
def variables(*names):
    return [os.environ.get(name) for name in names]
"""

WAITS = """import asyncio, contextvars
from elasticcode import around_call, task

current, arrived = contextvars.ContextVar("current"), []

@around_call
def remember(call):
    current.set(call.id)
    yield

@task
async def meet():
    arrived.append(1)
    while len(arrived) < 2:
        await asyncio.sleep(0.01)
    return current.get()
"""


def tasks(*names):
    return "from elasticcode import task\n" + "".join(f"@task\ndef {name}():\n    return {len(names)}\n" for name in names)


def setUpModule():
    offline = mock.patch.dict(os.environ, PIP_NO_INDEX="1")  # the node would download uv
    offline.start()
    unittest.addModuleCleanup(offline.stop)


class Apps(Deployment):
    def test_modules_share_a_processor(self):
        self.commit({"src/shop/__init__.py": "", "src/shop/hooks.py": HOOKS, "src/shop/orders/tasks.py": ORDERS, "src/shop/mail/tasks/__init__.py": MAIL})
        (self.repository / ".env").write_text("PASSWORD=pa$SWORD\nEMPTY=\nRETRIES=9\n")
        stopped = self.directory / "stopped"
        sockets = self.flowcli("spawn", "-g", ".", "--app", "shop.*.tasks", "--env-file", ".env", "--env", "RETRIES=2", "--env", "HOSTS=a, b", "--env", f"STOPPED={stopped}")
        orders = "shop.orders.tasks."
        self.assertEqual(sockets.split(), ["count", "shop.mail.tasks.variables", *(orders + name for name in ("hooks", "last_try", "lines", "missing"))])
        self.assertEqual(Socket("shop.mail.tasks.variables")("PASSWORD", "EMPTY", "HOSTS"), ["pa$SWORD", "", "a, b"])
        self.assertEqual(Socket(orders + "last_try")(), 2)
        self.assertEqual(Socket("count")({"count": 3}, "x"), [3, "x"])
        self.assertRaisesRegex(Refused, "wrong arguments", Socket("count"))
        self.assertEqual(Socket(orders + "hooks")(), ["start", f"outer {orders}hooks", "inner"])
        self.assertRaisesRegex(RemoteError, "from the hook", Socket(orders + "missing"))
        self.assertEqual(list(Socket(orders + "lines").enqueue().items()), ["a", "b"])

        exported = self.flowcli("compose", "export")
        self.assertNotIn("pa$SWORD", exported)
        self.assertIn("HOSTS=a, b", exported)

        self.flowcli("proc", "stop", "shop")
        deadline = time.monotonic() + 60
        while not stopped.exists():
            self.assertLess(time.monotonic(), deadline, "the end of the on_start hook did not run")
            time.sleep(0.02)

    def test_concurrent_calls_have_their_own_hooks(self):
        self.commit({"waits.py": WAITS})
        self.flowcli("spawn", "-g", ".", "--app", "waits", "-w", "2", "--call-cpus", "0.05")
        calls = [Socket("waits.meet").enqueue() for _ in range(2)]
        self.assertEqual([call.get(60) for call in calls], [call.id for call in calls])

    def test_a_compose_file_deploys_an_app(self):
        self.commit({"composed.py": MAIL})
        (self.repository / "flow.yaml").write_text(
            f"processors:\n  composed:\n    gitrepo: {self.repository.as_uri()}\n    app: python\n    module: composed\n    env: ['HOSTS=a,b']\n"
        )
        self.flowcli("compose", "apply", "flow.yaml", "--yes")
        self.flowcli("spawn", "-n", "composed")  # waits until the app runs
        self.assertEqual(Socket("composed.variables")("HOSTS"), ["a,b"])

    def test_old_code_serves_until_new_code_can(self):
        self.commit({"jobs.py": tasks("a", "b")})
        self.flowcli("spawn", "-g", ".", "--app", "jobs")
        self.commit({"jobs.py": tasks("a", "b", "c") + "from elasticcode import on_start\non_start(lambda: 1 / 0)\n"})
        self.assertIn("ZeroDivisionError", self.flowcli("spawn", "-n", "jobs", fails=True))
        self.commit({"jobs.py": tasks("a")})
        self.assertRegex(self.flowcli("spawn", "-n", "jobs", fails=True), "jobs.b.*--prune")
        self.assertEqual(Socket("jobs.b")(), 2)
        self.assertRaises(NotFound, Socket("jobs.c"))
        self.assertEqual(self.flowcli("spawn", "-n", "jobs", "--prune").split(), ["jobs.a"])
        self.assertEqual(Socket("jobs.a")(), 1)
        self.assertEqual(self.flowcli("spawn", "-g", ".", "--app", "jobs").split(), ["jobs.a"])

    def test_calls_are_found_and_cancelled_by_tag(self):
        self.commit({"tagged.py": tasks("f")})
        self.flowcli("spawn", "-g", ".", "--app", "tagged")
        later = Socket("tagged.f").options(delay="1d", tags={"shop": "x"})
        seven = [later.options(tags={"order": 7}).submit() for _ in range(3)]
        eight = later.options(tags={"order": 8}).enqueue()
        self.flowcli("task", "run", "--socket", "tagged.f", "--tag", "order=7")
        self.assertEqual(self.json("ls", "calls", "--tag", "order=7")["total"], 4)
        self.assertEqual([call["tags"] for call in self.json("ls", "calls", "--tag", "order=8", "--tag", "shop=x")["calls"]], [{"order": "8", "shop": "x"}])
        self.assertIn(eight.id, self.flowcli("sql", "select id from call where tags ->> 'order' = '8'", "--csv"))
        cancelled = eight._ask("Tasks/CancelCalls", {"tags": ["order=7"], "waitingOnly": True})["calls"]
        self.assertCountEqual([call["id"] for call in cancelled], [call.id for call in seven])
        self.assertEqual(self.json("ls", "calls", "--tag", "shop=x", "--unfinished")["total"], 1)
        self.assertRaisesRegex(Refused, "too long", later.options(tags={"note": "x" * 200}).enqueue)

    def test_info_is_the_default_level(self):
        self.commit({"talks.py": "import logging\nfrom elasticcode import task\n@task\ndef f():\n    for level in 10, 20: logging.getLogger('a').log(level, level)\n"})
        self.flowcli("spawn", "-g", ".", "--app", "talks")
        call = Socket("talks.f").enqueue()
        call.get()
        self.assertEqual(self.flowcli("task", "logs", call.id, "--level", "debug"), "20\n")

    def test_a_dry_run_changes_nothing(self):
        tasks = "import os\nfrom elasticcode import durable, task\n@task(name=os.environ['NAME'])\ndef f(): pass\n@durable\nasync def g(): pass\n"
        self.commit({"backend/dry/a/tasks.py": tasks})
        dry_run = ("spawn", "-g", ".", "--app", "dry.*.tasks", "--prefix", "try", "--dry-run")
        found = self.json(*dry_run, "--env", "NAME=send")
        self.assertEqual(
            found, {"sockets": ["try.send"], "warnings": ["dry.a.tasks.g is not served: to serve actors and durable functions, add the table [tool.elasticcode] to pyproject.toml"]}
        )
        self.assertNotIn("try.", self.flowcli("ls", "processors") + self.flowcli("ls", "queues"))
        self.assertIn("KeyError: 'NAME'", self.flowcli(*dry_run, fails=True))

    def test_only_installers_get_a_build_secret(self):
        # The backend runs during the install, and needs no package index.
        self.commit(
            {
                "private.py": "import os\ndef f(): return os.environ.get('INDEX')\n",
                "pyproject.toml": "[build-system]\nrequires = []\nbuild-backend = 'backend'\nbackend-path = ['.']\n",
                "backend.py": "import os\nraise SystemExit('the password is ' + os.environ['INDEX'].split(':')[2].split('@')[0])\n",
            }
        )
        self.flowcli("add", "secret", "index", input="https://me:a-long-password@localhost/simple")
        spawn = ("spawn", "-g", ".", "-m", "private", "--build-secret", "INDEX=index")
        errors = self.flowcli(*spawn, fails=True)
        self.assertIn("the password is ***", errors)
        self.assertNotIn("a-long-password", errors)
        self.assertIn("still used by processors: private", self.flowcli("delete", "secret", "index", fails=True))
        self.commit({"pyproject.toml": ""})
        self.flowcli(*spawn)
        self.assertIsNone(Socket("private.f")())
        self.assertIn("missing", self.flowcli("update", "processor", "private", "--build-secret", "INDEX=missing", fails=True))

    def test_mistakes_name_their_cause(self):
        self.commit({"empty.py": "", "nightly.py": "from elasticcode import task\n@task(cron='at night')\ndef f(): pass\n"})
        for target, cause in {"empty": "has no tasks", "nightly": "nightly.f.*at night", "*.tasks": "no module in the repository matches"}.items():
            with self.subTest(target):
                self.assertRegex(self.flowcli("spawn", "-g", ".", "--app", target, fails=True), cause)
        self.assertRaisesRegex(TypeError, "does not yield", around_call, lambda call: None)


if __name__ == "__main__":
    unittest.main()
