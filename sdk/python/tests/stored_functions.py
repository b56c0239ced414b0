"""The functions that test_stored_blobs.py calls. They work in both editions."""

from __future__ import annotations

import os

from elasticcode import Blob, Directory, File, Socket, actor, durable, readonly, task, this_call

SIZE = 100_000


@actor
class Model:
    weights: bytes
    layers: list[bytes]
    source: File | None
    tree: Directory | None
    archive: Blob | None

    def __init__(self):
        self.weights, self.layers, self.steps = bytes(SIZE), [], 0
        self.source = self.tree = self.archive = None

    def set(self, **attributes):
        vars(self).update(attributes)

    def keep(self, archive: Blob):
        self.archive = archive

    def train(self):
        self.weights = bytes([self.weights[0] + 1]) + self.weights[1:]

    def step(self):
        self.steps += 1

    def annotate(self):
        with open(self.source, "ab") as file:
            file.write(b",c")

    def fail(self):
        self.train()
        raise KeyError

    @readonly
    def get(self, name):
        return getattr(self, name)

    @readonly
    def is_lazy(self):
        return isinstance(self.archive, Blob) and self.archive.size

    @readonly
    def cheat(self):
        self.train()

    @durable
    async def start(self):
        pass

    @durable
    async def evaluate(self):
        self.steps = await Socket(size).submit(self.weights)


def size(data):
    return len(data)


@actor
class Shared:
    """Its async methods run in a worker with concurrent calls."""

    async def swap(self, value):
        old, self.value = getattr(self, "value", None), value
        return old


@task(retries=1, retry_delay="10ms")
def frames(count, file, fails):
    call = this_call()
    last = call.last_checkpoint
    for n in range(last["frame"][0] + 1 if last else 0, count):
        if n == 2 and fails and call.attempt == 1:
            raise ConnectionError
        frame = bytearray([n]) * SIZE
        call.checkpoint({"frame": frame, "file": last["file"] if last else file})
        yield frame
    yield call.last_checkpoint["file"]


async def async_frames(count):
    for n in range(count):
        yield bytes([n % 256]) * 40_000


def remember():
    """Returns the checkpoint of this attempt, after changing the value that it was made from."""
    data, path = bytearray(SIZE), this_call().temp_dir() / "notes.txt"
    path.write_text("notes")
    this_call().checkpoint([data, File(path), (float("inf"), b"small")])
    data[0] = 1
    return this_call().last_checkpoint


def missing_file():
    path = this_call().temp_dir() / "gone"
    path.touch()
    file = File(path)
    os.remove(path)
    yield file
