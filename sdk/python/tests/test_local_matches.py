"""Events with a match in testing.local, and the rules for their replays. sdk/conformance tests them on a node."""

from __future__ import annotations

import asyncio
import contextlib
import enum
import itertools
import json
import sys
import unittest
from functools import partial
from pathlib import Path
from typing import Any
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode import Actor, Event, Refused, RemoteError, Result, Socket, TimeLimit, actor, continue_as_new, durable, event, pipeline, task, testing, this_call  # noqa: E402
from elasticcode._durable._replay import VERSION, Execution, Program  # noqa: E402
from elasticcode._durable._turn_loop import Stall  # noqa: E402
from elasticcode._testing import _faults, _matches, _search  # noqa: E402

MODULE = sys.modules[__name__]
PAID = Event("paid", int)
COUNTER = itertools.count()


@task
def start_payment(order: str) -> str:
    return f"pay_{order}"


@durable
async def fulfil(order: str) -> int:
    payment = await start_payment.submit(order)
    return await event(PAID, match=payment, timeout="3d")


async def wait_for(match: Any, count: int = 1, **options: Any) -> list[Any]:
    received = []
    for _ in range(count):
        try:
            received.append(await event("paid", match=match, **options))
        except TimeLimit:
            received.append("timeout")
        except RemoteError as error:
            received.append(error.type)
    return received


@durable
async def collect(match: Any, count: int = 1, **options: Any) -> list[Any]:
    return await wait_for(match, count, **options)


@durable
async def after_go(match: str, **options: Any) -> list[Any]:
    await event("go")
    return await wait_for(match, **options)


@durable
async def rounds(seen: list[int]) -> Any:
    value = await event("paid", match="a")
    return seen if value is None else continue_as_new([*seen, value])


@durable
async def several() -> list[Any]:
    return list(await asyncio.gather(event("paid"), event("paid", match="a"), event("paid", match="b"), event("paid", match="a")))


@durable
async def widening() -> list[Any]:
    return [*await wait_for("a", timeout=0), *await wait_for("a", timeout=0, lookback="1h")]


@durable
async def unrepeatable() -> None:
    await event("paid", match=next(COUNTER))


@durable
async def many(count: int) -> None:
    for n in range(count):
        await event("paid", match=n)


@durable
async def send(match: str, key: str | None = None) -> None:
    collect.options(key=key).answer("paid", 1, match=match)
    collect.refuse("paid", "declined", match=match + "!")


@durable
async def answer_child() -> list[Any]:
    child = collect.submit("a")
    child.answer("paid", 1, match="a")
    return await child


@durable
async def misuse(how: str) -> None:
    uses = {
        "reply": lambda: event("paid", match="a", reply=str),
        "lookback": lambda: event("paid", lookback="1h"),
        "negative": lambda: event("paid", match="a", lookback=-1),
        "pipeline": lambda: pipeline([event("paid", match="a")]),
        "submit": lambda: event("paid", match="a").options(name="wait").submit(),
        "map": lambda: event("paid", match="a").map([1]),
    }
    uses[how]()


@task(retries=1)
def notify(key: str | None) -> None:
    collect.options(key=key).answer("paid", 1, match="a")


@actor
class Payment:
    """Both sides meet here, as in programs that are older than matches."""

    def __init__(self) -> None:
        self.call = self.status = None

    def meet(self, call: Any = None, status: Any = None) -> None:
        if self.call and self.status:
            return
        self.call, self.status = self.call or call, self.status or status
        if self.call and self.status:
            Result(self.call).answer("paid", self.status)

    def settle(self, fails: bool) -> None:
        collect.answer("paid", fails, match="a")
        if fails:
            raise ValueError("rolled back")


@durable
async def checkout(payment: str) -> Any:
    await Actor(Payment, payment).meet.submit(call=this_call().id)
    return await event("paid", timeout="1d")


class Local(unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.local = stack.enter_context(testing.local(MODULE))

    def test_every_matching_call_receives_each_answer_in_order(self):
        first, second, other = collect.submit("a", 2), collect.submit("a", 2), collect.submit("b", timeout="1h")
        for value in (1, 2, 3):
            collect.answer("paid", value, match="a")
        self.assertEqual([first.get(), second.get(), other.get()], [[1, 2], [1, 2], ["timeout"]])

    def test_an_answer_counts_from_the_calls_acceptance(self):
        after_go.answer("paid", "before the call", match="a")
        call = after_go.submit("a", count=2, timeout=0)
        after_go.answer("paid", "before the wait", match="a")
        call.answer("go")
        self.assertEqual(call.get(), ["before the wait", "timeout"])

    def test_lookback_moves_the_start_of_the_first_wait(self):
        for value in ("old", "recent"):
            collect.answer("paid", value, match="a")
            widening.answer("paid", value, match="a")
            self.local.advance("40m")
        self.assertEqual(Socket(collect).run("a", 2, timeout=0, lookback="1h"), ["recent", "timeout"])
        self.assertEqual(Socket(widening).run(), ["timeout", "timeout"])

    def test_waits_are_paired_by_event_and_match(self):
        call = several.submit()
        for value, match in enumerate("baa"):
            several.answer("paid", value, match=match)
        self.assertFalse(call.done())
        call.answer("paid", "plain")
        self.assertEqual(call.get(), ["plain", 1, 0, 2])

    def test_continue_as_new_keeps_the_position(self):
        call = rounds.submit([])
        for value in (1, 2, None):
            rounds.answer("paid", value, match="a")
        self.assertEqual(call.get(), [1, 2])

    def test_an_answer_by_id_reaches_only_that_wait(self):
        chosen, other = collect.submit(7, timeout="1h", question="ok?"), collect.submit(7, timeout="1h")
        self.assertEqual(chosen.question("paid", match=7), "ok?")
        chosen.answer("paid", "no match")
        chosen.answer("paid", "yes", match="7")
        self.assertEqual([chosen.get(), other.get(), Socket(answer_child).run()], [["yes"], ["timeout"], [1]])

    def test_a_key_belongs_to_its_event_and_match(self):
        call, keyed = collect.submit("a", 2, timeout="1h"), collect.options(key="k")
        keyed.answer("paid", 1, match="a")
        keyed.answer("paid", 1, match="a")
        keyed.answer("paid", 2, match="b")
        keyed.answer("other", 2, match="a")
        self.assertRaisesRegex(Refused, "another answer", keyed.answer, "paid", 2, match="a")
        self.assertEqual(call.get(), [1, "timeout"])

    def test_a_declared_event_skips_what_does_not_fit(self):
        call = fulfil.submit("7")
        self.assertRaises(Refused, fulfil.answer, PAID, "many", match="pay_7")
        with self.assertLogs("elasticcode"):
            fulfil.answer("paid", "many", match="pay_7")
        fulfil.answer(PAID, 5, match="pay_7")
        self.assertEqual(call.get(), 5)
        self.assertEqual(["discarded an answer to paid" in str(letter) for letter in self.local.dead_letters], [True])

    def test_transactions_send_when_they_commit(self):
        answered, refused = collect.submit("a", 3, timeout="1h"), collect.submit("a!")
        self.assertRaisesRegex(Exception, "rolled back", Actor(Payment, "p").settle.run, True)
        Actor(Payment, "p").settle.run(False)
        Socket(send).run("a")
        self.assertEqual(answered.get(), [False, 1, "timeout"])
        self.assertEqual(refused.get(), ["refused"])
        self.assertRaisesRegex(Exception, "exactly once", Socket(send).run, "a", "key")

    def test_a_client_refuses(self):
        calls = collect.submit("a"), collect.submit("b")
        collect.refuse(PAID, "declined", match="a")
        calls[1].refuse(PAID, "declined", match="b")
        self.assertEqual([call.get() for call in calls], [["refused"], ["refused"]])

    def test_an_enum_matches_by_its_value(self):
        call = collect.submit("7", 2)
        for base, value in ((str, "7"), (int, 7)):
            collect.answer("paid", value, match=enum.Enum("Kind", {"SEVEN": value}, type=base).SEVEN)
        self.assertEqual(call.get(), ["7", 7])

    def test_a_bad_match_is_refused_everywhere(self):
        call = collect.submit("é" * 128)
        for match in (None, "", "é" * 128 + "x", 1.5, True, ["a"], 10**256):
            with self.subTest(match):
                for use in (collect.answer, collect.refuse, call.answer, call.refuse, call.question):
                    self.assertRaisesRegex(Refused, "match=", use, "paid", match=match)
                self.assertRaisesRegex((Refused, RemoteError), "match= must", Socket(collect).run, match)
        self.assertRaises(Refused, collect.answer, "paid", match="\ud800")
        collect.answer("paid", 1, match="é" * 128)
        self.assertEqual(call.get(), [1])

    def test_bad_combinations_are_refused(self):
        call = collect.submit("a", timeout="1h")
        for text, use in (
            ("tags=", partial(collect.answer, "paid", match="a", tags={})),
            ("an ask", partial(call.ask, "paid", match="a")),
            ("path=", partial(call.answer, "paid", match="a", path="0")),
            ("workflow's part", partial(event, "paid", match="a")),
            ("not durable", partial(start_payment.answer, "paid", match="a")),
            ("only the options", partial(collect.options(delay="1h").answer, "paid", match="a")),
            ("only the options", partial(collect.options(transaction=object()).answer, "paid", match="a")),
            ("empty", partial(collect.options(key="").answer, "paid", match="a")),
            ("every actor", partial(Actor(Payment, "p").settle.answer, "paid", match="a")),
        ):
            with self.subTest(text):
                self.assertRaisesRegex(Refused, text, use)
        for how, text in (("reply", "reply="), ("lookback", "only with match="), ("negative", "between 0"), ("pipeline", "part"), ("submit", "part"), ("map", "part")):
            with self.subTest(how):
                self.assertRaisesRegex((Refused, RemoteError), text, Socket(misuse).run, how)
        self.assertRaisesRegex(TypeError, "match= or tags=", collect.answer, "paid")
        self.assertEqual(call.get(), ["timeout"])

    def test_a_match_must_be_deterministic(self):
        self.assertRaisesRegex(testing.Stalled, "changed match", Socket(unrepeatable).run)

    def test_too_many_positions_stall(self):
        with mock.patch.object(_matches, "MAX_POSITIONS", 2):
            within, beyond = many.submit(2), many.submit(3)
            with self.assertRaisesRegex(testing.Stalled, "too many matches"):
                for n in range(3):
                    many.answer("paid", match=n)
            self.assertEqual((within.done(), beyond.done()), (True, False))

    def test_a_stuck_call_names_its_match(self):
        self.assertRaisesRegex(Refused, 'paid with the match "a"', Socket(collect).run, "a")

    def test_the_argument_events_answers_any_match(self):
        with testing.local(MODULE, events={PAID: 5}):
            self.assertEqual(Socket(fulfil).run("7"), 5)

    def test_both_sides_can_still_meet_in_an_actor(self):
        Actor(Payment, "early").meet.run(status="settled")
        calls = checkout.submit("early"), checkout.submit("late")
        Actor(Payment, "late").meet.run(status="settled")
        self.assertEqual([call.get() for call in calls], ["settled", "settled"])


def search(test):
    def run(plan):
        try:
            with _faults.following(plan), testing.local(MODULE):
                test()
        except AssertionError as error:
            return repr(error)
        return ""

    return _search.search(run, _faults.ALWAYS, range(1, 41))


class Crashes(unittest.TestCase):
    def test_answers_arrive_before_and_after_the_wait(self):
        was_waiting = set()
        store = _matches.StoredAnswers.add

        def test():
            call = fulfil.submit("7")
            record = call._group.network._scheduler.calls[call.id]

            def add(*arguments):
                was_waiting.add(bool(record.awaits))
                store(*arguments)

            with mock.patch.object(_matches.StoredAnswers, "add", add):
                fulfil.answer(PAID, 5, match="pay_7")
            self.assertEqual(call.get(), 5)

        self.assertEqual((search(test), was_waiting), (_search.Verdict(), {False, True}))

    def test_a_task_needs_a_key(self):
        def test(key):
            call = collect.submit("a", 2, timeout="1d")
            Socket(notify).run(key)
            self.assertEqual(call.get(), [1, "timeout"])

        self.assertEqual([fault.kind for fault in search(partial(test, None)).faults.values()], ["crash"])
        self.assertEqual(search(partial(test, "k")), _search.Verdict())


class Replays(unittest.TestCase):
    FIRST = {"number": 1, "time": 1000}

    def execution_of(self, function):
        program = Program(function, __file__, lambda: ([], {}, None), lambda value, *_, **__: json.dumps(value).encode(), None, contextlib.nullcontext)
        execution = Execution(program, "00" * 16, VERSION)
        self.addCleanup(execution.discard)
        return execution

    def waiting_for(self, **options):
        async def function():
            await event("paid", **options)
            await event("shipped")

        return self.execution_of(function)

    def test_a_wait_reports_its_match(self):
        self.assertEqual(self.waiting_for().run(self.FIRST).state, "suspended")
        changes = json.loads(self.waiting_for(match=7, lookback="1s").run({**self.FIRST, "matches": True}).changes)
        self.assertEqual([changes["awaits"][0][name] for name in ("event", "match", "lookback")], ["paid", "7", 1_000_000])

    def test_a_changed_match_is_a_mismatch(self):
        def open_wait(execution, old):
            execution.run({"number": 2, "time": 2000, "matches": True, "lists_awaited": True, "awaited": ["\0".join(["paid", *old.values()])]})

        def accepted_answer(execution, old):
            execution.replay({"number": 2, "time": 2000, "accepted": [1], "inputs": [{"kind": "event", "number": 1, "time": 1500, "event": "paid", **old}]})

        for check, old, new in itertools.product((open_wait, accepted_answer), *[({}, {"match": "a"}, {"match": "b"})] * 2):
            with self.subTest(check=check.__name__, old=old, new=new), contextlib.nullcontext() if old == new else self.assertRaisesRegex(Stall, "changed match"):
                execution = self.waiting_for(**new)
                execution.replay(self.FIRST)
                check(execution, old)

    def test_a_match_joins_the_digest_only_if_it_is_present(self):
        async def function():
            Socket("shop.fulfil").answer("paid", 5, tags={})
            Socket("shop.fulfil").answer("paid", 5, match="pay_7")

        requests = json.loads(self.execution_of(function).run(self.FIRST).changes)["requests"]
        self.assertEqual([request["digest"] for request in requests], ["da630c1b1ef6a89be00d0c856a107eea", "a49eae57409f2a1e0e8c71a7fb324d4b"])


if __name__ == "__main__":
    unittest.main()
