"""Actors and durable functions in apps, and the ways in which an update can fail."""

import os
import shutil
import sys
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).parent))

from deployment import Deployment

from elasticcode import Actor, Full, NotFound, Socket, actor

BILLING = """from elasticcode import Actor, actor, durable, this_call

@durable
async def renew():
    return await Actor("billing.Account", "bob").bill.submit()

@actor(max_waiting=1)
class Account:
    def subscribe(self):
        self.plan = "monthly"
        this_call().remind("bill", every="30d")

    def ping(self):
        return "pong"
"""
BILL = """
    def bill(self):
        return "billed"
"""

BASE = """from elasticcode import readonly

class Counter:
    def __init__(self):
        self.count = 0

    def add(self, n: int = 1):
        self.count += n
        return self.count

    @readonly
    def total(self):
        return self.count
"""

ORDERS = """import os
from abc import ABC
from elasticcode import Actor, actor, around_call, durable, task, this_call
from shop.base import Counter

seen = []

@around_call
def record(call):
    seen.append(call.socket.rpartition(".")[2])
    yield

@actor(expire=os.environ["LIFETIME"], retries=1)
class Cart(Counter, ABC):
    @task(retries=2)
    def hooked(self):
        return seen[-1]

    @durable
    async def pay(self):
        return await charge.submit(self.count)

@actor
class Wallet(Counter):
    pass

@task
def charge(amount):
    return amount * 10

@task
def hooks():
    return sorted(set(seen))

def double(n):
    return 2 * n

@durable(rate="10/s")
async def checkout(user: str):
    return [await charge.submit(double(await Actor(Cart, user).total.submit())), os.environ.get("PYTHONHASHSEED")]
"""

COUNTER = """from elasticcode import actor

@actor(%s)
class Cart:
    def add(self):
        self.count = getattr(self, "count", 0) + 1
        return self.count
"""

WAITS = """from elasticcode import durable, event, task

@task
def step():
    return "old"

@durable
async def flow():
    await event("go")
    return await step.submit()
"""

JAVASCRIPT = """/** @actor expire=1h */
export class Cart {
  count = 0;
  add() { return ++this.count; }
}

/** @actor */
export class Wallet {
  count = 10;
  add() { return ++this.count; }
}

/** @durable */
export async function checkout(n) { return n + 1; }
"""

JAVASCRIPT_HOOK = """import { aroundCall } from "elasticcode";

const seen = [];
aroundCall((call, next) => (seen.push(call.socket), next()));

/** @task */
export function hooks() { return seen; }
"""


def table(app):
    return {"pyproject.toml": f'[tool.elasticcode]\napp = "{app}"\n'}


def tasks(*names):
    return "from elasticcode import task\n" + "".join(f"@task\ndef {name}():\n    return {len(names)}\n" for name in names)


def setUpModule():
    offline = mock.patch.dict(os.environ, PIP_NO_INDEX="1")  # the node would download uv
    offline.start()
    unittest.addModuleCleanup(offline.stop)


class Project(Deployment):
    def socket(self, name):
        return self.json("ls", "socket", "-n", name)["socket"]


class Serving(Project):
    def test_a_python_app_serves_actors_and_durable_functions(self):
        self.commit({**table("shop.*.tasks"), "shop/__init__.py": "", "shop/base.py": BASE, "shop/orders/tasks.py": ORDERS})
        names = ["Cart.add", "Cart.hooked", "Cart.pay", "Cart.total", "Wallet.add", "Wallet.total", "charge", "checkout", "hooks"]
        self.assertEqual(self.flowcli("spawn", "--env", "LIFETIME=2h", "-w", "1").split(), ["shop.orders.tasks." + name for name in names])
        cart = Actor("shop.orders.tasks.Cart", "ada")
        self.assertEqual([cart.add(2), cart.add(), Actor("shop.orders.tasks.Wallet", "ada").add()], [2, 3, 1])
        self.assertEqual(Socket("shop.orders.tasks.checkout")("ada"), [60, "0"])
        self.assertEqual([cart.pay(), cart.hooked()], [30, "hooked"])
        self.assertFalse({"pay", "checkout"} & set(Socket("shop.orders.tasks.hooks")()))
        settings = [self.socket("shop.orders.tasks.Cart." + name) for name in ("add", "hooked")]
        self.assertEqual([(socket["expire"], socket["retries"]) for socket in settings], [(7_200_000, 1), (7_200_000, 2)])

        self.assertIn("shop.orders.tasks.Wallet", [row["class"] for row in self.json("actor", "ls")["classes"]])
        self.flowcli("actor", "set", "shop.orders.tasks.Cart", "ada", "count=7")
        self.assertEqual(cart.total(), 7)
        self.assertEqual(self.json("actor", "show", "shop.shop.orders.tasks.Cart", "ada")["state"], {"count": 7})

    def test_only_durable_functions_fix_the_hash_seed(self):
        self.commit({**table("seed"), "seed.py": "import os\nfrom elasticcode import task\n@task\ndef get(): return os.environ.get('PYTHONHASHSEED')\n"})
        self.flowcli("spawn", "--max-calls", "1")
        Socket("seed.get")()  # the trial worker may run this call
        self.assertIsNone(Socket("seed.get")())

    def test_without_the_table_a_warning_says_how_to_add_it(self):
        self.commit({"plain.py": tasks("f") + COUNTER % ""})
        self.assertEqual(self.flowcli("spawn", "-g", ".", "--app", "plain").split(), ["plain.f"])
        self.assertRegex(self.flowcli("-o", "json", "ls", "processor", "-n", "plain"), r"plain.Cart is not served.*\[tool.elasticcode\]")

    def test_a_moved_class_keeps_its_state(self):
        self.commit({**table("moving.*"), "moving/old.py": COUNTER % "", "moving/new.py": ""})
        self.flowcli("spawn")
        self.assertEqual(Actor("moving.old.Cart", 1).add(), 1)
        self.commit({"moving/old.py": "", "moving/new.py": COUNTER % 'name="moving.old.Cart"'})
        self.assertEqual(self.flowcli("spawn").split(), ["moving.old.Cart.add"])
        moved = actor(name="moving.old.Cart")(type("Cart", (), {"__module__": "moving.new", "add": lambda self: 0}))
        self.assertEqual(Actor(moved, 1).add(), 2)

    @unittest.skipUnless(shutil.which("node"), "SKIPPED: Node.js is not installed")
    def test_a_nodejs_app_serves_actors_and_durable_functions(self):
        files = {"jobs/a.mjs": JAVASCRIPT, "jobs/deep/b.mjs": JAVASCRIPT.replace("= 0", "= 100"), "jobs/c.mjs": JAVASCRIPT_HOOK}
        self.commit({**files, "package.json": '{"elasticcode": {"app": "jobs/**/*.mjs"}}'})
        self.flowcli("spawn", "-w", "1")
        self.assertEqual([Actor(name, "ada").add() for name in ("a.Cart", "a.Wallet", "deep.b.Cart", "a.Cart")], [1, 11, 101, 2])
        self.assertEqual(Socket("deep.b.checkout")(1), 2)
        self.assertEqual(Socket("c.hooks")(), ["a.Cart.add", "a.Wallet.add", "deep.b.Cart.add", "a.Cart.add", "c.hooks"])
        self.assertEqual(self.socket("a.Cart.add")["expire"], 3_600_000)


class Failures(Project):
    def test_a_failed_import_or_setting_leaves_the_old_commit(self):
        self.commit({**table("broken"), "broken.py": COUNTER % ""})
        self.flowcli("spawn")
        mistakes = {
            COUNTER % "" + "1 / 0\n": r'(?s)broken.py", line 8.*ZeroDivisionError',
            COUNTER % "expire='soon'": "broken.Cart.add.*expire",
            COUNTER % "" + "    items = []\n": "broken.py, line 8: Cart.items is a mutable class attribute",
            COUNTER % "" + WAITS.replace("await step.submit()", "step()"): r"broken.py, line 17: flow is @durable and calls step directly.*await step.submit",
        }
        for count, (code, message) in enumerate(mistakes.items(), 1):
            with self.subTest(message):
                self.commit({"broken.py": code})
                self.assertRegex(self.flowcli("spawn", fails=True), message)
                self.assertEqual(Actor("broken.Cart", 1).add(), count)

    def test_a_removed_function_needs_prune_unless_pinned_calls_may_need_it(self):
        self.commit({**table("pinned"), "pinned.py": WAITS})
        self.flowcli("spawn")
        waiting = Socket("pinned.flow").enqueue()
        self.until(lambda: self.json("ls", "call", "--id", waiting.id).get("held") == "suspended")
        self.commit({"pinned.py": tasks("other")})
        self.assertEqual(self.flowcli("spawn", "--prune").split(), ["pinned.other"])
        self.flowcli("workflow", "answer", waiting.id, "go")
        self.assertEqual(waiting.get(120), "old")

        self.commit({"pinned.py": tasks("other", "new")})
        self.assertRegex(self.flowcli("spawn", fails=True), "pinned.flow, pinned.step.*--prune")
        self.assertEqual(Socket("pinned.other")(), 1)
        self.assertEqual(self.flowcli("spawn", "--prune").split(), ["pinned.new", "pinned.other"])

    def test_a_pruned_method_keeps_its_reminders_and_its_durable_callers(self):
        self.commit({**table("billing"), "billing.py": BILLING + BILL})
        self.flowcli("spawn", "-w", "1", "--after-retries", "stall")
        ada, bob = Actor("billing.Account", "ada"), Actor("billing.Account", "bob")
        ada.subscribe()
        self.commit({"billing.py": BILLING})
        self.assertIn("--prune", self.flowcli("spawn", fails=True))
        self.flowcli("spawn", "--prune")
        renewal = Socket("billing.renew").enqueue()
        self.until(lambda: "no_method" in self.flowcli("status"))
        self.assertRaisesRegex(Full, '"bob" is full', bob.ping)
        self.assertEqual(ada.ping(), "pong")

        self.commit({"billing.py": BILLING + BILL})
        self.flowcli("spawn")
        self.assertEqual(renewal.get(120), "billed")
        self.assertEqual(len(self.json("actor", "show", "billing.Account", "ada")["reminders"]), 1)
        self.commit({"billing.py": BILLING})
        self.flowcli("spawn", "--prune", "--force")
        self.until(lambda: not self.json("actor", "show", "billing.Account", "ada")["reminders"])

    def test_a_removed_class_with_state_needs_force(self):
        with_class = {"stateful.py": tasks("f") + COUNTER % ""}
        self.commit({**table("stateful"), **with_class})
        self.flowcli("spawn")
        cart = Actor("stateful.Cart", 1)
        cart.add()
        self.commit({"stateful.py": tasks("f")})
        self.assertRegex(self.flowcli("spawn", "--prune", fails=True), r'class stateful.Cart would delete the state of 1 actor.*--force.*@actor\(name="stateful.Cart"\)')
        self.assertRegex(self.flowcli("spawn", "--force", fails=True), "stateful.Cart.add.*--prune")
        self.assertEqual(cart.add(), 2)
        self.assertEqual(self.flowcli("spawn", "--prune", "--force").split(), ["stateful.f"])
        self.until(lambda: "stateful.Cart.add" not in self.flowcli("ls", "sockets"))

        self.commit(with_class)
        self.flowcli("spawn")
        self.assertEqual(cart.add(), 1)
        self.commit({"stateful.py": tasks("f")})
        self.assertIn("--force", self.flowcli("spawn", "--prune", fails=True))  # the earlier --force applied only once

    def test_a_socket_name_of_another_processor_changes_nothing(self):
        self.commit({**table("owned.*"), "owned/a.py": tasks("f"), "elsewhere.py": tasks("g")})
        self.flowcli("spawn")
        self.flowcli("spawn", "-g", ".", "--app", "elsewhere", "-n", "owner")
        self.commit({"owned/a.py": tasks("f", "new") + COUNTER % "" + '@task(name="elsewhere.g")\ndef g(): pass\n'})
        self.assertRegex(self.flowcli("spawn", fails=True), "elsewhere.g is already used by processor owner.*--prefix")
        self.assertEqual([Socket("owned.a.f")(), Socket("elsewhere.g")()], [1, 1])
        self.assertRaises(NotFound, Socket("owned.a.new"))


if __name__ == "__main__":
    unittest.main()
