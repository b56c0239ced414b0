"""The actors of test_map_ownership.py."""

import asyncio
import copy
from concurrent.futures import ThreadPoolExecutor
from contextvars import Context, copy_context

from elasticcode import StoredMap, actor, this_call

contexts, maps, instances = {}, {}, {}  # by actor ID


def outcome(code):
    try:
        return code()
    except Exception as error:
        return str(error)


@actor
class Notes:
    notes: StoredMap[str, int]

    def __init__(self):
        self._alias = self.notes

    def _count(self):
        self._alias["n"] = self.notes.get("n", 0) + 1
        return self.notes["n"]

    def leave(self, fails=False):
        """Leaves behind what a queue's consumer or a cache would keep."""
        name = this_call().actor_id
        contexts[name], maps[name], instances[name] = copy_context(), self.notes, self
        if fails:
            raise ValueError("the instance is discarded")

    async def count_in(self, name):
        return outcome(lambda: contexts.get(name, Context()).run(self._count))

    def count_in_thread(self):
        with ThreadPoolExecutor() as pool:
            return pool.submit(outcome, self._count).result()

    def read_of(self, name):
        return [outcome(lambda: maps[name].get("n")), outcome(lambda: instances[name].notes.get("n"))]

    def read_copy(self):
        return copy.copy(self).notes.get("n")


@actor
class Stock:
    counts: StoredMap[str, int]
    pairs: StoredMap[tuple[str, int], int]

    def __init__(self):
        self.runs = []

    def fill(self):
        self.counts[5] = self.pairs[5, 1] = 50

    def run(self, code, marks):
        self.runs.append(marks.pop())
        this_call().notify(len(self.runs))
        exec(code, names := {"m": self.counts, "pairs": self.pairs})
        return names.get("r")

    async def run_async(self, code, marks):
        await asyncio.sleep(0)
        return self.run(code, marks)

    def show(self):
        this_call().notify("shown")
        return self.runs, {"5" if 5 not in self.counts else "old": value for value in self.counts.values()}
