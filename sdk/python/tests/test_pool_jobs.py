"""A job of a method's thread pool cannot send outside the method's transaction. Workers share this code with testing.local."""

from __future__ import annotations

import asyncio
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode import Actor, RemoteError, Socket, actor, bind_call, durable, event, readonly, task, testing  # noqa: E402

POOL = ThreadPoolExecutor(2)
credited, background, may_send = [], [], threading.Event()


@task
def credit(cents):
    credited.append(cents)


@durable
async def waits():
    return await event("paid")


def send_later():
    may_send.wait()
    credit.enqueue(10).get()


WAYS = {
    "awaited": lambda: POOL.submit(credit.enqueue, 10).result(),
    "unread error": lambda: wait([POOL.submit(credit.submit, 10)]),
    "map": lambda: list(POOL.map(credit.enqueue, [10])),
    "nested": lambda: POOL.submit(lambda: wait([POOL.submit(credit.enqueue, 10)])).result(),
    "answer": lambda: wait([POOL.submit(waits.answer, "paid", 10, match=7)]),
    "bound": lambda: POOL.submit(bind_call(credit.enqueue), 10).result(),
    "to_thread": lambda: asyncio.to_thread(credit.enqueue, 10),
    "schedule in a job": lambda: wait([POOL.submit(Socket(credit).schedules.set, "daily", interval="1d")]),
    "schedule in a bound job": lambda: wait([POOL.submit(bind_call(Socket(credit).schedules.set), "daily", interval="1d")]),
    "no send": lambda: POOL.submit(int).result(),
    "background": lambda: background.append(POOL.submit(send_later)),
}


@actor
class Account:
    cents: int = 100

    async def pay(self, way, fails=False):
        self.cents -= 10
        if asyncio.iscoroutine(sent := WAYS[way]()):
            await sent
        if fails:
            raise ValueError("declined")

    @readonly
    def balance(self, way="no send"):
        WAYS[way]()
        return self.cents


@task
def pay(way):
    WAYS[way]()


class PoolJobs(unittest.TestCase):
    def setUp(self):
        credited.clear()
        self.enterContext(testing.local(sys.modules[__name__]))

    def test_an_unbound_send_fails_the_method_and_sends_nothing(self):
        for way in ("awaited", "unread error", "map", "nested", "answer"):
            with self.subTest(way), self.assertRaisesRegex(RemoteError, "wrap the job with bind_call"):
                Actor(Account, "ada").pay(way)
        self.assertEqual((Actor(Account, "ada").balance(), credited), (100, []))

    def test_a_job_cannot_change_a_schedule_unnoticed(self):
        for way in ("schedule in a job", "schedule in a bound job"):
            with self.subTest(way), self.assertRaisesRegex(RemoteError, "a method cannot change schedules"):
                Actor(Account, "ada").pay(way)
        self.assertEqual((Actor(Account, "ada").balance(), list(Socket(credit).schedules)), (100, []))

    def test_a_bound_send_commits_with_the_method(self):
        for way in ("bound", "to_thread"):
            with self.subTest(way), self.assertRaisesRegex(RemoteError, "declined"):
                Actor(Account, "ada").pay(way, True)
            Actor(Account, "ada").pay(way)
        self.assertEqual((Actor(Account, "ada").balance(), credited), (80, [10, 10]))

    def test_a_job_can_send_once_its_method_has_returned(self):
        Actor(Account, "ada").pay("background")
        may_send.set()
        background.pop().result()
        self.assertEqual((Actor(Account, "ada").balance(), credited), (90, [10]))

    def test_code_without_a_transaction_to_undo_can_send(self):
        pay.submit("awaited").get()
        Actor(Account, "ada").balance("awaited")
        Actor(Account, "ada").pay("no send")
        self.assertEqual(credited, [10, 10])
