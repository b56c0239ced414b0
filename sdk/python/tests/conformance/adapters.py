"""One adapter for each way to send a call. An adapter sends calls, and returns their IDs in the same order."""

from __future__ import annotations

import contextlib
import json
import shutil
import subprocess
import sys
import threading
import unittest
import urllib.error
import urllib.request
import uuid
from functools import partial
from typing import Any, Callable

import functions
import sending
import sharded
from network import CELERY, HERE, ROOT, TIMEOUT, Network, ask, create, get, list_calls, until, update
from sending import Call

from elasticcode import Actor, Result, Socket, event, pipeline, sleep, testing
from elasticcode._testing._sockets import by_socket

_MAX_CHILDREN = 256  # of one call of an actor's method


class Rejected(Exception):
    """An error from another process. `type` is its name in the Python package."""

    def __init__(self, type: str, message: str) -> None:
        super().__init__(f"{type}: {message}")
        self.type = type


class Adapter:
    how = ""  # tells a function in project/functions.py to send a call in the same way
    is_client = True  # whether a full mailbox rejects its calls
    is_step = False
    pins = False  # whether its calls keep the commit with which their origin started

    def __init__(self, network: Network) -> None:
        self.network = network

    def send(self, calls: list[Call]) -> list[str]:
        raise NotImplementedError

    def store(self, calls: list[Call]) -> None:
        """Sends calls to a paused processor, and returns when they are stored."""
        self.send(calls)

    def value(self, id: str) -> Any:
        return Result(id).get(TIMEOUT)


class Python(Adapter):
    def __init__(self, network: Network, send: Callable[[list[Call]], list[Result[Any]]], how: str) -> None:
        self._send, self.how = send, how

    def send(self, calls: list[Call]) -> list[str]:
        return [result.id for result in self._send([{**call, "options": self._options(call)} for call in calls])]

    def _options(self, call: Call) -> dict[str, Any]:
        return call["options"] if self._send is sending.submit_or_enqueue else {"enqueue_timeout": TIMEOUT, **call["options"]}


class Local(Python):
    """testing.local replaces the network of the whole process, so no other cell may run meanwhile."""

    def __init__(self, network: Network) -> None:
        super().__init__(network, sending.submit, "children")

    def replace_network(self) -> contextlib.AbstractContextManager[object]:
        return testing.local({f"{processor}.{name}": function for processor in ("near", "far") for name, function in by_socket(functions).items()})


def _request(call: Call) -> dict[str, Any]:
    """Returns a call as a RunRequest."""
    options = call["options"]
    request = {"socket": call["socket"], "data": json.dumps(sending.arguments(call)), "id": options.get("key", ""), "priority": options.get("priority", 0)}
    request["tags"] = [f"{name}={value}" for name, value in options.get("tags", {}).items()]
    if "run_tags" in call:
        request["runTags"] = [f"{name}={value}" for name, value in call["run_tags"].items()]
    if "retries" in options:
        request["policy"] = {"retries": options["retries"], "timelimit": 1000 * options["timelimit"]}
    return request


def _post(url: str, body: Any, headers: dict[str, str]) -> Any:
    request = urllib.request.Request(url, json.dumps(body).encode(), {"Content-Type": "application/json", **headers})
    try:
        with urllib.request.urlopen(request, timeout=TIMEOUT) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        with error:
            raise Rejected("Full" if error.code == 429 else "Refused", error.read().decode()) from None


class API(Adapter):
    def send(self, calls: list[Call]) -> list[str]:
        results = _post(self.network.node.address + "/flow.v1.Tasks/Send", {"items": [{"run": _request(call)} for call in calls]}, {})["results"]
        for error in (result["error"] for result in results if "error" in result):
            raise Rejected("Full" if error["kind"] == "EXHAUSTED" else "Refused", str(error))
        return [result["id"] for result in results]


class REST(Adapter):
    def send(self, calls: list[Call]) -> list[str]:
        return [self._send(call) for call in calls]

    def _send(self, call: Call) -> str:
        processor, _, function = call["socket"].split(".", 2)
        url = f"{self.network.node.address}/{processor}/{function}" + (f"?actor_id={call['actor']}" if "actor" in call else "")
        key = {"Idempotency-Key": call["options"]["key"]} if "key" in call["options"] else {}
        tags = {"Flow-Run-Tag": ",".join(_request(call)["runTags"])} if "run_tags" in call else {}
        return _post(url, call["args"], {"Prefer": "respond-async", **key, **tags})["call"]


class Program(Adapter):
    """A client in another process, which answers each line of JSON with one line."""

    def start(self, *command: object, **variables: str) -> None:
        environment = {**self.network.environment, **variables}
        process = subprocess.Popen([*map(str, command)], env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self._process, self._lock = self.network.stack.enter_context(process), threading.Lock()
        self.network.stack.callback(process.kill)

    def exchange(self, request: Any) -> dict[str, Any]:
        with self._lock:
            print(json.dumps(request), file=self._process.stdin, flush=True)
            response = json.loads(self._process.stdout.readline())
        if "error" in response:
            raise Rejected(response["error"], response["message"])
        return response

    def send(self, calls: list[Call]) -> list[str]:
        return self.exchange(calls)["ids"]


def _require(program: str) -> str:
    if not (path := shutil.which(program)):
        raise unittest.SkipTest(f"{program} is not installed")
    return path


class TypeScript(Program):
    def __init__(self, network: Network) -> None:
        super().__init__(network)
        self.start(_require("node"), HERE / "testdata/client.cjs")


class Go(Program):
    def __init__(self, network: Network, *arguments: str) -> None:
        super().__init__(network)
        if not (program := network.directory / "client").exists():
            subprocess.run([_require("go"), "build", "-ldflags=-s -w", "-o", program, HERE / "testdata/client.go"], cwd=ROOT, check=True)
        self.start(program, *arguments)

    def send(self, calls: list[Call]) -> list[str]:
        return super().send([_request(call) for call in calls])


class GoSDK(Program):
    def __init__(self, network: Network) -> None:
        super().__init__(network)
        program = network.directory / "sdk-client"
        subprocess.run([_require("go"), "build", "-ldflags=-s -w", "-o", program, "./client"], cwd=ROOT / "sdk/conformance/go", check=True)
        self.start(program)


class Released(Program):
    """The wheel of the last release, built from the repository's history."""

    def __init__(self, network: Network) -> None:
        super().__init__(network)
        release, source = (ROOT / "sim/chaos/testdata/releases/LATEST").read_text().strip(), network.directory / "released"
        if subprocess.run(["git", "cat-file", "-e", release + "^{commit}"], cwd=ROOT, capture_output=True).returncode:
            raise unittest.SkipTest(f"this clone does not have the release {release}")
        subprocess.run(["git", "archive", "-o", f"{source}.tar", release, "sdk"], cwd=ROOT, check=True)
        shutil.unpack_archive(f"{source}.tar", source)
        build = [sys.executable, "-Bc", "import backend; print(backend.build_wheel('..'))"]
        wheel = subprocess.check_output(build, cwd=source / "sdk/python", env={**network.environment, "PYTHONPATH": "build"}, text=True).strip()
        self.start(sys.executable, HERE / "project/sending.py", PYTHONPATH=str(source / "sdk" / wheel))


class Celery(Program):
    def __init__(self, network: Network) -> None:
        super().__init__(network)
        if "celery" not in network.processors:
            raise unittest.SkipTest("Celery is not installed; run make basic-env")
        self.start(CELERY, HERE / "project/tasks.py", PYTHONPATH=str(ROOT / "sdk/python"))

    def send(self, calls: list[Call]) -> list[str]:
        return [list_calls(tags=[f"celery_id={id}"])[0]["id"] for id in super().send(calls)]

    def store(self, calls: list[Call]) -> None:
        self.exchange(calls)

    def value(self, id: str) -> Any:
        Result(id).get(TIMEOUT)
        (tag,) = (tag for tag in ask("Tasks/GetCall", id=id)["tags"] if tag.startswith("celery_id="))
        return self.exchange(tag.partition("=")[2])["value"]


class Indirect(Adapter):
    """An origin, such as a parent or a workflow, sends the calls. They are found by its tracking ID."""

    is_client = False

    def start(self, calls: list[Call]) -> Result[Any]:
        """Starts the origin."""
        raise NotImplementedError

    def hold(self, call: Call) -> Result[Any]:
        """Starts an origin that sends the call after the event `go`. Only adapters that pin have this method."""
        raise NotImplementedError

    def find(self, origin: Result[Any], calls: list[Call]) -> list[str]:
        def listed() -> list[dict[str, Any]] | None:
            error = origin.error  # first, because a workflow also fails after its step has failed
            found = [call for socket in {call["socket"] for call in calls} for call in list_calls(socket=socket, tracking=origin.id, results=True)]
            if len(found) < len(calls) and error:
                raise error
            return found if len(found) == len(calls) and (len(calls) == 1 or all("result" in call for call in found)) else None

        found = until("the calls to arrive", listed)
        return [call["id"] for call in sorted(found, key=lambda call: json.loads(call["result"])["n"] if len(found) > 1 else 0)]

    def send(self, calls: list[Call]) -> list[str]:
        return self.find(self.start(calls), calls)

    def store(self, calls: list[Call]) -> None:
        origin, sockets = self.start(calls), {call["socket"] for call in calls}

        def arrived() -> bool:
            if origin.error:
                raise origin.error
            return sum(int(ask("Tasks/ListCalls", socket=socket, tracking=origin.id, rows=1).get("total", 0)) for socket in sockets) == len(calls)

        until("the calls to arrive", arrived)


class ActorChild(Indirect):
    def start(self, calls: list[Call]) -> Result[Any]:
        return Actor("senders.functions.Sender", str(uuid.uuid4())).send.submit("children", calls)

    def store(self, calls: list[Call]) -> None:
        for first in range(0, len(calls), _MAX_CHILDREN):
            super().store(calls[first : first + _MAX_CHILDREN])


class DurableChild(Indirect):
    pins = True

    def __init__(self, network: Network, how: str) -> None:
        self.how, self.is_step = how, how != "children"

    def start(self, calls: list[Call]) -> Result[Any]:
        return Socket("senders.functions.parent").submit(self.how, calls)

    def hold(self, call: Call) -> Result[Any]:
        return Socket(call["socket"].partition(".")[0] + ".functions.parent").submit(self.how, [call], "go")


class Step(Indirect):
    is_step = pins = True

    def __init__(self, network: Network, how: str) -> None:
        self.how = how

    def start(self, calls: list[Call]) -> Result[Any]:
        # A full mailbox would reject the client's workflow if these were its first steps.
        return pipeline([sleep(0.001), getattr(sending, self.how)(calls)]).submit()

    def hold(self, call: Call) -> Result[Any]:
        return pipeline([event("go"), getattr(sending, self.how)([call])]).submit()


def _copy_socket(name: str, **settings: Any) -> str:
    """Adds another socket for a socket's function, and returns its name."""
    fields = {field: value for field, value in get("socket", name)["socket"].items() if field in ("processor", "queue", "task")}
    return create("socket", f"{name}-{uuid.uuid4().hex}", **fields, **settings)["name"]


class Plug(Indirect):
    def __init__(self, network: Network) -> None:
        self._sources: dict[str, str] = {}
        self._lock = threading.Lock()

    def start(self, calls: list[Call]) -> Result[Any]:
        (call,) = calls
        with self._lock:
            if (target := call["socket"]) not in self._sources:
                self._sources[target] = _copy_socket("senders.functions.source")
                for argument in ("job", "note")[: len(call["args"])]:  # two plugs form a gate
                    is_plain = sharded.APPLIES and len(call["args"]) == 1  # an argument would keep the target at home for all cells
                    create("plug", f"{target}-{argument}", source=self._sources[target], target=target, argument="" if is_plain else argument)
        return Socket(self._sources[target]).submit(call["args"][0])


class Schedule(Adapter):
    def send(self, calls: list[Call]) -> list[str]:
        (call,) = calls
        socket = _copy_socket(call["socket"], scheduled=True, scheduleType="INTERVAL", interval=1, overlap="skip", scheduleData=json.dumps(call["args"]))
        try:
            return [until("a tick", lambda: list_calls(socket=socket))[0]["id"]]
        finally:
            update("socket", socket, scheduled=False)


ADAPTERS: dict[str, Callable[[Network], Adapter]] = {
    **{name: partial(Python, send=getattr(sending, name), how=name) for name in ("enqueue", "aenqueue", "submit")},
    "options": partial(Python, send=sending.submit_or_enqueue, how="run"),
    "closure": partial(Python, send=sending.submit, how="closure"),
    "local": Local,
    "typescript": TypeScript,
    "go": Go,
    "go stream": lambda network: Go(network, "stream"),
    "go sdk": GoSDK,
    "api": API,
    "actor child": ActorChild,
    "durable child": partial(DurableChild, how="children"),
    "step": partial(Step, how="steps"),
    "element": partial(Step, how="elements"),
    "child step": partial(DurableChild, how="steps"),
    "celery": Celery,
    "rest": REST,
    "plug": Plug,
    "schedule": Schedule,
    "released": Released,
}
