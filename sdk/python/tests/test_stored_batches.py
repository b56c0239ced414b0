"""What the callers of a batch can see on a node. sdk/conformance tests batches in each language."""

from __future__ import annotations

import os
import sys
import unittest
import urllib.request
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).parent))

from deployment import Deployment  # noqa: E402

from elasticcode import RemoteError, Socket, run_tags, scoped_token  # noqa: E402

SHOP = """
import os
import subprocess
from dataclasses import dataclass
from elasticcode import task, this_call

@dataclass
class Note:
    team: str
    text: str

@task(batch=2, max_wait="1h", per="team", retries=0)
def leak(notes: list[Note]) -> None:
    texts = " ".join(note.text for note in notes)
    print("printed", texts, flush=True)
    subprocess.run(["echo", "echoed", texts], check=True)
    this_call().set_tags({"seen": texts})
    raise ValueError(texts)

@task(batch=4, max_wait="1h", retries=1, retry_delay=0)
def fragile(numbers: list[int]) -> list[int]:
    if 13 in numbers:
        os._exit(1)
    return numbers

@task(batch=1000, max_wait="1h")
def count(numbers: list[int]) -> list[int]:
    return [len(numbers) + n for n in numbers]
"""


class OnANode(Deployment):
    def deploy(self, app: str, code: str = SHOP, fails: bool = False) -> str:
        self.commit({f"{app}.py": code, "pyproject.toml": f'[tool.elasticcode]\napp = "{app}"\n'})
        return self.flowcli("spawn", fails=fails)

    def test_no_member_sees_the_data_of_another(self) -> None:
        self.deploy("leaky")
        with run_tags(user="hidden-user", region="eu"):
            other = Socket("leaky.leak").enqueue({"team": "a", "text": "hidden-text"})
        with run_tags(user="ada", region="eu"):
            own = Socket("leaky.leak").enqueue({"team": "a", "text": "mine"})
        with self.assertRaises(RemoteError) as raised:
            own.get()
        self.assertEqual(raised.exception.type, "ValueError")

        request = urllib.request.Request(f"{self.node.address}/flow.v1/scoped", headers={"Authorization": f"Bearer {scoped_token(own)}"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            watched = response.read().decode()
        self.assertIn("ValueError", watched)
        logs = self.run_flowcli("logs", own.id)
        for seen in (str(raised.exception), watched, self.flowcli("-o", "json", "call", "show", own.id), logs.stdout + logs.stderr):
            self.assertNotIn("hidden", seen)

        batch = own._ask("Tasks/GetCall", {"id": own.id})["batch"]
        self.assertIn(batch, logs.stderr)
        for line in ("printed hidden-text mine", "echoed hidden-text mine"):
            self.assertIn(line, self.flowcli("logs", batch))
        self.assertEqual(sorted(own._ask("Tasks/GetCall", {"id": batch})["tags"]), ["region=eu", "seen=hidden-text mine"])

        token = self.flowcli("token", "add", "-n", "RUN_TASK").strip()
        with mock.patch.dict(os.environ, FLOW_TOKEN=token):
            self.assertNotIn("hidden", self.flowcli("logs", batch, fails=True))
            self.assertNotIn("hidden", self.flowcli("call", "show", batch, fails=True))

        self.flowcli("erase", other.id, "--reason=test", "--yes")
        self.flowcli("call", "show", batch, fails=True)
        self.flowcli("call", "show", own.id)

    def test_only_the_member_that_crashes_the_worker_is_a_dead_letter(self) -> None:
        self.deploy("fragile", SHOP.replace('max_wait="1h", retries=1', 'max_wait="1s", retries=1'))
        calls = {n: Socket("fragile.fragile").enqueue(n) for n in (1, 13, 2, 3)}
        poison = calls.pop(13)
        self.assertEqual([call.get() for call in calls.values()], [1, 2, 3])
        self.assertRaises(RemoteError, poison.get)
        (letter,) = [line for line in self.flowcli("-o", "jsonl", "ls", "dead").splitlines() if "leaky" not in line]
        self.assertIn(poison.id, letter)

    def test_the_largest_batch_gives_each_caller_its_result(self) -> None:
        self.deploy("large")
        calls = [Socket("large.count").enqueue(n) for n in range(1000)]
        self.assertEqual([call.get() for call in calls], list(range(1000, 2000)))

    def test_only_a_plain_task_can_take_batches(self) -> None:
        for code in (
            "@task(batch=2)\ndef f(values):\n    yield values\n",
            "@durable(batch=2)\nasync def f(values): ...\n",
            "@actor\nclass A:\n    @task(batch=2)\n    def f(self, values): ...\n",
        ):
            with self.subTest(code):
                self.assertIn("batch", self.deploy("wrong", "from elasticcode import actor, durable, task\n" + code, fails=True))


if __name__ == "__main__":
    unittest.main()
