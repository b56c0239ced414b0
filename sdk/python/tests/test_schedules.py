"""Named schedules, from Python and the CLI."""

import sys
import unittest
from datetime import datetime, timedelta, timezone
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))

from deployment import Deployment  # noqa: E402

from elasticcode import Actor, FlowError, NotFound, Refused, RemoteError, Socket, testing  # noqa: E402

SHOP = """
from decimal import Decimal
from elasticcode import Socket, actor, durable, task, this_call

@task
def report(customer: str, *, limit: Decimal = Decimal(1)) -> str:
    return f"{customer} {limit * 2} {this_call().tick:%d}"

@task(cron="0 0 1 1 *")
def yearly(when):
    return when

@actor
class Meter:
    def __init__(self):
        self.days = []

    def read(self):
        self.days.append(this_call().tick.day)

    def plan(self):
        Socket("shop.report").schedules.set("never", interval=1, args=["x"])

    def planned(self):
        return len(list(Socket("shop.report").schedules))

@durable
async def subscribe():
    Socket("shop.report").schedules.set("never", interval=1, args=["x"])
"""
REMOVED = "from elasticcode import task\n@task\ndef other(): pass\n"
MONDAY, FRIDAY = (datetime(2024, 12, day, tzinfo=timezone.utc) for day in (2, 6))
RARELY = "0 0 29 2 *"


class OnANode(Deployment):
    def deploy(self, module, *options, code=SHOP, fails=False):
        self.commit({f"{module}.py": code.replace("shop.", f"{module}."), "pyproject.toml": f'[tool.elasticcode]\napp = "{module}"\n'})
        return self.flowcli("spawn", *options, fails=fails)

    def results(self, socket, name):
        calls = self.json("ls", "calls", "--socket", socket, "--tag", f"schedule={name}")["calls"]
        return sorted(self.flowcli("task", "result", call["id"]).strip() for call in calls)

    def test_a_schedule_ticks_pauses_and_survives_deployments(self):
        self.deploy("ticks")
        schedules = Socket("ticks.report").schedules
        schedules.set("acme", interval="1s", args=["acme"])
        self.until(lambda: schedules.get("acme").calls >= 2)
        paused = schedules.pause("acme")
        self.assertEqual((paused.paused, paused.next, paused.interval, paused.args), (True, None, timedelta(seconds=1), ["acme"]))
        self.assertEqual(len(self.results("ticks.report", "acme")), paused.calls)

        self.deploy("ticks", code=SHOP + "# changed\n")
        self.assertEqual(schedules.set("acme", interval=1, args=["acme"]), paused)
        self.assertIn("its 1 named schedule", self.deploy("ticks", "--prune", code=REMOVED, fails=True))
        self.assertIn("resumed; the next tick is at", self.flowcli("schedule", "resume", "ticks.report", "acme"))
        self.until(lambda: schedules.get("acme").calls > paused.calls)
        self.flowcli("schedule", "delete", "ticks.report", "acme")
        self.assertEqual(list(schedules), [])
        self.assertRaises(NotFound, schedules.delete, "acme")

    def test_backfills(self):
        self.deploy("past")
        schedules = Socket("past.report").schedules
        schedules.set("tokyo", cron="0 9 * 12 *", timezone="Asia/Tokyo", args=["tokyo"], kwargs={"limit": "1.5"})
        schedules.pause("tokyo")
        self.assertEqual(schedules.backfill("tokyo", since=MONDAY, until=FRIDAY), 4)
        self.assertEqual(self.flowcli("schedule", "backfill", "past.report", "tokyo", "--since", "2024-12-02", "--until", "2024-12-07"), "created 1 call for 5 ticks\n")
        self.assertEqual([text for text in self.results("past.report", "tokyo") if text.endswith(("02", "06"))][:2], ["tokyo 3.0 02", "tokyo 3.0 06"])

        self.assertEqual(Socket("past.yearly").schedules.backfill(since=MONDAY - timedelta(days=365), until=MONDAY), 1)
        (call,) = self.json("ls", "calls", "--socket", "past.yearly")["calls"]
        self.assertEqual(self.flowcli("task", "result", call["id"]).strip(), "2024-01-01T00:00:00Z")

        meter = Actor("past.Meter", "m1")
        meter.read.schedules.set("m1", cron="0 0 2-5 12 *")
        meter.read.schedules.pause("m1")
        self.assertEqual(meter.read.schedules.backfill("m1", since=MONDAY, until=FRIDAY), 4)
        self.until(lambda: self.json("actor", "show", "past.Meter", "m1")["state"] == {"days": [2, 3, 4, 5]})

    def test_a_backfill_after_a_change_of_the_times_needs_force(self):
        self.deploy("forced")
        schedules = Socket("forced.report").schedules
        schedules.set("acme", interval=2, args=["acme"])
        self.until(lambda: schedules.get("acme").calls >= 3)
        last = schedules.pause("acme").last
        schedules.set("acme", interval=1, args=["acme"])
        first, middle = last - timedelta(seconds=4), last - timedelta(seconds=2)  # each period has a tick that only the new interval has
        self.assertRaisesRegex(FlowError, "may already have run", schedules.backfill, "acme", since=first, until=middle)
        self.assertGreater(schedules.backfill("acme", since=first, until=middle, force=True), 0)
        backfill = "schedule", "backfill", "forced.report", "acme", "--since", middle.isoformat(), "--until", last.isoformat()
        self.assertIn("--force", self.flowcli(*backfill, fails=True))
        self.assertRegex(self.flowcli(*backfill, "--force"), "created [12] call")

    def test_lists_and_mistakes(self):
        self.deploy("many")
        schedules = Socket("many.report").schedules
        self.assertIn("has no schedule", self.flowcli("ls", "schedules", "many.report", fails=True))
        self.flowcli("schedule", "set", "many.report", "Zoë & co", "--cron", RARELY, "--data", '{"customer": "z"}')
        names = [f"c{number:04}" for number in range(1001)]
        for name in names:
            schedules.set(name, cron=RARELY, args=[name])
        self.assertEqual([each.name for each in schedules], ["Zoë & co", *names])
        self.assertEqual(len(self.flowcli("-o", "jsonl", "ls", "schedules", "many.report").splitlines()), 1002)
        self.assertRegex(self.flowcli("ls", "schedules", "many.report", "Zoë & co"), r"many.report\W+Zoë & co\W+0 0 29 2 \* UTC\W+on")

        self.assertRaisesRegex(Refused, "wrong arguments", schedules.set, "a", cron=RARELY, args=[1, 2])
        self.assertRaisesRegex(Refused, "must be a list", schedules.set, "a", cron=RARELY, args="acme")
        self.assertRaisesRegex(Refused, "large binary", schedules.set, "a", cron=RARELY, args=[bytes(1 << 20)])
        self.assertRaisesRegex(RemoteError, "cannot use schedules", Socket("many.subscribe").run)
        self.assertRaisesRegex(RemoteError, "a method cannot change schedules", Actor("many.Meter", "m").plan)
        self.assertEqual(Actor("many.Meter", "m").planned(), 1002)
        self.assertIn("missing schedule name", self.flowcli("schedule", "set", "many.report", "--interval", "1d", fails=True))


class Locally(unittest.TestCase):
    def test_schedules_are_stored(self):
        with testing.local({"shop.report": lambda customer, limit: None}):
            schedules = Socket("shop.report").schedules
            schedules.set("acme", interval="1d", args=["acme"], kwargs={"limit": 2})
            schedules.pause("acme")
            (found,) = schedules
            self.assertEqual((found.name, found.interval, found.args, found.kwargs, found.paused), ("acme", timedelta(days=1), ["acme"], {"limit": 2}, True))
            schedules.delete("acme")
            self.assertRaises(NotFound, schedules.get, "acme")


if __name__ == "__main__":
    unittest.main()
