"""Memory shared with the node: recall marks, progress, and the running call's output."""

import mmap
import os
from _thread import RLock

LIVE = 5
HEAD = 6 * 8  # bytes of counters
FIRST = 32 << 10  # bytes kept from the start of a call's output
PROGRESS = 3 * 8 + 4120 + 8  # bytes of the progress area


class Live:
    """Memory shared with the node. worker/live_unix.go has the node's side.

    It starts with six numbers. Requests below the first were recalled by the node, and those below the second have
    had their turn. The next three are for following output: the call, the bytes printed, and the bytes printed once the
    current write completes. The sixth is the node's shutdown deadline.

    A ring buffer of the latest output follows, and then the first output, which would otherwise be lost if the process
    died.

    The progress area is last. It has a version, the call, the report's length, the report, and the version again.
    """

    def __init__(self, fd: int = LIVE) -> None:
        size = os.fstat(fd).st_size
        self.memory = mmap.mmap(fd, size)
        os.close(fd)
        self.numbers = memoryview(self.memory)[:HEAD].cast("Q")
        self.size = size - HEAD - FIRST - PROGRESS
        self.first = HEAD + self.size
        self.report = size - PROGRESS + 3 * 8  # the report's offset
        self.progress_numbers = memoryview(self.memory)[size - PROGRESS :].cast("Q")
        self.progress_lock = RLock()

    def begins(self, seq: int) -> bool:
        """Reports whether a request may start.

        It writes its own counter before reading the node's, so in a race at least one side sees the other's.
        """
        numbers = self.numbers
        numbers[1] = seq + 1  # COME
        return numbers[0] <= seq  # TAKEN_BACK

    def is_recalled(self, seq: int) -> bool:
        return seq < self.numbers[0]

    def stopping(self) -> int:
        """Returns when the node will interrupt running calls, in Unix microseconds, or 0 if it is not stopping."""
        return self.numbers[5]

    def progress(self, seq: int, report: bytes) -> None:
        """Publishes a call's progress report. The node ignores the area while its two versions differ."""
        numbers, size = self.progress_numbers, len(report)
        with self.progress_lock:
            numbers[-1] += 1
            numbers[1], numbers[2] = seq + 1, size
            self.memory[self.report : self.report + size] = report
            numbers[0] = numbers[-1]

    def add(self, seq: int, printed: int, data: bytes) -> None:
        """Publishes output at the given offset."""
        numbers, size = self.numbers, self.size
        if not printed:
            numbers[2], numbers[3], numbers[4] = seq + 1, 0, 0  # CALL, PRINTED, PRINTING
        numbers[4] = end = printed + len(data)
        if printed < FIRST:
            begin = data[: FIRST - printed]
            self.memory[self.first + printed : self.first + printed + len(begin)] = begin
        at = printed % size + HEAD
        if at + len(data) <= HEAD + size:
            self.memory[at : at + len(data)] = data
        else:
            self.wrap(data[-size:], end)
        numbers[3] = end

    def wrap(self, data: bytes, end: int) -> None:
        """Writes data that wraps around the end of the ring."""
        at = (end - len(data)) % self.size
        first = self.size - at
        self.memory[HEAD + at : HEAD + at + len(data[:first])] = data[:first]
        self.memory[HEAD : HEAD + len(data[first:])] = data[first:]
