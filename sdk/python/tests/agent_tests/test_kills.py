"""An agent of each framework runs on three nodes, and a node is killed after each of its steps."""

import collections
import json
import shutil
from pathlib import Path

from nodes import WAIT, running, until

from elasticcode import Socket

FRAMEWORKS = ("pydantic", "openai")
STEPS = ("model0", "weather", "stock", "model2", "refund", "model3")  # see drill.py


def test_no_finished_step_runs_again(tmp_path):
    project = tmp_path / "project"
    for directory in (project, *(tmp_path / name for name in FRAMEWORKS)):
        directory.mkdir()
    for name in ("drill.py", "openai_script.py"):
        shutil.copy(Path(__file__).with_name(name), project)

    def starts(framework):
        log = tmp_path / framework / "started"
        return collections.Counter(log.read_text().split() if log.exists() else ())

    with running(tmp_path, 3) as nodes:

        def messages(call):
            page = nodes.network.ask("Generators/Items", {"id": call.id, "timeout": 1000}, patience=WAIT)
            return [item for item in map(json.loads, page.get("items", ())) if item["type"] == "ai.message"]

        nodes.spawn("drill", "--env", f"DRILL={tmp_path}", "--concurrency", "5", "--call-cpus", "0.01", directory=project)
        calls = {name: Socket(f"drill.{name}").enqueue() for name in FRAMEWORKS}
        finished = {name: {} for name in FRAMEWORKS}  # how often each step had started when its outcome was stored
        for number, step in enumerate(STEPS):
            victims = set()
            for name, call in calls.items():
                if step == "weather":
                    until(lambda name=name: starts(name)["weather"] and starts(name)["stock"])  # they run concurrently
                if step == "refund":
                    call.wait_for("approve:refund", WAIT)
                    assert not starts(name)["refund"]
                    call.answer("approve:refund", True)
                (tmp_path / name / step).touch()
            for name, call in calls.items():
                message = until(lambda call=call, number=number: messages(call)[number + 1 :])[0]
                finished[name][step] = starts(name)[step]
                victims.add(nodes.network.ask("Tasks/GetCall", {"id": message["step"]}, patience=WAIT)["node"])
            for victim in victims:
                nodes.kill(victim)
                nodes.start(victim)
        for name, call in calls.items():
            assert call.get(WAIT) == "weather ok, stock ok, refund ok"
            assert starts(name) == finished[name]
            assert [message["role"] for message in messages(call)] == ["user", "assistant", "tool", "tool", "assistant", "tool", "assistant"]
