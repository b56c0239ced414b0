"""Calls with transaction= become rows, without a node. `make brokers` tests real databases."""

import asyncio
import contextlib
import json
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode import OUTBOX_SQL, Actor, Refused, Socket


class Connection:
    def __init__(self):
        self.rows = []

    def cursor(self):
        return contextlib.nullcontext(self)

    def execute(self, statement, values):
        self.rows.append(values)


class AsyncConnection(Connection):
    async def execute(self, statement, values):
        self.rows.append(values)


class Transactions(unittest.TestCase):
    def test_a_call_becomes_a_row(self):
        connection = Connection()
        result = Socket("shop.ship").options(transaction=connection, key="k").options(delay="2s", tags={"a": 1}, retries=3).enqueue(7, {"x": 1.0}, fast=True)
        (row,) = connection.rows
        self.assertEqual(json.loads(row.pop("options")), {"tags": ["a=1"], "delay": 2000, "policy": {"retries": 3}})
        self.assertEqual(row, {"key": "k", "socket": "shop.ship", "args": '[7,{"x":1.0}]', "kwargs": '{"fast":true}'})
        self.assertEqual(repr(result), "Result(key='k', socket='shop.ship')")
        for column in row:
            self.assertIn(f"  {column} ", OUTBOX_SQL)

    def test_an_actors_id_is_the_first_argument(self):
        connection = AsyncConnection()
        add = Actor("shop.Cart", "ada").add.options(transaction=connection)
        for _ in range(2):
            asyncio.run(add.aenqueue("tea"))
        self.assertEqual([row["args"] for row in connection.rows], ['["ada","tea"]'] * 2)
        self.assertNotEqual(*(row["key"] for row in connection.rows))

    def test_other_uses_are_refused(self):
        connection = Connection()
        ship = Socket("shop.ship").options(transaction=connection)
        for reason, use in [
            ("only with enqueue", ship.submit),
            ("only with enqueue", ship.run),
            ("only with enqueue", ship.step),
            ("only with enqueue", lambda: ship.map([1])),
            ("large binary values", lambda: ship.enqueue(bytes(1 << 20))),
            ("key is too long", ship.options(key="k" * 257).enqueue),
            ("needs an asynchronous", lambda: asyncio.run(ship.aenqueue())),
            ("is asynchronous", ship.options(transaction=AsyncConnection()).enqueue),
            ("must be a Django", ship.options(transaction=True).enqueue),
        ]:
            with self.subTest(reason), self.assertRaisesRegex(Refused, reason):
                use()
        self.assertEqual(connection.rows, [])


if __name__ == "__main__":
    unittest.main()
