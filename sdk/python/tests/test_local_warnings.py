"""testing.local warns about the settings that it ignores, and about the requests that a node refuses."""

import contextlib
import logging
import random
import unittest
from datetime import datetime, timedelta, timezone
from unittest import mock

from deployment import Deployment

from elasticcode import Refused, Socket, durable, task, testing
from elasticcode._durable import _warnings

SOURCE = """from elasticcode import task
@task(per="tenant")
def report(tenant="all"): pass
@task(per="order.id")
def ship(order): pass
"""
report, ship = Socket("shop.report"), Socket("shop.ship")


@contextlib.contextmanager
def local(functions):
    """Yields the network and a list of its warnings."""
    found = []
    with mock.patch.dict(_warnings.issued, clear=True), mock.patch.object(logging.getLogger("elasticcode"), "warning", lambda _, text: found.append(text)):
        with testing.local(functions) as network:
            yield network, found


class Settings(unittest.TestCase):
    def test_an_ignored_setting_gets_one_warning_when_it_is_used(self):
        functions = {
            "cached": task(cache="1h", description="text", alone=False)(lambda: 1),
            "retried": task(retries=1)(lambda n: 1 / n),
            "nightly": task(cron="@daily")(lambda: 1),
            "unused": task(debounce="1s")(lambda: 1),
        }
        with local(functions) as (network, found):
            Socket("retried")(1)
            for _ in range(2):
                Socket("cached")()
                Socket("retried").submit(0).exception()
                network.advance("1d")
                Socket("retried").options(time_limit=1)(1)
        self.assertEqual([text.partition(";")[0].split()[-1] for text in found], ["cache", "retries", "cron", "time_limit"])

    def test_decorators_and_children_are_checked(self):
        @durable
        async def saga():
            return await report.submit(None)

        with local({"saga": saga, "shop.report": task(per="tenant")(lambda tenant: 1), "late": task(cron="0 25 * * *")(lambda: 1)}) as (_, found):
            self.assertEqual(Socket("saga")(), 1)
        self.assertRegex("\n".join(found), "^a node would refuse to deploy late.*hour '25'.*\na node would refuse a call of shop.report: bad_key.*$")


def requests():
    """Yields valid and invalid requests as a function and its keywords."""

    def call(**options):
        report.options(**options).enqueue()

    for key in ("a", "", 7, None, True, 1.5, [1], "é" * 128, "é" * 129):
        yield from ((report.enqueue, {"tenant": key}), (ship.enqueue, {"order": {"id": key}}), (ship.enqueue, {"order": key}))
    for name, values in {
        "tags": [dict.fromkeys("abcdefgh", 1), dict.fromkeys("abcdefghi", 1), {"a": "x" * 126}, {"a": "x" * 127}, {"a": "\n"}, {"": 1}],
        "key": ["k" * 256, "k" * 257, "\0"],
        "tracking": ["order-7", "0193a1b2-c3d4-7001-8f00-0123456789ab", "0193a1b2-c3d4-4001-8f00-0123456789ab"],
        "priority": [-5, 2**31 - 1, 2**31, 1.5, "high"],
        "at": [datetime.now(timezone.utc) + timedelta(days) for days in (3600, 3700)],
    }.items():
        yield from ((call, {name: value}) for value in values)
    rng, parts = random.Random(1), ["*"] * 20 + "? 0 1 7 13 31 60 */2 */0 2/3 1-5 5-1 5-0 1,2 1, feb FRI L".split()
    expressions = [" ".join(rng.choices(parts, k=rng.choice([4, 5, 5, 5, 6]))) for _ in range(60)]
    for name, values in {
        "cron": [*expressions, "@daily", "@every 1h", "0 0 29 2 *", "0 0 30 2 *", "0 0 30 2 mon", "0 0 * * fri-sun"],
        "timezone": ["UTC", "Europe/Berlin", "Europe/Berln", "Europe"],
        "name": ["", "n" * 100, "n" * 101, "\t"],
        "overlap": ["skip", "never"],
        "args": [["a"], ["a", "b"], ["x" * 20_000]],
    }.items():
        yield from ((report.schedules.set, {"name": "s", "cron": "@yearly", name: value}) for value in values)
    for fields in ({"interval": 1.5}, {"interval": "366d"}, {"interval": "367d"}, {"interval": "1d", "timezone": "UTC"}):
        yield report.schedules.set, {"name": "s", **fields}


def is_refused(request, keywords):
    try:
        request(**keywords)
    except Refused:
        return True
    return False


class Refusals(Deployment):
    def test_it_objects_to_the_same_requests_as_a_node(self):
        self.commit({"shop.py": SOURCE})
        self.flowcli("spawn", "-g", ".", "-m", "shop")
        exec(SOURCE, names := {"__name__": "shop"})
        for request, keywords in requests():
            with self.subTest(f"{keywords!r:.100}"):
                with local([names["report"], names["ship"]]) as (_, found):
                    raises = is_refused(request, keywords)
                self.assertEqual(raises or bool(found), is_refused(request, keywords), found)
