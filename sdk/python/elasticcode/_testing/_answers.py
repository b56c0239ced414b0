"""Delivers asks, replies and answers to sockets in testing.local. The caller holds the scheduler's lock."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping

from .._durable._topics import shown, topic
from ..errors import FlowError, NotFound
from ._failures import refused
from ._local_calls import Scheduler
from ._payloads import Json
from ._records import LocalCall
from ._sockets import is_durable


def new_ask(scheduler: Scheduler, sender: LocalCall | None) -> LocalCall:
    """Returns the call that a reply completes. It is never scheduled."""
    ask = scheduler.new_call({"socket": "ask", "data": "[]"}, 0, sender)
    ask.is_ask, scheduler.calls[ask.id] = True, ask
    return ask


def deliver_ask(scheduler: Scheduler, call: LocalCall, event: str, answer: Json, ask: LocalCall) -> None:
    scheduler.accept(call, event, {**answer, "ask": ask.id})
    ask.waits_for, call.asks[ask.id] = [call], ask
    if call.outcome is not None:  # a crash test has cancelled it
        scheduler.fail_asks(call)


def _check_socket(scheduler: Scheduler, socket: str) -> None:
    if socket not in scheduler.functions:
        raise NotFound(f"socket {socket} not found; available: {', '.join(sorted(scheduler.functions))}")
    if not is_durable(scheduler.functions[socket]):
        raise refused("INVALID", f"the function of socket {socket} is not durable, so its calls have no events")


def store(scheduler: Scheduler, socket: str, event: str, answer: Json, key: str = "") -> None:
    """Stores an answer with a match, unless it repeats a key."""
    _check_socket(scheduler, socket)
    if not (key and scheduler.stored_answers.is_repeated(socket, {"event": event, **answer}, key)):
        scheduler.store_answer(socket, event, answer)


def answer_socket(scheduler: Scheduler, socket: str, tags: Iterable[str], event: str, answer: Json) -> None:
    _check_socket(scheduler, socket)
    for call in list(scheduler.calls.values()):
        if call.socket == socket and call.outcome is None and not call.step_name and {*tags} <= call.tags.all():
            scheduler.accept(call, event, answer)


def send(scheduler: Scheduler, sender: LocalCall, request: Json, children: Mapping[int, LocalCall]) -> None:
    """Carries out the request of a method or turn that answers an event. children are by request number."""
    answer: Json = {"error": {"type": "refused", "message": request["refusal"]}} if "refusal" in request else {"value": request["args"][0]}
    if "match" in request:
        answer["match"] = request["match"]
    ask = new_ask(scheduler, sender) if request["kind"] == "ask" else None
    if ask is not None and is_durable(sender.function):
        ask.number, sender.children[request["number"]] = request["number"], ask
    try:
        if request["kind"] == "answer_match":
            store(scheduler, request["target"], request["event"], answer)
        elif request["kind"] == "answer_socket":
            answer_socket(scheduler, request["target"], request.get("tags", ()), request["event"], answer)
        elif (call := children.get(request["of"]) if "of" in request else scheduler.calls.get(request["target"])) is None:
            raise NotFound("the receiver does not exist")
        elif ask is None:
            scheduler.accept(call, request["event"], answer)
        else:
            deliver_ask(scheduler, call, request["event"], answer, ask)
    except FlowError as error:  # it becomes a dead letter, unless a durable function reads the error of its ask
        scheduler.fail(ask or new_ask(scheduler, sender), {"type": "undeliverable", "message": str(error)})


def bury_discarded(scheduler: Scheduler, call: LocalCall, discarded: Iterable[Json]) -> None:
    """Creates a dead letter for each answer whose value did not fit. An ask fails instead."""
    for each in discarded:
        if "ask" not in (received := call.received[each["input"] - 1]):
            scheduler.fail(new_ask(scheduler, call), {"type": "undeliverable", "message": f"the function discarded an answer to {received['event']}: {each['reason']}"})


def reply(scheduler: Scheduler, call: LocalCall, replies: Iterable[Json]) -> None:
    for each in replies:
        if (ask := call.asks.pop(each["ask"], None)) is not None and ask.outcome is None:
            scheduler.end(ask, {"state": "failed", "error": each["error"]} if "error" in each else {"state": "finished", "result": json.dumps(each["value"])})


def question(call: LocalCall, name: str) -> str:
    """Returns the JSON of the question of a call's oldest wait with a topic."""
    for wait in call.awaits:
        if topic(wait) == name:
            return json.dumps(wait.get("question"))
    raise refused("CONFLICT", f"call {call.id} is not waiting for the event {shown(name)}")
