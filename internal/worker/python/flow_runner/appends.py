"""Sends the items and checkpoints of an attempt, and its reads of stored maps."""

from __future__ import annotations

from _thread import allocate_lock  # threading is slow to import

from .bundled._durable._draft import Draft
from .bundled._durable._transaction import Rejected
from .pipe import APPEND, APPEND_FRAME, APPENDED, LENGTH, MAP_FRAME, MAP_PAGE, READ_MAP, receive, send

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

# A function that sends items waits for the node after this many frames or bytes.
WINDOW_FRAMES, WINDOW_BYTES = 128, 256 << 10


class Appender:
    """The items and checkpoints of one attempt. elasticcode.this_call() uses checkpoint(), last() and emit()."""

    def __init__(self, runner: Any, seq: int):
        self.runner, self.seq = runner, seq
        self.generator = False
        self.types: Any = None  # those of the function, in edition 2
        self.last: Callable[[], Any] = lambda: None  # returns the newest checkpoint
        self.pending = b""  # the checkpoint that waits for the next item
        self.frames = self.size = 0  # since the last wait
        self.closed = False
        self.reading = False
        self.lock = allocate_lock()  # the function's threads may set checkpoints

    def checkpoint(self, value: Any) -> None:
        draft = Draft(self.runner.results.encode, value, "checkpoint")
        draft.detach()
        with self.lock:
            if self.closed or self.runner.forked:
                raise Rejected("checkpoint() cannot be used after the call has ended, or in a child process")
            data, self.last = draft.send(self.runner.results.store), draft.load
            if self.generator:
                data, self.pending = self.pending, data
            if data:
                self.flush()
                if self.append(b"", data):
                    self.wait()

    def emit(self, value: Any) -> None:
        if self.generator and self.types is not None:
            self.types.check_item(value)
        draft = Draft(self.runner.results.encode, value, "item")
        with self.lock:
            if self.closed or self.runner.forked:
                raise Rejected("emit() cannot be used after the call has ended, or in a child process")
            if self.append(draft.send(self.runner.results.store), b""):
                self.wait_for_items()

    def read_map(self, query: bytes) -> bytes:
        """Returns the JSON of a page."""
        with self.lock:
            if self.closed:
                raise Rejected("a StoredMap cannot be read after the method has ended")
            if self.reading:  # an exception has interrupted the previous read
                self.wait()
            self.send(MAP_FRAME.pack(MAP_FRAME.size - 4 + len(query), READ_MAP, self.seq) + query, True)
            self.reading = True
            page, self.reading = self.wait(), False
            return page

    def flush(self) -> None:
        """Waits until the submitted calls are durable. After a checkpoint, the next attempt would not submit them."""
        if self.runner.submits():
            self.runner.flush()

    def item(self, value: Any) -> bool:
        """Sends an item with the pending checkpoint, and reports whether the caller must wait for the node."""
        if self.types is not None:
            self.types.check_item(value)
        item = Draft(self.runner.results.encode, value, "item").send(self.runner.results.store)
        checkpoint, self.pending = self.pending, b""
        return self.append(item, checkpoint)

    def append(self, item: bytes, checkpoint: bytes) -> bool:
        size = len(item) + len(checkpoint)
        self.frames, self.size = self.frames + 1, self.size + size
        waits = not (item or self.generator) or self.frames >= WINDOW_FRAMES or self.size >= WINDOW_BYTES
        if waits:
            self.frames = self.size = 0
        self.send(APPEND_FRAME.pack(APPEND_FRAME.size - 4 + size, APPEND, self.seq, waits, len(checkpoint)) + checkpoint + item, waits)
        return waits

    def drain(self, generator: Any) -> Any:
        """Sends all items of a generator, and returns its return value."""
        try:
            while True:
                try:
                    value = next(generator)
                except StopIteration as stop:
                    return stop.value
                if self.pending:
                    self.flush()
                with self.lock:
                    if self.item(value):
                        self.wait()
        finally:
            generator.close()

    async def drain_async(self, generator: Any) -> None:
        try:
            async for value in generator:
                if self.pending:
                    await self.flush_async()
                if self.item(value):
                    await self.wait_async()
        finally:
            await generator.aclose()

    def close(self) -> None:
        """Ends the attempt, after any thread that is waiting for the node."""
        with self.lock:
            self.closed = True

    # A worker with concurrent calls overrides the remaining methods.

    def send(self, frame: bytes, waits: bool) -> None:
        send(frame)

    def wait(self) -> bytes:
        if self.runner.inbox is None:
            self.runner.inbox = Inbox(self.runner.received)
        return self.runner.inbox.wait(self.seq)

    def wait_for_items(self) -> None:
        self.wait()

    async def wait_async(self) -> None:
        self.wait()

    async def flush_async(self) -> None:
        self.flush()


class Inbox:
    """Reads the request pipe from the first wait for an appended frame on, and keeps the calls that arrive early."""

    def __init__(self, received: bytes):
        """received is what the runner has read so far. It handles the whole frames in it."""
        self.calls: list[bytes] = []
        self.split(received)
        self.calls.clear()

    def split(self, data: bytes) -> dict[int, bytes]:
        """Stores the calls and any incomplete frame, and returns the bodies of the other frames by sequence number."""
        at, responses = 0, {}
        while at + 4 <= len(data):
            end = at + 4 + LENGTH.unpack_from(data, at)[0]
            if end > len(data):
                break
            if data[at + 4] in (APPENDED, MAP_PAGE):
                responses[MAP_FRAME.unpack_from(data, at)[2]] = data[at + MAP_FRAME.size : end]
            else:
                self.calls.append(data[at:end])
            at = end
        self.rest = data[at:]
        return responses

    def wait(self, seq: int) -> bytes:
        while True:
            data = receive(self.rest)
            if not data:
                raise SystemExit("the node closed the connection")
            if seq in (responses := self.split(data)):
                return responses[seq]

    def receive(self) -> bytes:
        """Returns whole call frames, or b"" if the node has closed the pipe."""
        while not self.calls:
            data = receive(self.rest)
            if not data:
                return b""
            self.split(data)
        data, self.calls = b"".join(self.calls), []
        return data
