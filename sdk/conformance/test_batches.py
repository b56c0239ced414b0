"""Clients send several calls in one request. An odd or invalid value in one call must not fail the others."""

import asyncio
import contextlib
import inspect
import json
import logging
import os
import random
import subprocess
import sys
import threading
import unittest
import uuid
from datetime import datetime, timezone
from decimal import Decimal
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "python/tests"))

from deployment import BIN  # noqa: E402
from driver import HERE, WAIT  # noqa: E402

from elasticcode import NotFound, Result, Socket, testing, upload  # noqa: E402
from elasticcode._background import _mux  # noqa: E402
from elasticcode._transport import _client, _encoding, _transfer  # noqa: E402

SEED = 30941
TEXTS = ["", "\ud800", "\0", "a\r\nb", "é" * 2000, "x" + "é" * 2000, "x" * (1 << 20)]
ODD = [None, True, Decimal(1), -1, 0, 1e-6, 1.5, 2**31, 10**30, float("nan"), b"x", [1], {1: 2}, uuid.UUID(int=1), datetime.max.replace(tzinfo=timezone.utc), *TEXTS]
ECHO = Socket("echo.echo").options(priority=1, retries=1, enqueue_timeout=WAIT)


def with_option(name, value):
    return ECHO.options(**{name: value}), [0], {}


FIELDS = {
    **{name: partial(with_option, name) for name in inspect.signature(ECHO.options).parameters},
    "socket": lambda value: (Socket(value), [0], {}),
    "argument": lambda value: (ECHO, [value], {}),
    "extra argument": lambda value: (ECHO, [0, value], {}),
    "argument name": lambda value: (ECHO, [0], {value: 0}),
    "tag name": lambda value: with_option("tags", {value: 0}),
    "tag value": lambda value: with_option("tags", {"odd": value}),
    "error name": lambda value: with_option("no_retry", [value]),
}


async def submit(field, value):
    socket, args, named = field(value)
    return socket.submit(*args, **named)


async def aenqueue(field, value):
    socket, args, named = field(value)
    return await socket.aenqueue(*args, **named)


async def result(call_id):
    return await Result(call_id)


async def together(operations):
    """Starts operations while the I/O thread is held, so that they share a request. Returns their outcomes."""
    held, started = threading.Event(), threading.Event()
    _mux.current()._started().call_soon(lambda: (held.set(), started.wait(WAIT)))
    held.wait(WAIT)
    outcomes = asyncio.gather(*operations, return_exceptions=True)
    asyncio.get_running_loop().call_soon(started.set)
    return await asyncio.wait_for(outcomes, WAIT)


class Batches(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        logging.getLogger("elasticcode").disabled = True  # it would log each odd call
        os.environ["FLOW_BIN"] = str(BIN)
        cls.node = stack.enter_context(testing.node("echo", directory=HERE / "batches"))

    def setUp(self):
        self.random = random.Random(SEED)

    def mix(self, good, odd, first=False):
        """Returns the outcomes of the good operations, of which the last follows the odd one."""
        at = 0 if first else self.random.randrange(len(good))
        outcomes = asyncio.run(together([*good[:at], odd, *good[at:]]))
        with contextlib.suppress(Exception):
            _ = outcomes.pop(at).id  # waits until it is accepted or refused
        return outcomes

    def test_python_calls(self):
        for send in (submit, aenqueue):
            for name, field in FIELDS.items():
                # A value that equals those of ECHO comes first, so that the good calls could join its batch.
                sent = [self.mix([send(FIELDS["argument"], n) for n in (1, 2, 3)], send(field, value), first=value == 1) for value in ODD]
                for value, calls in zip(ODD, sent):
                    with self.subTest(f"{send.__name__} with the {name} {value!a:.40}"):
                        self.assertEqual([call.get(WAIT) if isinstance(call, Result) else call for call in calls], [1, 2, 3])

    def test_python_deleted_upload(self):
        blob = upload(bytes(1 << 17))
        _transfer.delete(_client.current(), [json.loads(_encoding.encode(blob, request={}))["$flow.blob"]])
        first, odd, last = asyncio.run(together([submit(FIELDS["argument"], value) for value in (1, blob, 2)]))
        self.assertIsInstance(odd.exception(WAIT), NotFound)
        self.assertEqual([first.get(WAIT), last.get(WAIT)], [1, 2])

    def test_python_waits(self):
        ids = [ECHO.enqueue(n).id for n in (1, 2, 3)]
        for value in ODD:
            with self.subTest(f"{value!a:.40}"):
                self.assertEqual(self.mix([result(each) for each in ids], result(value)), [1, 2, 3])

    def test_typescript(self):
        done = subprocess.run(["node", HERE / "batches/mixed.cjs", self.node.address, str(SEED)], capture_output=True, text=True, timeout=10 * WAIT)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main()
