"""Request and response frames. worker/frame.go defines the layouts."""

from __future__ import annotations

import json
import os
import struct
from _thread import allocate_lock  # threading is slow to import

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

REQUESTS, ANSWERS = 3, 4
MAX_FRAME = (64 << 20) + (1 << 20)
PIPE = 64 << 10  # a pipe's capacity in bytes
HELLO, CANCEL, APPENDED = 2, 3, 5
READY, BEGUN, RESULT, DONE, LEFT, LEND, WANT = 1, 2, 3, 4, 5, 6, 7
ALONE, SAID, WAITS, GOES = 8, 9, 10, 11  # for concurrent calls
CHANGES, APPEND, PROGRESS, BLOB, ARTIFACTS = 13, 14, 15, 16, 17
CALLS = (1, 4)  # the types of call frames
OVERDUE, ALIVE, OUTPUT = 6, 18, 19  # for pooled workers; the first is from the node
READ_MAP = MAP_PAGE = 20
WARNING = 21  # it has the layout of OUTPUT
TAGS = 24
COST, SHAREABLE = 27, 28
OK, EXCEPTION, INTERRUPTED, BAD_RESULT, TREE = 1, 2, 5, 6, 100
SUSPENDED, STALLED, CANCELLED, MISS = 7, 8, 9, 101  # for turns
NOTHING = (b"",) * 5  # the texts of a done frame after the result and the log

# These start with the frame's length, followed by its type.
REQUEST = struct.Struct(">IxQ36s36sI")  # seq, call, tracking, length of the target; target and arguments follow
BEGUN_FRAME = struct.Struct(">IBQ")  # seq; of type LEFT, too
RESULT_FRAME = struct.Struct(">IB?Qqq")  # whether the next request begins, seq, started, ended; the result follows
DONE_FRAME = struct.Struct(">IB?QqqBIIIIIII")  # the same, outcome, and the lengths of the seven texts that follow
CHANGES_FRAME = struct.Struct(">IBQ")  # seq; JSON follows
TAGS_FRAME = struct.Struct(">IBQ")  # seq; JSON follows
COST_FRAME = struct.Struct(">IBQQ")  # seq, cost
SHAREABLE_FRAME = struct.Struct(">IBQ")  # seq
MAP_FRAME = struct.Struct(">IBQ")  # seq; the JSON of a read or a page follows
PROGRESS_FRAME = struct.Struct(">IBQ")  # seq; the report follows
APPEND_FRAME = struct.Struct(">IBQ?I")  # seq, whether the runner waits, length of the checkpoint; that and the item follow
BLOB_FRAME = struct.Struct(">IBQI?")  # seq, the blob's number, whether this is its last frame; the data follows
ARTIFACTS_FRAME = struct.Struct(">IBQ")  # seq; JSON follows

LEND_FRAME, WANT_FRAME = struct.pack(">IB", 1, LEND), struct.pack(">IB", 1, WANT)

# Frames for concurrent calls.
CANCEL_FRAME = struct.Struct(">IBQ")  # seq
SAID_FRAME = struct.Struct(">IBQI")  # seq, length of the progress report; that and the output follow
WAITS_FRAME = struct.Struct(">IBQ?")  # seq, whether the wait blocks all calls
GOES_FRAME = struct.Struct(">IBQ")  # seq
OUTPUT_FRAME = struct.Struct(">IB")  # the output follows

TARGET = struct.Struct(">IH8x")  # attempt, length of the function's name, retry counts; that name and the socket's follow
REPORT = struct.Struct(">QQ")  # of progress: done, total; optionally the data, a newline and the message follow
LENGTH = struct.Struct(">I")

SEND_LOCK = allocate_lock()  # guards writes while a call runs, since its threads send too and large pipe writes interleave


def send(frame: bytes) -> None:
    with SEND_LOCK:
        write_all(ANSWERS, frame)


def write_all(fd: int, data: bytes | memoryview) -> None:
    written = os.write(fd, data) if data else 0
    while written < len(data):
        written += os.write(fd, memoryview(data)[written:])


def progress_frame(seq: int, report: bytes) -> bytes:
    """Returns the frame that stores a call's last report."""
    return PROGRESS_FRAME.pack(PROGRESS_FRAME.size - 4 + len(report), PROGRESS, seq) + report


def receive(data: bytes) -> bytes:
    """Reads until the request that starts with data is complete. Returns b"" if the node has closed the pipe."""
    chunks, have, size = [data], len(data), 4
    while True:
        if have >= size:
            data = b"".join(chunks)
            (length,) = LENGTH.unpack_from(data)
            if length > MAX_FRAME:
                raise SystemExit(f"internal error: the node sent a frame of {length} bytes, which is not a valid size")
            chunks, size = [data], 4 + length
            if have >= size:
                return data
        chunk = os.read(REQUESTS, PIPE)
        if not chunk:
            return b""
        chunks.append(chunk)
        have += len(chunk)


def read_hello() -> dict[str, Any]:
    size = LENGTH.unpack(read_exactly(4))[0]
    frame = read_exactly(size)
    if frame[0] != HELLO:
        raise SystemExit(f"internal error: the node's first frame has the unexpected type {frame[0]}")
    return json.loads(frame[1:])


def read_exactly(size: int) -> bytes:
    data = b""
    while len(data) < size:
        chunk = os.read(REQUESTS, size - len(data))
        if not chunk:
            raise SystemExit("the worker is exiting because flow-node closed the connection")
        data += chunk
    return data


def send_warning(text: str) -> None:
    """Adds a warning to the node's log and to flowcli doctor. Only a worker with concurrent calls may send one."""
    data = text.encode(errors="replace")
    send(OUTPUT_FRAME.pack(1 + len(data), WARNING) + data)
