"""Code that names no edition gets edition 3, and deployed code keeps the edition that it has."""

import importlib
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from decimal import Decimal
from pathlib import Path

from deployment import BIN, Deployment, Upgradable

from elasticcode import Socket, testing
from elasticcode._testing import _node
from elasticcode._transport import _client

# `total` repeats the text in edition 1, and `order` does so in editions 1 and 2.
SHOP = """import os
from decimal import Decimal
from elasticcode import durable, event, step
def total(price: Decimal, count: int): return str(price * count)
def where(): return [os.environ.get("FLOW_PROJECT"), os.listdir()]
def _price() -> Decimal: return Decimal("2.50")
@durable
async def order(wait: bool = False):
    if wait:
        await event("go")
    return str(await step("price", _price) * 3)
"""
RIGHT, REPEATED = "7.50", "2.502.502.50"
EDITIONS = {(REPEATED, REPEATED): 1, (RIGHT, REPEATED): 2, (RIGHT, RIGHT): 3}
TABLE = "[tool.elasticcode]\n"
DATES = "export function year(day: Date) { return day.getFullYear(); }\n"


def processor(name):
    return _client.current().ask("Objects/Get", {"kind": "KIND_PROCESSOR", "name": name})["object"]["processor"]


class Shops(Deployment):
    def spawn(self, name, *flags, fails=False):
        """Returns the notes or the error."""
        return self.run_flowcli("spawn", "-g", ".", "-m", name, *flags, fails=fails).stderr

    def change(self, name, table=None):
        """Commits another version of a module."""
        self.changes = getattr(self, "changes", 0) + 1
        self.commit({f"{name}.py": f"{SHOP}# {self.changes}\n", **({} if table is None else {"pyproject.toml": TABLE + table})})

    def edition(self, name):
        """Returns the edition whose results a module gives."""
        self.until(lambda: not processor(name).get("serving"))
        return EDITIONS[Socket(f"{name}.total")("2.50", 3), Socket(f"{name}.order")()]

    def assert_refused(self, error, name, edition):
        self.assertIn(f"would change from edition {edition} to edition 3", error)
        for choice in (edition, 3):
            self.assertIn(f"flowcli spawn -n {name} --edition {choice}", error)


class NewCode(Shops):
    def test_code_without_a_table_gives_the_results_of_a_direct_call(self):
        self.change("plain")
        self.assertNotIn("edition", self.spawn("plain"))
        self.assertEqual(self.edition("plain"), 3)
        self.assertEqual(Socket("plain.where")(), [None, []])  # the table's other effects need a table

    def test_testing_local_has_the_same_default(self):
        self.change("local_shop")
        sys.path.insert(0, str(self.repository))
        self.addCleanup(sys.path.remove, str(self.repository))
        with testing.local(shop := importlib.import_module("local_shop")):
            self.assertEqual((Socket(shop.total)(Decimal("2.50"), 3), Socket(shop.order)()), (RIGHT, RIGHT))

    @unittest.skipUnless(shutil.which("node"), "there is no Node.js")
    def test_typescript_without_a_table_has_edition_3(self):
        self.commit({"dates.ts": DATES})
        self.assertIn("Date", self.spawn("dates", fails=True))
        self.spawn("dates", "--edition", "1", "--no-wait")  # an older Node.js would need tsx from a registry
        self.assertEqual(processor("dates")["commitEdition"], 1)
        self.flowcli("proc", "stop", "dates")

    def test_an_external_node_without_a_table_has_edition_3(self):
        apps = {"outside": ("outside.py", "import os\nfrom elasticcode import task\n@task\ndef edition(): return os.environ['FLOW_EDITION']\n")}
        if shutil.which("node"):  # only edition 3 reads a tag above another comment
            apps["beyond.mjs"] = ("beyond.mjs", "/** @task */\n// a note\nexport function edition() { return process.env.FLOW_EDITION; }\n")
        for app, (file, code) in apps.items():
            with self.subTest(app), tempfile.TemporaryDirectory(dir=self.directory) as folder:
                name = Path(file).stem
                Path(folder, file).write_text(code)
                token = self.flowcli("add", "join-token", name, "--processor", name).strip()
                env = {**os.environ, "FLOW_API": self.node.address, "FLOW_WORKER_TOKEN": token, "HOME": str(self.directory), "TMPDIR": str(self.directory)}
                command = [BIN / "node", "worker", "--app", app, "--cpus=1", f"--name={name}", f"--port={_node._free_ports()}"]
                process = subprocess.Popen(command, cwd=folder, env=env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                try:
                    self.until(lambda: process.poll() is not None or f"{name}.edition" in self.flowcli("ls", "sockets"))  # noqa: B023
                    self.assertEqual(Socket(f"{name}.edition")(), "3")
                finally:
                    _node._stop(process)

    def test_a_table_and_a_flag_name_the_edition(self):
        self.change("named", "edition = 2")
        self.assertIn("the project's table names edition 2", self.spawn("named", "--edition", "1", fails=True))
        self.spawn("named")
        self.change("named", "")
        self.assert_refused(self.spawn("named", fails=True), "named", 2)
        self.assertIn("edition", self.spawn("named", "--edition", "4", fails=True))
        self.assertEqual(self.edition("named"), 2)
        self.assertIn("from edition 2 to edition 1", self.spawn("named", "--edition", "1"))
        self.assertEqual(self.edition("named"), 1)
        self.change("named", "edition = 3")
        self.spawn("named")
        self.change("named", "")
        self.spawn("named")  # the table has replaced the flag
        self.assertEqual(_client.current().ask("Objects/Inspect", {"of": "named"})["project"]["edition"], 3)  # flowcli 0.7.0 reads 0 as 1
        self.assertEqual(self.edition("named"), 3)


class Upgrade(Shops, Upgradable):
    def test_earlier_commits_keep_their_edition_until_another_is_named(self):
        self.change("old")
        self.spawn("old")
        self.assertIn("upgrade required", self.spawn("old", "--edition", "3", fails=True))
        first, self.repository = self.repository, self.directory / "second"
        self.repository.mkdir()
        self.git("init", "-q", "--template=", "-b", "main")
        self.change("tabled", "")
        self.spawn("tabled")
        self.upgrade()

        with self.subTest("a table that names no edition"):
            self.spawn("tabled")
            self.assertEqual(self.edition("tabled"), 2)
            earlier = processor("tabled")["resolvedCommit"]
            self.change("tabled")
            self.assert_refused(self.spawn("tabled", fails=True), "tabled", 2)
            (self.repository / "flow.yaml").write_text(f"processors:\n- {{name: tabled, gitrepo: 'file://{self.repository}', module: tabled, manage_sockets: true}}\n")
            self.assert_refused(self.flowcli("compose", "plan", "flow.yaml", "--update", fails=True), "tabled", 2)
            self.change("tabled", "edition = 3")
            self.spawn("tabled")
            self.assertEqual(self.edition("tabled"), 3)
            self.assert_refused(self.spawn("tabled", "--commit", earlier, fails=True), "tabled", 2)

        self.repository = first
        self.flowcli("proc", "restart", "old")
        self.assertEqual(self.edition("old"), 1)
        suspended = Socket("old.order").enqueue(True)
        self.until(lambda: "go" in self.flowcli("call", "show", suspended.id))
        self.spawn("old", "--edition", "3")  # the same commit
        self.assertEqual(self.edition("old"), 3)
        suspended.answer("go")
        self.assertEqual(suspended.get(), REPEATED)

        self.flowcli("rollback", "old")
        self.assertEqual(self.edition("old"), 1)
        self.flowcli("proc", "restart", "old")
        self.assertEqual(self.edition("old"), 1)

        self.change("old")
        self.assert_refused(self.spawn("old", "--commit", "", fails=True), "old", 1)
        self.spawn("old", "--commit", "", "--edition", "1")
        self.change("old")
        self.spawn("old")  # the processor keeps the choice
        self.assertEqual(self.edition("old"), 1)
