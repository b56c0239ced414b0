"""Lends this process's CPU to others while its function waits for what runs elsewhere.

Package elasticcode enters LENT around each such wait. The node gives the CPU to a call
that is to run, maybe the one that is waited for; the function goes on once it has one again.
"""

from __future__ import annotations

import os
from _thread import allocate_lock  # threading takes long to import

from .pipe import ANSWERS, LEND_FRAME, WANT_FRAME, write_all

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Callable

TURN = 6  # an eventfd, which the node counts up when there is a CPU again


class Lent:
    """Entered by each thread that waits: the first lends the CPU, the last gets it back."""

    def __init__(self) -> None:
        self.runs: Callable[[], bool] = lambda: False  # whether a function does
        self.forget()

    def forget(self) -> None:
        """A function has ended. What threads of it still wait for lends nothing any more."""
        self.lock, self.waits = allocate_lock(), 0

    def __enter__(self) -> None:
        lock = self.lock
        with lock:
            if lock is self.lock and self.runs():
                self.waits += 1
                if self.waits == 1:
                    write_all(ANSWERS, LEND_FRAME)

    def __exit__(self, *_: object) -> None:
        lock = self.lock
        with lock:
            if lock is not self.lock or not self.waits:
                return
            self.waits -= 1
            if not self.waits:
                write_all(ANSWERS, WANT_FRAME)
                os.read(TURN, 8)  # the node counts up once for each time that it was asked

    def in_fork(self) -> None:
        """A fork has no CPU of its own to lend."""
        self.runs = lambda: False
        self.forget()
        os.close(TURN)


LENT = Lent()
