"""The options of a durable function's children, and deadlocks, both on a node and in testing.local."""

import contextlib
import importlib.util
import os
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "sdk" / "python"))

from deployment import BIN  # noqa: E402

from elasticcode import Actor, Socket, testing  # noqa: E402

FAMILY = """
import asyncio
from datetime import datetime, timedelta, timezone
from elasticcode import Actor, RemoteError, Socket, actor, durable, event, this_call

def echo(value, suffix=""):
    return value + suffix

def flaky():
    if this_call().retries < 2:
        raise ConnectionError
    return this_call().retries + 1

def ask(id):
    return Actor("family.Account", id).balance()

@durable
async def call(socket, options, args=(), named={}):
    try:
        return await Socket(socket).options(**options).submit(*args, **named)
    except RemoteError as error:
        return f"{error.type}: {error.message}"

def sizes(text, data):
    return [len(text), len(data)]

@durable
async def large():
    return await Socket(sizes).options(retries=1).submit("x" * 600_000, data=await Socket(zeros).submit())

def zeros():
    return bytes(600_000)

@durable
async def postponed(how):
    hour = {"delay": "1h"} if how == "delay" else {"at": this_call().now() + timedelta(hours=1)}
    child = Socket(echo).options(retries=1, **hour).submit("late")
    await Socket(echo).submit("early")
    waiting = not child.done()
    child.cancel()
    await asyncio.wait([child])
    return [waiting, child.cancelled()]

@actor
class Account:
    def balance(self):
        return 1

    @durable
    async def later(self):
        balance = Actor("family.Account", this_call().actor_id).balance.submit()
        await Socket(echo).submit("first")
        return await balance

    @durable
    async def indirectly(self):
        return await Socket(ask).submit(this_call().actor_id)

    @durable
    async def transfer(self, to):
        await event("go")
        return await Actor("family.Account", to).balance.submit()

    @durable
    async def impatient(self, to):
        await asyncio.wait([Actor("family.Account", to).balance.submit(), Socket(echo).submit("")], return_when=asyncio.FIRST_COMPLETED)
        await event("done")
"""


def write_family(stack):
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    (folder / "family.py").write_text(FAMILY)
    return folder


class Children:
    def test_a_child_with_a_policy_gets_its_arguments(self):
        self.assertEqual(Socket("family.call")("family.echo", {"retries": 1, "tags": {"kind": "plain"}}, ["a"], {"suffix": "b"}), "ab")

    def test_a_child_with_a_policy_gets_large_values_and_blobs(self):
        self.assertEqual(Socket("family.large")(), [600_000, 600_000])

    def test_a_child_with_a_policy_is_rejected_like_any_call(self):
        self.assertRegex(Socket("family.call")("family.missing", {"retries": 1}), "^no_socket: ")

    def test_a_child_with_a_policy_can_be_postponed(self):
        for how in ("delay", "at"):
            self.assertEqual(Socket("family.postponed")(how), [True, True])

    def test_a_wait_in_a_later_turn_is_a_deadlock(self):
        self.assertIn("is waiting for this one", str(Actor("family.Account", "later").later.submit().exception()))

    def test_a_blocking_call_of_an_awaited_function_is_a_deadlock(self):
        self.assertIn("is waiting for this one", str(Actor("family.Account", "indirectly").indirectly.submit().exception()))

    def test_one_of_two_actors_that_wait_for_each_other_fails(self):
        calls = [Actor("family.Account", a).transfer.enqueue(b) for a, b in ("xy", "yx")]
        for call in calls:
            call.wait_for("go")
        for call in calls:
            call.answer("go")
        self.assertEqual(sorted("is waiting for this one" in str(call.exception()) for call in calls), [False, True])

    def test_an_abandoned_wait_is_no_deadlock(self):
        patient = Actor("family.Account", "p").transfer.enqueue("q")
        patient.wait_for("go")
        impatient = Actor("family.Account", "q").impatient.enqueue("p")
        impatient.wait_for("done")
        patient.answer("go")
        Socket("family.call")("family.echo", {}, ["a turn that follows the answer's"])
        impatient.answer("done")
        self.assertEqual(patient.get(), 1)


class InProcess(Children, unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        spec = importlib.util.spec_from_file_location("family", write_family(stack) / "family.py")
        family = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(family)
        stack.enter_context(testing.local(family))


class OnANode(Children, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        stack.enter_context(mock.patch.dict(os.environ, FLOW_BIN=str(BIN)))
        stack.enter_context(testing.node("family", directory=write_family(stack)))

    def test_a_child_is_one_call_with_its_policy_and_tags(self):
        parent = Socket("family.call").enqueue("family.flaky", {"retries": 2, "retry_delay": "1ms", "tags": {"order": 7}})
        self.assertEqual(parent.get(), 3)
        tagged = parent._ask("Tasks/ListCalls", {"tags": ["order=7"]})["calls"]
        self.assertEqual([(call["socket"], call["parent"]) for call in tagged], [("family.flaky", parent.id)])

    def test_invalid_options_reject_the_child(self):
        self.assertRegex(Socket("family.call")("family.echo", {"tags": {"note": "x" * 200}}, ["a"]), "^invalid: .*too long")
        self.assertRegex(Socket("family.call")("family.echo", {"retries": 10**6}, ["a"]), "^invalid: .*retries")
