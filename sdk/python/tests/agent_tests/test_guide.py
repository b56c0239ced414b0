"""Runs the code and the commands of docs/guides/agents.md on a real node."""

import os
import re
import shlex
import shutil
import subprocess
import sys
import textwrap

import pytest
from nodes import ROOT, WAIT, running
from scripts import DONE, Reply, calls

from elasticcode import Result, Socket, testing

GUIDE = (ROOT / "docs/guides/agents.md").read_text("utf-8")
EXAMPLE = ROOT / "examples/support"
LISTINGS = {name: textwrap.dedent(code) for name, code in re.findall(r"```python\n *# (\S+)\n(.*?) *```", GUIDE, re.S)}
ENVIRONMENT = {"PYTHONPATH": str(ROOT / "sdk/python"), "PYTHONDONTWRITEBYTECODE": "1"}


@pytest.fixture(scope="module")
def nodes(tmp_path_factory):
    with running(tmp_path_factory.mktemp("nodes")) as started:
        yield started


@pytest.fixture
def project(tmp_path):
    """The example and the guide's other files. It has no requirements, so workers use the installed packages."""
    shutil.copytree(EXAMPLE, tmp_path, dirs_exist_ok=True, ignore=shutil.ignore_patterns("requirements.txt"))
    (tmp_path / "pyproject.toml").write_text("[tool.elasticcode]\nedition = 3\n")
    for name, code in LISTINGS.items():
        (tmp_path / name).write_text(code)
    return tmp_path


@pytest.fixture
def provider(server):
    return "--env", f"OPENAI_BASE_URL={server.url}", "--env", "OPENAI_API_KEY=unused"


def test_the_guide_shows_the_example():
    for name in ("assistant.py", "support.py", "talk.py", "test_support.py"):
        assert LISTINGS[name] == (EXAMPLE / name).read_text()


def test_the_support_agent(nodes, project):
    spawn, first, second, approve, wait = [(shlex.split(command), textwrap.dedent(output)) for command, output in re.findall(r"^ *\$ (.*)\n([^$`]*\n|)", GUIDE, re.M)]

    def talk(words):
        return subprocess.Popen([sys.executable, *words[1:4]], cwd=project, env={**os.environ, **ENVIRONMENT, "FLOW_API": nodes.address}, stdout=subprocess.PIPE, text=True)

    assert spawn[0][:2] == ["flowcli", "spawn"]
    nodes.spawn("support", *spawn[0][2:], directory=project)
    assert talk(first[0]).communicate(timeout=WAIT)[0] == first[1]
    with talk(second[0]) as waiting:
        Result(key="ada", socket="support.chat").wait_for(approve[0][-2], WAIT)
        nodes.flowcli(*approve[0][1:])
        assert waiting.communicate(timeout=WAIT)[0] == wait[1]


def test_the_support_agent_remembers_a_long_chat_with_an_error(nodes, project, server, provider):
    server.play([Reply("no", status=400), DONE])
    (project / "support.py").rename(project / "hosted.py")
    nodes.spawn("hosted", *provider, "--env", "SUPPORT_MODEL=openai:gpt-5", directory=project)
    chat = Socket("hosted.chat").enqueue()
    assert chat.ask("message", "fails").exception(WAIT).body["message"] == "no"
    texts = [f"{n} " * 10_000 for n in range(21)]
    assert [reply.get(WAIT) for reply in [chat.ask("message", text) for text in texts]] == [DONE.text] * 21
    assert [item["content"] for item in server.log[-1]["input"] if item.get("role") == "user"] == texts


def test_the_openai_agents(nodes, project, server, provider):
    server.play([calls("transfer_to_billing"), calls("refund", order=7), DONE])
    nodes.spawn("triage", *provider, directory=project)
    call = Socket("triage.answer").enqueue("Please refund order 7")
    call.wait_for("approve:call_refund", WAIT)
    call.answer("approve:call_refund")
    assert call.get(WAIT) == DONE.text and server.log[2]["input"][-1]["output"] == "refunded order 7"
    assert "".join(item["text"] for item in call.items() if item["type"] == "ai.delta") == DONE.text


def test_the_graph_survives_a_kill(nodes, project):
    for processor in nodes.network.ask("Objects/List", {"kind": "KIND_PROCESSOR"}).get("objects", ()):
        nodes.flowcli("proc", "stop", processor["name"])  # otherwise it would import its framework again after the kill
    nodes.spawn("writer", directory=project)
    call = Socket("writer.article").enqueue("tea")
    call.wait_for("review", WAIT)
    assert call.question("review") == "A draft about tea."
    nodes.kill("n1")
    nodes.start("n1")
    call.answer("review", "Shorter!")
    call.answer("review", "ok")
    assert call.get(WAIT) == "A draft about tea. Shorter!"


def test_a_synchronous_node_stalls_the_graph():
    module = {"__name__": "writer"}
    exec(compile(LISTINGS["writer.py"].replace("async def _next", "def _next"), "writer.py", "exec"), module)
    with testing.local({"article": module["article"]}, events={"review": "ok"}), pytest.raises(testing.Stalled, match="cannot use threads"):
        Socket("article").run("tea")
