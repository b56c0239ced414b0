"""The functions of the conformance suite. The other languages' projects have the same ones."""

import asyncio
import fcntl
import os
import time
from dataclasses import dataclass
from datetime import date
from pathlib import Path
from typing import Any

from elasticcode import (
    Event,
    Limit,
    Refused,
    RemoteError,
    Result,
    Snooze,
    Socket,
    StoredMap,
    TimeLimit,
    Topic,
    actor,
    continue_as_new,
    durable,
    event,
    patched,
    pipeline,
    readonly,
    retry_after,
    run_tags,
    sleep,
    step,
    subscribe,
    task,
    this_call,
)

RELEASE = Path(__file__).with_name("release.txt").read_text()
AMOUNT = Event("amount", int, returns=int)
SINGLE = Limit("single", concurrency=1, per_tag="tenant")
ROOMY = Limit("roomy", concurrency=10)
HOURLY = Limit("hourly", key_rate="1/h", per_tag="tenant")


class Outage(Exception):
    pass


class PaymentError(Exception):
    pass


class Declined(PaymentError):
    def __init__(self) -> None:
        super().__init__("declined")
        self.code = "no_funds"


def _write(log: str, line: str) -> None:
    with open(log, "a") as file:
        file.write(line + "\n")


async def _note(log: str, line: str) -> None:
    await step("note", lambda: _write(log, line))


def _call(function: str, *args: Any) -> Any:
    return Socket("python." + function).submit(*args)


# Values and errors


def echo(value: Any) -> Any:
    return value


@durable
async def relay(request: dict[str, Any]) -> Any:
    """Returns the outcome of another socket."""
    return await Socket(request["to"]).submit(request["value"])


@task(retries=2, retry_delay="1h", no_retry="PaymentError")
def decline(log: str) -> None:
    _write(log, "tried")
    raise Declined() from PaymentError("the bank refused")


@task(retries=2, retry_delay="1h")
def flaky(log: str) -> None:
    _write(log, f"try {this_call().retries}")
    raise Exception("busy")


@task(retries=0)
def fail(_: Any) -> None:
    raise Exception("broken")


@durable
async def inspect_error(request: dict[str, Any]) -> Any:
    try:
        await Socket(request["to"]).submit(request["value"])
    except RemoteError as error:
        return {"type": error.type.rpartition(".")[2], "code": error.code, "cause": error.cause.type.rpartition(".")[2]}


@durable
async def due_year(declared: bool) -> Any:
    """Returns the year of a step's date, or the type of the step's error."""
    try:
        return (await step("due", lambda: date(2001, 2, 3), **({"returns": date} if declared else {}))).year
    except RemoteError as error:
        return error.type


# Discovery and recovery


@durable
# A comment can separate a declaration from its function.
async def checkout(log: str) -> str:
    await _note(log, "charged")
    await event("ship")
    await _note(log, "shipped")
    return RELEASE


def _screens() -> bool:
    """Stands for three releases of the code: before a patch, with it, and after its removal."""
    return patched("fraud-check") if RELEASE == "patched" else RELEASE == "removed"


@durable
async def screen(log: str) -> Any:
    await event("paid")
    first = _screens()
    if first:
        await _note(log, "screened")
    await event("ship")
    await _note(log, "shipped")
    return [first, _screens()]


@durable
async def patch_in_step() -> Any:
    return await step("decide", lambda: patched("fraud-check"), retries=0)


def count_up(limit: int) -> Any:
    yield from range(limit)
    return limit


@durable
async def unrepeatable() -> None:
    await _call("echo", os.urandom(8).hex())
    await event("go")


@durable
async def mutate(values: list[int]) -> Any:
    """Changes the values that it receives. A replay must get the original ones."""
    values.append(2)
    values = await _call("echo", values)
    values.append(await event("go"))
    return await _call("echo", values)


# Reads


@task
async def read_counter(id: str) -> Any:
    return await Socket("python.Counter.read").aread(id)


@durable
async def read_in_step(id: str) -> Any:
    try:
        return ["not refused", Socket("python.Counter.read").read(id)]
    except Refused:
        return await step("read", lambda: Socket("python.Counter.read").read(id))


# State


@actor
class Board:
    scores: StoredMap[str, int]
    ranking: StoredMap[tuple[int, str], bool]

    @task(retries=0)
    def record(self, entry: dict[str, Any]) -> list[str]:
        player, score = entry["player"], entry["score"]
        if player in self.scores:
            del self.ranking[self.scores[player], player]
        self.scores[player], self.ranking[score, player] = score, True
        this_call().notify(player)
        if score < 0:
            raise Declined()
        return self.top()

    @readonly
    def top(self) -> list[str]:
        return [player for (_, player), _ in self.ranking.range(reverse=True, limit=2)]

    def clear(self) -> None:
        this_call().delete_state()


@actor
class Counter:
    def __init__(self) -> None:
        self.total = 0

    @task(retries=0)
    def add(self, amount: int) -> int:
        self.total += amount
        if self.total < 0:
            raise Declined()
        return self.total

    def meet(self, log: str) -> int:
        return meet(log)

    @readonly
    def read(self) -> int:
        return self.total

    @task(retries=0)
    def send(self, request: dict[str, Any]) -> None:
        Socket(request["to"]).answer("paid", request.get("value"), match=_match(request))
        if request.get("fails"):
            raise Declined()

    @readonly
    def misread(self, amount: int) -> None:
        self.total += amount
        if not amount:
            raise Declined()

    def add_and_read(self, other: str) -> Any:
        self.total += 1
        return Socket("python.Counter.read").read(other)

    def add_later(self, amount: int) -> int:
        self.total += amount
        if not this_call().snoozes:
            raise Snooze(after="1h")
        return self.total

    @task(retries=0, after_retries="stall")
    def charge(self, log: str) -> int:
        self.total += 10
        _charge(log)
        return self.total

    def read_tags(self) -> Any:
        return this_call().tags

    def add_tags_later(self, request: dict[str, Any]) -> None:
        with run_tags(request["block"]):
            this_call().remind(self.add_tags, after="1d")

    def add_tags(self) -> None:
        self.total += sum(map(int, this_call().tags.values()))

    def reset_later(self) -> None:
        this_call().remind(self.reset, after="1d")

    def reset(self) -> None:
        self.total = 0

    @durable
    async def add_approved(self, amount: int) -> int:
        self.total += amount
        await event("approved")
        return self.total


@actor(run_ahead=RELEASE == "limit with run_ahead")
class Holder:
    @task(shared_limit=SINGLE)
    def hold(self, request: dict[str, Any]) -> str:
        return _hold(request)


# Events


@durable
async def approval() -> Any:
    try:
        return await event("approved", timeout="3d")
    except RemoteError as error:
        return error.type


@durable
async def basket() -> list[Any]:
    """Collects the answers to `add`, until `close`, a cancellation or the end of a day."""
    items = []

    async def collect() -> None:
        while True:
            items.append(await event("add"))

    asyncio.ensure_future(collect())
    try:
        await event("close", timeout="1d")
    except (TimeLimit, asyncio.CancelledError):
        pass
    return items


@durable
async def fill(basket_id: str) -> None:
    """Sends answers in one turn, so that they have the same time."""
    for name, value in (("add", 1), ("add", 2), ("add", 3), ("close", None), ("add", 4)):
        Result(basket_id).answer(name, value)


@durable
async def rounds(seen: list[Any]) -> Any:
    """Takes one answer to `left` or `right` in each round, until it gets null."""
    done, _ = await asyncio.wait([asyncio.ensure_future(event(name)) for name in ("left", "right")], return_when=asyncio.FIRST_COMPLETED)
    value = done.pop().result()
    return seen if value is None else continue_as_new([*seen, value])


@durable
async def lost_race() -> Any:
    """Waits again for an event whose first wait has lost a race against a timer."""
    try:
        await asyncio.wait_for(event("go"), 3600)
    except asyncio.TimeoutError:
        return await event("go")


@durable
async def awaited_together() -> Any:
    older = asyncio.ensure_future(event("go"))
    await asyncio.wait([older], timeout=3600)
    return await asyncio.gather(older, event("go"))


@durable
async def double_amount() -> int:
    return await event(AMOUNT, timeout="1d", reply=lambda amount: 2 * amount)


# Matches


def _match(request: dict[str, Any]) -> Any:
    return request.get("number") or request.get("match")


@durable
async def collect(request: dict[str, Any]) -> Any:
    """Returns what some waits with a match receive. If it is gated, it first waits for `go`."""
    if request.get("gated"):
        await event("go")
    received = []
    for _ in range(request.get("count", 1)):
        hours, lookback = request.get("hours", 0), request.get("lookback", 0)
        try:
            received.append(await event("paid", match=_match(request), timeout=3600 * hours, lookback=3600 * lookback, question=request.get("question")))
        except TimeLimit:
            received.append("timeout")
        except RemoteError:
            received.append("declined")
        except Refused:
            return "refused"
    return received


@durable
async def paid_rounds(request: dict[str, Any]) -> Any:
    """Takes one answer in each round, until it gets null."""
    value = await event("paid", match=request["match"])
    return request["seen"] if value is None else continue_as_new({**request, "seen": [*request["seen"], value]})


@durable
async def paid_amount(match: str) -> int:
    return await event(AMOUNT, match=match, timeout="1d")


@durable
async def paid_twice(log: str) -> list[Any]:
    """Has a step between two waits, which fails until the log says that it is fixed."""

    def ship() -> None:
        if "fixed" not in Path(log).read_text():
            raise Exception("broken")

    first = await event("paid", match="twice")
    await step("ship", ship, retries=0)
    return [first, await event("paid", match="twice")]


@durable
async def paid_release() -> Any:
    value = await event("paid", match="new" if RELEASE == "rematched" else "old")
    await event("go")
    return value


@durable
async def misuse_match(how: str) -> str:
    uses = {
        "reply": lambda: event("paid", match="a", reply=str),
        "ask": lambda: Result(this_call().id).ask("paid", match="a"),
        "lookback": lambda: event("paid", lookback="1h"),
        "tags": lambda: Socket("python.collect").answer("paid", match="a", tags={}),
        "part": lambda: pipeline([event("paid", match="a")]),
    }
    try:
        uses[how]()
    except Refused:
        return "refused"
    return "accepted"


@durable
async def send_in_turn(request: dict[str, Any]) -> None:
    Socket(request["to"]).answer("paid", request.get("value"), match=_match(request))


@task(retries=0)
def send_in_task(request: dict[str, Any]) -> str:
    socket = Socket(request["to"]).options(key=request.get("key"))
    try:
        if request.get("fails"):
            socket.refuse("paid", "no", match=_match(request))
        else:
            socket.answer("paid", request.get("value"), match=_match(request))
    except Refused:
        return "refused"
    return "sent"


# Cancellation


@durable
async def reserve(request: dict[str, Any]) -> None:
    """A reservation that takes some hours, and cannot be interrupted."""

    async def work() -> None:
        await sleep(3600 * request["hours"])
        await _note(request["log"], f"reserved {request['hours']}")

    await asyncio.shield(work())


@durable
async def order(request: dict[str, Any]) -> None:
    """Awaits reservations together with a timeout, and compensates after a cancellation."""
    children = [_call("reserve", {"log": request["log"], "hours": hours}) for hours in request["hours"]]
    try:
        await asyncio.wait_for(asyncio.gather(*children), 30 * 86400)
    except asyncio.CancelledError:
        await _note(request["log"], "released")
        raise


@durable
async def remind_twice() -> Any:
    answer = asyncio.ensure_future(event("approved"))
    for _ in range(2):
        try:
            return await asyncio.wait_for(asyncio.shield(answer), 3600)
        except asyncio.TimeoutError:
            pass
    return "expired"


@durable
async def return_early(log: str) -> str:
    """Returns while shielded code waits for an event that is shielded too."""
    answer = asyncio.ensure_future(event("approved"))

    async def record() -> None:
        await _note(log, await answer)

    asyncio.shield(answer)
    asyncio.shield(record())
    return "returned"


def _lock(log: str, hold: bool) -> str:
    """Reports whether other code holds a lock. With `hold`, it takes the lock until the process exits."""
    with open(log) as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return "overlaps"
        if hold:
            _write(log, "holding")
            time.sleep(3600)
    return "alone"


@durable
async def stubborn(log: str) -> Any:
    """Runs a step that ignores its cancellation."""
    try:
        await step("hold", lambda: asyncio.to_thread(_lock, log, True))
    except asyncio.CancelledError:
        return await step("compensate", lambda: _lock(log, False))


@durable
async def overdue(log: str) -> Any:
    """Runs a step that ignores its time limit once."""
    return await step("hold", lambda: asyncio.to_thread(_lock, log, not os.path.getsize(log)), time_limit="3s", retries=10, retry_delay="1ms")


# Concurrency


def meet(log: str) -> int:
    """Waits until nine calls are running."""
    _write(log, "here")
    while (count := Path(log).read_text().count("\n")) < 9:
        time.sleep(0.01)
    return count


@durable
async def meet_in_step(log: str) -> int:
    return await step("meet", lambda: meet(log))


# Snoozes


def _nap(request: dict[str, Any]) -> int:
    call = this_call()
    _write(request["log"], f"snoozes {call.snoozes} retries {call.retries}")
    if call.snoozes < request["times"]:
        raise Snooze(after=request["ms"] / 1000, pause=request.get("pause"))
    return call.snoozes


@task(retries=0)
def nap(request: dict[str, Any]) -> int:
    return _nap(request)


@durable
async def nap_in_step(request: dict[str, Any]) -> int:
    return await step("nap", lambda: _nap(request), retries=0)


@durable
async def nap_in_turn() -> None:
    await _call("echo", 1)
    raise Snooze(after="1h")


@task(retries=0)
def own_snooze() -> None:
    class Snooze(Exception):
        pass

    raise Snooze()


# Stalls and deadlines


def _charge(log: str) -> str:
    """Fails until the log has the line "repaired", or the code is fixed."""
    _write(log, "charging")
    lines = Path(log).read_text().splitlines()
    if "declined" in lines:
        raise Declined()
    if "repaired" not in lines and RELEASE != "fixed":
        raise Outage("the bank is down")
    return "paid"


@task(retries=1, retry_delay="1ms", no_retry="PaymentError", after_retries="stall", deadline="3d")
def charge(log: str) -> str:
    return _charge(log)


@durable(after_retries="stall")
async def saga(request: dict[str, Any]) -> Any:
    log = request["log"]
    await _note(log, "reserved")
    try:
        if request["via"] == "step":
            return await step("charge", lambda: _charge(log), retries=0)
        if request["via"] == "option":
            return await fail.options(after_retries="stall").submit(None)
        return await _call("charge", log)
    except RemoteError:
        await _note(log, "released")
        return "compensated"


@durable
async def hurry(request: dict[str, Any]) -> Any:
    """Returns the types of the error and its cause, for a child or step whose deadline precedes its retry."""
    policy = {"retries": 5, "retry_delay": "1h", "deadline": request["ms"] / 1000}
    try:
        if request["via"] == "step":
            return await step("charge", lambda: _charge(request["log"]), **policy)
        return await charge.options(**policy).submit(request["log"])
    except RemoteError as error:
        return [error.type, error.cause.type.rpartition(".")[2]]
    except Refused:
        return "refused"


@durable
async def pay(request: dict[str, Any]) -> Any:
    """Returns its ID in its first and last turns. With `named`, its journal depends on that ID."""
    first = this_call().id
    await step(first if request["named"] else "register", lambda: None)
    await step("charge", lambda: _charge(request["log"]), retries=request["retries"], retry_delay="1h")
    await event("approved")
    return [first, this_call().id]


# Tags


async def read_tags() -> Any:
    return this_call().tags


@task(cache="1h")
def cached_tags(_: str) -> Any:
    return this_call().tags


def pass_tags(request: dict[str, Any]) -> Any:
    try:
        with run_tags(request["block"]):
            inside = Socket(request["to"]).run()
    except Refused:
        return "refused"
    return {"own": this_call().tags, "inside": inside, "after": Socket(request["to"]).run()}


@durable
async def pass_tags_durably(request: dict[str, Any]) -> Any:
    try:
        with run_tags(request["block"]):
            inside = await Socket(request["to"]).submit()
            of_step = await step("read", lambda: this_call().tags)
    except Refused:
        return "refused"
    return {"own": this_call().tags, "step": of_step, "inside": inside, "after": await Socket(request["to"]).submit()}


@task(retries=0)
async def set_tags(request: dict[str, Any]) -> Any:
    try:
        for changes in request["changes"]:
            this_call().set_tags(changes)
    except Refused:
        return "refused"
    if request.get("fail"):
        raise Declined()
    return this_call().tags


@durable
async def set_tags_durably(of_steps: list[Any]) -> Any:
    call = this_call()
    call.set_tags(stage="started")
    for changes in of_steps:
        await step("tag", lambda: call.set_tags(changes))  # noqa: B023 (the step completes before the loop continues)
    await event("go")
    return call.tags


# Topics


@dataclass
class News:
    n: int
    mood: str = ""


NEWS = Topic("python.news", News)
if RELEASE == "topic with the name of a queue":
    Topic("python")


def _publish(request: dict[str, Any], **changes: Any) -> None:
    topic = Topic(request.get("topic", NEWS.name), optional=request.get("optional", False))
    topic.publish({**request["news"], **changes}, routing_key=request.get("route", ""), key=request.get("key"))


@task(retries=0)
def announce(request: dict[str, Any]) -> str:
    _publish(request)
    return "published"


@task(retries=0)
async def announce_nonsense() -> str:
    try:
        await NEWS.apublish(News("one"))  # type: ignore[arg-type]
    except Refused:
        return "refused"
    return "published"


@durable
async def announce_twice(request: dict[str, Any]) -> None:
    _publish(request)
    await event("go")
    _publish(request)


@actor(retries=0)
class Herald:
    def announce(self, request: dict[str, Any]) -> None:
        for i in range(request.get("count", 1)):
            _publish(request, n=request["news"]["n"] + i)
        if request.get("fails"):
            raise Declined


@subscribe(NEWS, binding="late" if RELEASE == "other binding" else "eu.#")
def hear(news: dict[str, Any]) -> None:
    tenant = this_call().tags.get("tenant")
    _write(news["log"], f"heard {news['n']}" + (f" for {tenant}" if tenant else ""))


@subscribe(NEWS, binding="keyed")
@task(per="who", key_concurrency=1)
def hear_in_order(news: dict[str, Any]) -> None:
    _write(news["log"], f"in order {news['n']}")


@subscribe(NEWS, binding="together")
@task(batch=10, per="who", max_wait="1h")
def hear_together(group: list[dict[str, Any]]) -> None:
    _write(group[0]["log"], "together " + ",".join(str(news["n"]) for news in group))


@actor
class Reader:
    def __init__(self) -> None:
        self.numbers: list[int] = []

    @subscribe(NEWS, binding="*.placed", actor="" if RELEASE == "subscriber without actor" else "who")
    def read(self, news: News) -> None:
        self.numbers.append(news.n)


# Shared limits

if RELEASE == "conflicting limits":
    Limit("single", concurrency=2)
if RELEASE == "invalid cost rate":
    Limit("extra", cost_rate="1.5/s")
if RELEASE == "too many limits":
    for number in range(256):
        Limit(f"extra{number}")


def _hold(request: dict[str, Any]) -> str:
    """Runs until the log has the line "open"."""
    _write(request["log"], request["name"])
    while "open" not in Path(request["log"]).read_text().splitlines():
        time.sleep(0.01)
    return request["name"]


@task(shared_limit="missing" if RELEASE == "undeclared limit" else SINGLE)
def hold(request: dict[str, Any]) -> str:
    return _hold(request)


@durable
async def hold_in_step(request: dict[str, Any]) -> str:
    return await step("hold", lambda: _hold(request), shared_limit=SINGLE)


@task(retries=0, shared_limit="single")
def limited_nap(request: dict[str, Any]) -> int:
    return _nap(request)


@durable(shared_limit=HOURLY)
async def paced(log: str) -> None:
    await _note(log, "one")
    await _note(log, "two")


@task(retries=0, shared_limit=ROOMY)
def nested(depth: int) -> str:
    try:
        return Socket("python.nested").run(depth - 1) if depth else "ran"
    except RemoteError as error:
        return error.type


@durable
async def undeclared_step(log: str) -> None:
    await step("note", lambda: _write(log, "ran"), shared_limit="missing")


# Costs. A cost of 60 delays a tenant's next start for an hour.

TOKENS = Limit("tokens", cost_rate="1000000000/s", per_tag="tenant", key_cost_rate="60/h")


def _spend(request: dict[str, Any]) -> str:
    _write(request["log"], request["name"])
    if "real" in request:
        this_call().set_cost(request["real"])
    if request.get("fails"):
        raise ValueError("the provider has failed")
    return request["name"]


@task(retries=0, shared_limit=TOKENS, cost=-1 if RELEASE == "negative cost" else 60)
def spend(request: dict[str, Any]) -> str:
    return _spend(request)


@task(retries=0)
def spend_freely(request: dict[str, Any]) -> str:
    return _spend(request)


@task(retries=0, shared_limit=TOKENS)
def spend_unestimated(request: dict[str, Any]) -> str:
    return _spend(request)


@actor
class Spender:
    @task(shared_limit=TOKENS, cost=60)
    def spend(self, request: dict[str, Any]) -> str:
        return _spend(request)


@durable(shared_limit=TOKENS, cost=60)
async def spend_in_steps(log: str) -> None:
    await step("default", lambda: _write(log, "default"))
    await step("free", lambda: _write(log, "free"), shared_limit=False)
    await step("own", lambda: _write(log, "own"), cost=120)
    await step("corrected", lambda: _spend({"log": log, "name": "corrected", "real": 180}))
    await Socket("python.spend").options(cost=240).submit({"log": log, "name": "child"})
    await step("last", lambda: _write(log, "last"))


@durable
async def changed_cost(log: str) -> None:
    await step("note", lambda: _write(log, "step"), shared_limit=TOKENS, cost=1 if RELEASE == "first" else 2)
    await Socket("python.spend").options(cost=0 if RELEASE == "first" else 3, retries=0).submit({"log": log, "name": "child"})
    await event("go")


def _refusal(action: Any) -> str:
    try:
        action()
    except Refused:
        return "refused"
    return "accepted"


@task(retries=0, shared_limit=TOKENS)
def check_cost(cost: Any) -> list[str]:
    return [_refusal(lambda: Socket("python.echo").options(cost=cost).enqueue(1)), _refusal(lambda: this_call().set_cost(cost))]


@durable
async def check_step_cost(cost: Any) -> str:
    try:
        return await step("note", lambda: "accepted", cost=cost)
    except Refused:
        return "refused"


def read_retry_after(responses: list[dict[str, str]]) -> list[float]:
    delays = [retry_after(headers, "7s") for headers in responses]
    return [int(delay) if delay.is_integer() else delay for delay in delays]  # as the other languages encode them


def _tally(entries: list[dict[str, Any]]) -> list[Any]:
    if any(entry.get("does") == "raise" for entry in entries):
        raise Declined
    numbers = ",".join(str(entry["n"]) for entry in entries)
    return [Declined() if entry.get("does") == "decline" else f"{entry['n']} in {numbers}" for entry in entries if entry.get("does") != "omit"]


@task(batch=4, per="tenant", max_wait="1h", retries=0)
def tally(entries: list[dict[str, Any]]) -> list[str | Exception]:
    return _tally(entries)


@task(batch=4, per="tenant", max_wait="1h", retries=2, retry_delay="1s")
async def retried_tally(entries: list[dict[str, Any]]) -> list[str | Exception]:
    return _tally(entries)


@task(batch=3, max_wait="1h", retries=0, cache="1h" if RELEASE == "batch with cache" else None)
def count_batch(numbers: list[int]) -> list[int | Exception]:
    return [Snooze(after="1m") if n == 0 and not this_call().snoozes else 10 * n + len(numbers) for n in numbers]


@task(batch=1001 if RELEASE == "batch too large" else 2, debounce="1s" if RELEASE == "batch with debounce" else None)
def gather(logs: list[str]) -> None:
    for log in logs:
        _write(log, "collected")
