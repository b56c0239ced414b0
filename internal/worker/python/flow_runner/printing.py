"""Replacements for sys.stdout and sys.stderr that write to the running call's log."""

from __future__ import annotations

import io

from .marks import RECORDS, marked
from .pipe import write_all

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    from .live import Live

LEFT_OUT = b"... %d bytes of what was printed are left out here ...\n"  # messages/log.go reads it


class Log:
    """The running call's output. Beyond the limit, only its start and end are kept."""

    def __init__(self, bound: int, live: Live):
        self.half, self.live = (bound - len(LEFT_OUT) - 20) // 2, live
        self.bound = bound
        self.seq: int | None = None  # None between calls
        self.clear()

    def clear(self) -> None:
        self.parts: list[bytes] = []  # the whole output, or its end
        self.size, self.full = 0, 4 * self.bound  # bytes printed, and the size at which parts are dropped
        self.begin = b""

    def add(self, data: bytes) -> None:
        if not data:
            return
        size = self.size
        self.live.add(self.seq, size, data)  # type: ignore[arg-type]
        self.parts.append(data)
        self.size = size = size + len(data)
        if size > self.full:
            self.drop()

    def drop(self) -> None:
        """Discards the output between the start and the end."""
        text = b"".join(self.parts)
        if not self.begin:
            self.begin, text = text[: self.half], text[self.half :]
        self.parts, self.full = [text[-self.half :]], self.size + 4 * self.bound

    def take(self) -> bytes:
        """Returns the call's log, and resets it for the next call."""
        if self.size > self.bound:
            self.drop()
            begin, end = whole_lines(self.begin, b"".join(self.parts))
            text = begin + LEFT_OUT % (self.size - len(begin) - len(end)) + end
        else:
            text = b"".join(self.parts)
        self.clear()
        try:
            text.decode()
        except UnicodeDecodeError:  # invalid UTF-8
            text = text.decode("utf-8", "backslashreplace").encode()[: self.bound]
        return text


def whole_lines(begin: bytes, end: bytes) -> tuple[bytes, bytes]:
    """Trims the partial lines on both sides of a cut. For a very long line, it trims only the partial character."""
    last, first = begin.rfind(b"\n") + 1, end.find(b"\n") + 1
    if last > len(begin) // 2:
        begin = begin[:last]
    else:
        begin = begin.decode("utf-8", "ignore").encode() + b"\n"
    if 0 < first < len(end) // 2:
        end = end[first:]
    else:
        end = end.lstrip(bytes(range(0x80, 0xC0)))  # the rest of a character
    return begin, end


class Printed(io.TextIOBase):
    """Replaces sys.stdout or sys.stderr."""

    encoding, errors, newlines, closed = "utf-8", "backslashreplace", None, False
    line_buffering, write_through, mode = True, True, "w"

    def __init__(self, log: Log, fd: int, name: str):
        self.log, self.name = log, name
        self.buffer = PrintedBytes(log, fd, name)

    def write(self, text: str) -> int:
        if not isinstance(text, str):
            raise TypeError("write() argument must be str, not " + type(text).__name__)
        log, data = self.log, text.encode("utf-8", "backslashreplace")
        if log.seq is None:  # at import, or from a thread that outlived its call
            self.buffer.write_stray(data)
        else:
            log.add(marked(data) if RECORDS else data)
        return len(text)

    def reconfigure(self, *, encoding: Any = None, errors: Any = None, newline: Any = None, line_buffering: Any = None, write_through: Any = None) -> None:
        """Does nothing, since a log is always unbuffered text."""

    def detach(self) -> PrintedBytes:  # type: ignore
        return self.buffer

    def fileno(self) -> int:
        return self.buffer.fileno()

    def writable(self) -> bool:
        return True

    def close(self) -> None:
        """Does nothing, since the next call needs the stream."""


class PrintedBytes(io.BufferedIOBase):
    """The buffer of a Printed, for code that prints bytes."""

    closed, mode = False, "wb"
    divert: Callable[[bytes], None] | None = None  # receives the output that belongs to no call

    def __init__(self, log: Log, fd: int, name: str):
        self.log, self.fd, self.name = log, fd, name

    def write(self, data: Any) -> int:
        if type(data) is not bytes:
            data = memoryview(data).tobytes()
        if self.log.seq is None:
            self.write_stray(data)
        else:
            self.log.add(data)
        return len(data)

    def write_stray(self, data: bytes) -> None:
        if self.divert is None:
            write_all(self.fd, data)
        else:
            self.divert(data)

    @property
    def raw(self) -> PrintedBytes:
        return self

    def detach(self) -> PrintedBytes:  # type: ignore
        return self

    def fileno(self) -> int:
        return self.fd

    def writable(self) -> bool:
        return True

    def close(self) -> None:
        """Does nothing, since a discarded wrapper closes its buffer."""
