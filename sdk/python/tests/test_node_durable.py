"""Actors, durable functions, generators and delays on a real node."""

import asyncio
import contextlib
import importlib.util
import os
import subprocess
import sys
import tempfile
import time
import unittest
from datetime import datetime, timedelta, timezone
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "sdk" / "python"))

from deployment import BIN  # noqa: E402

from elasticcode import Actor, Cancelled, NotFound, Result, Socket, flush, testing  # noqa: E402

JOBS = """
import os, time
from elasticcode import Socket, durable, this_call

def echo(value):
    return value

def die_once(path):
    if not os.path.exists(path):
        open(path, "w").close()
        os._exit(1)

def needs(path):
    return open(path).read()

@durable
async def clock(path):
    await Socket(echo).submit(time.time_ns())
    await Socket(die_once).submit(path)

@durable
async def fragile(path):
    return [await Socket(echo).submit(str(this_call().uuid())), await Socket(needs).submit(path)]

def crashing(path):
    for n in range(this_call().last_checkpoint or 0, 1000):
        if n == 500:
            die_once(path)
        this_call().checkpoint(n + 1)
        yield n
"""


def until(condition):
    deadline = time.monotonic() + 120  # only stops a test that hangs
    while not (value := condition()):
        assert time.monotonic() < deadline, "the condition never became true"
        time.sleep(0.02)
    return value


class Shop:
    """Tests of examples/processors/shop.py, which must pass both on a node and in testing.local."""

    def test_a_checkout_starts_an_order(self):
        cart, stock = Actor("shop.Cart", "ada"), Actor("shop.Stock", "tea")
        self.assertEqual((cart.add("tea"), cart.add(sku="tea", n=2), cart.count()), (1, 3, 3))
        cart.checkout()
        self.assertEqual(cart.count(), 0)
        until(lambda: stock.count() == 7)

    def test_an_order_is_answered_by_its_key(self):
        Socket("shop.fulfil").options(key="order-7").submit("bob", {"milk": 2})
        order = Result(key="order-7", socket="shop.fulfil")
        order.answer("approved")
        self.assertEqual(order.get(), "charged bob 10")
        self.assertRaises(NotFound, Result, key="order-8")

    def test_a_failed_or_cancelled_order_returns_its_items(self):
        self.assertRaisesRegex(ValueError, "only 10 of gold left", Socket("shop.fulfil"), "eve", {"gold": 11, "salt": 1})
        for force, left in ((False, 10), (True, 9)):
            order = Socket("shop.fulfil").submit("eve", {"salt": 1})
            order.wait_for("approved")
            order.cancel(force=force)
            self.assertRaises(Cancelled, order.get)
            self.assertEqual(Actor("shop.Stock", "salt").count(), left)

    def test_items(self):
        async def read(result):
            return [item async for item in result]

        result = Socket("shop.catalog").submit(3)
        self.assertEqual(asyncio.run(read(result)), ["product-0", "product-1", "product-2"])
        self.assertEqual(list(result.items(2)), ["product-2"])


class InProcess(Shop, unittest.TestCase):
    def setUp(self):
        spec = importlib.util.spec_from_file_location("shop", ROOT / "examples" / "processors" / "shop.py")
        shop = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(shop)
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        stack.enter_context(testing.local(shop))


class OnANode(Shop, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        cls.folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        stack.enter_context(mock.patch.dict(os.environ, FLOW_BIN=str(BIN)))
        cls.node = stack.enter_context(testing.node("shop", directory=ROOT / "examples" / "processors"))
        for name in ("jobs", "draft"):
            (cls.folder / name).mkdir()
            (cls.folder / name / f"{name}.py").write_text(JOBS)
        cls.node.spawn("jobs", directory=cls.folder / "jobs")

    def test_dev_stalls_in_the_first_turn(self):
        environment = {**self.node._environment, "FLOW_API": self.node.address, "HOME": str(self.folder), "XDG_DATA_HOME": str(self.folder), "XDG_CACHE_HOME": str(self.folder)}
        with subprocess.Popen([BIN / "flowcli", "dev", self.folder / "draft"], env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as dev:
            try:
                self.assertTrue(any("Watching" in line for line in dev.stdout))
                result = Socket("draft.clock").submit("unused")
                self.assertRegex(until(lambda: result.stalled), r"turn 1, draft.py:18: draft.echo has other arguments than recorded: now \[\d+\], before \[\d+\]")
                self.assertEqual(os.listdir(self.folder / "draft"), ["draft.py"])
            finally:
                dev.terminate()

    def test_a_rerun_reuses_the_journal(self):
        path = self.folder / "needed"
        failed = Socket("jobs.fragile").submit(str(path))
        self.assertRaises(FileNotFoundError, failed.get)
        path.write_text("there")
        again = failed.rerun().get()
        self.assertEqual(again[1], "there")
        self.assertEqual(failed.rerun(1).get(), again)

    def test_a_generator_continues_after_a_crash(self):
        self.assertEqual(list(Socket("jobs.crashing").submit(str(self.folder / "crashing"))), list(range(1000)))

    def test_batches_can_be_delayed(self):
        echo = Socket("jobs.echo")
        for later in (echo.options(delay="1d"), echo.options(at=datetime.now(timezone.utc) + timedelta(days=1))):
            results = [later.submit(n) for n in range(100)]
            flush()
            self.assertEqual(echo(1), 1)
            self.assertEqual({result._ask("Tasks/GetCall", {"id": result.id}).get("held") for result in results}, {"delayed"})
