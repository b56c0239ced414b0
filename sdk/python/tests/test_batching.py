"""The @batched decorator, alone and in a worker."""

import asyncio
import unittest
from pathlib import Path

from deployment import Deployment

from elasticcode import Socket, batched


async def gather(function, items):
    return await asyncio.gather(*map(function, items), return_exceptions=True)


class Batching(unittest.TestCase):
    def test_batches_are_limited_and_keep_the_order_in_every_loop(self):
        @batched(size=2, wait=0)
        async def members(items):
            return [(item, "".join(items)) for item in items]

        for _ in range(2):
            self.assertEqual(asyncio.run(gather(members, "abcde")), [("a", "ab"), ("b", "ab"), ("c", "cd"), ("d", "cd"), ("e", "e")])

    def test_a_failure_affects_only_its_batch_or_item(self):
        @batched(size=2, wait="1h")
        async def run(items):
            return {"a": [1], "c": "xy", "g": [OSError(), 7], "i": [StopIteration(), 8]}[items[0]]

        results = asyncio.run(gather(run, "abcdefghij"))
        self.assertEqual([*map(type, results)], [ValueError, ValueError, TypeError, TypeError, KeyError, KeyError, OSError, int, RuntimeError, int])
        self.assertEqual(str(results[0]), "run returned 1 results for 2 items")

    def test_a_batch_is_cancelled_only_with_its_last_caller(self):
        async def scenario():
            started, release = asyncio.Queue(), asyncio.Event()

            @batched(size=2, wait="1h")
            async def hold(items):
                started.put_nowait(items)
                await release.wait()
                return items

            a, b, c, d, e = (asyncio.create_task(hold(item)) for item in "abcde")
            self.assertEqual(await started.get(), ["a", "b"])
            for caller in a, b, c:
                caller.cancel()
            self.assertEqual(await started.get(), ["d", "e"])
            d.cancel()
            await asyncio.wait([d])
            release.set()
            self.assertEqual(await e, "e")

        asyncio.run(asyncio.wait_for(scenario(), 60))

    def test_misuse_is_rejected_when_the_function_is_defined(self):
        self.assertRaisesRegex(ValueError, "size must be", batched, size=0)
        self.assertRaisesRegex(TypeError, "async def", batched(), lambda items: items)


MODEL = """
from elasticcode import batched

@batched(size=4, wait="1h")
async def _share(numbers):
    return [n / sum(numbers) for n in numbers]

async def share(n):
    return await _share(n)
"""

FILES = """
import asyncio, os
from elasticcode import File, batched, this_call

@batched(size=2, wait="1h")
async def _write(names):
    folder = this_call().temp_dir()
    for name in names:
        (folder / name).write_text(name)
    return [File(folder / name) for name in names]

@batched(size=4, wait="1h")
async def _render(calls):
    files = await asyncio.gather(*(_write(name) for name, _ in calls))
    return [(file, calls[0][1]) for file in files]

async def render(name):
    own = this_call().temp_dir()
    file, first = await _render((name, own))
    while first != own and first.exists():  # until the batch's first call has ended
        await asyncio.sleep(0.01)
    return [file, os.fspath(file)]
"""

PRIVATE = """
import logging
from elasticcode import Refused, batched, this_call

@batched(size=2, wait="1h")
async def _score(names):
    print("printed", names)
    logging.warning("logged %s", names)
    this_call().progress(1, message=str(names))
    refusals = []
    for store in (lambda: this_call().artifact("names.txt", str(names).encode()), lambda: this_call().emit(names), lambda: this_call().checkpoint(names)):
        try:
            store()
        except Refused as error:
            refusals.append(str(error))
    return [refusals] * len(names)

async def score(name):
    refusals = await _score(name)
    print("scored", name)
    this_call().artifact("name.txt", name.encode())
    return refusals
"""


class InWorker(Deployment):
    def test_no_caller_gets_the_output_of_a_batch(self):
        self.commit({"private.py": PRIVATE})
        self.flowcli("spawn", "-g", ".", "-w", "2", "--call-cpus", "0.01")
        for name, call in [(name, Socket("private.score").submit(name)) for name in ("ada", "bob")]:
            self.assertEqual(["not available in a @batched function" in refusal for refusal in call.get(120)], [True] * 3)
            self.assertEqual((self.flowcli("logs", call.id).split(), list(call.artifacts), call.progress.message), (["scored", name], ["name.txt"], ""))

    def test_the_files_of_a_batch_exist_until_its_last_call_ends(self):
        self.commit({"files.py": FILES})
        self.flowcli("spawn", "-g", ".", "-w", "4", "--call-cpus", "0.01")
        results = [call.get(120) for call in [Socket("files.render").submit(name) for name in "abcd"]]
        self.assertEqual([file.read_bytes() for file, _ in results], [b"a", b"b", b"c", b"d"])
        self.assertEqual([path for _, path in results if Path(path).parents[1].exists()], [])

    def test_concurrent_calls_form_one_batch(self):
        self.commit({"model.py": MODEL})
        self.flowcli("spawn", "-g", ".", "-w", "4", "--call-cpus", "0.01")
        calls = [Socket("model.share").submit(n) for n in (1, 2, 3, 4)]
        self.assertEqual([call.get(120) for call in calls], [0.1, 0.2, 0.3, 0.4])
