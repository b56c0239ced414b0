"""A user edits, renames and reorganizes projects under flowcli dev, and follows only the commands that it prints."""

from __future__ import annotations

import json
import os
import shutil
import tempfile
from pathlib import Path

from session import Development, Session


class Editing(Development):
    def init(self, name: str, language: str = "python") -> None:
        """Creates a project outside git, and enters it."""
        folder = Path(tempfile.mkdtemp(dir=self.directory), name)
        self.flowcli("init", str(folder), "--language", language)
        self.repository = folder

    def move(self, old: str, new: str) -> None:
        os.renames(self.repository / old, self.repository / new)

    def follow(self, dev: Session, word: str) -> Session:
        command = dev.printed_command(word)
        dev.stop()
        dev = self.start(command)
        dev.expect("Watching")
        return dev

    def test_python(self) -> None:
        self.init("cafe")
        self.save("notes/script.py", "def other():\n    return 1\n")
        self.save(".env", "COLOUR=red\n")
        dev = self.start(f"flowcli dev --env-file {self.repository}/.env", "notes")
        dev.expect("Watching")
        self.assertEqual(self.call("cafe.Cart.add", "ada", "tea"), "1")
        self.flowcli("run", "cafe.subscribe", "ada", "tea", "1", "never", fails=True)
        self.assertIn("cafe.subscribe", self.flowcli("ls", "dead"))

        self.save("cafe.py", "import os\nfrom elasticcode import task\n@task\ndef colour():\n    return os.environ['COLOUR']\n")
        dev = self.follow(dev, "--reset")
        self.assertIn("Deleted processor cafe, with 3 sockets, 0 unfinished calls and the state of 1 actor\n", dev.output)
        self.assertNotIn("cafe.subscribe", self.flowcli("ls", "dead"))
        self.assertIn("red", self.call("cafe.colour"))

        self.move("cafe.py", "bistro/tasks.py")
        self.edit("pyproject.toml", '"cafe"', '"bistro.tasks"')
        self.assertEqual(self.start(dev.printed_command("delete processor cafe")).process.wait(), 0)
        self.assertIn("red", self.call("bistro.tasks.colour"))

        dev.stop()
        self.repository = self.repository.rename(self.repository.with_name("moved"))
        self.start("flowcli dev --env-file .env").expect("(?s)which no longer exists.*Watching")
        self.assertIn("red", self.call("bistro.tasks.colour"))

    def test_a_moved_project_keeps_its_state_but_a_copy_cannot_take_it(self) -> None:
        self.init("kiosk")
        dev = self.start("flowcli dev")
        dev.expect("Watching")
        self.assertEqual(self.call("kiosk.Cart.add", "ada", "tea"), "1")
        dev.stop()
        original, self.repository = self.repository, Path(shutil.copytree(self.repository, self.repository.with_name("copy")))
        self.start("flowcli dev").expect(f"already exists and runs module kiosk from the working files in {original.resolve()}")
        shutil.rmtree(original)
        dev = self.start("flowcli dev")
        dev.expect("Watching")
        self.assertEqual(self.call("kiosk.Cart.add", "ada", "tea"), "2")
        dev.stop()
        self.start("flowcli dev --reset").expect("(?s)Deleted processor kiosk.*Watching")

    def test_typescript(self) -> None:
        self.init("bakery", "typescript")
        package = json.loads((self.repository / "package.json").read_text())
        self.save("package.json", json.dumps({**package, "dependencies": {}, "devDependencies": {}}))
        dev = self.start("flowcli dev", "src")
        dev.expect("(?s)processor bakery: added.*Watching")
        self.assertEqual(self.call("bakery.Cart.add", "ada", "tea"), "1")

        self.move("src", "jobs")
        self.edit("package.json", "src/*.ts", "jobs/*.ts")
        dev.expect("reloaded")
        self.assertEqual(self.call("bakery.Cart.add", "ada", "tea"), "2")

        self.move("jobs/bakery.ts", "jobs/orders.ts")
        dev.expect("reloaded")
        self.assertEqual(self.call("bakery.Cart.add", "ada", "tea"), "3")

        self.edit("jobs/orders.ts", '"bakery.Cart"', '"orders.Cart"')
        self.follow(dev, "--reset")
        self.assertNotIn("@actor(", dev.output)
        self.assertEqual(self.call("orders.Cart.add", "ada", "tea"), "1")

    def test_go(self) -> None:
        self.init("deli", "go")
        dev = self.start("flowcli dev", "cmd/deli")
        dev.expect("Watching")
        self.assertEqual(self.call("deli.Cart.add", "ada", "tea"), "1")

        self.move("cmd", "apps")
        dev.expect("reloaded")
        self.assertEqual(self.call("deli.Cart.add", "ada", "tea"), "2")

        self.edit("apps/deli/main.go", "deli.Cart", "deli.Basket")
        dev = self.follow(dev, "--reset")
        self.move("apps/deli", "apps/worker")
        self.follow(dev, "--reset").stop()
        self.assertEqual(self.call("deli.Basket.add", "ada", "tea"), "1")

        self.git("init", "-q", "--template=", "..")  # a monorepo, in which the package has another path
        self.commit({})
        self.start("flowcli spawn", "apps").expect(r"(?m)^deli\.Basket\.add$")
        self.assertEqual(self.call("deli.Basket.add", "ada", "tea"), "2")

    def test_a_project_in_a_monorepo_switches_between_dev_and_spawn(self) -> None:
        def outcome(command: str, folder: str = "services/pay") -> str:
            session = self.start(command + " && echo Deployed", folder)
            line = session.expect("Watching|Deployed|Error.*\n")[0]
            session.stop()
            return line

        self.flowcli("init", "services/pay")
        self.assertEqual(outcome("flowcli dev"), "Watching")
        self.assertEqual(self.call("pay.Cart.add", "ada", "tea"), "1")
        self.commit({})
        self.assertEqual(outcome("flowcli spawn"), "Deployed")
        self.flowcli("init", "other/pay")
        self.assertIn("already exists", outcome("flowcli dev --replace", "other/pay"))
        self.assertEqual(outcome("flowcli dev --replace"), "Watching")
        self.assertIn("nothing was deleted", outcome("flowcli dev --reset"))
        self.assertEqual(self.call("pay.Cart.add", "ada", "tea"), "2")

    def test_a_terminal_is_asked_before_a_reset(self) -> None:
        self.init("diner")
        dev = self.start("flowcli dev", terminal=True)
        dev.expect("Watching")
        self.assertEqual(self.call("diner.Cart.add", "ada", "tea"), "1")
        self.edit("diner.py", "Cart", "Bag")
        dev.expect(r"\[y/N\]")
        self.edit("diner.py", "Bag", "Cart")  # this withdraws the question
        dev.expect("reloaded")
        self.assertEqual(self.call("diner.Cart.add", "ada", "tea"), "2")
        self.edit("pyproject.toml", "app =", "module =")
        dev.expect(r"\[y/N\]")
        dev.type("y")
        dev.expect("(?s)Deleted processor diner.*Watching")
        self.assertEqual(self.call("diner.Cart.add", "ada", "tea"), "1")

    def test_reset_refuses_what_spawn_has_deployed(self) -> None:
        def refused() -> Session:
            dev = self.start("flowcli dev --reset")
            self.assertEqual(dev.expect("nothing was deleted|Deleted")[0], "nothing was deleted")
            return dev

        self.init("shop")
        self.git("init", "-q", "--template=")
        self.commit({})
        self.flowcli("spawn")
        self.assertEqual(self.call("shop.Cart.add", "ada", "tea"), "1")
        self.follow(refused(), "--prefix").stop()
        self.follow(self.start("flowcli dev"), "--replace").stop()
        refused()
        self.assertEqual(self.call("dev.shop.Cart.add", "ada", "tea"), "1")
        dev = self.start("flowcli dev --reset --prefix dev")
        dev.expect("(?s)Deleted processor dev.shop.* 1 actor.*Watching")
        dev.stop()
        shutil.rmtree(self.directory / "cache")
        refused()
        self.assertEqual(self.call("shop.Cart.add", "ada", "tea"), "2")
