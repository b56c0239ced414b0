"""Runs the attempts of plain functions, methods and steps in testing.local. The caller holds the scheduler's lock."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import json
from collections.abc import AsyncIterator, Generator
from types import SimpleNamespace
from typing import Any, Callable, TypeVar

from .._durable import _pool_jobs, _scope
from .._durable._call_tags import CallTags, LiveRun
from .._durable._draft import Draft
from .._durable._key_conversion import keeping_entries
from .._durable._snoozes import snooze_in
from .._durable._transaction import Activation, Rejected, Transaction, check_result
from .._transport import _encoding, _uploads
from .._values import _edition
from .._values._files import step_source
from .._values._originals import read_state
from ..call import _local, _local_artifacts, _local_checkpoints
from ..errors import Refused, Retry, Snooze
from ..tree import Tree
from . import _answers, _messages, _policies, _reloads, _signature
from ._event_loop import outside_loop, shared_loop
from ._failures import Stalled, failure_of
from ._injection import Attempt, FaultyAttempt, Stopped
from ._local_calls import Scheduler
from ._payloads import Json, arguments_of, encode, store
from ._records import Document, LocalCall
from ._sockets import Saved, is_generator, is_readonly
from ._subjects import subject_of

T = TypeVar("T")

_MIN_SNOOZE = 100  # milliseconds


class _Appender:
    """Stores the items and checkpoints of an attempt. A generator's checkpoint is stored with its next item."""

    def __init__(self, call: LocalCall) -> None:
        self._call, self._checkpoint = call, call.checkpoint
        self._is_stored = True

    def checkpoint(self, value: Any) -> None:
        self._checkpoint = Draft(encode, value, "checkpoint").send(store)
        self._is_stored = False
        if not is_generator(self._call.function):
            self._store()

    def last(self) -> Any:
        return _encoding.decode(self._checkpoint.decode())

    def emit(self, value: Any) -> None:
        call = self._call
        if is_generator(call.function):
            _signature.types(call.function).check_item(value)
        (call.parent if call.step_name and call.parent else call).items.append(Draft(encode, value, "item").send(store).decode())

    def drain(self, generator: Generator[Any, Any, Any]) -> Any:
        with contextlib.closing(generator):
            while True:
                try:
                    self._add(next(generator))
                except StopIteration as stop:
                    return stop.value

    async def drain_async(self, generator: AsyncIterator[Any]) -> None:
        async for item in generator:
            self._add(item)

    def _add(self, item: Any) -> None:
        self.emit(item)
        self._store()

    def _store(self) -> None:
        if not self._is_stored:
            self._call.checkpoint, self._call.crashes, self._is_stored = self._checkpoint, 0, True
            (_local.get() or {})["crashes"] = "0"  # as this_call() would read it from a node


def run_function(scheduler: Scheduler, call: LocalCall) -> None:
    """Runs an attempt of a plain function. If it returns a workflow, that is stored in call.document."""
    function, appender = call.function, _Appender(call)

    def start(attempt: Attempt) -> Any:
        positional, named = arguments_of(call.request)
        with attempt.watching(function):
            value = _signature.call(function, positional, named)
            if inspect.isgenerator(value) and is_generator(function):
                value = appender.drain(value)
            elif inspect.isasyncgen(value) and is_generator(function):
                value = appender.drain_async(value)
        return value

    def run(attempt: Attempt) -> bytes | Document:
        _local_checkpoints.set(appender)
        value = start(attempt) if isinstance(function, Saved) else awaited(scheduler.hooks.around(function, lambda: start(attempt)), attempt, function)
        if isinstance(value, Tree):
            return _document(value, call)
        _signature.types(function).check_result(value)
        return encode(value, "result", function)

    returned = run_attempt(scheduler, call, run)
    if isinstance(returned, bytes):
        scheduler.end(call, {"state": "finished", "result": returned.decode()})
    elif returned is not None:
        call.document = returned
        if call.path is not None:  # the step's workflow runs the returned one
            scheduler.end(call, {"state": "finished", "result": "null"})


def run_step(scheduler: Scheduler, call: LocalCall) -> None:
    """Runs an attempt of a durable function's step. A later attempt gets its closure from a replay, as on another worker."""
    parent, appender = call.parent, _Appender(call)
    assert parent is not None and parent.execution is not None
    closure = (parent.execution.rebuilt_closure if call.attempts else parent.execution.closure)(call.number)
    assert closure is not None

    async def settled(value: Any) -> Any:
        return await value

    def run(attempt: Attempt) -> bytes:
        closure.restore()
        _local_checkpoints.set(appender)
        step_source.set(_uploads.LocalStore())
        value = awaited(outside_loop(lambda: scheduler.hooks.around(closure.function, lambda: start(attempt))), attempt, closure.function)
        if isinstance(value, Tree):
            raise Rejected("a step cannot return a workflow, sleep() or event(); await it in the durable function instead")
        try:
            value = closure.result(value)
        except Rejected as error:
            raise Rejected(f"step {call.step_name}: {error}") from None
        return encode(value, "result", SimpleNamespace(__binary__=True) if hasattr(getattr(parent.function, "function", parent.function), "__binary__") else None)

    def start(attempt: Attempt) -> Any:
        with attempt.watching(closure.function):
            value = closure.function()
        return settled(value) if inspect.isawaitable(value) and not isinstance(value, Tree) else value

    if (result := run_attempt(scheduler, call, run)) is not None:
        scheduler.end(call, {"state": "finished", "result": result.decode()})


def _document(tree: Tree[Any], call: LocalCall) -> Document:
    try:
        text = _signature.stored(tree.__workflow__(), "the result", call.function)
    except Refused as refusal:
        raise Rejected(str(refusal)) from None
    positional, named = arguments_of(call.request, json.loads) if isinstance(call.function, Saved) else ([], {})
    return Document(text, next(map(json.dumps, [*positional, *named.values()]), None))


def run_method(scheduler: Scheduler, call: LocalCall) -> None:
    key, method = call.key, call.function
    assert key is not None
    transaction, state, cached = Transaction(method.cls, key[1], subject_of(call.request)), scheduler.states.get(key), scheduler.activations.pop(key, None)
    transaction.commits_answers, transaction.visits = not is_readonly(method), scheduler.visits.get(key, ())
    if call.request.get("live"):
        transaction.begin_live(LiveRun())
    if not is_readonly(method):
        _pool_jobs.follow(transaction)
    maps = scheduler.maps[key]

    def start(attempt: Attempt, transaction: Transaction, cached: Activation | None = None) -> Any:
        stored = json.loads(state) if state else None
        originals = None if stored is None else read_state(method.cls, stored, _uploads.LocalStore(), _edition.own())
        reloads = scheduler.plan is not None and scheduler.plan.reloads
        activation = cached if cached and cached.can_load(stored) and not reloads else Activation(transaction, encode, store)
        activation.begin(transaction, stored, maps.info(), maps.read)
        activation.load(stored, originals=originals, method=call.socket)
        if cached and scheduler.plan is not None:
            scheduler.plan.reuses_instances = True
            if reloads:
                scheduler.plan.unstored.update(_reloads.differences(cached.instance, activation.instance))
        *positional, named = _encoding.decode(call.args)
        with attempt.watching(method.function):
            value = scheduler.hooks.around(method.function, lambda: _signature.call(method.function, [activation.instance, *positional], named, method=True))
        return awaited(_checking_tasks(value, activation) if inspect.iscoroutine(value) else value, attempt, method.function)

    def run(attempt: Attempt) -> tuple[Activation, bytes, str]:
        _scope.current.set(transaction)
        value = keeping_entries(transaction, lambda: start(attempt, transaction, cached), lambda second: start(attempt, second))
        activation = transaction.activation
        assert activation is not None
        check_result(value)
        _signature.types(method.function, method=True).check_result(value)
        result = encode(value, "result", method.function)
        readonly = is_readonly(method)
        return activation, result, transaction.commit(None if transaction.deleted else activation.changed(initial=not readonly), readonly)

    try:
        returned = run_attempt(scheduler, call, run)
    finally:
        transaction.ended = True
    if returned is None:
        return
    activation, result, text = returned
    changes = json.loads(text or "{}")
    if violation := scheduler.indexes(key[0]).violation(key[1], changes):
        scheduler.fail(call, violation)
        return
    requests = changes.get("requests", ())
    children = {request["number"]: scheduler.child(call, request) for request in requests if "event" not in request and request["kind"] != "publish"}
    if rejected := next((child for child in children.values() if isinstance(child, dict)), None):
        scheduler.fail(call, rejected)
        return
    scheduler.activations[key] = activation
    scheduler.commit(call, changes)
    sent = {number: child for number, child in children.items() if isinstance(child, LocalCall)}
    for request in requests:
        if "event" in request:
            _answers.send(scheduler, call, request, sent)
        elif request["kind"] == "publish":
            _messages.commit(scheduler, call, request)
        else:
            scheduler.send(sent[request["number"]])
    scheduler.end(call, {"state": "finished", "result": result.decode()})


async def _checking_tasks(method: Any, activation: Activation) -> Any:
    value = await method
    activation.check_tasks(asyncio.all_tasks)
    return value


def awaited(value: Any, attempt: Attempt, function: Any) -> Any:
    def run() -> Any:
        with attempt.watching(function):
            return shared_loop().run(value, may_change_thread=not isinstance(attempt, FaultyAttempt))  # faults reach only this thread

    return outside_loop(run) if inspect.iscoroutine(value) else value


def run_attempt(scheduler: Scheduler, call: LocalCall, body: Callable[[Attempt], T]) -> T | None:
    """Runs an attempt, and returns its value. Without a value, it ends the call or arranges another attempt."""
    plan = scheduler.plan
    attempt = Attempt() if plan is None or isinstance(call.function, Saved) else FaultyAttempt(scheduler, plan, call)
    number = call.attempts = call.attempts + 1
    call.artifacts, call.snoozing = {}, False
    cost: int | None = None
    has_succeeded = False

    def is_running(_: object) -> bool:
        return call.thread != 0 and call.attempts == number

    def store_cost(real: int) -> bool:
        nonlocal cost
        cost = real
        return is_running(real)

    tags = CallTags(call.tags.context(), is_running, store_cost)

    def run() -> T:
        _local_artifacts.set(call.artifacts)
        try:
            return attempt.run(lambda: body(attempt))
        finally:
            if call.overdue:  # time has passed while the function waited for another call
                raise Stopped("cancel")

    try:
        value = scheduler.unlocked(call, run, tags)
        has_succeeded = True
        return value
    except Stalled:
        raise
    except Stopped as stopped:
        if stopped.kind == "crash":
            call.crashes, cost = call.crashes + 1, None
            tags.changes.clear()
            scheduler.schedule(call)
        elif stopped.kind == "timeout":
            retry_or_fail(scheduler, call, {"type": "timeout", "message": "the call exceeded its time limit"})
        else:
            scheduler.stop(call, call.aborted or "", False)
    except Rejected as error:
        scheduler.fail(call, failure_of(error))
    except Exception as error:
        if (snooze := snooze_in(error)) is not None:
            snooze_call(scheduler, call, snooze)
        else:
            retry_or_fail(scheduler, call, failure_of(error), error.milliseconds if isinstance(error, Retry) else vars(error).get("_flow_retry_after", 0))
    finally:
        scheduler.change_tags(call.parent if call.step_name and call.parent else call, tags.changes)
        scheduler.correct_cost(call, cost, has_succeeded)
        scheduler.leave_limit(call)
    return None


def snooze_call(scheduler: Scheduler, call: LocalCall, snooze: Snooze) -> None:
    duration = 1000 * max(snooze.milliseconds, _MIN_SNOOZE)
    if snooze.pause and call.limit:
        scheduler.limits[call.limit].pause(call.limit_key if snooze.pause == "key" else None, scheduler.now, duration)
    elif snooze.pause:
        scheduler.differences.note_ignored_pause(call)
    call.snoozes, call.snoozing = call.snoozes + 1, True
    scheduler.set_timer(call, scheduler.now + duration)


def _stall(scheduler: Scheduler, call: LocalCall, failure: Json) -> None:
    if call.had_fault:  # an operator would retry it after the outage
        call.tries, call.crashes, call.had_fault = 0, 0, False
        scheduler.schedule(call)
    else:
        call.stalled = f"{failure['type']}: {failure['message']}"
        scheduler.differences.note_stall(call)


def retry_or_fail(scheduler: Scheduler, call: LocalCall, failure: Json, requested_delay: int = 0) -> None:
    call.tries, call.last_error = call.tries + 1, failure
    if not _policies.is_never_retried(call.policy, failure):
        scheduler.differences.note_failure(call)
    delay = _policies.retry_delay(call.policy, call.tries, failure) if call.policy else None
    if delay is None and _policies.stalls(call.policy, failure):
        _stall(scheduler, call, failure)
    elif delay is None:
        scheduler.fail(call, failure)
    elif delay := requested_delay or delay:
        scheduler.set_timer(call, scheduler.now + 1000 * delay)
    else:
        scheduler.schedule(call)
