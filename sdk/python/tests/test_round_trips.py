"""In edition 2, a declared value arrives unchanged in all six places, both on a node and in testing.local."""

import importlib
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from deployment import Deployment

from elasticcode import Actor, Socket, pipeline, testing

HERE = Path(__file__).resolve().parent
HEAD = """
from typing import Iterator
from elasticcode import Socket, actor, durable
from {samples} import *
_VALUES = [value for _, value in cases({seeds})]
"""
FUNCTIONS = """
def take_{n}(value: {hint}): return shown(value)
def give_{n}() -> {hint}: return _VALUES[{n}]
def items_{n}() -> Iterator[{hint}]: yield _VALUES[{n}]
@durable
async def parent_{n}(value: {hint}): return [shown(value), shown(await Socket(give_{n}).submit()), await Socket(take_{n}).submit(value)]
@actor
class Box_{n}:
    value: {hint}
    def put(self): self.value = _VALUES[{n}]
    def show(self): return shown(self.value)
"""


class RoundTrips:
    samples = HERE / "declared_values.py"
    seeds = 0
    preamble = ""

    def generate(self, directory):
        """Writes a project, and returns its module."""
        name = f"trips_{type(self).__name__.lower()}"
        with mock.patch.object(sys, "path", [str(directory), str(self.samples.parent), *sys.path]):
            self.cases = importlib.import_module(self.samples.stem).cases(self.seeds)
            functions = [FUNCTIONS.format(n=n, hint=hint) for n, (hint, _) in enumerate(self.cases)]
            (directory / f"{name}.py").write_text(self.preamble + HEAD.format(samples=self.samples.stem, seeds=self.seeds) + "".join(functions), "utf-8")
            (directory / "pyproject.toml").write_text(f'[tool.elasticcode]\nmodule = "{name}"\n')
            for file in {self.samples, RoundTrips.samples}:
                (directory / file.name).write_bytes(file.read_bytes())
            importlib.invalidate_caches()
            return importlib.import_module(name)

    def check(self, module):
        for n, (hint, value) in enumerate(self.cases):
            take, give, items, parent = (Socket(getattr(module, f"{name}_{n}")) for name in ("take", "give", "items", "parent"))
            box = Actor(getattr(module, f"Box_{n}"), "a")
            with self.subTest(n=n, hint=hint):
                pending = [take.submit(value), give.submit(), pipeline([give, take]).submit(), parent.submit(value), items.submit(), box.put.submit(), box.show.submit()]
                argument, result, step, child, _, _, state = (each.get(120) for each in pending)
                arrived = {"argument": argument, "result": module.shown(result), "step": step, "item": module.shown(next(pending[4].items())), "state": state}
                arrived.update(zip(("durable argument", "child's result", "child's argument"), child))
                self.assertEqual(arrived, dict.fromkeys(arrived, module.shown(value)))


class Locally(RoundTrips, unittest.TestCase):
    seeds = 100

    def test_declared_values_arrive_unchanged(self):
        with tempfile.TemporaryDirectory() as directory:
            module = self.generate(Path(directory))
            with testing.local(module):
                self.check(module)


class OnANode(RoundTrips, Deployment):
    seeds = 15

    def test_declared_values_arrive_unchanged(self):
        module = self.generate(self.repository)
        self.node.spawn(module, "--workers", "1", directory=self.repository)
        self.check(module)
