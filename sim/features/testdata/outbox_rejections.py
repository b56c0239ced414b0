"""Checks that the Result of a rejected outbox row raises, and that a repeated row gets its key's result."""

import asyncio
import sys
import unittest
from typing import Any

import psycopg

from elasticcode import Refused, Result, Socket

check = unittest.TestCase()
TIMEOUT = 120


def enqueue(key: str, *args: Any, **kwargs: Any) -> Result[Any]:
    with psycopg.connect(sys.argv[1]) as conn:
        return Socket("inbox.pair").options(transaction=conn, key=key).enqueue(*args, **kwargs)


async def awaited(result: Result[Any]) -> Any:
    return await result


invalid = enqueue("corrected", "é")
check.assertRaisesRegex(Refused, "wrong arguments", invalid.get, TIMEOUT)
check.assertTrue(invalid.done())
check.assertIsInstance(invalid.exception(), Refused)
check.assertRaisesRegex(Refused, "wrong arguments", asyncio.run, awaited(enqueue("awaited")))
check.assertEqual(enqueue("corrected", 1, 2).get(TIMEOUT), [1, 2])

for size in 1, 300_000, 1_100_000:
    key, text = f"size {size}", "é" + "x" * size
    for _ in range(2):
        check.assertEqual(enqueue(key, second=1.0, first=text).get(TIMEOUT), [text, 1.0])
    check.assertRaisesRegex(Refused, "other arguments", enqueue(key, second=2, first=text).get, TIMEOUT)

check.assertEqual(Socket("inbox.pair").options(key="direct").enqueue(1, second={"a": 2}).get(TIMEOUT), [1, {"a": 2}])
check.assertEqual(enqueue("direct", 1, second={"a": 2}).get(TIMEOUT), [1, {"a": 2}])
