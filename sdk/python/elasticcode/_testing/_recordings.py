"""Runs a recording that `flowcli reproduce --save` has written. docs/internals/recordings.md describes the file."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import json
import os
import shutil
import sys
from collections.abc import Iterator, Mapping
from contextvars import copy_context
from pathlib import Path
from typing import Any, Callable

from .. import _tagging
from .._durable import _scope
from .._durable._call_tags import CallTags
from .._durable._key_conversion import keeping_entries
from .._durable._replay import VERSION, Execution, Program
from .._durable._side_effects import Guard
from .._durable._transaction import Activation, Transaction, check_result
from .._durable._turn_loop import Stall
from .._old_editions import _strings
from .._transport import _client, _encoding, _uploads
from .._values import _codec, _edition
from .._values._files import Source
from .._values._forms import Forms
from .._values._originals import read_state
from .._values._tags import PREFIX
from ..call import _local, _local_artifacts, _local_checkpoints
from ..errors import Refused
from ..tree import Tree
from . import _project, _recorded_code, _signature
from ._actor_data import read_recorded
from ._event_loop import outside_loop
from ._failures import Stalled
from ._payloads import Json, encode, store
from ._sockets import Method, is_durable, is_generator, is_readonly

_FORMAT = 1
_CONSENT = "replace the services that it uses with fakes, and pass side_effects=True"


def replay(path: str | os.PathLike[str], *, side_effects: bool = False) -> Any:
    """Runs a call that `flowcli reproduce --save` has recorded, on your working files. Returns the function's result, or
    raises its exception.

    A durable function replays its journal, so none of its children or steps run. If it then waits, the result is `None`.
    If it no longer matches the journal, `replay` raises `Stalled`. Calls that the code submits are printed instead of
    sent, and waiting for one of them fails. Hooks such as `on_start` do not run.

    Only durable functions and functions with `@task(pure=True)` run without `side_effects=True`. They are stopped with
    `Refused` if they attempt I/O.
    """
    path = Path(path).resolve()
    text = path.read_text("utf-8")
    recording = json.loads(text)
    if recording.get("format") != _FORMAT:
        raise Refused(f"{path} is not a recording that this version of elasticcode can read")
    name, folder = recording["function"], path.parent
    with _directory(folder / recording["code"].get("root", os.getcwd())):
        found = _recorded_code.find(recording["code"], name, folder)
        function = found.function if isinstance(found, Method) else found
        if is_durable(found) != ("turn" in recording["context"]):
            raise Refused(f"{name} {'was not durable' if is_durable(found) else 'was durable'} when the call was recorded")
        if not (side_effects or is_durable(found) or getattr(function, "__pure__", None) is True):
            raise Refused(f"{name} may have side effects; {_CONSENT}")
        for blob in path.with_suffix(".blobs").glob("*"):
            shutil.copyfile(blob, _uploads._local_directory() / blob.name)
        with _offline(_project.edition([function])):
            replayed = _Replay(recording, text, found)
            with contextlib.nullcontext() if side_effects else _guarded():
                return outside_loop(lambda: copy_context().run(replayed.run))


def _member(text: str, name: str) -> str:
    """Returns the JSON of an object's member as it is written. Decoding would lose the spelling of numbers."""
    decode, end = json.JSONDecoder().raw_decode, 0
    while True:
        key, end = decode(text, text.index('"', end))
        start = len(text) - len(text[text.index(":", end) + 1 :].lstrip())
        end = decode(text, start)[1]
        if key == name:
            return text[start:end]


@contextlib.contextmanager
def _directory(path: Path) -> Iterator[None]:
    before = os.getcwd()
    os.chdir(path)
    try:
        yield
    finally:
        os.chdir(before)


@contextlib.contextmanager
def _guarded() -> Iterator[None]:
    """Stops I/O with an error. It raises that error even if the code has caught it."""
    errors: list[Refused] = []

    def stop(reason: str) -> None:
        errors.append(Refused(f"{reason}; to allow that, {_CONSENT}"))
        raise errors[-1]

    guard = Guard(stop)
    guard.active = True
    try:
        yield
    finally:
        guard.active = False
        if errors:
            raise errors[0]


class _Offline(_client.Here):
    """Prints the calls that it receives."""

    def call(self, request: Mapping[str, Any]) -> dict[str, Any]:
        named = (f"{name}={value}" for name, value in request.get("named", {}).items())
        _print_unsent(request.get("socket"), request.get("data") or ", ".join([*request.get("positional", ()), *named]))
        return {"id": _client.new_key(), "state": "queued"}

    def ask(self, method: str, request: Mapping[str, Any], wait: float = 0.0, patience: float = 0.0, parent: str = "") -> dict[str, Any]:
        if method == "Tasks/Publish":
            _print_unsent(request["queue"], request["data"])
            return {}
        if method in ("Workflows/Answer", "Workflows/AnswerSocket"):
            _print_unsent(f"an answer for the event {request['event']}", request.get("data", ""))
            return {}
        raise Refused("a replayed call cannot wait for another call or contact the network; replace that code with a fake")


@contextlib.contextmanager
def _offline(edition: int) -> Iterator[None]:
    network = _Offline()
    network.edition = edition
    before = _client.use(network)
    try:
        yield
    finally:
        _client.use(before)


def _print_unsent(socket: str | None, arguments: str) -> None:
    print(f"not sent: {socket or 'a workflow'} {arguments}", file=sys.stderr)


def _print_requests(changes: str) -> None:
    for request in json.loads(changes or "{}").get("requests", ()):
        if request["kind"] != "cancel":
            target = f"an answer for the event {request['event']}" if "event" in request else request.get("target")
            _print_unsent(target, json.dumps(request["args"]) if "args" in request else "")


class _Replay:
    """One run of a recording. It also holds the call's checkpoint."""

    def __init__(self, recording: Json, text: str, found: Callable[..., Any]) -> None:
        self._recording, self._context, self._arguments, self._found = recording, recording["context"], _member(text, "arguments"), found
        self._written = lambda: json.loads(text, parse_float=str)["context"].get("state")
        self._cls: type | None = found.cls if isinstance(found, Method) else None
        self._function: Callable[..., Any] = found.function if isinstance(found, Method) else found
        self._types = _signature.types(self._function, method=self._cls is not None)
        self._checkpoint = json.dumps(self._context.get("checkpoint"))

    def checkpoint(self, value: Any) -> None:
        self._checkpoint = _signature.stored(value, "the checkpoint")

    def last(self) -> Any:
        return _encoding.decode(self._checkpoint)

    def emit(self, value: Any) -> None:
        _signature.stored(value, "the item")

    def run(self) -> Any:
        call = self._recording["call"]
        _local.set({**call, "FLOW_CALL": call["id"], "FLOW_TRACKING": call["tracking"], "FLOW_SOCKET": call["socket"], "FLOW_ATTEMPT": str(call["attempts"])})
        _tagging.replace(CallTags(self._context))
        _local_checkpoints.set(self)
        _local_artifacts.set({})
        if is_durable(self._found):
            return self._run_turns(self._context["turn"])
        return _encoding.decode(self._run_function() if self._cls is None else self._run_method(self._cls))

    def _read_arguments(self) -> tuple[list[Any], Json]:
        """Returns new copies of the arguments, without an actor's ID."""
        durable, text = is_durable(self._found), self._arguments.encode()

        def revive(values: list[Any]) -> list[Any]:
            if durable:
                return list(_codec.revive(values, Source(), "lazy"))
            positional, named = Forms(self._function).apply(values[:-1], values[-1], lambda value, form: _encoding.revive(value, None, "Blob" if _edition.own() >= 2 else form))
            return [*positional, named]

        positional, named = self._types.read_call(revive(json.loads(text)), text, revive if PREFIX in self._arguments else None, durable)
        if _edition.own() < 2:
            _strings.keep(_strings.parameters(self._function), positional, named, text)
        if self._cls is not None and positional:
            del positional[0]
        elif self._cls is not None:
            del named["actor_id"]
        return positional, named

    def _call(self, *instance: Any) -> Any:
        positional, named = self._read_arguments()
        value = self._function(*instance, *positional, **{**{route: {} for route in _signature.routes(self._function)}, **named})
        if is_generator(self._function):
            value = self._drain(value) if inspect.isgenerator(value) else self._drain_async(value)
        return asyncio.run(value) if inspect.iscoroutine(value) else value

    def _drain(self, generator: Any) -> Any:
        while True:
            try:
                self._types.check_item(next(generator))
            except StopIteration as stop:
                return stop.value

    async def _drain_async(self, generator: Any) -> None:
        async for item in generator:
            self._types.check_item(item)

    def _run_function(self) -> str:
        value = self._call()
        if isinstance(value, Tree):
            _print_unsent(None, _signature.stored(value.document))
            return "null"
        self._types.check_result(value)
        return encode(value, "result", self._function).decode()

    def _run_method(self, cls: type) -> str:
        transaction = Transaction(cls, self._context["actor_id"], self._context.get("subject", ""))
        text, readonly = json.dumps(self._context.get("state")), isinstance(self._found, Method) and is_readonly(self._found)
        transaction.commits_answers = not readonly
        _scope.current.set(transaction)

        def start(transaction: Transaction) -> Any:
            state = json.loads(text)
            originals = None if state is None else read_state(cls, state, _uploads.LocalStore(), _edition.own())
            activation = Activation(transaction, encode, store)
            activation.begin(transaction, state, (), lambda query: read_recorded(self._recording.get("map_reads", []), query))
            activation.load(state, originals=originals, written=self._written)
            return self._call(activation.instance)

        value = keeping_entries(transaction, lambda: start(transaction), start)
        activation = transaction.activation
        assert activation is not None
        check_result(value)
        self._types.check_result(value)
        result = encode(value, "result", self._function).decode()
        _print_requests(transaction.commit(None if transaction.deleted else activation.changed(initial=not readonly), readonly))
        return result

    def _run_turns(self, turn: Json) -> Any:
        if turn.get("version", 1) > VERSION:
            raise Refused("the recording needs a newer version of elasticcode")
        function, state = self._function, json.dumps(self._context.get("state"))
        program = Program(
            function,
            inspect.unwrap(function).__code__.co_filename,
            lambda: (*self._read_arguments(), _codec.loads(state)),
            lambda value, what, blobs=None: encode(value, what, function, blobs),
            store,
            contextlib.nullcontext,
            self._cls,
            self._context.get("actor_id", ""),
            tuple(_signature.routes(function)),
            self._types.check_result,
            subject=self._context.get("subject", ""),
            written=self._written,
            tags=self._context,
        )
        execution, turn = Execution(program, turn["seed"], turn.get("version", 1), turn.get("runtime", ""), turn.get("salt", "")), _codec.loads(json.dumps(turn))
        try:
            for recorded in turn.get("history", ()):
                execution.replay(recorded)
            ending = execution.run(turn)
        except Stall as stall:
            hint = " (if the function iterates over a set, run the test with PYTHONHASHSEED=0)" if stall.type == "mismatch" and sys.flags.hash_randomization else ""
            raise Stalled(f"{self._recording['function']}: {stall}{hint}") from None
        finally:
            execution.discard()
        _print_requests(ending.changes)
        if ending.error is not None:
            raise ending.error
        return _encoding.decode(ending.result.decode()) if ending.state == "finished" else None
