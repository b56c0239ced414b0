"""Clients that control a debugger as a user or an editor would."""

from __future__ import annotations

import base64
import itertools
import json
import socket
import urllib.request
from pathlib import Path
from typing import Any, Callable

import websocket
from session import HUNG, Session


class Pdb:
    def __init__(self, dev: Session, file: Path) -> None:
        self.dev, self.file = dev, file

    def read_at_stop(self, variable: str) -> str:
        assert self.dev.expect(r"> (/.*?)\(\d+\)")[1] == str(self.file)
        self.dev.type(f"p [{variable}]")
        return self.dev.expect(r"\[(\d+)\]\n")[1]

    def resume(self) -> None:
        self.dev.type("continue")


class Client:
    receive: Callable[[], Any]

    def __init__(self) -> None:
        self.unread: list[Any] = []
        self.numbers = itertools.count(1)

    def wait(self, key: str, value: object) -> Any:
        """Removes and returns the first message with a member."""
        while not (found := [message for message in self.unread if message.get(key) == value]):
            self.unread.append(self.receive())
        self.unread.remove(found[0])
        return found[0]


class Debugpy(Client):
    """https://microsoft.github.io/debug-adapter-protocol/specification"""

    def __init__(self, port: int, file: Path, lines: list[int]) -> None:
        super().__init__()
        with socket.create_connection(("127.0.0.1", port), HUNG) as connection:
            self.stream = connection.makefile("rwb")
        self.ask("initialize", adapterID="test", pathFormat="path", linesStartAt1=True)
        attach = self.send("attach", justMyCode=True)
        self.wait("event", "initialized")
        self.ask("setBreakpoints", source={"path": str(file)}, breakpoints=[{"line": line} for line in lines])
        self.ask("configurationDone")
        self.wait("request_seq", attach)

    def send(self, command: str, **arguments: Any) -> int:
        number = next(self.numbers)
        body = json.dumps({"seq": number, "type": "request", "command": command, "arguments": arguments}).encode()
        self.stream.write(b"Content-Length: %d\r\n\r\n%s" % (len(body), body))
        self.stream.flush()
        return number

    def receive(self) -> Any:
        length = int(self.stream.readline().split()[1])
        self.stream.readline()
        return json.loads(self.stream.read(length))

    def ask(self, command: str, **arguments: Any) -> Any:
        response = self.wait("request_seq", self.send(command, **arguments))
        assert response["success"], response
        return response.get("body")

    def read_at_stop(self, variable: str) -> str:
        self.thread = self.wait("event", "stopped")["body"]["threadId"]
        frame = self.ask("stackTrace", threadId=self.thread)["stackFrames"][0]
        return self.ask("evaluate", expression=variable, frameId=frame["id"])["result"]

    def resume(self) -> None:
        self.ask("continue", threadId=self.thread)


class Inspector(Client):
    """Stops at debugger statements. https://chromedevtools.github.io/devtools-protocol/v8/Debugger/"""

    def __init__(self, port: int, file: Path) -> None:
        super().__init__()
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{port}/json", timeout=HUNG) as targets:
            url = json.load(targets)[0]["webSocketDebuggerUrl"]
        self.stream = socket.create_connection(("127.0.0.1", port), HUNG)
        self.connection = websocket.create_connection(url, socket=self.stream)
        self.ask("Debugger.enable")
        while (script := self.wait("method", "Debugger.scriptParsed")["params"])["url"] != file.as_uri():
            pass  # the worker opens its port before it loads the module
        source_map = json.loads(base64.b64decode(script["sourceMapURL"].partition("base64,")[2]))
        assert source_map["sources"] in ([str(file)], [file.as_uri()]), source_map

    def receive(self) -> Any:
        return json.loads(self.connection.recv())

    def ask(self, method: str, **params: Any) -> Any:
        number = next(self.numbers)
        self.connection.send(json.dumps({"id": number, "method": method, "params": params}))
        return self.wait("id", number)["result"]

    def read_at_stop(self, variable: str) -> str:
        frame = self.wait("method", "Debugger.paused")["params"]["callFrames"][0]
        return self.ask("Debugger.evaluateOnCallFrame", callFrameId=frame["callFrameId"], expression=variable)["result"]["description"]

    def resume(self) -> None:
        self.ask("Debugger.resume")
