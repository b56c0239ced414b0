"""Runs the same methods on a plain object, on an actor that stays loaded, and on one that is loaded for each method."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import io
import logging
import random
import re
import runpy
import shutil
import subprocess
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

from deployment import BIN, Deployment

# isort: split
import actor_patterns

from elasticcode import Actor, RemoteError, Socket, _worker, testing
from elasticcode._durable import _inspection, _warnings
from elasticcode._testing import _faults, _project, _search


class AnyLanguage:
    agreeing: str  # the patterns whose results agree
    reported: dict[str, str]  # the other patterns, each with a part of its warning or error
    only_warned: str  # those of them that lose no change of a running method
    strict = True  # the commit is new

    def run_actor(self, name: str, calls: list[list[Any]], reloads: bool) -> tuple[list[Any], str]:
        """Returns the results of some calls, and their warnings and errors."""
        actor, results, told = Actor(f"actor_patterns.{name}", f"{self.id()} {reloads}"), [], ""
        for method, *args in calls:
            call = getattr(actor, method).submit(*args)
            error = call.exception()
            results.append(error or call.get())
            told += str(error or "") + self.log_of(call)
            if name in ("Timer", "LateWrite"):
                Socket("actor_patterns.timers")()
            if reloads:
                self.assertRaises(RemoteError, actor.unload)
        return results, told

    def test_results_agree_or_the_attribute_is_named(self) -> None:
        rng = random.Random(107)
        for name in dict.fromkeys([*self.agreeing.split(), *self.reported]):
            calls = [["bump"], *rng.sample([["bump"], ["bump"], ["get"]], 3), ["get"]]
            with self.subTest(name):
                plain = self.run_plain(name, calls)
                (loaded, told), (reloaded, more) = (self.run_actor(name, calls, reloads) for reloads in (False, True))
                self.assertEqual(plain[-1], 3)
                if name in self.reported:
                    self.assertRegex(told, self.reported[name])
                    failed = any(isinstance(result, RemoteError) for result in loaded)
                    self.assertTrue(failed or not self.strict or name in self.only_warned.split(), told)
                if name in self.agreeing.split():
                    self.assertEqual((loaded, reloaded), (plain, plain))
                    self.assertTrue(name in self.reported or not told + more, told + more)

    def test_an_index_follows_random_changes(self) -> None:
        rng = random.Random(107)
        calls = [["apply", rng.choice(["tag", "tag", "tag", "photo", "reverse", "sell", "remove"]), rng.choice("abcde")] for _ in range(60)]
        for reloads in (False, True):
            self.assertEqual(self.run_actor("Hall", calls, reloads), (self.run_plain("Hall", calls), ""))

    def test_an_actor_does_not_change_the_objects_of_its_module(self) -> None:
        for connects in (True, False):
            for plan in ["", *(f"{connects} {n}" for n in range(9))]:  # more calls than are always inspected
                self.assertEqual(self.run_actor("Template", [["reset", plan, connects], ["add"]] * 2, False), ([None, 1] * 2, ""))

    def test_a_kept_object_has_the_values_that_a_new_instance_would_load(self) -> None:
        self.assertEqual(self.run_actor("Converted", [["put"], ["get"]], False)[0], [None, [True, True]])

    def test_an_object_that_occurs_twice_fails_every_call(self) -> None:
        results, told = self.run_actor("Versions", [["save"]] * 20, False)  # more calls than a sample has
        self.assertEqual(told.count("occurs twice in the state"), len(results), told)

    def test_a_change_through_the_constructors_link_fails(self) -> None:
        self.assertRaisesRegex(RemoteError, "_client.*would be lost", Actor("actor_patterns.Client", self.id()).fetch)

    def test_only_the_method_that_changes_an_object_of_the_module_fails(self) -> None:
        actor = Actor("actor_patterns.Borrower", self.id())
        for _ in range(20):
            actor.borrow()
            self.assertRaisesRegex(RemoteError, "was part of Borrower.items", actor.spoil)
        actor.borrow()
        Socket("actor_patterns.restock")()
        self.assertIsNone(actor.borrow())

    def test_a_scan_keeps_only_the_entries_that_are_changed_or_in_use(self) -> None:
        archive = Actor("actor_patterns.Archive", self.id())
        for start in range(0, 64, 4):
            archive.fill(start)
        self.assertLess(archive.scan(), 40)
        self.assertEqual(archive.tags(), [[], ["early"], ["late"]])


class InPython(AnyLanguage):
    agreeing = "Control BlobRow CachedPriv Lru TwoLists TwoLists200 Bits SlotBase MapDC Weak BoundMethod LargeBits"
    only_warned = "InitReader"
    reported = {
        "TwoPublic": "TwoPublic.current contains an object that occurs twice",
        "CachedProp": "CachedProp.by_id contains an object that occurs twice",
        "InitReader": "self._sum does not see the changes of InitReader.rows",
        "InitWriter": "changed self._sum, which __init__ linked to self.rows",
        "Deleted": "the deletion of Deleted.is_new is not stored",
        "Prop": "Prop.n is not stored",
        "DictSub": "DictSub inherits from dict are not stored",
        "Extra": "Row.n in Extra.row is not stored",
        "MapCache": "a value of MapCache.m is not stored",
        "SharedDefault": "SharedDefault.cfg is not stored",
        "AfterDelete": "AfterDelete.n is not stored",
        "Task": "uses Task.n after its method has returned",
        "DD": "DD.c holds a defaultdict",
        "MapInit": "MapInit.m holds a StoredMap",
        "SlotLock": "SlotLock.guard is not stored",
    }

    def run_plain(self, name: str, calls: list[list[Any]]) -> list[Any]:
        async def run(plain: Any) -> list[Any]:
            results, plain.m = [], {}
            for method, *args in calls:
                result = getattr(plain, method)(*args)
                results.append(await result if inspect.iscoroutine(result) else result)
                await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()})
            return results

        with mock.patch("elasticcode.this_call"), mock.patch("asyncio.Event.wait"):
            return asyncio.run(run(runpy.run_path(actor_patterns.__file__)[name]()))

    def test_a_class_attribute_follows_its_table_until_the_actor_changes_it(self) -> None:
        ada, bob = (Actor("actor_patterns.Wallet", name) for name in ("ada", "bob"))
        bob.negotiate(7)
        for rate in (2, 3):
            Socket("actor_patterns.refresh")(rate)
            self.assertEqual((ada.rate(), bob.rate()), (rate, 7))

    def test_a_reader_cannot_fill_a_class_level_cache(self) -> None:
        self.assertRaisesRegex(RemoteError, "@readonly method changed Wallet.squares.*ClassVar", Actor("actor_patterns.Wallet", self.id()).square, 2)

    def test_a_map_has_the_methods_of_a_dict(self) -> None:
        self.assertEqual(Actor("actor_patterns.Archive", 1).like_a_dict(), [{"n": 1}, [{"n": 1}], {"n": 1}, None])


class Local(unittest.TestCase):
    edition = 2
    strict = True

    def setUp(self) -> None:
        stack, self.handler = contextlib.ExitStack(), logging.StreamHandler(io.StringIO())
        self.addCleanup(stack.close)
        stack.enter_context(mock.patch.object(logging.getLogger("elasticcode"), "handlers", [self.handler]))
        stack.enter_context(mock.patch.dict(_warnings.issued, clear=True))
        stack.enter_context(mock.patch.object(_project, "edition", lambda _: self.edition))
        stack.enter_context(mock.patch.object(_worker, "is_strict", lambda: self.strict))
        stack.enter_context(testing.local(actor_patterns))

    def log_of(self, _: object) -> str:
        return self.handler.setStream(io.StringIO()).getvalue()


class Locally(InPython, Local):
    def test_a_crash_test_warns_if_it_depends_on_a_loaded_instance(self) -> None:
        def run(plan: _faults.Plan) -> str:
            with _faults.following(plan), testing.local(actor_patterns):
                actor = Actor(f"actor_patterns.{name}", 1)
                actor.bump()
                return "" if actor.get() == 1 else "wrong count"

        for name in ("Control", "Private"):
            self.assertEqual(_search.search(run, ["reorder"], [1], name), _search.Verdict())
        found = [line for line in _warnings.issued if "fails" in line]
        self.assertEqual(found, ["Private fails if its actors are loaded again between methods (wrong count); not stored: Private._n"])

    def test_a_change_between_methods_is_reported_and_undone(self) -> None:
        escaped = []
        with mock.patch.object(actor_patterns.Pattern, "unload", lambda self: escaped.append(self)), testing.local(actor_patterns):
            actor = Actor(actor_patterns.Control, 1)
            actor.unload()
            escaped[0].bump()
            self.assertEqual(actor.get(), 0)
        self.assertIn("Control.rows is not stored, because it was made between methods", self.log_of(None))


class InAnEarlierCommit(Local):
    """A commit from before feature level 16 only warns."""

    strict = False
    agreeing, reported = InPython.agreeing, InPython.reported
    run_actor, run_plain = AnyLanguage.run_actor, InPython.run_plain
    test_results_agree_or_the_attribute_is_named = AnyLanguage.test_results_agree_or_the_attribute_is_named

    def test_an_object_that_occurs_twice_is_copied_as_in_a_new_instance(self) -> None:
        self.assertEqual(self.run_actor("Versions", [["save"], ["edit"]], False)[0], [None, [1, 0]])

    def test_a_private_client_can_change_what_the_constructor_gave_it(self) -> None:
        results, told = self.run_actor("Client", [["fetch"]] * 2, False)
        self.assertEqual(results, [[{"requests": 1}, {}], [{"requests": 2}, {}]])
        self.assertEqual(told.count("the change is not stored"), 2, told)

    def test_a_reader_can_fill_a_class_level_cache(self) -> None:
        results, told = self.run_actor("Wallet", [["square", 2], ["square", 2], ["remember", 3], ["square", 4]], False)
        self.assertEqual(results, [[False, 4], [True, 4], [False, 9], [False, 16]])
        self.assertIn("a @readonly method changed Wallet.squares", told)


class BetweenInspections(Local):
    """A worker of such a commit inspects only a sample of calls, and takes a faster path for the others."""

    edition, strict = 1, False
    run_actor = AnyLanguage.run_actor

    def stop_inspecting(self) -> None:
        patch = mock.patch.object(_inspection.Inspector, "begin", lambda inspector, _: setattr(inspector, "is_due", False))
        patch.start()
        self.addCleanup(patch.stop)

    def test_writes_through_an_index_are_stored(self) -> None:
        self.stop_inspecting()
        for name in ("Control", "CachedPriv", "Lru", "TwoLists", "TwoLists200"):
            self.assertEqual(self.run_actor(name, [["bump"]] * 3 + [["get"]], False)[0][-1], 3, name)

    def test_an_object_that_occurs_twice_is_copied(self) -> None:
        self.stop_inspecting()
        self.assertEqual(self.run_actor("Versions", [["save"], ["edit"]], False)[0], [None, [1, 0]])

    def test_a_known_object_of_the_module_is_copied(self) -> None:
        calls = [["reset", "", True], ["add"]] * 2
        self.run_actor("Template", calls, False)
        self.stop_inspecting()
        self.assertEqual(self.run_actor("Template", calls, False)[0], [None, 1] * 2)


class OutsideTheSample(InPython, Local):
    """A new commit fails a method that loses a change, even if the worker has not sampled that call."""

    def setUp(self) -> None:
        super().setUp()
        create = _inspection.Inspector.__init__

        def create_sampling(inspector: _inspection.Inspector, *args: Any) -> None:
            create(inspector, *args)
            inspector._samples = True

        for patch in (mock.patch.multiple(_inspection, _FIRST_CALLS=0, _INTERVAL=10**9), mock.patch.object(_inspection.Inspector, "__init__", create_sampling)):
            patch.start()
            self.addCleanup(patch.stop)


class LocallyInEdition3(Local):
    edition = 3

    def test_only_lost_writes_are_refused(self) -> None:
        self.assertIsNone(Actor(actor_patterns.Configured, 1).use())
        self.assertRaisesRegex(RemoteError, "self._client.*would be lost", Actor(actor_patterns.Client, 1).fetch)
        self.assertRaisesRegex(RemoteError, "@readonly", Actor(actor_patterns.Wallet, 1).square, 2)


class Deployed(Deployment):
    source, project = Path(actor_patterns.__file__), ("pyproject.toml", "[tool.elasticcode]\nedition = 2\n")

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        (code := cls.directory / "code").mkdir()
        shutil.copy(cls.source, code)
        (code / cls.project[0]).write_text(cls.project[1])
        cls.node.spawn("actor_patterns", "--concurrency=1", directory=code)

    def log_of(self, call: Any) -> str:
        return call.logs()

    def spawn_output(self, file: str, code: str) -> str:
        self.commit({file: code})
        command = [BIN / "flowcli", "-a", self.node.address, "spawn", "-g", ".", "-m", Path(file).stem]
        return subprocess.run(command, cwd=self.repository, check=True, capture_output=True, text=True).stderr


class OnANode(InPython, Deployed):
    def test_a_deployment_warns_about_a_copied_table(self) -> None:
        code = "from elasticcode import actor\nRATES = {}\n@actor\nclass Wallet:\n    rates = RATES\n    shared: 'ClassVar' = RATES\n    def get(self): pass\n"
        self.assertEqual(re.findall(r"a copy of (\S+)", self.spawn_output("copied.py", code)), ["Wallet.rates"])


class InNodeJS(AnyLanguage, Deployed):
    source, project = Deployed.source.with_suffix(".mjs"), ("package.json", '{"elasticcode": {"edition": 2}}')
    agreeing = "Control Hash Closure Helper Weak BlobRow TwoLists ForEach NoAwait Bits LargeBits Nested SharedInit"
    only_warned = "InitReader ForEach NoAwait HasNoAwait NoPrototype Timer LateWrite"
    reported = {
        "TsPrivate": "TsPrivate.byId contains an object that occurs twice",
        "InitReader": "this._view does not see the changes of InitReader.rows",
        "InitWriter": "the constructor assigned to InitWriter.rows is not stored",
        "ForEach": "still reading ForEach.m",
        "NoAwait": "still reading NoAwait.m",
        "HasNoAwait": "still reading HasNoAwait.m",
        "MapCache": "a value of MapCache.m is not stored",
        "NoPrototype": "without a prototype in this.words",
        "Timer": "Timer.n is not stored",
        "LateWrite": "LateWrite.m was used after its method had returned",
        "Accessor": "Accessor.n is not stored",
        "MapSub": "MapSub inherits from Map is not stored",
        "ArrProp": "an array in this.a are not stored",
        "AfterDelete": "AfterDelete.n is not stored",
    }

    def run_plain(self, name: str, calls: list[list[Any]]) -> list[Any]:
        return Socket("actor_patterns.plain")(name, calls)

    def test_a_deployment_warns_about_an_inherited_collection(self) -> None:
        output = self.spawn_output("mapped.mjs", "/** @actor */\nexport class Wallet extends Map { add() {} }\n")
        self.assertIn("Wallet inherits from Map is not stored", output)

    def test_a_failure_in_unawaited_map_work_commits_nothing(self) -> None:
        payroll = Actor("actor_patterns.Payroll", 1)
        self.assertRaisesRegex(RemoteError, "no account", payroll.pay, ["a", "unknown"])
        self.assertIsNone(payroll.get())


if __name__ == "__main__":
    unittest.main()
