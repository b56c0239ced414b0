"""Runs the code and the commands of docs/guides/agents.md on a real node."""

import asyncio
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import textwrap
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from agents import ModelSettings, ModelTracing
from agents.testing import assistant_message, function_call
from nodes import ROOT, WAIT, running
from openai_script import Script, tool_results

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
    (tmp_path / "pyproject.toml").write_text("[tool.elasticcode]\n")
    for name, code in LISTINGS.items():
        (tmp_path / name).write_text(code)
    return tmp_path


@pytest.fixture
def provider():
    """Serves the Responses API on loopback. It calls the last tool that it is offered once, and then repeats the result."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            tool, results = request["tools"][-1]["name"], tool_results(request["input"])
            requests.append(tool)
            output = assistant_message(results[tool]) if tool in results else function_call(tool, {"order": 7} if tool == "refund" else {}, call_id=tool)
            self.send_response(200)
            self.send_header("Content-Type", "text/event-stream")
            self.end_headers()
            asyncio.run(self.stream(output))

        async def stream(self, output):
            arguments = (None, [], ModelSettings(), [], None, [], ModelTracing.DISABLED)
            async for event in Script(lambda _: [output]).stream_response(*arguments, previous_response_id=None, conversation_id=None, prompt=None):
                self.wfile.write(f"data: {event.model_dump_json()}\n\n".encode())

    requests = []
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        yield ("--env", f"OPENAI_BASE_URL=http://127.0.0.1:{server.server_port}", "--env", "OPENAI_API_KEY=unused"), requests
        server.shutdown()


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


def test_the_support_agent_with_openais_client(nodes, project, provider):
    flags, requests = provider
    (project / "support.py").rename(project / "hosted.py")
    nodes.spawn("hosted", *flags, "--env", "SUPPORT_MODEL=openai:gpt-5", directory=project)
    chat = Socket("hosted.chat").enqueue()
    reply = chat.ask("message", "Please refund order 7")
    chat.wait_for("approve:refund", WAIT)
    chat.answer("approve:refund")
    assert reply.get(WAIT) == "refunded 24 euros" and requests == ["refund", "refund"]


def test_the_openai_agents(nodes, project, provider):
    flags, requests = provider
    nodes.spawn("triage", *flags, directory=project)
    call = Socket("triage.answer").enqueue("Please refund order 7")
    call.wait_for("approve:refund", WAIT)
    call.answer("approve:refund")
    assert call.get(WAIT) == "refunded order 7" and requests == ["transfer_to_billing", "refund", "refund"]
    assert [item["text"] for item in call.items() if item["type"] == "ai.delta"] == ["refunded order 7"]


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
