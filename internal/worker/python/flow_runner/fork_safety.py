"""Finds what an import has left that forks would lose or share."""

from __future__ import annotations

import fcntl
import gc
import io
import os
import socket
import stat
import sys
import threading
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Iterator

STATELESS = ("/dev/null", "/dev/zero", "/dev/random", "/dev/urandom")
MAX_NAMED = 5
THREAD_CHECKS, THREAD_PAUSE = 20, 0.005  # the kernel lists a joined thread until it has completely exited


def find_hazard(own: set[int]) -> str:
    """Returns why a fork of this process would be unsafe, or "". own are the runner's descriptors."""
    found = list(dict.fromkeys([*threads(), *children(), *descriptors(own), *shared_memory(), *random_generators()]))
    if not found:
        return ""
    if len(found) > MAX_NAMED:
        found[MAX_NAMED:] = [f"{len(found) - MAX_NAMED} more"]
    if len(found) == 1:
        return f"the import leaves {found[0]}; create it in an on_start hook instead"
    return f"the import leaves {', '.join(found[:-1])} and {found[-1]}; create them in an on_start hook instead"


def threads() -> Iterator[str]:
    for _ in range(THREAD_CHECKS):
        others = sorted(int(name) for name in os.listdir("/proc/self/task") if int(name) != os.getpid())
        if not others:
            return
        time.sleep(THREAD_PAUSE)
    names = {thread.native_id: thread.name for thread in threading.enumerate()}
    for thread in others:
        try:
            with open(f"/proc/self/task/{thread}/comm", errors="replace") as name:
                yield f'the thread "{names.get(thread) or name.read().strip()}"'
        except OSError:
            pass  # it has exited


def children() -> Iterator[str]:
    try:
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass
    except ChildProcessError:
        return
    yield "a child process"


def opened(own: set[int]) -> Iterator[tuple[int, int, str]]:
    """Yields the number, mode and path of each descriptor of the app."""
    for fd in sorted(set(map(int, os.listdir("/proc/self/fd"))) - own):
        try:
            yield fd, os.fstat(fd).st_mode, os.readlink(f"/proc/self/fd/{fd}")
        except OSError:
            pass  # it was the listing's own


def appends(fd: int, mode: int) -> bool:
    return stat.S_ISREG(mode) and bool(fcntl.fcntl(fd, fcntl.F_GETFL) & os.O_APPEND)


def is_locked(fd: int, kind: str = "") -> bool:
    with open(f"/proc/self/fdinfo/{fd}") as details:
        return any(line.startswith("lock:") and kind in line for line in details)


def exclusive_locks(own: set[int]) -> dict[int, str]:
    """Returns the paths of the files that are open for appending and exclusively locked, by descriptor."""
    return {fd: path for fd, mode, path in opened(own) if appends(fd, mode) and is_locked(fd, " WRITE ")}


def reopen_files(own: set[int]) -> None:
    """Gives a fork its own open file descriptions, because flock() does not exclude processes that share one.

    A file that is locked stays shared, because its lock belongs to the description. So does one that is written at a
    shared offset, which only a Celery app can have.
    """
    for fd, mode, path in opened(own):
        flags = fcntl.fcntl(fd, fcntl.F_GETFL)
        reads = stat.S_ISREG(mode) and flags & (os.O_ACCMODE | os.O_PATH) == os.O_RDONLY
        if not (appends(fd, mode) or reads) or is_locked(fd):
            continue
        try:
            offset = os.lseek(fd, 0, os.SEEK_CUR)
            copy = os.open(f"/proc/self/fd/{fd}", flags & ~(os.O_NOFOLLOW | os.O_TMPFILE))
        except OSError as error:
            print(f"warning: workers share any lock on {path}, because it cannot be reopened: {error.strerror}", file=sys.stderr)
            continue
        os.lseek(copy, offset, os.SEEK_SET)
        os.dup2(copy, fd, os.get_inheritable(fd))
        os.close(copy)


def descriptors(own: set[int]) -> Iterator[str]:
    for fd, mode, path in opened(own):
        if appends(fd, mode) and is_locked(fd):
            yield f"a lock on the file {path}"
        elif path in STATELESS or appends(fd, mode):
            continue
        elif stat.S_ISSOCK(mode):
            yield describe_socket(fd)
        elif stat.S_ISFIFO(mode):
            yield "a pipe"
        elif path == "anon_inode:[eventpoll]":
            yield "an event loop"
        else:
            yield f"the open {'device' if stat.S_ISCHR(mode) or stat.S_ISBLK(mode) else 'file'} {path}"


def describe_socket(fd: int) -> str:
    try:
        with socket.socket(fileno=os.dup(fd)) as copy:
            peer = copy.getpeername()
    except OSError:
        peer = None
    if isinstance(peer, tuple):
        return "a connection to {}:{}".format(*peer[:2])
    return f"a connection to {peer}" if peer and isinstance(peer, str) else "a socket"


def shared_memory() -> Iterator[str]:
    """A worker that was killed while it held a lock of multiprocessing would block all others."""
    with open("/proc/self/maps", errors="replace") as maps:
        if any(line.split()[1] == "rw-s" and "memfd:flow-live" not in line for line in maps):
            yield "shared memory (such as a lock of multiprocessing)"


def random_generators() -> Iterator[str]:
    """Forks would all draw the same numbers. The global generators get new seeds, and tempfile replaces its own."""
    random, numpy = sys.modules.get("random"), sys.modules.get("numpy.random")
    kinds = tuple(kind for kind in (getattr(random, "Random", None), getattr(numpy, "BitGenerator", None)) if isinstance(kind, type))
    names = getattr(sys.modules.get("tempfile"), "_name_sequence", None)
    reseeded = {id(getattr(random, "_inst", None)), id(getattr(names, "_rng", None)), id(numpy and numpy.mtrand._rand._bit_generator)}
    stateless = getattr(random, "SystemRandom", ())
    if any(issubclass(type(value), kinds) and id(value) not in reseeded and not isinstance(value, stateless) for value in gc.get_objects()):
        yield "a random number generator"


def flush_files(own: set[int]) -> None:
    """Writes buffered data, which each worker would write again."""
    if not any(appends(fd, mode) for fd, mode, _ in opened(own)):
        return
    for value in gc.get_objects():
        if type(value) in (io.TextIOWrapper, io.BufferedWriter, io.BufferedRandom):
            try:
                value.flush()
            except (OSError, ValueError):
                pass  # it is closed, or the app will get the same error
