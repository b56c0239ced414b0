"""The faults of crash tests, and the search for them. test_marker.py tests the pytest plugin."""

import asyncio
import contextlib
import gc
import itertools
import os
import re
import sys
import unittest
import warnings
from functools import partial
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from buggy_programs import PROGRAMS, Counter, Service, local, lost_update, repeated_charge  # noqa: E402
from test_local import FUNCTIONS, GOLDEN, plain  # noqa: E402

from elasticcode import Actor, Refused, Retry, Socket, actor, batched, durable, event, parallel, pipeline, sleep, task, testing, this_call  # noqa: E402
from elasticcode._testing import _faults, _search  # noqa: E402
from elasticcode._testing._faults import ALWAYS, OPTIONAL, Plan  # noqa: E402
from elasticcode.tree import Tree  # noqa: E402

CRASH_RUNS = int(os.environ.get("FLOW_CRASH_RUNS", 40))  # the fewest seeds for each corrected program


def run(test, plan):
    try:
        with _faults.following(plan):
            test()
    except Exception as error:
        return repr(error)
    return ""


def search(test, *kinds, runs=_search.RUNS):
    return _search.search(partial(run, test), (*ALWAYS, *kinds), range(1, runs + 1))


def report(test, *kinds):
    verdict = search(test, *kinds)
    run(test, plan := Plan((*ALWAYS, *kinds), verdict.seed, verdict.faults))
    return _search.describe(plan)


class Bugs(unittest.TestCase):
    def test_each_bug_is_found_without_a_needless_fault(self):
        for program, kinds, needed in PROGRAMS:
            with self.subTest(program.__name__):
                test = partial(program, fixed=False)
                verdict = search(test, *kinds)
                self.assertEqual(([fault.kind for fault in verdict.faults.values()], verdict.problem), (needed, ""))
                self.assertEqual(run(test, Plan((*ALWAYS, *kinds), verdict.seed)), "")
                self.assertEqual(_search.search(partial(run, test), (*ALWAYS, *kinds), [verdict.seed]), verdict)

    def test_each_corrected_program_passes(self):
        for program, kinds, _ in PROGRAMS:
            with self.subTest(program.__name__):
                test = partial(program, fixed=True)
                run(test, baseline := Plan((*ALWAYS, *kinds)))
                # Every second seed tries a single fault, so these seeds try all of them.
                runs = max(CRASH_RUNS, min(2 * len(baseline.offers), _search.RUNS))
                self.assertEqual(search(test, *kinds, runs=runs), _search.Verdict())

    def test_each_bug_is_missed_without_the_marker(self):
        for program, _, _ in PROGRAMS:
            with self.subTest(program.__name__):
                program(fixed=False)

    def test_the_report_names_the_call_and_the_line(self):
        line = repeated_charge.__code__.co_firstlineno + 4
        self.assertEqual(
            re.sub(r"seed \d+", "seed N", report(partial(repeated_charge, fixed=False))).splitlines(),
            [
                "charge ran twice; repeat with --flow-seed N",
                '  reserve("tea")  finished',
                f'  charge("tea")   crashed after bank.do() at buggy_programs.py:{line}',
                '  charge("tea")   finished',
            ],
        )

    def test_a_schedule_of_many_faults_shrinks_to_those_that_matter(self):
        def test():
            ran = []
            with local(note=lambda n: ran.append(n)):
                Socket("note").map(range(24)).run()
            assert ran.count(7) == 1 or ran.count(20) == 1

        verdict = search(test, runs=400)
        self.assertEqual([fault.kind for fault in verdict.faults.values()], ["crash", "crash"])
        run(test, plan := Plan(ALWAYS, verdict.seed, verdict.faults))
        lines = _search.describe(plan).splitlines()
        self.assertEqual([line.split()[0] for line in lines if "crashed" in line], ["note(7)", "note(20)"])
        self.assertEqual((len(lines), lines[1]), (14, "  … 5 more"))

    def test_a_seed_repeats_exactly(self):
        def observe(seed):
            seen = []

            @durable
            async def main():
                await asyncio.gather(*(Socket("note").submit(str(this_call().uuid())) for _ in range(3)), return_exceptions=True)

            def test():
                with local(main=main, note=lambda value: seen.append((value, this_call().key, this_call().attempt))):
                    Socket("main").submit().exception()
                lost_update(fixed=True)

            run(test, plan := Plan((*ALWAYS, *OPTIONAL), seed, rate=0.05, reorder_rate=0.5))
            return seen, plan.injected, _search.describe(plan)

        runs = [observe(seed) for seed in range(20)]
        self.assertEqual(runs, [observe(seed) for seed in range(20)])
        self.assertEqual(len(set(map(repr, runs))), 20)

    def test_a_failure_that_does_not_repeat_is_nondeterministic(self):
        runs = itertools.count()

        def test():
            with local(f=int):
                Socket("f")()
            assert next(runs) != 3

        self.assertIn("nondeterministic: it failed with --flow-seed 3", search(test).problem)


class Faults(unittest.TestCase):
    def outcomes(self, test, *kinds, runs=60):
        """Returns the distinct values that a test returns."""
        seen = set()
        self.assertEqual(search(lambda: seen.add(test()), *kinds, runs=runs), _search.Verdict())
        return seen

    def test_a_call_crashes_at_most_twice_and_keeps_its_key(self):
        def test():
            keys = set()
            with local(f=lambda: keys.add(this_call().key) or (this_call().attempt, this_call().crashes, this_call().retries)):
                return *Socket("f")(), len(keys)

        self.assertEqual(self.outcomes(test), {(1, 0, 0, 1), (2, 1, 0, 1), (3, 2, 0, 1)})

    def test_every_kind_of_function_can_crash_between_two_calls(self):
        log = []

        async def remote(value):
            await asyncio.sleep(0)
            log.append(value)

        def simple(_):
            log.append(1), log.append(2)

        async def coroutine(_):
            await remote(1), await remote(2)

        def generator(_):
            yield log.append(1)
            log.append(2)

        async def async_generator(_):
            yield log.append(1)
            log.append(2)

        def comprehension(_):
            return [log.append(n) for n in (1, 2)]

        def _helper():
            log.append(1), log.append(2)

        @batched(wait=0)
        async def batch(items):
            log.append(1), log.append(2)
            return items

        @actor
        class Class:
            def method(self):
                log.append(1), log.append(2)

        def test(name, function, in_loop):
            async def main():
                Socket(name)("id")

            log.clear()
            with local(Class, f=function):
                asyncio.run(main()) if in_loop else Socket(name)("id")
            return tuple(log)

        functions = (simple, coroutine, generator, async_generator, comprehension, lambda _: _helper(), batch, task(convert=True)(simple), partial(simple))
        for (name, function), in_loop in itertools.product([*(("f", f) for f in functions), (f"{__name__}.Class.method", int)], (False, True)):
            with self.subTest(name=name, function=function, in_loop=in_loop):
                self.assertIn((1, 1, 2), self.outcomes(partial(test, name, function, in_loop), runs=12))
        self.assertEqual((sys.getprofile(), gc.isenabled()), (None, True))

    def test_a_mock_can_run_twice(self):
        def test():
            with local(f=(fake := mock.Mock(return_value=1))):
                Socket("f")()
            return fake.call_count

        self.assertEqual(self.outcomes(test), {1, 2, 3})

    def test_a_function_cannot_catch_a_crash(self):
        def stubborn():
            with contextlib.suppress(BaseException):
                return len("whole")
            return "caught"

        def test():
            with local(f=stubborn):
                return Socket("f")()

        self.assertEqual(self.outcomes(test), {5})

    def test_a_method_commits_once_and_in_order(self):
        def test():
            with local(Counter) as network:
                for n in range(3):
                    Actor(Counter, 1).add.submit(n), Actor(Counter, 2).add.submit()
                return tuple(network.state(Actor(Counter, 1))["seen"]), network.state(Actor(Counter, 2))["value"]

        self.assertEqual(self.outcomes(test), {((0, 1, 2), 3)})

    def test_a_generators_checkpoint_is_stored_with_its_next_item(self):
        def rows():
            for n in range(this_call().last_checkpoint or 0, 3):
                this_call().checkpoint(n + 1)
                yield n

        def test():
            with local(rows=rows):
                return tuple(Socket("rows").submit())

        self.assertEqual(self.outcomes(test), {(0, 1, 2)})

    def test_calls_run_in_every_order_that_their_socket_allows(self):
        def orders(**settings):
            def test():
                ran = []
                with local(f=task(**settings)(lambda job: ran.append(job["n"]))):
                    for n in range(3):
                        Socket("f").submit({"n": n, "user": n % 2})
                return tuple(dict.fromkeys(ran))

            return self.outcomes(test, runs=200)

        self.assertEqual(len(orders()), 6)
        self.assertEqual(orders(ordered=True), {(0, 1, 2)})
        for spelling in "concurrency", "key_concurrency":
            self.assertEqual(orders(per="job.user", **{spelling: 1}), {(0, 1, 2), (0, 2, 1), (1, 0, 2)})

    def test_a_late_call_runs_when_the_test_polls_or_waits_for_an_event(self):
        @durable
        async def approve():
            await Socket("f").submit()
            return await event("go", timeout="1h")

        def test():
            with local(f=int, approve=approve):
                first, second = Socket("f").submit(), Socket("approve").submit()
                while not first.done():
                    pass
                second.wait_for("go")
                second.answer("go", 7)
                return second.get()

        self.assertEqual(self.outcomes(test), {7})

    def test_a_fault_exits_every_with_block_that_was_entered(self):
        class Transaction:
            def __init__(self):
                self.depth = 0

            def begin(self):
                self.depth += 1

            def __exit__(self, *_):
                self.depth -= 1

            __enter__ = begin

            async def __aenter__(self):
                self.begin()

            async def __aexit__(self, *_):
                self.__exit__()

        def test():
            transaction = Transaction()

            def write():
                with transaction:
                    len("work")

            async def write_async():
                async with transaction:
                    len("work")

            with testing.local({"write": write, "write_async": write_async}):
                Socket("write").submit().exception()
                Socket("write_async").submit().exception()
            self.assertEqual(transaction.depth, 0)

        self.assertEqual(search(test, "error", runs=50), _search.Verdict())

    def test_a_function_can_block_on_other_calls(self):
        def test():
            with local(Counter, f=lambda n: Socket("g")(n) + Actor(Counter, 1).get(), g=lambda n: Socket("h").map([n]).run()[0], h=lambda n: n):
                return tuple(Socket("f").map([1, 2]).run())

        self.assertEqual(self.outcomes(test, runs=30), {(1, 2)})

    def test_retry_policies_apply(self):
        def fail(kind="ValueError"):
            tries.append((this_call().retries, this_call().max_retries))
            raise {"ValueError": ValueError(), "KeyError": KeyError(), "Retry": Retry(after="1h")}[kind]

        @actor(retries=1)
        class Class:
            def method(self):
                fail()

        @durable
        async def parent(kind, options):
            began = this_call().now()
            with contextlib.suppress(Exception):
                await Socket("f").options(**options).submit(kind)
            return (this_call().now() - began).total_seconds()

        real = task(name="f", retries=2, retry_delay="10s", no_retry=[LookupError])(lambda kind: None)
        for send, count, result in (
            (lambda: Socket("f").submit(), 3, None),
            (lambda: Socket("f").submit("KeyError"), 1, None),
            (lambda: Socket("f").options(retries=4).submit(), 5, None),
            (lambda: Socket("f").options(no_retry=ValueError).step().submit(), 1, None),
            (lambda: Socket("f").options(retries=1).map(["ValueError"]).submit(), 2, None),
            (lambda: Actor(Class, 1).method.submit(), 2, None),
            (lambda: Socket("parent").submit("ValueError", {"retries": 3}), 4, 70),
            (lambda: Socket("parent").submit("Retry", {}), 3, 7200),
        ):
            tries = []
            with _faults.following(Plan(ALWAYS)), testing.local([real, Class, {"f": fail, "parent": parent}]):
                sent = send()
                self.assertEqual(result and sent.get(), result)
            self.assertEqual([retries for retries, _ in tries], list(range(count)))
            self.assertGreaterEqual(tries[0][1], count - 1)

    def test_a_function_can_catch_an_injected_error(self):
        def careful():
            try:
                return len("ok")
            except ConnectionError:
                return "caught"

        def test():
            with local(f=careful):
                result = Socket("f").submit()
                return result.exception() and result.exception().type or result.get()

        self.assertEqual(self.outcomes(test), {2})
        self.assertEqual(self.outcomes(test, "error"), {2, "caught", "ConnectionError"})

    def test_a_timeout_comes_before_or_after_the_effect(self):
        def test(send, **settings):
            service = Service()
            with local(f=task(**settings)(lambda: service.do(1, key=1))):
                error = send().exception()
            return error and error.type, len(service.done)

        for send in (Socket("f").options(timelimit=5).submit, pipeline([Socket("f")]).options(timeout=5).submit):
            self.assertEqual(self.outcomes(partial(test, send), "timeout"), {(None, 1), ("timeout", 0), ("timeout", 1)})
        for settings, count in ({}, 1), ({"time_limit": "5s"}, 3), ({"timelimit": 5}, 3):
            self.assertEqual(len(self.outcomes(partial(test, Socket("f").submit, **settings), "timeout")), count)

    def test_a_time_limit_applies_in_every_spelling(self):
        def test(spelling):
            with local(f=task(**{spelling: 5})(lambda: None)):
                error = Socket("f").submit().exception()
            return error and error.type

        for spelling in "time_limit", "timelimit":
            self.assertEqual(self.outcomes(partial(test, spelling), "timeout"), {None, "timeout"})

    def test_a_cancelled_parent_learns_its_childs_real_outcome(self):
        def test(shielded):
            service = Service()

            @durable
            async def parent():
                child = Socket("f").submit()
                try:
                    await (asyncio.shield(child) if shielded else child)
                    await sleep(1)
                except asyncio.CancelledError:
                    await asyncio.wait([child])
                    return "stopped" if child.cancelled() else "finished"

            with local(f=lambda: service.do(1, key=1), parent=parent):
                return Socket("parent")(), len(service.done)

        self.assertEqual(self.outcomes(partial(test, False), "cancel"), {(None, 1), ("stopped", 0), ("stopped", 1), ("finished", 1)})
        self.assertEqual(self.outcomes(partial(test, True), "cancel"), {(None, 1), ("finished", 1)})

    def test_a_cancelled_workflow_ends_after_its_steps(self):
        def test():
            log = Service()

            @durable
            async def step():
                try:
                    await event("go")
                finally:
                    await Socket("note").submit("step")

            @durable
            async def parent():
                try:
                    await parallel([Socket("step"), Socket("note").step("other")]).submit()
                finally:
                    await Socket("note").submit("parent")

            with testing.local({"step": step, "parent": parent, "note": lambda what: log.do(what, key=what)}, events={"go": None}):
                Socket("parent").submit().exception()
            return tuple(log.done)

        orders = self.outcomes(test, "cancel", runs=200)
        self.assertIn(("step", "other", "parent"), orders)
        self.assertEqual([order for order in orders if "parent" in order[:-1]], [])

    def test_a_test_can_answer_a_call_that_a_fault_has_cancelled(self):
        @durable
        async def waits():
            return await event("go")

        def test():
            with local(waits=waits):
                result = Socket("waits").submit()
                result.answer("go", 1)
                return result.cancelled() or result.get() + 1

        self.assertEqual(self.outcomes(test, "cancel"), {True, 2})

    def test_the_golden_workflows_have_their_results_under_faults(self):
        for case, seed in itertools.product((case for case in GOLDEN["cases"] if "error" not in case), range(3)):
            events = {**case.get("answers", {}), **{name: testing.Refusal(reason) for name, reason in case.get("refused", {}).items()}}
            root = case["tree"] if isinstance(case["tree"], dict) else {"run": case["tree"]}
            with self.subTest(case["name"], seed=seed), warnings.catch_warnings():
                warnings.filterwarnings("ignore", "the input value is ignored")
                with _faults.following(Plan(ALWAYS, seed, rate=0.2, reorder_rate=0.5)), testing.local(FUNCTIONS, events):
                    self.assertEqual(plain(Tree(root).run(*([case["input"]] if "input" in case else []))), case["result"])

    def test_a_step_without_an_answer_times_out_or_is_refused(self):
        @durable
        async def waits():
            await event("never")

        def test():
            with local(waits=waits):
                timed = Socket("waits").step().options(timeout=5).submit().exception().type
                with self.assertRaisesRegex(Exception, "waiting for the event never"):
                    Socket("waits").step().run()
                self.assertRaisesRegex(Refused, "socket missing not found", Socket("missing").step().submit)
            return timed

        self.assertEqual(self.outcomes(test), {"timeout"})


if __name__ == "__main__":
    unittest.main()
