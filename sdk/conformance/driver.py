"""Deploys the languages' projects, and runs the actions of a case. README.md describes them."""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import signal
import subprocess
import time
import urllib.request
import uuid
from collections.abc import Iterator
from pathlib import Path
from string import Template
from typing import Any, Callable, NamedTuple

from elasticcode import FlowError, RemoteError, Result, Socket, run_tags, testing
from elasticcode._testing._node import _program
from elasticcode._testing._not_modelled import NotModelled
from elasticcode._transport import _client
from elasticcode._values._time import milliseconds

HERE = Path(__file__).resolve().parent
WAIT = 120  # seconds; it only stops a case that hangs
OBSERVATIONS = ("effects", "lines", "dead", "state")

Action = dict[str, Any]


class Language(NamedTuple):
    setting: tuple[str, str, str]  # sets the concurrency: a file, a text in it, and what to insert after that text
    options: tuple[str, ...] = ()  # for flowcli spawn
    shares_workers: bool = False  # with --call-cpus alone


LANGUAGES = {
    "python": Language(("pyproject.toml", "[tool.elasticcode]\n", "concurrency = 100\n"), shares_workers=True),
    "nodejs": Language(("package.json", '"elasticcode": {', ' "concurrency": 100,')),
    "go": Language(("suite.go", "[]flow.Handler{", "flow.ForAll(flow.Concurrency(100)),"), ("--app=.",), shares_workers=True),
}


class Project:
    """A deployed copy of a language's folder."""

    has_clock = True

    def __init__(self, node: testing.Node, language: str, replays: bool, concurrent: bool, options: tuple[str, ...], declared: bool = False) -> None:
        self.node, self.language, self.options = node, language, (*LANGUAGES[language].options, *options)
        self.folder = node.directory / language
        shutil.copytree(HERE / language, self.folder)
        if declared:
            (self.folder / "nodejs.js").rename(self.folder / "functions.js")
            (self.folder / "declarations.js").rename(self.folder / "nodejs.js")
        if concurrent:
            name, place, setting = LANGUAGES[language].setting
            (self.folder / name).write_text((self.folder / name).read_text("utf-8").replace(place, place + setting), "utf-8")
        else:
            self.options += ("--concurrency=2",)
        if language == "go":
            node.flowcli("sdk", "go", str(self.folder))
        self.marker = uuid.uuid4().hex  # a file that only this copy and its checkouts have
        (self.folder / self.marker).touch()
        if replays:
            (self.folder / ".flow-dev").touch()
        self.deploy("first")

    def processor(self) -> str:
        return self.language

    def deploy(self, release: str) -> None:
        (self.folder / "release.txt").write_text(release)
        self.node.spawn(None, f"--name={self.language}", *self.options, directory=self.folder)

    def check(self, release: str) -> str:
        """Returns the findings of `flowcli check` for a release, without deploying it."""
        folder = shutil.copytree(self.folder, self.node.directory / uuid.uuid4().hex)
        (folder / "release.txt").write_text(release)
        environment = {**self.node._environment, "FLOW_API": self.node.address}
        subprocess.run(["git", "init", "-q"], cwd=folder, env=environment, check=True)
        done = subprocess.run([_program("flowcli"), "check", self.language], cwd=folder, env=environment, capture_output=True, text=True, check=False)
        assert done.returncode in (0, 11), done.stderr
        return done.stdout

    def workers(self) -> Iterator[int]:
        """Yields the processes that run in the node's checkouts of this copy. The node's own list can lag."""
        for pid in filter(str.isdigit, os.listdir("/proc")):
            if os.path.exists(f"/proc/{pid}/cwd/{self.marker}"):
                yield int(pid)

    def advance(self, duration: int) -> None:
        self.clock("Advance", duration=duration, timeout=1000 * WAIT)

    def clock(self, method: str, **fields: int) -> None:
        body = json.dumps(fields).encode()
        request = urllib.request.Request(f"{self.node.address}/flow.test.Clock/{method}", body, {"Content-Type": "application/json"})
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).close()

    def kill(self) -> None:
        workers = list(self.workers())
        assert workers, "no worker is running"
        for pid in workers:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        # Until the node has noticed that they are dead, the next call could use up its attempts on them.
        until(lambda: set(workers).isdisjoint([*self.workers(), *self.workers_of_slots()]))

    def workers_of_slots(self) -> list[int]:
        nodes = _client.current().ask("Objects/ListSlots", {})["nodes"]
        return [slot.get("process", 0) for node in nodes for slot in node.get("slots", ())]

    def read(self, *command: str) -> Any:
        return json.loads(self.node.flowcli("-o", "json", *command))


class Run:
    """One run of a case. Each action is a method whose name starts with `do_`."""

    def __init__(self, project: Project, other: str) -> None:
        self.project, name = project, uuid.uuid4().hex
        self.log = project.node.directory / name
        self.log.touch()
        self.variables = {"id": name, "log": str(self.log), "other": other, "longest": "é" * 128}
        self.calls: dict[str, Result[Any]] = {}
        self.sockets: set[str] = set()  # that the case has called directly
        self.may_lag = False  # whether `advance` may have returned while a message was between two partitions

    def run(self, actions: list[Action | str]) -> None:
        try:
            for number, written in enumerate(actions, 1):
                action = {written: None} if isinstance(written, str) else self.expand(written)
                try:
                    self.perform(action)
                except Exception as error:
                    raise AssertionError(f"action {number}, {written}: {error}") from error
        except AssertionError:
            for call in self.calls.values():  # or they would block the clock in later cases
                call.cancel(force=True)
            raise
        finally:
            if "stop_clock" in actions:
                self.project.clock("Resume")

    def perform(self, action: Action) -> None:
        name = next(iter(action))
        do = getattr(self, "do_" + name)
        if self.may_lag and name in OBSERVATIONS:
            with contextlib.suppress(AssertionError):  # the last attempt reports the difference
                until(lambda: passes(do, action))
        with refusal(action["refused"]) if "refused" in action else contextlib.nullcontext():
            do(action)

    def until(self, holds: Callable[[], object]) -> None:
        until(holds)

    def expand(self, value: Any) -> Any:
        if isinstance(value, dict):
            return self.expand(value["by_language"][self.project.language]) if "by_language" in value else {name: self.expand(member) for name, member in value.items()}
        if isinstance(value, list):
            return [self.expand(member) for member in value]
        return Template(value).substitute(self.variables) if isinstance(value, str) else value

    def call_of(self, action: Action) -> Result[Any]:
        return self.calls[action.get("of", "main")]

    def info(self, action: Action) -> dict[str, Any]:
        return _client.current().ask("Tasks/GetCall", {"id": self.call_of(action).id})

    def cause(self, action: Action) -> str | None:
        return self.info(action).get("cause")

    def stored_calls(self, socket: str) -> set[str]:
        return {call["id"] for call in _client.current().ask("Tasks/ListCalls", {"socket": socket, "rows": 1000}).get("calls", ())}

    def stalled_calls(self, family: str) -> list[str]:
        """Returns those that have stalled among the call with this ID and its children."""
        calls = _client.current().ask("Tasks/ListCalls", {"stalled": True, "rows": 1000}).get("calls", ())
        return [each["id"] for each in calls if family in (each["id"], each.get("parent"))]

    def do_call(self, action: Action) -> None:
        name, socket = action.get("as", "main"), Socket(f"{self.project.language}.{action['call']}").options(**action.get("options", {}))
        self.sockets.add(f"{self.project.language}.{action['call']}")
        with run_tags(action.get("run_tags")):
            self.calls[name] = socket.enqueue(*(action[key] for key in ("actor", "with") if key in action))
        self.variables[name] = self.calls[name].id

    def do_request(self, action: Action) -> None:
        request = {"id": _client.new_key(), "socket": f"{self.project.language}.{action['request']}", "data": "[]", **action["with"]}
        self.calls["main"] = Result(_client.current().ask("Tasks/Submit", request)["id"])

    def do_read(self, action: Action) -> None:
        socket, arguments = f"{self.project.language}.{action['read']}", [action[key] for key in ("actor", "with") if key in action]
        if "fields" in action:
            _client.current().ask("Actors/Read", {"socket": socket, "data": json.dumps(arguments), **action["fields"]})
            return

        def read() -> bool:
            before = self.stored_calls(socket)
            try:
                outcome = {"returns": Socket(socket).read(*arguments)}
            except RemoteError as error:
                outcome = {"raises": short(error.type)}
            expect(outcome, {key: action[key] for key in ("returns", "raises") if key in action})
            return not action.get("unstored") or self.stored_calls(socket) <= before

        self.until(read)  # a read becomes a call while a worker starts

    def do_write(self, action: Action) -> None:
        with self.log.open("a") as file:
            file.write(action["write"] + "\n")

    def do_retry(self, action: Action) -> None:
        response = _client.current().ask("Tasks/RetryCalls", {"ids": [self.calls[action["retry"]].id], "stalled": True})
        assert response["calls"][0].get("retried"), response

    def do_resolve(self, action: Action) -> None:
        outcome = {"result": json.dumps(action["with"])} if "with" in action else {"fail": True}
        _client.current().ask("Tasks/ResolveCall", {"id": self.calls[action["resolve"]].id, **outcome})

    def do_rerun(self, action: Action) -> None:
        name = action["rerun"]
        self.calls[name] = self.call_of(action).rerun()
        self.variables[name] = self.calls[name].id

    def do_answer(self, action: Action) -> None:
        self.call_of(action).answer(action["answer"], action.get("with"), **match_of(action))

    def do_send(self, action: Action) -> None:
        Socket(f"{self.project.language}.{action['to']}").options(**action.get("options", {})).answer(action["send"], action.get("with"), match=action["match"])

    def do_question(self, action: Action) -> None:
        expect(self.call_of(action).question(action["question"], **match_of(action)), action["is"])

    def do_ask(self, action: Action) -> None:
        self.calls[action["as"]] = self.call_of(action).ask(action["ask"], action.get("with"))

    def do_refuse(self, action: Action) -> None:
        self.call_of(action).refuse(action["refuse"], "no", **match_of(action))

    def do_cancel(self, action: Action) -> None:
        self.call_of(action).cancel()

    def do_pause(self, action: Action) -> None:
        self.call_of(action).pause()

    def do_resume(self, action: Action) -> None:
        self.call_of(action).resume()

    def do_advance(self, action: Action) -> None:
        self.project.advance(milliseconds(action["advance"], "advance"))
        self.may_lag = not self.project.has_clock

    def do_stop_clock(self, _: Action) -> None:
        self.project.clock("Stop")

    def do_kill(self, _: Action) -> None:
        self.project.kill()

    def do_update(self, action: Action) -> None:
        self.project.node.flowcli("update", "socket", f"{self.project.language}.{action['update']}", action["with"])

    def do_redeploy(self, action: Action) -> None:
        self.project.deploy(action["redeploy"])

    def do_check(self, action: Action) -> None:
        findings = self.project.check(action["check"])
        assert action["reports"] in findings if "reports" in action else action["omits"] not in findings, findings

    def do_upgrade(self, action: Action) -> None:
        self.project.node.flowcli("workflow", "upgrade", self.calls[action["upgrade"]].id, f"--timeout={WAIT}")

    def do_result(self, action: Action) -> None:
        expect(self.call_of(action).get(WAIT), action["result"])

    def do_error(self, action: Action) -> None:
        error, want = self.call_of(action).exception(WAIT), action["error"]
        assert isinstance(error, RemoteError), f"the call ended with {error!r}"
        classes = [short(name) for name in (error.type, *error._failure.get("bases", ()))]
        got = {
            "type": classes[0],
            "is": want["is"] if want.get("is") in classes else classes,
            "code": error.attributes.get("code"),
            "cause": error.cause and short(error.cause.type),
            "omits": want.get("omits") if str(want.get("omits")) not in str(error._failure) else error._failure,
        }
        expect({name: got[name] for name in want}, want)

    def do_items(self, action: Action) -> None:
        self.call_of(action).get(WAIT)
        expect(list(self.call_of(action).items()), action["items"])

    def do_warned(self, action: Action) -> None:
        call = self.call_of(action)
        call.exception(WAIT)
        expect(self.project.node.flowcli("logs", call.id).count("finished after a cancellation"), int(action["warned"]))
        expect("finished after a cancellation" in self.project.node.flowcli("-o", "table", "workflow", "show", call.id), action["warned"])

    def do_stalled(self, action: Action) -> None:
        call = self.call_of(action)
        self.until(lambda: call.stalled or call.done())
        assert call.stalled, f"the call is {call.state}"
        assert (action["stalled"] or "").lower() in call.stalled.lower(), call.stalled
        call.cancel(force=True)

    def do_stall(self, action: Action) -> None:
        call = self.call_of(action)
        self.until(lambda: self.stalled_calls(call.id) or call.done())
        expect(len(found := self.stalled_calls(call.id)), 1)
        self.calls[action["stall"]] = Result(found[0])

    def do_cause(self, action: Action) -> None:
        self.until(lambda: self.cause(action) == action["cause"] or self.call_of(action).done())
        expect(self.cause(action), action["cause"])

    def do_waiting(self, action: Action) -> None:
        request = {"processor": self.project.processor(), "name": action["for"]}
        self.until(lambda: int(_client.current().ask("Limits/List", request)["limits"][0]["usage"].get("waiting", 0)) == action["waiting"])

    def do_lasted(self, action: Action) -> None:
        times = [int(event["time"]) for event in self.info(action)["events"]]
        assert max(times) - min(times) >= 1000 * milliseconds(action["lasted"], "lasted"), times

    def do_noted(self, action: Action) -> None:
        notes = [event.get("note", "") for event in self.info(action)["events"]]
        assert any(action["noted"] in note for note in notes), notes

    def do_tags(self, action: Action) -> None:
        expect(sorted(self.info(action).get("tags", ())), action["tags"])
        found = _client.current().ask("Tasks/ListCalls", {"tags": action["tags"], "rows": 1000}).get("calls", ())
        assert self.call_of(action).id in [call["id"] for call in found], "a search by its tags does not find the call"

    def do_effects(self, action: Action) -> None:
        self.until(lambda: self.log.read_text().count("\n") >= len(action["effects"]) or all(call.done() for call in self.calls.values()))
        expect(self.log.read_text().splitlines(), action["effects"])

    def do_lines(self, action: Action) -> None:
        expect(sorted(self.log.read_text().splitlines()), action["lines"])

    def do_dead(self, action: Action) -> None:
        runs = {call.id for call in self.calls.values()}
        letters = _client.current().ask("Tasks/ListDead", {"rows": 256}).get("letters", ())
        expect(sorted(short(each["call"]["error"]["type"]) for each in letters if each["call"].get("tracking") in runs), action["dead"])

    def do_entries(self, action: Action) -> None:
        shown = self.project.read("actor", "show", f"{self.project.language}.{action['of']}", action["actor"], "--map", action["map"])
        expect([[entry["key"], entry["value"]] for entry in shown["entries"]], action["entries"])

    def do_notifications(self, action: Action) -> None:
        page = _client.current().ask("Actors/Watch", {"class": f"{self.project.language}.{action['of']}", "actorId": action["actor"], "offset": "0", "timeout": 1})
        expect([json.loads(each["value"]) for each in page.get("notifications", ())], action["notifications"])

    def do_state(self, action: Action) -> None:
        expect(self.project.read("actor", "show", f"{action.get('in', self.project.language)}.{action['of']}", action["actor"])["state"], action["state"])


@contextlib.contextmanager
def refusal(want: str) -> Iterator[None]:
    """Expects an error of the API with this kind, or one of flowcli with this text."""
    try:
        yield
    except NotModelled:  # it says nothing about the request
        raise
    except FlowError as error:
        assert want in (error._kind or str(error)), f"got {error._kind} {error}, want {want}"
    else:
        raise AssertionError("the action was not refused")


def match_of(action: Action) -> dict[str, Any]:
    return {"match": action["match"]} if "match" in action else {}


def short(name: str) -> str:
    """Removes the module from the name of a Python class."""
    return name.rpartition(".")[2]


def expect(got: Any, want: Any) -> None:
    """Compares JSON, because Python considers 1, 1.0 and True equal."""
    texts = [json.dumps(value, sort_keys=True, default=repr) for value in (got, want)]
    assert texts[0] == texts[1], f"got {texts[0]}, want {texts[1]}"


def passes(check: Callable[[Action], None], action: Action) -> bool:
    try:
        check(action)
    except (AssertionError, FlowError):
        return False
    return True


def until(holds: Callable[[], object]) -> None:
    deadline = time.monotonic() + WAIT
    while not holds():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.05)
