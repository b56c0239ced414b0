"""step() and emit(), in testing.local, in crash tests and on a real node."""

import asyncio
import contextlib
import enum
import hashlib
import itertools
import json
import os
import shutil
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import step_functions  # noqa: E402
from test_crash_tests import report, search  # noqa: E402
from test_node_durable import BIN, until  # noqa: E402

from elasticcode import Actor, Refused, RemoteError, Socket, durable, step, testing, this_call  # noqa: E402
from elasticcode._durable._replay import VERSION, Execution, Program  # noqa: E402
from elasticcode._testing import _search  # noqa: E402


class Steps:
    """Tests that must pass both on a node and in testing.local."""

    def socket(self, name):
        return Socket(f"step_functions.{name}")

    def test_a_closure_can_have_any_form(self):
        self.assertEqual(self.socket("forms")(), [["a", 1]] * 3 + ["outer", 42])

    def test_a_step_is_a_call_with_the_function_s_context(self):
        result = self.socket("identity").submit()
        parent, name, (own, key, *rest) = result.get()
        self.assertEqual((parent, name, key, rest), (result.id, "", own, ["who", "step_functions.identity", "fr"]))
        self.assertNotEqual(own, parent)

    def test_failures_reach_the_function(self):
        self.assertEqual(self.socket("failures")(), ["ValueError", "bad_result", "bad_result"])

    def test_items_continue_across_rounds(self):
        result = self.socket("streams").submit(2)
        self.assertEqual(list(itertools.islice(result.items(), 301)), [["turn", 2], *range(300)])
        result.answer("next")
        result.answer("next")
        self.assertEqual(list(result.items(301)), [["turn", 1], *range(300), "end"])

    def test_a_turn_keeps_the_items_within_its_limits(self):
        for size, count, kept in ((1022, 300, 256), (0, 5000, 4096)):
            result = self.socket("floods").submit(size, count)
            self.assertIn("(limit 4096 items and 262144 bytes); emit them from a step", result.get())
            self.assertEqual(len(list(result.items())), kept)

    def test_an_oversized_item_fails_its_step_without_a_retry(self):
        items = []
        with self.assertRaisesRegex(RemoteError, r"item is too large: 262146 bytes .*limit 262144"):
            items.extend(self.socket("oversized_item").submit().items())
        self.assertEqual(items, ["kept"])

    def test_a_plain_function_emits(self):
        result = self.socket("plain").submit(1000)
        self.assertEqual((list(result.items()), result.get()), (list(range(1000)), 1000))

    def test_a_step_reads_and_forwards_the_function_s_files(self):
        result = self.socket("files").submit()
        size, file = result.get()
        self.assertEqual([size, *(len(each.read_bytes()) for each in (file, *result.items()))], [100_000] * 4)

    def test_large_bytes_behave_like_small_ones_or_are_refused(self):
        checks, data = self.socket("large_bytes")()
        self.assertEqual(checks, [True] * 4)
        self.assertEqual(data, b"a" * 50_000)

    def test_only_a_durable_method_has_steps_and_items(self):
        account = Actor("step_functions.Account", "ada")
        self.assertEqual((account.add_interest(""), list(account.add_interest.submit("").items())), (15, [22]))
        self.assertRaisesRegex(RemoteError, "actor method cannot emit", account.emits)


class InProcess(Steps, unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        stack.enter_context(testing.local(step_functions))

    def test_outside_durable_code_a_step_only_calls_its_closure(self):
        self.assertEqual(asyncio.run(step("tuple", lambda: (1,), retries=1)), (1,))
        self.assertEqual(asyncio.run(step("sleep", lambda: asyncio.sleep(0, 2))), 2)

    def test_mistakes_are_explained(self):
        for error, text, args, named in (
            (TypeError, "needs a function", ("a", asyncio.sleep(0)), {}),
            (Refused, "1 to 256 bytes", ("", int), {}),
            (Refused, "1 to 256 bytes", ("é" * 129, int), {}),
            (TypeError, "unexpected keyword argument 'url'", ("a", int), {"url": 1}),
            (Refused, "retries must be a non-negative integer", ("a", int), {"retries": -1}),
        ):
            with self.subTest(text), self.assertRaisesRegex(error, text):
                asyncio.run(step(*args, **named))

    def test_a_step_that_changes_a_variable_is_detected(self):
        @durable
        async def mutates():
            names = []
            await step("first", lambda: names.append("x"))
            await step(f"second {len(names)}", int)

        with testing.local({"mutates": mutates}), self.assertRaisesRegex(BaseException, "the step second 0 was requested, but the step second 1"):
            Socket("mutates")()


class Digests(unittest.TestCase):
    def digest_of(self, name):
        async def function():
            await step(name, int)

        program = Program(function, __file__, lambda: ([], {}, None), lambda value, *_, **__: json.dumps(value).encode(), None, contextlib.nullcontext)
        execution = Execution(program, "00" * 16, VERSION)
        self.addCleanup(execution.discard)
        return json.loads(execution.run({"number": 1, "time": 1000}).changes)["requests"][0]["digest"]

    def test_a_digest_does_not_depend_on_the_worker_s_earlier_steps(self):
        members = [enum.Enum(name, {"SEND": "send"}, type=str).SEND for name in ("Mail", "Parcel")]  # equal, but formatted differently
        for name in ("send", *members):
            self.assertEqual(self.digest_of(name), hashlib.sha256(f"step\n{name}".encode()).hexdigest()[:32])


class CrashTests(unittest.TestCase):
    def charge(self, with_key):
        charges = {}

        def book(key):
            charges[key] = 10

        @durable
        async def pay():
            await asyncio.gather(*(step(name, lambda: book(this_call().key if with_key else len(charges))) for name in ("card", "voucher")))
            this_call().emit("paid")

        with testing.local({"pay": pay}):
            self.assertEqual(list(Socket("pay").submit().items()), ["paid"])
        self.assertEqual(len(charges), 2)

    def test_a_step_that_is_not_idempotent_is_found(self):
        self.assertRegex(report(lambda: self.charge(with_key=False)), r"the step (card|voucher) of pay +crashed")

    def test_an_idempotent_step_survives_crashes(self):
        self.assertEqual(search(lambda: self.charge(with_key=True), runs=10), _search.Verdict())


@unittest.skipUnless((BIN / "node").exists(), f"there is no {BIN / 'node'}: run make build")
class OnANode(Steps, unittest.TestCase):
    source, options = Path(step_functions.__file__), ("--concurrency=2",)

    @classmethod
    def setUpClass(cls):
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        cls.code = stack.enter_context(tempfile.TemporaryDirectory())
        shutil.copy(cls.source, cls.code)
        stack.enter_context(mock.patch.dict(os.environ, FLOW_BIN=str(BIN)))
        cls.node = stack.enter_context(testing.node())
        cls.node.spawn("step_functions", *cls.options, directory=cls.code)

    def setUp(self):
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)

    def steps_of(self, result):
        calls = result._ask("Tasks/ListCalls", {"tracking": result.id, "rows": 100, "ascend": True})["calls"]
        return [(call["stepName"], call["state"]) for call in calls if call.get("kind") == "FUNCTION_STEP"]

    def test_parallel_steps_survive_a_crash_in_each(self):
        result = self.socket("crashes_in_every_step").submit(str(self.folder))
        self.assertEqual(result.get(), ["0-0", "0-1", "1-0", "1-1", "2-0", "2-1", "last"])
        self.assertEqual(self.steps_of(result), [("work", "finished")] * 6 + [("last", "finished")])

    def test_a_step_of_a_method_is_rebuilt_with_the_actor_s_state(self):
        account = Actor("step_functions.Account", "bob")
        self.assertEqual((account.add_interest(""), account.add_interest(str(self.folder))), (15, 22))

    def test_a_step_has_a_policy_and_checkpoints(self):
        result = self.socket("retried").submit(str(self.folder))
        self.assertEqual((list(result.items()), result.get()), ([[0, None], [1, 0], [2, 1]], "timeout"))

    def test_the_function_ends_after_its_open_steps(self):
        result = self.socket("abandons").submit(str(self.folder))
        next(result.items())
        result.answer("leave")
        result.get()
        self.assertEqual((os.listdir(self.folder), self.steps_of(result)), (["stopped"], [("forever", "cancelled")]))

    def test_a_failed_replay_stalls_the_function_and_the_step_waits(self):
        (self.folder / "name").write_text("first")
        result = self.socket("diverges").submit(str(self.folder))
        self.assertRegex(until(lambda: result.stalled), "step second: turn 1, .* the step changed was requested, but the step first")
        self.assertEqual(self.steps_of(result), [("first", "finished"), ("second", "queued")])
        (self.folder / "name").write_text("first")
        result.resume()
        self.assertEqual(result.get(), "first")

    def test_a_rerun_repeats_only_the_failed_step(self):
        failed = self.socket("fragile").submit(str(self.folder))
        self.assertRaisesRegex(RemoteError, "(?i)no such file", failed.get)
        (self.folder / "needed").write_text("there")
        self.assertEqual(failed.rerun().get(), [1, "there"])

    def test_workers_catch_up_with_a_long_journal(self):
        self.assertEqual(self.socket("long_journal")(40), 120)

    def test_the_command_line_prints_the_items_and_names_the_steps(self):
        self.assertEqual(self.node.flowcli("task", "run", "--socket", "step_functions.plain", "--data", "[2]").split(), ["0", "1", "2"])
        result = self.socket("identity").submit()
        result.get()
        self.assertIn("run step #1 who", self.node.flowcli("workflow", "show", result.id))
        self.assertIn("who", self.node.flowcli("ls", "call", result.id, "--tree"))


class InASharedWorker(OnANode):
    options = ("--concurrency=4", "--call-cpus=0.01")


@unittest.skipUnless(shutil.which("node"), "Node.js is not installed")
class InNodeJS(OnANode):
    source = OnANode.source.with_suffix(".mjs")
