"""Each program in programs/ must do the same on Flow as without it.

The tests compare its requests, the order of its effects, and its output, usage and exception. The reference lists the
differences that remain.
"""

from __future__ import annotations

import asyncio
import functools
import json
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import compared
import pytest
from local import restarts
from model_server import ModelServer
from nodes import WAIT, running
from scripts import World

from elasticcode import Socket, testing

APPROVAL = "approve:call_stock"


@functools.cache
def without_flow(server: ModelServer, name: str, api: str) -> tuple[Any, list[Any]]:
    server.play(compared.PROGRAMS[name].replies)
    seen = asyncio.run(compared._outcome(name, World(server.url, api, on_flow=False))), server.log
    assert compared.PROGRAMS[name].shows in json.dumps(seen), seen[0]
    return seen


def compare(server: ModelServer, name: str, api: str, run: Any) -> None:
    (outcome, log), program = without_flow(server, name, api), compared.PROGRAMS[name]
    server.play(program.replies)
    assert run(name, server.url, api) == outcome
    assert server.log == (log * 2 if program.repeats and server.streamed == [True, False] else log)


def locally(*arguments: str) -> Any:
    with testing.local(compared, events={APPROVAL: True}):
        return compared.run.submit(*arguments).get()


@pytest.mark.parametrize("name", compared.PROGRAMS)
def test_in_one_process(server: ModelServer, name: str) -> None:
    compare(server, name, "responses", locally)


@pytest.mark.parametrize("api", ["chat", "responses"])
@pytest.mark.parametrize("name", compared.PROGRAMS)
def test_with_a_replay_after_every_turn(server: ModelServer, name: str, api: str) -> None:
    with restarts():
        compare(server, name, api, locally)


@pytest.fixture(scope="module")
def deployed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    project = shutil.copytree(Path(compared.__file__).parent, tmp_path_factory.mktemp("project"), dirs_exist_ok=True)
    with running(tmp_path_factory.mktemp("nodes")) as nodes:
        nodes.spawn("compared", "-w", "1", "--call-cpus", "0.01", directory=project)
        yield


@pytest.mark.parametrize("name", compared.PROGRAMS)
def test_on_a_node(server: ModelServer, deployed: None, name: str) -> None:
    def run(*arguments: str) -> Any:
        call = Socket("compared.run").enqueue(*arguments)
        if name.endswith(".approval"):
            call.answer(APPROVAL, True)
        return call.get(WAIT)

    compare(server, name, "chat", run)
