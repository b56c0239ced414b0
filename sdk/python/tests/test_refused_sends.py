"""No send is dropped. Each kind of send is refused in each way, from each sender and language, awaited or not."""

from __future__ import annotations

import itertools
import json
import shutil
import unittest
from pathlib import Path
from typing import Any, NamedTuple

from deployment import Deployment

from elasticcode import RemoteError, Result, Socket

PROJECTS = Path(__file__).parent / "testdata/refused_sends"
VALID = "call: valid"
DURABLE = ("from_turn", "Account.settle")
TRANSACTIONS = (*DURABLE, "Account.pay", "Account.peek")
SENDERS = ("from_task", "from_step", *TRANSACTIONS)
TIMEOUT = 300  # seconds; it only stops a test that hangs
needs_nodejs = unittest.skipUnless(shutil.which("node"), "SKIPPED: Node.js is not installed")


class Case(NamedTuple):
    sender: str
    send: str
    style: str


class RefusedSends(Deployment):
    def deploy(self, language: str, files: dict[str, str], *options: str) -> None:
        folder = self.repository / language
        shutil.copytree(PROJECTS / language, folder)
        for name, text in files.items():
            (folder / name).write_text(text, "utf-8")
        if language == "go":
            self.node.flowcli("sdk", "go", folder)
        self.node.spawn(None, "--name=app", *options, directory=folder)
        self.addCleanup(self.node.flowcli, "delete", "processor", "app", "--force")

    def deploy_python(self, concurrency: str = "") -> None:
        self.deploy("python", {"pyproject.toml": f'[tool.elasticcode]\napp = "app"\nedition = 3\n{concurrency}'})

    def deploy_nodejs(self, **settings: int) -> None:
        self.deploy("nodejs", {"package.json": json.dumps({"type": "module", "elasticcode": {"app": "app.mjs", "edition": 3, **settings}})})

    def start(self, case: Case, ids: dict[str, str]) -> Result[Any]:
        actor = [self.actor_of(case)] if "." in case.sender else []
        return Socket(f"app.{case.sender}").submit(*actor, {"send": case.send, "style": case.style, "ids": ids})

    def actor_of(self, case: Case) -> str:
        return f"{self.id()} {' '.join(case)}"

    def runs_of(self, *listing: str) -> set[str]:
        rows = map(json.loads, self.flowcli("-o", "jsonl", "ls", *listing).splitlines())
        return {row.get("call", row)["tracking"] for row in rows}

    def check_nothing_is_dropped(self, senders: tuple[str, ...]) -> None:
        table = Socket("app.cases").run()
        finished = Socket("app.waits").enqueue()
        finished.answer("go", 1)
        finished.get(TIMEOUT)
        waiting = Socket("app.waits").enqueue()
        self.addCleanup(waiting.cancel)
        ids = {"waiting": waiting.id, "finished": finished.id, "unknown": finished.id[:-6] + "ffffff"}
        cases = itertools.starmap(Case, itertools.product(senders, table["sends"], table["styles"]))
        calls = {case: self.start(case, ids) for case in cases if case.sender in DURABLE or not case.send.startswith("step:")}
        errors = {case: call.exception(TIMEOUT) for case, call in calls.items()}

        for case in calls:
            if case.send == VALID and case.sender != "Account.peek":
                self.assertIsNone(errors[case], case)
            if case.style == "caught" and case.send.endswith("not JSON"):
                self.assertEqual(calls[case].get(), "caught", case)
        failed = [case for case, error in errors.items() if error and case.sender in ("Account.pay", "Account.settle")]
        balances = {case: Socket("app.Account.balance").submit(self.actor_of(case)) for case in failed}
        self.assertEqual([case for case, balance in balances.items() if balance.get(TIMEOUT) != 100], [], "these failed methods have committed")

        unreported = [case for case, call in calls.items() if errors[case] is None and call.get() != "caught"]
        runs = {case: calls[case]._ask("Tasks/GetCall", {"id": calls[case].id})["tracking"] for case in unreported}
        dropped = list(unreported)

        def is_accounted_for() -> bool:
            dead, arrived = self.runs_of("dead"), self.runs_of("calls", "--socket", "app.sink")
            dropped[:] = [case for case in dropped if runs[case] not in (arrived if case.send == VALID else dead)]
            return not dropped

        try:
            self.until(is_accounted_for)
        except AssertionError:
            self.fail("these sends were dropped:\n" + "\n".join(map(str, dropped)))

    def check_python(self) -> None:
        self.check_nothing_is_dropped(SENDERS)
        self.assertEqual(Socket("app.catches_then_waits").run(), "finished")
        with self.assertRaisesRegex(RemoteError, "wrap the job with bind_call"):
            Socket("app.Account.pay_in_a_pool").run(self.id(), False)
        Socket("app.Account.pay_in_a_pool").run(self.id(), True)
        self.assertEqual(Socket("app.Account.balance").run(self.id()), 90)

    def check_nodejs(self) -> None:
        self.check_nothing_is_dropped(SENDERS)
        self.assertEqual(Socket("app.catches_then_waits").run(), "finished")
        for name, arguments, reason in (("then_waits", (), "negative"), ("then_steps", (), "negative"), ("Account.note", ("ada",), "key"), ("listens", (), "app.missing")):
            with self.subTest(name), self.assertRaisesRegex(RemoteError, reason):
                Socket(f"app.{name}").enqueue(*arguments).get(TIMEOUT)
        self.assertEqual(Socket("app.omits_the_last").run(), 120)
        for name, *arguments in (["omits_the_middle"], ["omits_with_a_policy"], ["omits_in_a_step"], ["Account.omit", "ada"]):
            with self.subTest(name), self.assertRaisesRegex(RemoteError, "argument 2 is undefined"):
                Socket(f"app.{name}").enqueue(*arguments).get(TIMEOUT)

    def test_python(self) -> None:
        self.deploy_python()
        self.check_python()

    def test_python_in_a_shared_worker(self) -> None:
        self.deploy_python("concurrency = 100\n")
        self.check_python()

    @needs_nodejs
    def test_nodejs(self) -> None:
        self.deploy_nodejs()
        self.check_nodejs()

    @needs_nodejs
    def test_nodejs_in_a_shared_worker(self) -> None:
        self.deploy_nodejs(concurrency=100)
        self.check_nodejs()

    def test_go(self) -> None:
        self.deploy("go", {"go.mod": "module app\n\ngo 1.24\n"}, "--app=.")
        self.check_nothing_is_dropped(TRANSACTIONS)
