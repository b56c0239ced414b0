"""Sends the new blobs and the artifacts of a call, and owns its temporary files."""

from __future__ import annotations

import json
import os
from functools import lru_cache
from itertools import count

from .bundled._values._tags import TEMPORARY
from .pipe import ANSWERS, ARTIFACTS, ARTIFACTS_FRAME, BLOB, BLOB_FRAME, PIPE, SEND_LOCK, write_all

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

IOV_MAX = 1024
MAX_PIPE = 1 << 20  # the largest capacity that the node gives the pipe
MIN_SPLICED = 4 << 20  # bytes; a smaller blob is not worth the import of ctypes
MAX_SPLICED_BUFFERS = 16  # in one frame; more are written with one system call
MAX_BLOCKING = 8 << 20  # bytes of files that a result sends from the event loop of concurrent calls


class Artifacts(dict):  # type: ignore[type-arg]
    """The handles of a call's artifacts, by name. Each addition is sent immediately, so that it survives a crash."""

    def __init__(self, write: Callable[[list[Any]], None], seq: int):
        self.write, self.seq = write, seq

    def __setitem__(self, name: str, handle: dict[str, Any]) -> None:
        with SEND_LOCK:
            super().__setitem__(name, handle)
            text = json.dumps(self, separators=(",", ":")).encode()
            self.write([ARTIFACTS_FRAME.pack(ARTIFACTS_FRAME.size - 4 + len(text), ARTIFACTS, self.seq), text])


class Outputs:
    """The outputs of one attempt. The package elasticcode uses store(), artifacts and directory()."""

    def __init__(self, runner: Any, seq: int, shares_loop: bool = False):
        self.runner, self.seq, self.shares_loop = runner, seq, shares_loop
        self.artifacts = Artifacts(self.write, seq)
        self.postponed: list[tuple[int, Any]] = []  # numbers and contents for flush()
        self.numbers = count()
        self.home: str = runner.home
        self.path = ""
        self.shared: list[Any] = []  # the BatchDirectory of each batch that the call has joined
        self.closed = False

    def store(self, contents: list[Any], in_result: bool = False) -> list[str]:
        """Sends instances of _codec.Content to the node, and returns their URLs. Raises ValueError if that fails."""
        postpones = in_result and self.shares_loop and sum(content.size for content in contents if content.path) > MAX_BLOCKING
        urls = []
        for content, number in zip(contents, self.numbers):
            urls.append(f"new:{number}")
            if postpones and content.path:
                self.postponed.append((number, content))
            else:
                self.send(number, content)
        return urls

    def flush(self) -> None:
        for number, content in self.postponed:
            self.send(number, content)

    def send(self, number: int, content: Any) -> None:
        left = content.size
        splices = left >= MIN_SPLICED and not content.path  # a file's chunks share one buffer
        for chunk in content.chunks() if left else [[]]:
            size = sum(map(len, chunk))
            left -= size
            # The end is copied. Once it is in the pipe, the node has read all that was spliced, so the memory may change.
            write = splice_buffers if splices and left >= MAX_PIPE else write_buffers
            with SEND_LOCK:
                self.write([BLOB_FRAME.pack(BLOB_FRAME.size - 4 + size, BLOB, self.seq, number, not left), *chunk], write)

    def write(self, frame: list[Any], write: Callable[[list[Any]], None] | None = None) -> None:
        """Sends a frame. The caller holds SEND_LOCK."""
        if self.closed:
            raise ValueError("a file or other binary data cannot be stored after the call has ended")
        self.runner.uninterrupted(write or write_buffers, frame)

    def directory(self) -> str:
        """Returns the path for the call's temporary files. The caller creates it."""
        self.path = os.path.join(self.home, TEMPORARY + str(self.seq))
        return self.path

    def remove_directory(self) -> None:
        if self.path and os.path.exists(self.path):
            import shutil  # slow to import

            shutil.rmtree(self.path, ignore_errors=True)

    def close(self) -> None:
        """Ends the attempt."""
        with SEND_LOCK:
            if self.closed:
                return
            self.closed = True
        self.remove_directory()
        for directory in self.shared:
            directory.release()


def write_buffers(buffers: list[Any]) -> None:
    at = 0
    while at < len(buffers):
        written = os.writev(ANSWERS, buffers[at : at + IOV_MAX])
        while at < len(buffers) and written >= len(buffers[at]):
            written -= len(buffers[at])
            at += 1
        if written:
            buffers[at] = buffers[at][written:]


def splice_buffers(buffers: list[Any]) -> None:
    """Is like write_buffers, but the pipe may refer to the large buffers instead of copying them."""
    splice = find_splice()
    if splice is None or len(buffers) > MAX_SPLICED_BUFFERS:
        return write_buffers(buffers)
    for buffer in buffers:
        if rest := splice(buffer) if len(buffer) >= PIPE else buffer:
            write_all(ANSWERS, rest)


@lru_cache(maxsize=1)
def find_splice() -> Callable[[memoryview], memoryview] | None:
    try:
        from .splice import splice
    except (ImportError, AttributeError, OSError):  # there is no ctypes, or no vmsplice
        return None
    return splice
