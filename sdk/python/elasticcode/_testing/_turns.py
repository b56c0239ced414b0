"""Runs the turns of durable calls in testing.local. The caller holds the scheduler's lock."""

from __future__ import annotations

import contextlib
import inspect
import io
import json
import os
from collections import deque
from collections.abc import Iterator
from typing import Any

from .._durable._replay import VERSION, CheckedExecution, Ending, Program
from .._durable._topics import topic
from .._durable._turn_loop import Stall
from .._values import _codec
from . import _answers, _injection, _messages, _signature
from ._event_loop import outside_loop
from ._failures import Stalled, failure_of
from ._local_calls import Scheduler
from ._payloads import Json, encode, store
from ._records import LocalCall
from ._subjects import subject_of

_compact = json.JSONEncoder(ensure_ascii=False, separators=(",", ":")).encode


def _start_round(scheduler: Scheduler, call: LocalCall) -> CheckedExecution:
    function, args, state = getattr(call.function, "function", call.function), call.args, scheduler.states.get(call.key) if call.key else None
    method = call.key is not None

    def load() -> tuple[list[Any], Json, Json | None]:
        *positional, named = _codec.loads(args)
        positional, named = _signature.read_arguments(function, [None] * method + positional, named, method=method, durable=True)
        return positional[method:], named, _codec.loads(state) if state else None

    file = inspect.unwrap(function).__code__.co_filename
    actor, actor_id = (call.function.cls, call.key[1]) if call.key else (None, "")
    program = Program(
        function,
        file,
        load,
        lambda value, what, blobs=None: encode(value, what, function, blobs),
        store,
        _muted,
        actor,
        actor_id,
        tuple(_signature.routes(function)),
        _signature.types(function, method).check_result,
        describe=failure_of,
        maps=scheduler.maps[call.key].info() if call.key else (),
        subject=subject_of(call.request) if call.key else "",
        tags=call.tags.context(),
    )
    seed = os.urandom(16).hex() if scheduler.plan is None else scheduler.plan.random_hex(call.name)
    return CheckedExecution(program, seed, VERSION, salt=seed)  # a crash test must be repeatable


def run_turn(scheduler: Scheduler, call: LocalCall) -> None:
    execution = call.execution = call.execution or _start_round(scheduler, call)
    unread_answers = any(call.answers.values()) or bool(scheduler.events)
    turn = {"number": execution.number + 1, "time": scheduler.now, "inputs": _codec.loads(json.dumps(call.inputs)), "unread_answers": unread_answers}
    turn["records_patches"] = turn["matches"] = True
    call.inputs, call.awaits, call.waits_for = [], [], []
    try:
        ending = scheduler.unlocked(call, lambda: outside_loop(lambda: execution.run(turn)))
        changes = json.loads(ending.changes)
        _check_limits(scheduler, changes)
        scheduler.stored_answers.check(call)
    except Stall as stall:
        call.stalled = f"{call.socket}: {stall}"
        outside_loop(execution.discard)
        raise Stalled(call.stalled) from None
    scheduler.change_tags(call, execution.tags.changes)
    call.items += map(_compact, changes.get("items", ()))
    for request in changes.get("requests", ()):
        _request(scheduler, call, request)
    _answers.reply(scheduler, call, changes.get("replies", ()))
    _answers.bury_discarded(scheduler, call, changes.get("discarded", ()))
    scheduler.set_timer(call, changes.get("deadline", 0))
    if ending.state != "suspended":
        _end_round(scheduler, call, ending, changes)
        return
    call.awaits, call.waits_for = changes.get("awaits", []), [call.children[number] for number in changes.get("waits", ())]
    _injection.while_suspended(scheduler, call)
    scheduler.offer(call)
    scheduler.end_deadlock(call)
    if call.inputs or changes.get("more") or 0 < call.deadline <= scheduler.now:
        scheduler.schedule(call)


def _check_limits(scheduler: Scheduler, changes: Json) -> None:
    for request in changes.get("requests", ()):
        if "shared_limit" in request and request["shared_limit"] not in scheduler.limits.declared:
            raise Stall("missing_code", f'step {request["target"]}: shared limit "{request["shared_limit"]}" is not declared')


def _request(scheduler: Scheduler, call: LocalCall, request: Json) -> None:
    if request["kind"] == "cancel":
        if request["of"] in call.children:
            scheduler.stop(call.children[request["of"]], "", False)
        return
    if "event" in request:
        _answers.send(scheduler, call, request, call.children)
        return
    if request["kind"] == "publish":
        _messages.commit(scheduler, call, request)
        return
    child = scheduler.child(call, request)
    if isinstance(child, dict):
        failure, child = child, scheduler.new_call({}, call.depth, call)
        child.number, call.children[request["number"]] = request["number"], child
        scheduler.fail(child, failure)
    else:
        child.number, call.children[request["number"]] = request["number"], child
        scheduler.send(child)


def _end_round(scheduler: Scheduler, call: LocalCall, ending: Ending, changes: Json) -> None:
    assert call.execution is not None
    call.execution.discard()
    unseen = {*changes.get("orphans", ()), *(received.get("request") for received in call.inputs)}
    for number, child in call.children.items():
        child.number = 0
        if number in unseen:
            scheduler.bury(child)
    unread = [call.received[number - 1] for number in changes.get("unread", ())] + call.inputs
    call.execution, call.children, call.inputs, call.received = None, {}, [], []
    for received in reversed(unread):
        if received["kind"] == "event":
            call.answers.setdefault(topic(received), deque()).appendleft(received)
    if ending.state == "continued":
        call.args = json.dumps(changes["continue_as_new"])
        call.execution = _start_round(scheduler, call)
        call.cancelling = False
        for received in unread:
            if received["kind"] == "cancel":
                scheduler.stop(call, received["reason"], False)
        scheduler.schedule(call)
    elif ending.error is not None:
        scheduler.fail(call, failure_of(ending.error))
    elif ending.state == "cancelled":
        scheduler.end(call, {"state": "cancelled", "error": {"type": "cancelled"}})
    elif call.key and (violation := scheduler.indexes(call.key[0]).violation(call.key[1], changes)):
        scheduler.fail(call, violation)
    else:
        if call.key:
            scheduler.commit(call, changes)
        scheduler.end(call, {"state": "finished", "result": ending.result.decode()})


@contextlib.contextmanager
def _muted() -> Iterator[None]:
    with contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
        yield
