"""The actors of test_stored_maps.py. map_actors.mjs has the same in JavaScript."""

from __future__ import annotations

import asyncio
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from typing import Any

from elasticcode import Actor, StoredMap, actor, durable, readonly, this_call


@actor
class Shelf:
    """Each method runs a list of operations, and returns their results."""

    entries: StoredMap[Any, Any]

    def write(self, operations):
        return [self._do(*each) for each in operations]

    async def write_async(self, operations):
        return [await asyncio.to_thread(self._do, *each) if i % 2 else self._do(*each) for i, each in enumerate(operations)]

    @readonly
    def read(self, operations):
        return self.write(operations)

    @durable
    async def durably(self, operations):
        results = [self._do(*each) for each in operations]
        await asyncio.sleep(0.001)
        return results

    def _do(self, name, *args):
        entries = self.entries
        if name == "get":
            return entries[args[0]] if args[0] in entries else "absent"
        if name == "range":
            return list(entries.range(*args))
        if name == "dict":
            return repr(dict(entries))
        if name == "set":
            entries[args[0]] = args[1]
        elif name == "delete" and args[0] in entries:
            del entries[args[0]]
        elif name == "append" and args[0] in entries:
            entries[args[0]].append(args[1])
        elif name == "append to all":
            for _, value in entries.range():
                value.append(args[0])
        elif name == "clear":
            for key in entries:
                del entries[key]
        elif name == "large blob":
            entries[0] = bytes(1 << 20)
        elif name == "assign":
            setattr(self, *args)
        elif name == "notify":
            this_call().notify(args[0])
        elif name == "delete state":
            this_call().delete_state()
        elif name == "fail":
            raise ValueError(f"failed with {entries.get(args[0])}")


@dataclass
class Order:
    total: Decimal
    days: set[date]
    receipt: bytes


@actor
class Ledger:
    orders: StoredMap[tuple[str, int], Order]

    def put(self, number, valid=True):
        self.orders["ada", number] = Order(Decimal("1.10"), {date(2030, 1, 2)}, b"r") if valid else "text"

    def double(self):
        self.orders["ada", 1].total *= 2

    @readonly
    def show(self):
        return repr(list(self.orders.range(("ada",))))

    @readonly
    def show_after_a_write(self):
        with ThreadPoolExecutor() as pool:  # another thread is outside the transaction
            pool.submit(Actor(Ledger, this_call().actor_id).double).result()
        return self.show()

    @readonly
    def show_after_a_deletion(self, times):
        def recreate(ledger):
            ledger.clear()
            ledger.put(2)

        if this_call().attempt <= times:
            with ThreadPoolExecutor() as pool:
                pool.submit(recreate, Actor(Ledger, this_call().actor_id)).result()
        try:
            return [number for _, number in self.orders]
        except Exception:
            return "this result must be discarded"

    def clear(self):
        this_call().delete_state()
