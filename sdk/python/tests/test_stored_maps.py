"""StoredMap, notify() and watch(), in testing.local and on a real node."""

import asyncio
import contextlib
import json
import random
import shutil
import subprocess
import sys
import typing
import unittest
import urllib.request
from itertools import islice
from pathlib import Path

from deployment import ROOT, Deployment

# isort: split
import map_actors

from elasticcode import Actor, Gone, NotFound, Refused, RemoteError, Socket, StoredMap, actor, testing, watch

KEYS = [-(2**63), -1, 2, 10, 2**63 - 1, "", "10", "a", "a\0", "\uff21", "😀", [], [1], [1, 2], [1, "a"], [2], ["a", 1], ["a!"]]  # in order


class AnyLanguage:
    """Tests that must pass in every runner."""

    @property
    def shelf(self):
        return Actor("map_actors.Shelf", self.id())

    def fails(self, kind, text, method, *args):
        with self.assertRaisesRegex(RemoteError, text) as caught:
            method(*args)
        self.assertEqual(caught.exception.type, kind)

    def test_random_operations_match_a_dict(self):
        rng, model = random.Random(91), {}
        for turn in range(40):
            steps = []
            for n in range(10):
                i, name = rng.randrange(len(KEYS)), rng.choice(["set", "set", "delete", "append", "get", "range"])
                if name == "range":
                    stop, reverse, limit = rng.choice([None, rng.randrange(len(KEYS))]), rng.random() < 0.5, rng.choice([None, 0, 1, 3])
                    found = [[KEYS[k], model[k]] for k in sorted(model, reverse=reverse) if i // 2 <= k and (stop is None or k < stop)]
                    steps.append(([name, KEYS[i // 2], None if stop is None else KEYS[stop], reverse, limit], found[:limit]))
                    continue
                steps.append(([name, KEYS[i], [n]], model.get(i, "absent") if name == "get" else None))
                if name == "set":
                    model[i] = [n]
                elif name == "delete":
                    model.pop(i, None)
                elif name == "append" and i in model:
                    model[i].append([n])  # the earlier results of this call refer to the same list
            operations, results = map(list, zip(*steps))
            self.assertEqual((self.shelf.write if turn % 2 else self.shelf.write_async)(operations), results, operations)

    def test_a_range_fetches_more_pages_and_allows_changes(self):
        self.shelf.write([["set", i, []] for i in range(1200)])
        self.shelf.write([["append to all", 1]])
        expected = [[i, [1]] for i in range(1200)]
        self.assertEqual(self.shelf.read([["range"], ["range", None, None, True, 1100]]), [expected, expected[:99:-1]])
        self.shelf.write([["clear"]])
        self.assertEqual(self.shelf.read([["range"]]), [[]])

    def test_a_failed_method_commits_nothing(self):
        notifications = watch(self.shelf)
        for text, operations in {
            "513 bytes .limit 512": [["set", "x" * 513, 1]],
            "limit 16": [["set", [1] * 17, 1]],
            "must be a string": [["set", 1.5, 1]],
            "64-bit": [["set", 2**63, 1]],
            "65537 bytes of JSON .limit 65536": [["set", 1, "x" * 65535]],
            "4097 map writes and notifications .limit 4096": [["set", i, 1] for i in range(4095)],
            "too large.*limit 262144": [["set", i, "x" * 65534] for i in range(4)],
            "notifications are too large": [["notify", "x" * (256 << 10)]],
            "blob|binary": [["large blob"]],
            "state is too large.*StoredMap": [["assign", "text", "x" * (256 << 10)]],
            "would be lost": [["delete state"], ["set", 1, 1]],
            "would reach nobody": [["delete state"]],
            "cannot be replaced": [["assign", "entries", {}]],
        }.items():
            with self.subTest(text):
                self.fails("bad_result", text, self.shelf.write, [["set", "lost", 1], ["notify", "lost"], *operations])
        with self.assertRaisesRegex(RemoteError, "failed with 1"):
            self.shelf.write([["set", "lost", 1], ["notify", "lost"], ["fail", "lost"]])
        self.assertEqual(self.shelf.write([["range"], ["set", "x" * 512, "x" * 65534], ["notify", "kept"]])[0], [])
        self.assertEqual(next(notifications), "kept")

    def test_a_read_only_method_cannot_write_or_notify(self):
        self.shelf.write([["set", 1, []]])
        for operation in (["set", 2, 1], ["delete", 1], ["append", 1, 1], ["notify", 1]):
            self.fails("read_only", "@readonly", self.shelf.read, [operation])

    def test_a_durable_method_notifies_once_and_has_no_maps(self):
        notifications = watch(self.shelf)
        self.shelf.durably([["notify", 1]])
        self.fails("bad_result", "@durable method cannot use the StoredMap entries", self.shelf.durably, [["notify", "lost"], ["get", 1]])
        self.shelf.write([["notify", 2]])
        self.assertEqual(list(islice(notifications, 2)), [1, 2])

    def test_a_watch_resumes_until_the_actor_is_deleted(self):
        self.shelf.write([["notify", "early"], ["set", 1, 1]])
        notifications = watch(self.shelf)
        self.shelf.write([["notify", None], ["notify", b"two"]])
        self.assertEqual([next(notifications), next(watch(self.shelf, offset=notifications.offset)), next(watch(self.shelf, offset=0))], [None, b"two", "early"])
        self.shelf.write([["set", 2, 1], ["delete state"]])
        self.assertEqual(self.shelf.write([["range"], *[["notify", "new"]] * 5])[0], [])
        self.assertRaisesRegex(Gone, "deleted", watch, self.shelf, offset=notifications.offset)


class InPython(AnyLanguage):
    def test_keys_and_values_have_their_declared_types(self):
        ledger = Actor(map_actors.Ledger, self.id())
        ledger.put(1)
        ledger.double()
        self.fails("bad_result", "a key of Ledger.orders", ledger.put, "two")
        self.fails("bad_result", "Ledger.orders.*Order", ledger.put, 2, False)
        self.assertEqual(ledger.show(), "[(('ada', 1), Order(total=Decimal('2.20'), days={datetime.date(2030, 1, 2)}, receipt=b'r'))]")

    def test_dict_does_not_take_keys_for_pairs(self):
        self.assertEqual(self.shelf.write([["set", "de", 1], ["set", [7, "ada"], 2], ["dict"]])[-1], "{'de': 1, (7, 'ada'): 2}")

    def test_a_read_only_method_keeps_its_version(self):
        ledger = Actor(map_actors.Ledger, self.id())
        ledger.put(1)
        self.assertIn("1.10", ledger.show_after_a_write())
        self.assertIn("2.20", ledger.show())

    def test_an_async_watch_survives_a_cancellation(self):
        async def follow():
            notifications = watch(self.shelf)
            with self.assertRaises(asyncio.TimeoutError):
                await asyncio.wait_for(notifications.__anext__(), 0.01)
            self.shelf.write([["notify", 1]])
            async for value in notifications:
                return value

        self.assertEqual(asyncio.run(follow()), 1)

    def test_a_watcher_that_falls_behind_gets_gone(self):
        notifications = watch(self.shelf)
        for _ in range(5):
            self.shelf.write([["notify", "x" * 250_000]])
        self.assertRaisesRegex(Gone, "dropped", next, notifications)
        self.assertRaisesRegex(Refused, "invalid offset", watch, self.shelf, offset=7)
        self.assertRaises(NotFound, watch, Actor("map_actors.Missing", 1))


class Locally(InPython, unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        stack.enter_context(testing.local(map_actors))

    def test_a_key_that_changes_its_type_gets_a_warning(self):
        @actor
        class Index:
            names: StoredMap[str, int]
            paths: StoredMap[list[int], int]
            pairs: StoredMap[tuple[str, int], int]

            def add(self):
                self.names[7] = self.names[8] = self.paths[[1]] = self.pairs["a", 1] = 0
                return self.names[7]

        with testing.local([Index]), self.assertLogs("elasticcode") as logs:
            self.assertEqual(Actor(Index, 1).add(), 0)
        self.assertRegex("\n".join(logs.output), r"^.*Index.names has the type int, but is read back as str.*\n.*Index.paths has the type list.*$")

    def test_a_listed_key_can_be_looked_up(self):
        @actor
        class Club:
            points: StoredMap[str, int]
            seats: StoredMap[tuple[str, int], int]
            mixed: StoredMap[typing.Union[str, int], int]

            def fill(self):
                self.points[7] = self.points[8] = self.points["8"] = self.seats[7, 1] = self.seats["A", 1] = self.seats["B", 1] = self.mixed[7] = 10

            def double(self):
                for entries in (self.points, self.seats):
                    for key in list(entries):
                        entries[key] *= 2
                return list(self.points.items()), list(self.seats.values())

            def look(self):
                return self.points.get("7"), self.points.get(7), self.points.get("07"), self.mixed.get("7"), [row for row, _ in self.seats.range(start="B")]

            def convert(self):
                self.points["7"] = self.points.pop("7")
                return list(self.points), 7 in self.points

        with testing.local([Club]), self.assertLogs("elasticcode") as logs:
            club = Actor(Club, 1)
            club.fill()
            self.assertEqual(club.double(), [[["7", 20], [8, 20], ["8", 20]], [20, 20, 20]])
            self.assertEqual(club.look(), [20, 20, None, None, [["B", 1]]])
            self.assertEqual(club.convert(), [[8, "7", "8"], False])
        self.assertIn("a stored key of Club.points does not have its declared type", "".join(logs.output))

    def test_a_watch_lets_time_pass_but_does_not_hang(self):
        notifications = watch(self.shelf)
        self.shelf.write.options(delay="1h").submit([["notify", 1]])
        self.assertEqual(next(notifications), 1)
        self.assertRaisesRegex(Refused, "would wait forever", next, notifications)


class Deployed(Deployment):
    source, options = Path(map_actors.__file__), ("--concurrency=2",)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        (cls.directory / "code").mkdir()
        shutil.copy(cls.source, cls.directory / "code")
        cls.node.spawn("map_actors", *cls.options, directory=cls.directory / "code")

    def check_redeclaring(self, file, as_map, as_attribute):
        def deploy(code):
            self.commit({file: code})
            self.flowcli("spawn", "-g", ".", "-m", "changing", "--accept-changes")

        with_map, with_attribute = Actor("changing.Box", "map"), Actor("changing.Box", "attribute")
        deploy(as_map)
        with_map.add()
        deploy(as_attribute)
        with_attribute.add()
        self.fails("bad_value", "stored as a StoredMap.*new name", with_map.add)
        deploy(as_map)
        self.fails("bad_value", "declared as a StoredMap.*new name", with_attribute.add)
        self.assertEqual((with_map.add(), self.json("actor", "show", "changing.Box", "attribute")["state"]), (2, {"items": {"n": 1}}))


class OnANode(InPython, Deployed):
    def test_redeclaring_an_attribute_fails_and_keeps_the_data(self):
        code = "from elasticcode import StoredMap, actor\n@actor\nclass Box:\n  %s\n  def add(self):\n    n = self.items['n'] = self.items.get('n', 0) + 1\n    return n\n"
        self.check_redeclaring("changing.py", code % "items: StoredMap[str, int]", code % "def __init__(self): self.items = {}")

    def test_a_reader_whose_version_is_gone_restarts_a_few_times(self):
        ledger = Actor(map_actors.Ledger, self.id())
        ledger.put(1)
        self.assertEqual(ledger.show_after_a_deletion(1), [2])
        self.fails("outdated", "the actor was deleted", ledger.show_after_a_deletion, 100)

    def test_a_worker_node_reads_maps(self):
        self.commit({"remote.py": self.source.read_text()})
        self.flowcli("add", "scheduler", "pool")
        with self.node.worker_node(scheduler="pool") as name:
            self.flowcli("spawn", "-g", ".", "-m", "remote", "--scheduler", "pool")
            shelf = Actor("remote.Shelf", 1)
            shelf.write([["set", 1, "one"]])
            self.assertEqual((shelf.write([["get", 1], ["delete", 1]])[0], self.json("actor", "show", "remote.Shelf", "1")["node"]), ("one", name))

    def test_a_rollback_keeps_the_fields_that_it_does_not_know(self):
        for extra, method, args in (("\n    note: str = 'new'", "put", (1,)), ("", "double", ())):
            self.commit({"fields.py": self.source.read_text().replace("receipt: bytes", "receipt: bytes" + extra)})
            self.flowcli("spawn", "-g", ".", "-m", "fields")
            Socket("fields.Ledger." + method)(1, *args)
        value = self.json("actor", "show", "fields.Ledger", "1", "--map", "orders")["entries"][0]["value"]
        self.assertEqual((value["total"], value["note"]), ("2.20", "new"))

    def test_flowcli_shows_maps_and_notifications(self):
        actor = "map_actors.Shelf", self.id()
        self.shelf.write([["set", [1, "a"], {"n": 1}], ["notify", "one"], ["notify", [2]]])
        self.flowcli("actor", "set", *actor, "note=1", "--force")
        self.assertRegex(self.flowcli("actor", "show", *actor), r"entries\W+1\W+16")
        self.assertEqual(self.json("actor", "show", *actor, "--map", "entries"), {"entries": [{"key": [1, "a"], "value": {"n": 1}}], "total": 1})
        self.assertIn("its maps are: entries", self.flowcli("actor", "show", *actor, "--map", "entry", fails=True))
        first = json.loads(self.flowcli("-o", "jsonl", "actor", "watch", *actor, "--offset=0", "--count=1"))
        self.assertEqual((first["value"], self.flowcli("actor", "watch", *actor, "--offset", first["offset"], "--count=1")), ("one", "[2]\n"))

    def test_server_sent_events_resume_and_end(self):
        def connect(last=""):
            url = f"{self.node.address}/flow.v1/watch/map_actors.Shelf/{self.id()}"
            return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(urllib.request.Request(url, headers={"Last-Event-ID": last}), timeout=120)

        def event(stream):
            fields = dict(line.decode().strip().split(": ", 1) for line in iter(stream.readline, b"\n"))
            return fields if "data" in fields else event(stream)

        with connect() as stream:
            self.shelf.write([["notify", "a\nb"], ["notify", 2]])
            self.assertEqual((first := event(stream))["data"], '"a\\nb"')
        with connect(first["id"]) as stream:
            self.assertEqual(event(stream)["data"], "2")
            self.shelf.write([["delete state"]])
            self.assertEqual((last := event(stream))["event"], "failed")
        with connect(last["id"]) as stream:
            self.assertEqual(stream.status, 204)

    def test_a_failed_method_is_reproduced_with_the_entries_that_it_read(self):
        self.commit({"recorded.py": self.source.read_text(), "pyproject.toml": '[tool.elasticcode]\nmodule = "recorded"\n'})
        self.flowcli("spawn", "-g", ".")
        shelf = Actor("recorded.Shelf", 1)
        shelf.write([["set", ["é", 1], "then"]])
        failed = shelf.write.submit([["range", ["é"], None, True, 5], ["fail", ["é", 1]]])
        self.assertRaises(RemoteError, failed.get)
        shelf.write([["set", ["é", 1], "now"]])
        output = self.flowcli("reproduce", failed.id, "--yes", fails=True)
        self.assertIn("failed with then", output)
        self.assertNotIn("not recorded", output)
        self.flowcli("reproduce", failed.id, "--save", "test_saved.py")
        replay = f"from elasticcode import testing; testing.replay({str(next(self.repository.glob('*.json')))!r}, side_effects=True)"
        self.assertIn("failed with then", subprocess.run([sys.executable, "-c", replay], env={"PYTHONPATH": str(ROOT / "sdk/python")}, capture_output=True, text=True).stderr)


class InASharedWorker(Deployed):
    options = ("--concurrency=8", "--call-cpus=0.01")

    def test_concurrent_methods_read_their_own_actors(self):
        shelves = [Actor(map_actors.Shelf, n) for n in range(8)]
        for n, shelf in enumerate(shelves):
            shelf.write_async([["set", key, n] for key in range(20)])
        calls = [shelf.write_async.submit([["get", key] for key in range(20)]) for shelf in shelves]
        self.assertEqual([call.get() for call in calls], [[n] * 20 for n in range(8)])


@unittest.skipUnless(shutil.which("node"), "Node.js is not installed")
class InNodeJS(AnyLanguage, Deployed):
    source = Deployed.source.with_suffix(".mjs")

    def test_redeclaring_a_property_fails_and_keeps_the_data(self):
        code = 'import { StoredMap } from "elasticcode";\n/** @actor */\nexport class Box { items = %s; async add() { %s } }\n'
        as_map = code % ("new StoredMap()", 'const n = 1 + (await this.items.get("n") ?? 0); this.items.set("n", n); return n;')
        self.check_redeclaring("changing.mjs", as_map, code % ("{}", "this.items.n = 1;"))

    def test_a_map_cannot_be_mistaken_for_an_object_or_a_built_in_map(self):
        self.fails("TypeError", "not stored; use set", self.shelf.write, [["index", "ada", 1]])
        self.fails("TypeError", "has no size", self.shelf.write, [["size"]])

    def test_the_client_watches(self):
        self.assertEqual(Socket("map_actors.follow")(self.id()), [1, 2, 2, "early", "Gone"])
