"""A FastAPI service runs 500 interleaved calls of 20 tenants through a deployment and a shutdown."""

import asyncio
import contextlib
import importlib
import sys
from pathlib import Path

import httpx
import psycopg
from python_project import TENANTS, TIMEOUT, PythonProject, traced

from elasticcode import Result

SETTINGS = 'app = "orders"\nconcurrency = 100'


class Service(PythonProject):
    def post(self, count, gate):
        """Sends concurrent requests to the web app. Returns the IDs of their calls."""

        async def one(client, index):
            number, declined = TENANTS[index % len(TENANTS)], index % 7 == 0
            with traced(number):
                response = await client.post(f"http://127.0.0.1/tenant{number}/orders", params={"gate": gate, "declined": declined})
            call = response.raise_for_status().json()
            (self.declined if declined else self.placed)[call] = f"tenant{number}"
            return call

        async def each():
            async with httpx.AsyncClient(transport=httpx.ASGITransport(importlib.import_module("orders").app)) as client:
                return await asyncio.gather(*(one(client, index) for index in range(count)))

        calls = asyncio.run(each())
        self.until(lambda: sum(at == gate for _, at in self.records("started")) >= len(TENANTS))
        return calls

    def complete(self, calls, gate):
        """Lets calls continue, and returns the releases that have placed their orders."""
        Path(f"{self.records_file}.gate{gate}").touch()
        return {result.get() for result in map(Result, calls) if result.exception(TIMEOUT) is None}

    def test_every_record_has_its_own_tenant(self):
        sys.path.insert(0, str(self.project))
        self.placed, self.declined = {}, {}
        with psycopg.connect(host=self.postgres.host, user="shop", dbname="postgres", autocommit=True) as database, contextlib.ExitStack() as nodes:
            database.execute("create table orders (call text primary key, tenant text)")
            nodes.enter_context(self.worker(SETTINGS, "old"))
            calls = self.post(300, gate=1)
            nodes.enter_context(self.worker(SETTINGS, "new"))
            self.until(lambda: len(self.records("started")) > len(TENANTS))  # the old node has no more connections
            self.assertEqual(self.complete(calls, gate=1), {"old", "new"})

            calls = self.post(200, gate=2)
            nodes.close()  # while transactions are open
            nodes.enter_context(self.worker(SETTINGS, "restarted"))
            self.assertEqual(self.complete(calls, gate=2), {"restarted"})
            self.assertEqual(dict(database.execute("select call, tenant from orders").fetchall()), self.placed)

        tenants = {**self.placed, **self.declined}
        self.assertEqual(len(tenants), 500)
        self.assertGreater(len(self.records("started")), 500)
        self.assertEqual(set(map(tuple, self.records("span"))), {(call, name, name) for call, name in tenants.items()})
        self.assertCountEqual(self.records("report"), [[call, name, name, [name], "shop"] for call, name in self.declined.items()])
        for call, name in tenants.items():
            self.assertEqual(Result(call).logs(), f"structlog {name} {name}\n")
