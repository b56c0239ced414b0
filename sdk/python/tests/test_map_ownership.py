"""A stored map keeps its entries when other calls run its code, and when a method converts its keys."""

import contextlib
import gc
import shutil
import unittest
from itertools import islice
from unittest import mock

from deployment import Deployment

# isort: split
import ownership_actors
from ownership_actors import Notes, Stock

from elasticcode import Actor, RemoteError, testing, watch
from elasticcode._durable import _map_handles, _warnings

CONVERTED = {"5": 50}
CONVERSION = 'm["5"] = m[5] + m.get("5", 0); del m[5]'

# Each program starts with {5: 50}, and has a result r and the remaining entries. "old" stands for the key 5.
PROGRAMS = {
    CONVERSION: (None, CONVERTED),
    'm["5"] = m.get("5", 0) + m[5]; del m[5]; r = m["5"]': (50, CONVERTED),
    'm["5"] = m.pop(5)': (None, CONVERTED),
    'm["5"] = m.pop("5")': (None, CONVERTED),
    'm.setdefault("5", m[5]); del m[5]': (None, CONVERTED),
    'if "5" not in m: m["5"] = m[5]\ndel m[5]': (None, CONVERTED),
    "for k, v in list(m.items()): m[k] = v; del m[int(k)]": (None, CONVERTED),
    "for k in list(m): m[k] = m.pop(int(k))": (None, CONVERTED),
    'v = m["5"]; del m[5]; m["5"] = v; m.pop(5, None)': (None, CONVERTED),
    "for k, v in list(pairs.items()): pairs[k] = v; del pairs[5, 1]\nr = list(pairs.values())": ([50], {"old": 50}),
    'm["5"] = m.get("5", 0) + 1': (None, {"old": 51}),
    'm["5"] += 1; r = m[5]': (51, {"old": 51}),
    'if "5" in m: r = m.pop(5)': (50, {}),
    'r = "5" in m; del m[5]': (True, {}),
    'm["5"] += 1; del m["5"]': (None, {}),
    'm["5"] -= 50\nif not m["5"]: del m[5]': (None, {}),
    'm["5"] = m.get("5", 0) - 50\nif not m["5"]: del m[5]': (None, {}),
    'assert "5" in m; del m[5]': (None, {}),
}


class Anywhere:
    def notes(self, name):
        return Actor(Notes, self.id() + name), self.id() + name

    def test_a_map_uses_its_own_transaction_in_any_context(self):
        (ada, adas), (bob, _) = self.notes("ada"), self.notes("bob")
        ada.leave()
        self.assertEqual([bob.count_in(adas), bob.count_in(adas), bob.count_in("no call")], [1, 2, 3])
        self.assertEqual([ada.read_copy(), bob.read_copy()], [None, 3])

    def test_leftover_code_is_refused(self):
        ada, adas = self.notes("ada")
        ada.leave()
        self.assertIn("already returned", ada.count_in(adas))
        self.assertIn("only in a method", ada.count_in_thread())

    def test_an_idle_or_discarded_instance_serves_only_its_own_actor(self):
        (ada, adas), (bob, _) = self.notes("ada"), self.notes("bob")
        ada.count_in("no call")
        for fails in (False, True):
            ada.leave.submit(fails).exception()
            for message in bob.read_of(adas):
                self.assertIn("belongs to another actor", message)
            self.assertEqual(ada.read_of(adas), [1, 1])

    def test_a_conversion_keeps_the_entry_and_only_one_run_commits(self):
        for n, (code, (result, entries)) in enumerate(PROGRAMS.items()):
            for method in ("run", "run_async"):
                with self.subTest(code, method=method):
                    stock = Actor(Stock, f"{method}{n}")
                    stock.fill()
                    self.assertEqual([getattr(stock, method)(code, ["once"]), *stock.show()], [result, ["once"], entries])
                    self.assertEqual(list(islice(watch(stock, offset=0), 2)), [1, "shown"])

    def test_a_failed_conversion_changes_nothing(self):
        stock = Actor(Stock, self.id())
        stock.fill()
        for code in (CONVERSION + "; m[6]", CONVERSION + '; assert "5" not in m', 'if "5" not in m: raise OSError\n' + CONVERSION):
            self.assertRaises(RemoteError, stock.run, code, [1])
        self.assertEqual(stock.show(), [[], {"old": 50}])

    def test_a_scalar_bound_stands_for_a_tuple_of_one_element(self):
        code = 'pairs["a", 1] = 1; pairs["b", 1] = 2; r = [[n for _, n in rows] for rows in (pairs.range(start="b"), pairs.range(stop="b"))]'
        self.assertEqual(Actor(Stock, self.id()).run(code, [1]), [[2], [1]])


class Locally(Anywhere, unittest.TestCase):
    def setUp(self):
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.stack.enter_context(testing.local(ownership_actors))

    def test_only_mixed_spellings_get_a_warning(self):
        for code, warns in {'m[5], m["5"]': True, 'm["5"], m[5]': True, 'm["5"] += m["5"]': False, 'm["5"] = m.pop(5) + m.get("5", 0)': False}.items():
            with self.subTest(code), mock.patch.dict(_warnings.issued, clear=True):
                Actor(Stock, code).fill()
                Actor(Stock, code).run(code, [1])
                self.assertEqual("two spellings" in "".join(_warnings.issued), warns)

    def test_a_discarded_instance_is_freed(self):
        before = set(_map_handles._by_instance.values())
        Actor(Stock, 1).run.submit("m[5]", [1]).exception()
        gc.collect()
        self.assertLessEqual(set(_map_handles._by_instance.values()), before)


class InASharedWorker(Anywhere, Deployment):
    node_flags = ("--cpus=1",)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        (code := cls.directory / "code").mkdir()
        shutil.copy(ownership_actors.__file__, code)
        (code / "pyproject.toml").write_text('[tool.elasticcode]\napp = "ownership_actors"\nconcurrency = 8\n')
        cls.node.spawn(directory=code)
