"""Snoozes, stalls, deadlines and shared limits in testing.local. sdk/conformance tests them on a node."""

import asyncio
import builtins
import pickle
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from buggy_programs import local
from test_crash_tests import report, search

from elasticcode import Actor, Expired, Limit, Refused, RemoteError, Snooze, Socket, actor, durable, event, run_tags, step, task, testing, this_call
from elasticcode._durable._snoozes import snooze_in
from elasticcode.errors import remote_error

f, parent = Socket("f"), Socket("parent")


def nap(pause=None):
    if not this_call().snoozes:
        raise Snooze(after="1h", pause=pause)
    return [this_call().snoozes, this_call().retries]


def broken():
    raise ConnectionError("down")


@actor
class Account:
    total: int = 0

    def add(self, later):
        self.total += 1
        if later:
            nap()
        return self.total

    @task(after_retries="stall")
    def charge(self):
        broken()


class Snoozes(unittest.TestCase):
    def test_a_snooze_follows_the_clock(self):
        with local(f=nap) as here:
            call = f.submit()
            here.advance("59m")
            self.assertFalse(call.done())
            here.advance("1m")
            self.assertEqual((call.done(), call.get()), (True, [1, 0]))

    def test_a_method_commits_nothing_and_keeps_its_actor(self):
        with local(Account):
            calls = [Actor(Account, 1).add.submit(later) for later in (True, False)]
            self.assertEqual([call.get() for call in calls], [1, 2])

    def test_durable_code_stalls(self):
        async def main():
            nap()

        with local(f=durable(main)), self.assertRaisesRegex(testing.Stalled, "use sleep"):
            f()

    def test_only_the_class_counts(self):
        short, long = Snooze(after=1), type("Later", (Snooze,), {})(after=2)
        self.assertIs(snooze_in(long), long)
        self.assertEqual(snooze_in(pickle.loads(pickle.dumps(short))).milliseconds, 1000)
        self.assertIsNone(snooze_in(type("Snooze", (Exception,), {})()))
        self.assertIsNone(snooze_in(remote_error({"type": "elasticcode.errors.Snooze", "attributes": '{"milliseconds": 1}'})))
        if sys.version_info >= (3, 11):
            self.assertIs(snooze_in(builtins.ExceptionGroup("", [short, long])), long)
            self.assertIsNone(snooze_in(builtins.ExceptionGroup("", [short, ValueError()])))

    def test_invalid_values_are_refused(self):
        for duration in (-1, "3651d", float("nan"), "soon", []):
            with self.subTest(duration):
                self.assertRaises(Refused, Snooze, after=duration)
                self.assertRaises(Refused, f.options, deadline=duration)
        self.assertRaisesRegex(Refused, "pause must be", Snooze, after=1, pause=True)
        self.assertRaisesRegex(Refused, "after_retries must be", f.options, after_retries="pause")


class Stalls(unittest.TestCase):
    def test_a_parent_does_not_compensate(self):
        @durable(after_retries="stall")
        async def saga(way):
            try:
                await ways[way]()
            except ConnectionError:
                return "compensated"

        stalling = f.options(after_retries="stall")
        ways = [lambda: step("a", broken), stalling.submit, stalling.options(retries=0).submit, stalling.step().submit]
        ways += [lambda: step("a", broken, after_retries="fail"), f.submit, stalling.options(no_retry=OSError).submit]
        for way in range(len(ways)):
            with self.subTest(way), local(parent=saga, f=broken):
                if way < 4:
                    self.assertRaisesRegex(testing.Stalled, "ConnectionError: down", parent, way)
                else:
                    self.assertEqual(parent(way), "compensated")

    def test_a_stalled_method_keeps_its_actor_until_it_is_cancelled(self):
        with local(Account):
            first, second = Actor(Account, 1).charge.submit(), Actor(Account, 1).add.submit(False)
            self.assertEqual((first.state, first.stalled), ("queued", "ConnectionError: down"))
            self.assertRaisesRegex(testing.Stalled, "charge", second.get)
            first.cancel()
            self.assertEqual(second.get(), 1)

    def test_a_crash_test_retries_what_its_own_faults_have_stalled(self):
        def test():
            with local(f=task(lambda: 1, after_retries="stall")):
                self.assertEqual(f(), 1)

        self.assertEqual(search(test, "error", runs=20), ("", 0, {}, ""))


class Deadlines(unittest.TestCase):
    def test_the_time_starts_when_the_call_is_due(self):
        with local(f=broken) as here:
            call = f.options(after_retries="stall", deadline="1h", delay="1d").submit()
            here.advance("24h59m")
            self.assertFalse(call.done())
            self.assertEqual((call.exception().type, call.exception().cause.type), ("deadline", "ConnectionError"))

    def test_a_call_that_never_started_expires(self):
        with local(Account):
            Actor(Account, 1).add.submit(True)
            self.assertRaises(Expired, Actor(Account, 1).add.options(deadline="1m"), False)

    def test_a_running_attempt_is_stopped(self):
        with local(parent=task(lambda: f(), deadline="1m"), f=nap):
            self.assertEqual(parent.submit().exception().type, "deadline")
            self.assertEqual(parent.options(deadline=0)(), [1, 0])

    def test_a_durable_call_compensates_without_a_limit(self):
        @durable(deadline="1m")
        async def main(returns):
            try:
                await event("never")
            except asyncio.CancelledError:
                value = await step("undo", nap)
                if returns:
                    return value
                raise

        with local(f=main):
            self.assertEqual(f(True), [1, 0])
            self.assertEqual(f.submit(False).exception().type, "deadline")
            cancelled = f.submit(False)
            cancelled.cancel()
            self.assertEqual(cancelled.exception().type, "cancelled")

    def test_crash_tests_try_deadlines(self):
        def test():
            charged = []

            async def main():
                try:
                    return await step("charge", lambda: charged.append(1) or True, deadline="1h")
                except (RemoteError, asyncio.CancelledError) as error:
                    return None if isinstance(error, asyncio.CancelledError) else False

            with local(f=durable(main)):
                self.assertIn(f(), (bool(charged), None))

        self.assertEqual(search(test, runs=10).failure, "")
        for kind in ("cancel", "timeout"):
            self.assertIn("f reached its deadline", report(test, kind))


class Limits(unittest.TestCase):
    def test_priorities_go_first_and_keys_take_turns(self):
        limit, started = Limit("turns", rate_limit="1/m", per_tag="tenant"), []

        async def main(name):
            await step("a", lambda: started.append(name), shared_limit=limit)

        with local(f=task(lambda name: started.append(name), shared_limit=limit), parent=durable(main)) as here:
            for socket, name in [(f, "a1"), (f, "a2"), (parent, "a3"), (f, "a4"), (f.options(deadline=1), "b0"), (parent, "b1"), (f.options(priority=1), "c1")]:
                with run_tags(tenant=name[0]):
                    socket.submit(name)
            here.advance("2m")
            self.assertEqual(started, ["a1", "c1", "a2"])
            here.advance("3m")
            self.assertEqual(started[3:], ["b1", "a3", "a4"])

    def test_a_snooze_pauses_the_limit_or_its_key(self):
        for pause, done in [(None, [True, True]), ("key", [False, True]), ("limit", [False, False])]:
            limited = task(lambda key, naps, pause=pause: naps and nap(pause), per="key", shared_limit=Limit("paused", concurrency=1))
            with self.subTest(pause), local(f=limited) as here:
                f.submit("a", True)
                calls = [f.submit(key, False) for key in "ab"]
                here.advance("59m")
                self.assertEqual([call.done() for call in calls], done)
                here.advance("1m")
                self.assertTrue(all(call.done() for call in calls))

    def test_an_attempt_holds_its_place(self):
        for setting, overlaps in [({"concurrency": 1}, False), ({"key_concurrency": 1}, False), ({"concurrency": 2}, True)]:
            limit, inner = Limit("places", **setting), []
            outer = task(lambda inner=inner: inner.append(f.submit()) or inner[0].done(), shared_limit=limit)
            with self.subTest(setting), local(parent=outer, f=task(lambda: 1, shared_limit="places")):
                self.assertEqual((parent(), inner[0].get()), (overlaps, 1))

    def test_run_with_the_same_limit_is_a_deadlock(self):
        limit = Limit("roomy", concurrency=9)
        with local(parent=task(lambda: f(), shared_limit=limit), f=task(lambda: 1, shared_limit=limit)):
            self.assertRaisesRegex(RemoteError, "which its caller holds", parent)

    def test_invalid_limits_are_refused(self):
        async def main():
            await step("a", int, shared_limit=Limit("created-too-late"))

        with local(f=durable(main)):
            self.assertRaisesRegex(testing.Stalled, "is not declared", f)
        for reason, limits in [("is not declared", ["missing"]), ("conflicting", [Limit("twice"), Limit("twice", concurrency=1)])]:
            with self.assertRaisesRegex(Refused, reason), testing.local({f"f{n}": task(lambda: 1, shared_limit=limit) for n, limit in enumerate(limits)}):
                pass
        for name, settings in [("", {}), ("a b", {}), ("a", {"concurrency": -1}), ("a", {"concurrency": "2"}), ("a", {"rate_limit": 5})]:
            self.assertRaises(Refused, Limit, name, **settings)
        self.assertRaisesRegex(TypeError, "a sender cannot", f.options, shared_limit="a")
