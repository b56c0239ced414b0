"""The functions that test_blobs.py calls."""

import os
import shutil
import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from elasticcode import Blob, Directory, File, Socket, actor, continue_as_new, durable, event, task, this_call


def echo(value):
    return value


def describe(file):
    return [isinstance(file, File), isinstance(file, Directory), file.type, os.path.basename(file), Path(file).read_text()]


def path_of(file):
    return os.fspath(file)


def change(file: File, how):
    if how == "replace":
        Path(f"{file.path}.new").write_text("x,y")
        os.replace(f"{file.path}.new", file)
    elif how == "append":
        os.chmod(file, 0o644)
        with open(file, "a") as out:
            out.write(",c")
    elif how == "overwrite":
        file.path.write_text("x,y")
    elif how == "remove":
        os.remove(file)
    return [file, file.read_bytes(), file.size, bool(file.path and file.url)]


def pack(directory):
    return File(shutil.make_archive(str(this_call().temp_dir() / "packed"), "tar", directory))


def annotated(blob: Blob, file: File, *, data: bytes):
    with blob.open() as stream:
        stream.seek(-2, os.SEEK_END)
        return [stream.read(), Path(file).read_bytes() == data, blob]


def create(size):
    path = this_call().temp_dir() / "made.bin"
    path.write_bytes(b"x" * size)
    return File(path)


async def create_async(size, data):
    this_call().artifact("data.bin", data)
    return [create(size), data]


async def is_concurrent():
    return "flow_runner.concurrency" in sys.modules


def vanish():
    file = create(1)
    file.path.unlink()
    return {"model": file}


def copy_tree(directory):
    copy = directory.save(this_call().temp_dir())
    (copy / "new.txt").write_text((directory / "a/0.txt").read_text())
    return Directory(copy)


def change_tree(directory):
    (directory / "a/0.txt").replace(directory / "a/1.txt")
    (directory / "new.txt").write_text("new")
    return [directory, [name for name, file in directory.files.items() if not file.url]]


def report(fails):
    this_call().artifact("plot.png", b"replaced")
    this_call().artifact("plot.png", b"png")
    this_call().artifact("log.txt", create(3))
    if fails:
        raise KeyError("failed")


def report_and_stop(how):
    report(False)
    if how == "crash":
        os.kill(os.getpid(), signal.SIGKILL)
    this_call().progress(1, 1)
    threading.Event().wait()


async def report_and_crash_async():
    report_and_stop("crash")


def artifacts(names):
    for name in names:
        this_call().artifact(name, b"")


def artifacts_from_threads():
    call = this_call()
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda n: call.artifact(str(n), bytes([n]) * 3_000_000), range(4)))


@task(timelimit="300ms")
def endless_artifacts():
    path = this_call().temp_dir() / "sparse"
    with open(path, "wb") as file:
        file.truncate(64 << 20)
    while True:
        this_call().artifact("large", File(path))


def nested(file):
    return Socket(echo)([file, create(5), bytes(50_000)])


def workflow(file):
    return Socket(echo).step_without_input([file, create(5), bytes(50_000)])


@actor
class Box:
    def __init__(self):
        self.value = None

    def forward(self, file):
        Socket("blob_functions.Box.measure").submit(this_call().actor_id, file, bytes(50_000))
        return [file, create(5)]

    def measure(self, file, data):
        self.value = [file.size, len(data)]

    def get(self):
        return self.value


@durable
async def relay(value, again=True):
    value = await Socket(echo).submit(value)
    return continue_as_new(value, again=False) if again else [isinstance(value, Blob), await Socket(echo).submit(value)]


@durable
async def receive():
    return await event("value")


@durable
async def misuse(how, value):
    if how == "read":
        return len(value.read_bytes())
    return await Socket(echo).submit(bytes(50_000)) if how == "submit" else bytes(50_000)
