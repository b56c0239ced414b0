"""Keeps the temporary files of a batch until all its callers have sent their results."""

from __future__ import annotations

import os
from itertools import count

from .bundled._values._tags import TEMPORARY
from .pipe import SEND_LOCK

TYPE_CHECKING = False
if TYPE_CHECKING:
    from contextvars import ContextVar
    from typing import Any

NUMBERS = count()


class BatchDirectory:
    """The temporary directory of one batch. Its users are the running batch and the owners of its callers' files."""

    def __init__(self, owners: list[Any], current: ContextVar[Any]):
        self.current = current  # holds the running batch's directory
        self.shared: list[BatchDirectory] = []  # of the batches that this batch has called
        with SEND_LOCK:
            owners = [owner for owner in owners if owner is not None and not owner.closed]
            self.users = 1 + len(owners)
            for owner in owners:
                owner.shared.append(self)
        self.home: str = owners[0].home if owners else ""
        self.path = ""
        self.name = f"{TEMPORARY}batch-{next(NUMBERS)}"

    @property
    def closed(self) -> bool:
        return not self.users

    def __enter__(self) -> None:
        self.current.set(self if self.home else None)  # in the context of the batch's own task

    def __exit__(self, *_: object) -> None:
        self.release()

    def directory(self) -> str:
        """Returns the path for the batch's temporary files. The caller creates it."""
        self.path = os.path.join(self.home, self.name)
        return self.path

    def release(self) -> None:
        with SEND_LOCK:
            self.users -= 1
            if self.users:
                return
        if self.path:
            import shutil  # slow to import

            shutil.rmtree(self.path, ignore_errors=True)
        for directory in self.shared:
            directory.release()
