"""Agents that were suspended on the last release, with the replay rules of feature level 10, finish with this release's adapters."""

import contextlib
import shutil
from dataclasses import replace
from pathlib import Path

from model_server import ModelServer
from nodes import BIN, ROOT, WAIT, Nodes, running, until
from scripts import DONE, LIMITED, Reply, calls

from elasticcode import FlowError, Socket

APPROVAL = "approve:call_stock"


def finish_upgrade(nodes: Nodes) -> bool:
    with contextlib.suppress(FlowError):  # until the node has reported its new version
        nodes.flowcli("upgrade", "finish", "--yes")
    return int(nodes.network.ask("Objects/GetNetwork", {}, patience=WAIT)["featureLevel"]) >= 12


def test_suspended_agents_finish(tmp_path: Path, server: ModelServer) -> None:
    project = shutil.copytree(Path(__file__).with_name("programs"), tmp_path / "project")
    (project / "pyproject.toml").write_text("[tool.elasticcode]\n")
    with running(tmp_path, program=ROOT / "bin/env/release/bin/node", flags=["--feature-level=10"]) as nodes:
        nodes.spawn("suspended", "-w", "1", "--call-cpus", "0.01", directory=project)
        waiting = {}
        for framework in ("openai", "pydantic"):
            server.play([LIMITED, LIMITED, LIMITED, calls("_since"), calls("stock")])
            waiting[framework] = Socket("suspended.chat").enqueue(framework, server.url)
            waiting[framework].wait_for(APPROVAL, WAIT)
        nodes.kill("n1")
        nodes.program = BIN / "node"
        nodes._commands["n1"].remove("--feature-level=10")
        nodes.start("n1")
        until(lambda: finish_upgrade(nodes))
        for framework, call in waiting.items():
            server.play([DONE])
            call.answer(APPROVAL, True)
            assert call.get(WAIT) == ["partial error", DONE.text]
            effect, request = server.log
            assert effect == {"effect": "'tea'"} and "2020-01-02" in request["messages"][2]["content"]
            assert [item["role"] for item in call.items() if item["type"] == "ai.message"] == ["user", "user", *["assistant", "tool"] * 2, "assistant"]

            # A new call has the new rules. It would wait for an hour if it ignored Retry-After, or retried the 400.
            server.play([LIMITED, Reply("no", status=400), replace(DONE, cut="quietly"), DONE])
            assert Socket("suspended.chat").enqueue(framework, server.url, 3600).get(WAIT) == ["whole error", DONE.text]
