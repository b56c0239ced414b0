"""Runs a project with and without `concurrency`, and compares what its calls observe. See README.md."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shutil
import socket
import sys
import tempfile
import time
import uuid
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any, Callable

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "sdk/python"))
os.environ.setdefault("FLOW_BIN", str(ROOT / "bin"))

from driver import LANGUAGES, WAIT, until  # noqa: E402

from elasticcode import Result, Socket, testing  # noqa: E402
from elasticcode._testing import _node  # noqa: E402
from elasticcode._transport import _client  # noqa: E402

MARKER = re.compile(r"m[0-9a-f]{8}x\d{3}")


class Barrier:
    """Holds calls until the test releases them.

    A call connects to `port` on loopback, sends a line of JSON with its `marker` and `pid`, and reads until the
    connection is closed.
    """

    def __init__(self) -> None:
        self._server = socket.create_server(("127.0.0.1", 0), backlog=1024)
        self._server.settimeout(1)
        self._held: dict[str, tuple[socket.socket, dict[str, Any]]] = {}
        self.port: int = self._server.getsockname()[1]

    def wait(self, calls: Mapping[str, Result[Any]]) -> list[dict[str, Any]]:
        """Waits until the calls with these markers are held, and returns what they have sent."""
        deadline = time.monotonic() + WAIT
        while missing := sorted(calls.keys() - self._held.keys()):
            try:
                connection, _ = self._server.accept()
            except socket.timeout:
                call = calls[missing[0]]
                assert not call.done(), f"{missing[0]} ended before the barrier: {call.exception()}\n{call.logs()}"
                assert time.monotonic() < deadline, f"{missing} did not reach the barrier within {WAIT} s"
                continue
            connection.settimeout(WAIT)
            with connection.makefile() as lines:
                message = json.loads(lines.readline())
            self.release(message["marker"])  # an earlier attempt
            self._held[message["marker"]] = connection, message
        return [self._held[marker][1] for marker in calls]

    def wait_closed(self, *markers: str) -> None:
        """Waits until held calls have closed their connections, because they were interrupted."""
        for marker in markers:
            self._held[marker][0].recv(1)

    def release(self, *markers: str) -> None:
        for marker in markers:
            if marker in self._held:
                self._held.pop(marker)[0].close()

    def close(self) -> None:
        self.release(*self._held)
        self._server.close()


class App:
    """A copy of a project on its own node.

    If `shared` is true, 20 calls run in one process. Otherwise two calls have a process each.
    """

    def __init__(self, directory: Path, source: Path, shared: bool, options: Sequence[str]) -> None:
        self.node, self.folder, self.shared = testing.Node(directory), directory / "project", shared
        self._port, self._running = _node._free_ports(), contextlib.ExitStack()
        shutil.copytree(source, self.folder, symlinks=True)
        language = next(each for each in LANGUAGES.values() if (source / each.setting[0]).exists())
        self._options = (*language.options, *options, *(() if shared else ("--concurrency=3",)))  # the third runs durable turns
        if shared:
            name, place, setting = language.setting
            text = (source / name).read_text("utf-8")
            assert place in text, f"{name} must contain {place!r}"
            (self.folder / name).write_text(text.replace(place, place + setting), "utf-8")
        if language is LANGUAGES["go"]:
            self.node.flowcli("sdk", "go", self.folder)

    def start(self) -> None:
        """Starts the node, and makes it the network of `Socket` and `Result`."""
        home = self.node.directory
        process = self._running.enter_context(self.node._process(home, self._port, f"--cpus={1 if self.shared else 3}"))
        self.node.address = _node._address(process, home / "node.log")
        network = self._running.enter_context(contextlib.closing(_client.Network(self.node.address, anonymous=True)))
        self._running.callback(_client.use, _client.use(network))
        _node._wait_for_features(network)

    def stop(self) -> None:
        """Shuts the node down. Its running calls are interrupted, and run again after `start`."""
        self._running.close()

    def deploy(self) -> None:
        """Deploys `folder` as a new commit."""
        (self.folder / "release.txt").write_text(uuid.uuid4().hex)
        self.node.spawn(None, *self._options, directory=self.folder)

    def start_deployment(self) -> Future[None]:
        """Returns once a new commit is current. The future is done when the calls of the old commit have ended too."""

        def count() -> int:
            return (self.node.directory / "node.log").read_bytes().count(b"event=code_deployed")

        before, thread = count(), ThreadPoolExecutor(1)
        deployment = thread.submit(self.deploy)
        thread.shutdown(wait=False)
        until(lambda: deployment.done() or count() > before)
        return deployment

    def markers(self) -> list[str]:
        """Returns a new marker for each call."""
        prefix = uuid.uuid4().hex[:8]
        return [f"m{prefix}x{n:03}" for n in range(20 if self.shared else 2)]

    def meet(self, barrier: Barrier, calls: Mapping[str, Result[Any]]) -> None:
        """Waits until all calls are held, and checks that they share a process only if they should."""
        processes = {message["pid"] for message in barrier.wait(calls)}
        assert len(processes) == (1 if self.shared else len(calls)), f"{len(calls)} calls run in {len(processes)} processes"

    def interleave(self, name: str, *, actor: bool = False, **more: Any) -> dict[str, Result[Any]]:
        """Runs calls that meet once at a barrier, and returns them by marker when they have ended.

        The argument of each is `{"marker": …, "port": …, **more}`. An actor's ID is the marker.
        """
        with contextlib.closing(Barrier()) as barrier:
            calls = {marker: Socket(name).enqueue(*[marker] * actor, {"marker": marker, "port": barrier.port, **more}) for marker in self.markers()}
            self.meet(barrier, calls)
        for call in calls.values():
            call.exception(WAIT)
        return calls


@contextlib.contextmanager
def deployed(source: Path, shared: bool, *options: str) -> Iterator[App]:
    """Deploys a project that has no `concurrency` setting. `options` are passed to `flowcli spawn`."""
    with tempfile.TemporaryDirectory(prefix="flow-sharing-") as directory:
        app = App(Path(directory), source, shared, options)
        try:
            app.start()
            app.deploy()
            yield app
        finally:
            app.stop()


def anonymize(value: Any, marker: str, ids: Mapping[str, str]) -> Any:
    """Replaces a call's marker in a JSON value with `own`, and other markers with `other`.

    It first replaces each key of `ids` with its value, which should contain the marker of the ID's owner.
    """
    text = json.dumps(value)
    for each, name in ids.items():
        text = text.replace(each, name)
    return json.loads(MARKER.sub("other", text.replace(marker, "own")))


def results(calls: Mapping[str, Result[Any]], observe: Callable[[Result[Any]], Any] = Result.get) -> list[Any]:
    """Returns an anonymized observation of each call."""
    ids = {call.id: f"{marker} call" for marker, call in calls.items()}
    return [anonymize(observe(call), marker, ids) for marker, call in calls.items()]


def differences(shared: Sequence[Any], oracle: Sequence[Any]) -> list[str]:
    """Compares the even calls with the oracle's first call, and the odd ones with its second."""
    found: dict[str, list[int]] = {}
    for n, observed in enumerate(shared):
        for line in compare(observed, oracle[n % len(oracle)]):
            found.setdefault(line, []).append(n)
    return [f"{line} in the calls {numbers}" for line, numbers in found.items()]


def compare(got: Any, want: Any, path: str = "") -> Iterator[str]:
    """Yields a line for each member that differs."""
    if isinstance(got, dict) and isinstance(want, dict):
        for name in sorted(got.keys() | want.keys()):
            yield from compare(got.get(name, "<absent>"), want.get(name, "<absent>"), f"{path}/{name}")
    elif got != want:
        yield f"{path}: got {got!r}, want {want!r}"
