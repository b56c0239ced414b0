"""What this process and the node share in memory: marks, and what the running call prints."""

import mmap
import os

LIVE = 5
HEAD = 8 * 8  # bytes of the numbers
FIRST = 32 << 10  # of what a call prints first


class Live:
    """Memory that this process and the node share: marks, and what the running call prints.

    Eight numbers are in front. Requests below the first were taken back by the node, those below the
    second have come to their turn. The next three are of what is printed, for when somebody follows the
    call: which call it is, how much it has printed, and how much it will have printed when what is
    being written is there. The last are which call says how far it is, how much is done, and of how
    much. Behind them is a ring of the latest bytes, then what came first: a process that dies has
    nobody else who tells it. worker/live_linux.go has the node's side.
    """

    def __init__(self) -> None:
        size = os.fstat(LIVE).st_size
        self.memory = mmap.mmap(LIVE, size)
        os.close(LIVE)
        self.numbers = memoryview(self.memory)[: HEAD].cast("Q")
        self.size = size - HEAD - FIRST
        self.first = HEAD + self.size

    def begins(self, seq: int) -> bool:
        """Says whether a request may begin. Its own number comes first: so this process or the node
        sees the other's, whatever happens at the same time."""
        numbers = self.numbers
        numbers[1] = seq + 1  # COME
        return numbers[0] <= seq  # TAKEN_BACK

    def progress(self, seq: int, done: int, total: int) -> None:
        """Shows how far a call is."""
        numbers = self.numbers
        numbers[5] = 0  # or another's number would stand beside these for a moment
        numbers[6], numbers[7] = done, total
        numbers[5] = seq + 1

    def add(self, seq: int, printed: int, data: bytes) -> None:
        """Shows what a call prints behind so many bytes."""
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
        """Writes what goes on at the ring's beginning."""
        at = (end - len(data)) % self.size
        first = self.size - at
        self.memory[HEAD + at : HEAD + at + len(data[:first])] = data[:first]
        self.memory[HEAD : HEAD + len(data[first:])] = data[first:]
