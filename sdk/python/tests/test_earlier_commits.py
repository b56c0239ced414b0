"""Programs that 0.7.0 accepted keep working after an upgrade. Their next commit is refused, and the error's remedy works."""

import importlib.util
import json
import shutil
import unittest
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import Request, urlopen

from deployment import Upgradable

from elasticcode import Actor, FlowError, RemoteError, Socket, run_tags, scoped_token
from elasticcode._transport import _client

PYTHON = """import asyncio
from concurrent.futures import ThreadPoolExecutor
from elasticcode import Socket, actor, batched, bind_call, task, this_call

@task
def report(): pass

@task
def schedule(name): Socket("shop.report").schedules.set(name, cron="0 0 29 2 *")

@batched(size=1)
async def _score(names):
    this_call().artifact("names.txt", b"ada")
    return names

@task
async def score(name): return await _score(name)

async def _plan(name): Socket("shop.report").schedules.set(name, cron="0 0 29 2 *")

@actor
class Cart:
    def __init__(self):
        self.rows, self.last = [], None

    async def plan(self, is_corrected):
        schedule.submit(this_call().actor_id) if is_corrected else await _plan(this_call().actor_id)

    async def plan_unawaited(self, is_corrected):
        asyncio.ensure_future(self.plan(is_corrected))
        await asyncio.sleep(0)

    def leave(self, is_corrected):
        this_call().notify("bye")
        this_call().remind(self.clear, after="1m") if is_corrected else this_call().delete_state()

    def clear(self):
        this_call().delete_state()

    def repeat(self, is_corrected):
        self.rows.append(row := {"n": 1})
        self.last = dict(row) if is_corrected else row

    def pool(self, is_corrected):
        with ThreadPoolExecutor(1) as pool:
            pool.submit(bind_call(report.enqueue) if is_corrected else report.enqueue).result()
"""
NODEJS = """import { call, connect, thisCall } from "elasticcode";
/** @task */
export function report() {}
/** @task */
export async function schedule(name) { await connect().socket("shop.report").schedules.set(name, { cron: "0 0 29 2 *" }); }
/** @task */
export function total(net, vat, count) { return net * (1 + (vat ?? 0)) * count; }
/** @durable */
export async function bill(isCorrected) { return await call("shop.total", 100, isCorrected ? null : undefined, 2); }
/** @actor */
export class Cart {
  rows = [];
  last = null;
  async plan(isCorrected) {
    if (isCorrected) call("shop.schedule", thisCall().actorId);
    else await schedule(thisCall().actorId);
  }
  plan_unawaited(isCorrected) { void this.plan(isCorrected); }
  leave(isCorrected) {
    thisCall().notify("bye");
    if (isCorrected) thisCall().remind("clear", { after: "1m" });
    else thisCall().deleteState();
  }
  clear() { thisCall().deleteState(); }
  repeat(isCorrected) {
    this.rows.push({ n: 1 });
    this.last = isCorrected ? { ...this.rows[0] } : this.rows[0];
  }
}
"""
GO = """package main

import (
	"context"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
)

type Wait = time.Duration

type Quote struct {
	SKU    string
	cached int // TAG
}

type Timer struct{ Period time.Duration }

func main() {
	flow.Main(
		flow.HandleTask("shop.seconds", func(_ context.Context, w Wait) (float64, error) { return time.Duration(w).Seconds(), nil }),
		flow.HandleTask("shop.quote", func(context.Context, flow.None) (any, error) { return Quote{"tea", 1}, nil }),
		flow.HandleMethod("shop.Timer.extend", func(t *Timer, _ *flow.Tx, _ flow.None) (float64, error) {
			t.Period += time.Second
			return t.Period.Seconds(), nil
		}),
	)
}
"""
REFUSED_METHODS = {
    "plan": "a method cannot change schedules.*submit a task",
    "plan_unawaited": "a method cannot change schedules.*submit a task",
    "leave": "would reach nobody.*from a reminder",
    "repeat": "occurs twice in the state.*a copy",
}
needs_nodejs = unittest.skipUnless(shutil.which("node"), "SKIPPED: Node.js is not installed")


class EarlierCommits(Upgradable):
    def spawn(self, files, *flags, fails=False):
        """Deploys a new commit, and returns the notes or the error."""
        self.commits = getattr(self, "commits", 0) + 1
        self.commit({**files, "count.txt": str(self.commits)})
        return self.run_flowcli("spawn", "-g", ".", "-n", "shop", *flags, fails=fails).stderr

    def upgrade(self):
        super().upgrade()
        self.until(lambda: _client.current().ask("Objects/Get", {"kind": "KIND_PROCESSOR", "name": "shop"})["object"].get("status") == "running")

    def run_method(self, method, phase, is_corrected=False):
        name = f"{method} {phase}"
        Socket(f"shop.Cart.{method}").run(name, is_corrected)
        if method.startswith("plan") and phase != "new":
            self.until(lambda: name in [each.name for each in Socket("shop.report").schedules])

    def check_methods(self, files, refusals, check_earlier_commit):
        self.spawn(files, "--retries=0")
        self.upgrade()
        for method in refusals:
            with self.subTest(method, commit="earlier"):
                self.run_method(method, "earlier")
        check_earlier_commit()

        self.spawn(files)
        for method, refusal in refusals.items():
            with self.subTest(method, commit="new"):
                self.assertRaisesRegex(RemoteError, refusal, self.run_method, method, "new")
                self.run_method(method, "corrected", True)
        self.assertEqual([each.name for each in Socket("shop.report").schedules if each.name.endswith("new")], [])

    def check_deployment(self, files, refusal, corrected, *flags):
        """Leaves the corrected code deployed. It yields while the earlier commit serves, and at the end."""
        self.spawn(files, *flags)
        self.upgrade()
        self.assertRegex(self.spawn(files, *flags, fails=True), refusal)
        yield
        self.spawn(corrected, *flags)
        yield

    def test_python_methods(self):
        def check_earlier_commit():
            call = Socket("shop.score").enqueue("ada")
            self.assertEqual((call.get(), list(call.artifacts)), ("ada", ["names.txt"]))

        files = {"shop.py": PYTHON, "pyproject.toml": '[tool.elasticcode]\napp = "shop"\nedition = 3\n'}
        self.check_methods(files, {**REFUSED_METHODS, "pool": "wrap the job with bind_call"}, check_earlier_commit)
        self.assertRaisesRegex(RemoteError, "not available in a @batched function.*return the data", Socket("shop.score"), "ada")

    @needs_nodejs
    def test_nodejs_methods(self):
        files = {"shop.mjs": NODEJS, "package.json": json.dumps({"elasticcode": {"module": "shop", "edition": 3}})}
        self.check_methods(files, REFUSED_METHODS, lambda: self.assertEqual(Socket("shop.bill")(False), 200))
        self.assertRaisesRegex(RemoteError, "argument 2 is undefined.*null", Socket("shop.bill"), False)
        self.assertEqual(Socket("shop.bill")(True), 200)

    def test_a_python_function_that_does_not_await_a_sleep(self):
        code = "from elasticcode import durable, sleep\n@durable\nasync def pay():\n    sleep(60)\n    return 'paid'\n"
        corrected = {"shop.py": code.replace("sleep(60)", "pass")}
        for _ in self.check_deployment({"shop.py": code, "pyproject.toml": "[tool.elasticcode]\nedition = 2\n"}, r"sleep\(\) is not awaited", corrected, "-m", "shop"):
            self.assertEqual(Socket("shop.pay")(), "paid")

    def test_a_public_tool_that_needs_an_approval(self):
        library = "def Tool(function, **options): pass\n"
        code = "import elasticcode\nfrom pydantic_ai import Tool\ndef {0}(): return 7\nTool({0}, requires_approval=True)\ndef ask(): return {0}()\n"
        files = {"pydantic_ai.py": library, "shop.py": code.format("refund"), "pyproject.toml": "[tool.elasticcode]\nedition = 2\n"}
        corrected = {"tools.py": code.format("refund"), "shop.py": "import tools\ndef ask(): return tools.ask()\n"}
        for _ in self.check_deployment(files, "needs an approval.*move it to another module", corrected, "-m", "shop", "--prune"):
            self.assertEqual(Socket("shop.ask")(), 7)

    def test_go_values(self):
        self.commit({"go.mod": "module shop\n\ngo 1.24\n"})
        self.flowcli("sdk", "go", ".")
        self.spawn({"main.go": GO}, "--app=.", "--retries=0")
        timer = Actor("shop.Timer", "a")
        self.assertEqual(timer.extend(), 1)
        self.upgrade()
        self.assertEqual((Socket("shop.seconds")(2 * 10**9), Socket("shop.quote")(), timer.extend()), (2, {"SKU": "tea"}, 2))

        self.flowcli("socket", "pause", "shop.seconds")
        queued = Socket("shop.seconds").enqueue(5 * 10**9)
        self.assertIn("type Wait time.Duration", self.spawn({}, fails=True))
        corrected = GO.replace("Wait = ", "Wait ")
        self.spawn({"main.go": corrected})  # Go has no editions to name
        self.flowcli("socket", "resume", "shop.seconds")
        self.assertEqual((queued.get(), timer.extend()), (5, 3))
        self.assertRaisesRegex(RemoteError, "Quote.cached is unexported.*json:", Socket("shop.quote"))
        self.spawn({"main.go": corrected.replace("// TAG", '`json:"-"`')})
        self.assertEqual(Socket("shop.quote")(), {"SKU": "tea"})

    @needs_nodejs
    def test_a_nodejs_function_that_does_not_await_a_sleep(self):
        code = 'import { sleep } from "elasticcode";\n/** @durable */\nexport async function pay() { sleep(60); return "paid"; }\n'
        files = {"shop.mjs": code, "package.json": json.dumps({"elasticcode": {"module": "shop", "edition": 2}})}
        for _ in self.check_deployment(files, r"sleep\(\) is not awaited", {"shop.mjs": code.replace("sleep(60);", "")}):
            self.assertEqual(Socket("shop.pay")(), "paid")

    def test_unset_fields_wait_for_the_upgrade(self):
        self.spawn({"shop.py": "def echo(patch): return patch\n", "pyproject.toml": "[tool.elasticcode]\nedition = 3\n"}, "-m", "shop")
        request = {"socket": "shop.echo", "data": '[{"name": "Eve", "email": null}]', "unset": ["/args/0/email"]}
        self.assertRaisesRegex(FlowError, "upgrade required", _client.current().ask, "Tasks/Run", request)
        self.upgrade()
        self.assertEqual(json.loads(_client.current().ask("Tasks/Run", request)["result"]), {"name": "Eve"})

    def test_a_scoped_token_keeps_its_history(self):
        def watch(token):
            request = Request(f"{self.node.address}/flow.v1/scoped?offset=0", headers={"Authorization": "Bearer " + token.strip()})
            with urlopen(request, timeout=120) as events:
                return next(line for line in events if line.startswith(b"data: ")).strip()

        code = "from elasticcode import actor, this_call\n@actor\nclass Room:\n    def say(self): this_call().notify('hi')\n"
        self.spawn({"shop.py": code}, "-m", "shop")
        room = Actor("shop.Room", "lobby")
        room.say()
        earlier = scoped_token(room, watch=True, expire="1h")
        self.upgrade()
        with self.assertRaises(HTTPError) as refusal:
            watch(scoped_token(room, watch=True))
        with refusal.exception as response:
            self.assertIn(b"create the token with history", response.read())
        for token in (earlier, scoped_token(room, watch=True, history=True), self.flowcli("token", "add", "--actor", "shop.Room/lobby", "--watch", "--history")):
            self.assertEqual(watch(token), b'data: "hi"')

    def test_an_erasure_by_tag_names_a_reminder_that_has_inherited_the_tag(self):
        code = "from elasticcode import actor, this_call\n@actor\nclass Cart:\n    def add(self): this_call().remind(self.add, after='1d')\n"
        erase = "erase", "--tag", "tenant=acme", "--reason", "test", "--yes"
        self.spawn({"shop.py": code}, "-m", "shop")
        with run_tags(tenant="acme"):
            Actor("shop.Cart", "earlier").add()
            self.upgrade()
            self.flowcli(*erase)
            Actor("shop.Cart", "later").add()
        (reminder,) = self.json("actor", "show", "shop.Cart", "later")["reminders"]
        self.assertIn(reminder["call"], self.flowcli(*erase, fails=True))
        self.flowcli("call", "cancel", reminder["call"])
        self.flowcli(*erase)

    def test_a_bash_module(self):
        self.spawn({"shop.sh": "greet() { echo 1; }\n"}, "-m", "shop")
        self.upgrade()
        self.assertIn("--edition 1", self.spawn({"shop.sh": "greet() { echo 2; }\n"}, fails=True))
        self.assertEqual(Socket("shop.greet")(), 1)
        self.spawn({}, "--edition", "1")
        self.assertEqual(Socket("shop.greet")(), 2)

    @unittest.skipUnless(importlib.util.find_spec("django"), "SKIPPED: Django is not installed; run make frameworks")
    def test_a_django_database_in_the_checkout(self):
        settings = "from pathlib import Path\nSECRET_KEY, INSTALLED_APPS, FILE = 'x', ['shop'], Path(__file__).with_name('db.sqlite3')\n"
        settings += "DATABASES = {'default': {'ENGINE': 'django.db.backends.sqlite3', 'NAME': %s}}\n"
        tasks = "from django.db import connection\nfrom elasticcode import task\n@task\ndef read(): return connection.cursor().execute('select 7').fetchone()[0]\n"
        files = {"shop/__init__.py": "", "shop/tasks.py": tasks, "shop/db.sqlite3": "", "shop/settings.py": settings % "FILE"}
        files["pyproject.toml"] = '[tool.elasticcode]\ndjango = "shop.settings"\nedition = 3\n'
        flags = "--env", f"PYTHONPATH={Path(importlib.util.find_spec('django').origin).parents[1]}"
        for _ in self.check_deployment(files, "inside the node's checkout", {"shop/settings.py": settings % "f'file:{FILE}?mode=ro'"}, *flags):
            self.assertEqual(Socket("shop.tasks.read")(), 7)


if __name__ == "__main__":
    unittest.main()
