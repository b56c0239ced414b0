"""One check for each guarantee.

A check runs once for each cell. If it needs a change that affects all cells, such as a deployment, it yields. Its
function in STAGES then makes that change, and yields in turn to let all cells continue.
"""

from __future__ import annotations

import asyncio
import itertools
import re
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import functions
import sharded
from adapters import Adapter, Celery, DurableChild, Rejected
from network import TIMEOUT, Network, ask, list_calls, until, update
from sending import Call
from table import TARGETS, UNIQUE, Spelling

from elasticcode import Actor, FlowError, Result, Socket, run_tags

_BUFFERED = 1000
_MAX_ENTRIES = 400 if sharded.APPLIES else 200  # two shards then get calls, and each has its own log


class Case:
    """One run of a cell. It has its own actor and mailbox key."""

    def __init__(self, network: Network, spelling: Spelling, adapter: Adapter, target: str, processor: str) -> None:
        self.network, self.spelling, self.adapter, self.target, self.processor = network, spelling, adapter, target, processor
        self.key, self.started = uuid.uuid4().hex, []  # the calls in `started` are cancelled afterwards
        self._numbers = itertools.count()

    def socket(self, function: str) -> str:
        return f"{self.processor}.functions.{function}"

    def call(self, *, spelled: bool = True, options: dict[str, Any] | None = None, **job: Any) -> Call:
        """Describes a call to the target. Unless it is `spelled`, it lacks the spelling's options and keywords."""
        n = next(self._numbers)
        unique = {"key": f"{self.key}-{n}", "tags": {"call": f"{self.key}-{n}"}}
        own = {name: unique[name] if value is UNIQUE else value for name, value in self.spelling.options.items()} if spelled else {}
        named = {"note": 0} if spelled and self.spelling.keywords else {}
        call = {"socket": self.socket(TARGETS[self.target]), "args": [{"key": self.key, "n": n, **job}], "named": named, "options": {**own, **(options or {})}}
        if self.target == "actor":
            call["actor"] = self.key
        if self.target == "gated" and not named:
            call["args"].append(0)
        if isinstance(self.adapter, Celery):
            call["socket"] = "celery.tasks.plain"
        return call

    def send(self, call: Call) -> Result[Any]:
        return self.track(Result(self.adapter.send([call])[0]))

    def track(self, result: Result[Any]) -> Result[Any]:
        self.started.append(result)
        return result


def equal(what: str, got: object, wanted: object) -> None:
    assert got == wanted, f"{what}: got {got!r}, expected {wanted!r}"


def error_name(error: Exception) -> str:
    return getattr(error, "type", type(error).__name__).rpartition(".")[2]


def _info(result: Result[Any]) -> dict[str, Any]:
    return ask("Tasks/GetCall", id=result.id)


def once(case: Case) -> None:
    for first_spelled in (True, False):
        key = {"key": f"{case.key}-{first_spelled}"}
        first = case.call(spelled=first_spelled, options=key)
        again = case.call(spelled=not first_spelled, options={**key, "priority": 2})
        again.update(args=first["args"], named=first["named"])
        equal("the ID of a resent call", case.send(first).id, case.send(again).id)
        elsewhere = {**first, "socket": case.socket("Account.other" if case.target == "actor" else "spare")}
        assert case.send(elsewhere).id != case.started[-2].id, "two sockets share a key"


def order(case: Case) -> None:
    """Every second call has the spelling's options. An actor's calls also alternate between two methods."""
    calls = [case.call(spelled=n % 2 == 0) for n in range(8)]
    if case.target == "actor" and case.adapter.how != "elements":
        for call in calls[2:4] + calls[6:]:
            call["socket"] = case.socket("Account.other")
    ids = case.adapter.send(calls)
    if case.target == "actor":
        for id in ids:
            case.adapter.value(id)
        stored = Actor(case.socket("Account"), case.key).history.submit().get(TIMEOUT)
    else:
        since = min(int(_info(Result(id))["received"]) for id in (ids if sharded.APPLIES else ids[:1]))
        stored = [ids.index(call["id"]) for call in list_calls(socket=calls[0]["socket"], since=since) if call["id"] in ids]
    wanted = list(range(len(calls)))
    if sharded.APPLIES and case.target != "actor":  # only the calls of one shard have an order
        stored, wanted = (sorted(numbers, key=lambda n: sharded.partition_of(ids[n])) for numbers in (stored, wanted))
    equal("the order of the calls", stored, wanted)


def limits(case: Case) -> Iterator[None]:
    if case.target == "keyed":
        _retries_count_toward_the_rate(case)
    yield
    if case.target == "keyed":
        case.track(Socket(case.socket("keyed")).submit(*case.call()["args"])).id  # noqa: B018 (it waits until the call is stored)
    if not case.adapter.is_client:
        accepted = case.send(case.call())
        yield
        case.adapter.value(accepted.id)
        return
    # A client retries until its timeout. If that is too short for even one request, the error is not Full.
    for seconds in (0.05, 0.5, 5, TIMEOUT):
        try:
            case.send(case.call(options={"enqueue_timeout": seconds}))
        except (FlowError, Rejected) as error:
            if error_name(error) not in ("Unreachable", "Timeout"):
                return equal("the error of a call to a full mailbox", error_name(error), "Full")
        else:
            break
    raise AssertionError("a full mailbox did not reject the call")


def _retries_count_toward_the_rate(case: Case) -> None:
    key = case.key + "-paced"
    ask("Mailboxes/Update", socket=case.socket("keyed"), key=key, rate="1/h")
    result = case.send(case.call(do="fail", key=key))
    tracking = _info(result)["tracking"]
    if "no_retry" not in case.spelling.options:  # The retry delay is far below a minute.
        until("a retry", lambda: result.done() or any(re.match(r"retry in \d+m\d", call.get("waiting", "")) for call in list_calls(tracking=tracking)))
        assert not result.done(), "a retry ignored the key's rate limit"
    result.cancel()


def _accepts_bound(queue: str) -> bool:
    try:
        update("queue", queue, max_length=_BUFFERED)
    except FlowError as error:
        if error._kind != "CONFLICT":
            raise
        return False
    return True


def _limits_stages(network: Network) -> Iterator[None]:
    yield
    queues = [network.processors[name] for name in ("near", "far", "celery") if name in network.processors]
    classes = [f"{name}.functions.Account.method" for name in ("near", "far") if sharded.APPLIES]
    for method in classes:  # A class with actors refuses a bound until they are at home.
        update("socket", method, home=True)
    for queue in queues if sharded.APPLIES else ():  # A bound sends sockets home, but not the calls that they have.
        until("the actors to be at home", lambda queue=queue: _accepts_bound(queue))
    with network.paused("near", "far", "celery"):
        # Each mailbox is full after one call. The keyed function has max_waiting instead of max_length.
        for name in ("near", "far"):
            update("socket", f"{name}.functions.keyed", queue=network.processors["senders"], max_waiting=1)
            for target in TARGETS.keys() - {"keyed"}:
                Socket(f"{name}.functions.{TARGETS[target]}").submit(*["filler"] * (target == "actor"), {"n": 0}, 0).id  # noqa: B018
        if "celery" in network.processors:
            network.adapters["celery"].store([{"args": [{"n": 0}], "options": {}}])
        for queue in queues:
            update("queue", queue, max_length=1)
        yield
        for queue in queues:
            update("queue", queue, max_length=0)
        for name in ("near", "far"):
            update("socket", f"{name}.functions.keyed", max_waiting=0)
    yield
    for method in classes:
        update("socket", method, home=False)


def access(case: Case) -> None:
    result = case.send(case.call(do="report"))
    if case.target == "durable":
        until("the event", lambda: result.awaits == ["question"])
        result.answer("question", 42)
        equal("the answer", result.get(TIMEOUT), 42)
        stalled = case.send(case.call(do="stall"))
        until("a reason for the stall", lambda: stalled.stalled)
    else:
        case.adapter.value(result.id)
        if case.target == "steps":  # its item is the ID of its step, which has the rest
            result = Result(next(result.items()))
        equal("the progress", result.progress.message, "halfway")
        equal("the artifacts", list(result.artifacts), ["note.txt"])
    if case.target == "generator":
        equal("the items", list(result.items()), ["a", "b"])
    until("the log", lambda: "printed" in result.logs())


def code(case: Case) -> Iterator[None]:
    """A pinned call's origin starts before a deployment. Any other call waits in its mailbox during it."""
    old, call = case.network.version, case.call()
    if case.adapter.pins:
        origin = case.track(case.adapter.hold(call))
        origin.wait_for("go", TIMEOUT)
    yield
    if not case.adapter.pins:
        id = case.send(call).id
    yield
    if case.adapter.pins:
        origin.answer("go")
        (id,) = case.adapter.find(origin, [call])
    is_pinned = case.adapter.pins and not (case.target == "actor" and isinstance(case.adapter, DurableChild))
    equal("the version that ran", case.adapter.value(id)["version"], old if is_pinned else case.network.version)


def _code_stages(network: Network) -> Iterator[None]:
    yield
    with network.paused("far", "celery"):
        yield
        network.deploy("far", "celery")
        network.await_deployments()
    yield


def cancellation(case: Case) -> None:
    def is_running(lock: Path) -> bool:
        return asyncio.run(functions.is_locked(str(lock)))

    if isinstance(case.adapter, DurableChild):
        lock = case.network.directory / f"{case.key}-child"
        parent = case.track(Socket("senders.functions.compensating").submit(case.adapter.how, case.call(do="hold", lock=str(lock), linger=True)))
        until("the child to start", lambda: lock.exists() and lock.read_text() or parent.done() and parent.get())
        parent.cancel()
        assert parent.get(TIMEOUT) is False, "the parent continued while its child was still running"
    lock = case.network.directory / case.key
    result = case.send(case.call(do="hold", lock=str(lock)))
    until("the call to start", lambda: lock.exists() and lock.read_text())
    Result(_info(result)["flowparent"] if case.adapter.is_step else result.id).cancel(force=True)
    result.exception(TIMEOUT)
    equal("the call's state", result.state, "cancelled")
    until("the attempt to stop", lambda: not is_running(lock))


def deadlock(case: Case) -> None:
    """A call holds a key, and waits for a call that needs the same key."""
    how = case.adapter.how
    if case.target == "keyed":
        holder = Socket(case.socket("keyed")).submit({"key": case.key, "do": "wait", "how": how, "call": case.call()})
        return equal("the outcome of the wait", case.track(holder).get(TIMEOUT), "deadlock")
    first, second = (Actor(case.socket("Account"), key) for key in (case.key, case.key + "-second"))
    for turn in ("same", "later") if isinstance(case.adapter, DurableChild) else ("same",):
        equal(f"the outcome of a wait in the {turn} turn", case.track(first.wait.submit(how, case.call(), turn)).get(TIMEOUT), "deadlock")
    if how == "children":
        waits = [case.track(one.wait.submit(how, {**case.call(), "actor": other._id}, "after an event")) for one, other in ((first, second), (second, first))]
        for wait in waits:
            wait.wait_for("go", TIMEOUT)
        for wait in waits:
            wait.answer("go")
        equal("the deadlocks of two actors that wait for each other", [wait.get(TIMEOUT) for wait in waits].count("deadlock"), 1)


def failure(case: Case) -> None:
    call = case.call(do="fail")
    options, failed = call["options"], case.send(call)
    tries = 1 if "no_retry" in options or isinstance(case.adapter, Celery) else 1 + options.get("retries", 1)
    if case.target in ("durable", "steps"):
        tries = 0  # its exception is its outcome, and not a failed attempt
    tags = [f"{name}={value}" for name, value in options.get("tags", {}).items()]

    def check(what: str, result: Result[Any]) -> dict[str, Any]:
        equal(f"the error of {what}", error_name(result.exception(TIMEOUT)), "ValueError")
        info = _info(result)
        equal(f"the attempts of {what}", info.get("tries", 0), tries)
        equal(f"the tags of {what}", [tag for tag in info.get("tags", ()) if tag.startswith("call=")], tags)
        return info

    before = check("the call", failed)
    if case.adapter.is_step:
        (origin := Result(before["tracking"])).exception(TIMEOUT)
        (rerun := origin.rerun()).exception(TIMEOUT)
        (again,) = (Result(step["id"]) for step in list_calls(socket=call["socket"], tracking=_info(rerun)["tracking"]) if step["id"] != failed.id)
    else:
        # A child becomes a dead letter only after its parent's partition has seen that nothing awaits it.
        again = Result(until("a dead letter", lambda: ask("Tasks/RedriveDead", ids=[failed.id])["redriven"][0].get("call")))
    equal("the policy of the redriven call", check("the redriven call", again).get("policy"), before.get("policy"))


def tags(case: Case) -> None:
    """Senders in this process get the run tag from a block. The others read it from the call's description."""
    call = {**case.call(do="tags"), "run_tags": {"tenant": case.key}}
    with run_tags(**call["run_tags"]):
        id = Socket("senders.functions.waiting").submit("closure", call).id if case.adapter.how == "closure" else case.send(call).id
    seen = case.adapter.value(id)["tags"]
    wanted = {**call["run_tags"], **call["options"].get("tags", {})}
    equal("the tags that the function sees", {key: seen.get(key) for key in wanted}, wanted)
    if case.spelling.adapter != "local":
        assert id in [found["id"] for found in list_calls(tags=[f"tenant={case.key}"])], "a list does not find the call by its run tag"


def batching(case: Case) -> None:
    calls, before = [case.call() for _ in range(_BUFFERED)], case.network.entries()
    case.adapter.store(calls)
    entries = case.network.entries() - before
    assert 0 < entries <= _MAX_ENTRIES, f"{_BUFFERED} calls took {entries} log entries (limit {_MAX_ENTRIES})"


def _batching_stages(network: Network) -> Iterator[None]:
    network.control("pause", "celery")  # permanently, because running its calls would only take time
    yield


STAGES = {"limits": _limits_stages, "code": _code_stages, "batching": _batching_stages}
