"""Decodes the tags in a call's arguments, and reads the blobs that the node has fetched."""

from __future__ import annotations

import mmap
import os
import shutil
from weakref import WeakSet

from .bundled._values._codec import revive
from .bundled._values._files import Source
from .bundled._values._forms import Forms
from .bundled._values._tags import BLOB

TYPE_CHECKING = False
if TYPE_CHECKING:
    from pathlib import Path
    from typing import Any, BinaryIO

    from .functions import Function

MIN_MAPPED = 256 << 10  # bytes; reading a smaller blob is as fast
MAX_MAPPED = 256  # blobs at a time, because each mapping uses a file descriptor
MAPPED: WeakSet[mmap.mmap] = WeakSet()


class Fetched(Source):
    """Reads a blob from the node's directory if it is there, and otherwise from the node's API."""

    def __init__(self, directory: str):
        self.directory = directory

    def path(self, handle: dict[str, Any]) -> str:
        return os.path.join(self.directory, handle[BLOB][-64:]) if self.directory else ""

    def is_available(self, handle: dict[str, Any]) -> bool:
        return os.path.exists(self.path(handle))

    def open(self, handle: dict[str, Any]) -> BinaryIO:
        try:
            return open(self.path(handle), "rb")
        except FileNotFoundError:
            return remote().open(handle)

    def buffer(self, handle: dict[str, Any]) -> Any:
        if handle["size"] < MIN_MAPPED or len(MAPPED) >= MAX_MAPPED:
            return super().buffer(handle)
        try:
            with open(self.path(handle), "rb", buffering=0) as file:
                memory = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_COPY)
        except FileNotFoundError:
            return remote().buffer(handle)
        MAPPED.add(memory)
        return memory

    def copy(self, handle: dict[str, Any], path: Path) -> None:
        try:
            shutil.copyfile(self.path(handle), path)
        except (FileNotFoundError, shutil.SpecialFileError):
            super().copy(handle, path)


def remote() -> Source:
    from .bundled._transport._transfer import Remote  # slow to import

    return Remote()


def revive_arguments(values: list[Any], function: Function, directory: str) -> list[Any]:
    """Decodes the tags in a list of positional arguments that ends with a dict of the named ones.

    In edition 2, all blobs become references, which the function's types then load.
    """
    if function.forms is None:
        function.forms = Forms(function.declared)
    # The node does not fetch a Blob. If its file exists, it belongs to another call and can vanish at any time.
    fetched, unfetched = Fetched(directory), Fetched("")

    def revive_one(value: Any, form: str) -> Any:
        return revive(value, unfetched if form == "Blob" else fetched, form if function.types is None else "Blob")

    positional, named = function.forms.apply(values[:-1], values[-1], revive_one)
    return [*positional, named]
