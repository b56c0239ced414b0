"""Loads a developer's working files under `flowcli dev`.

The first worker that imports a file keeps a copy, and the other workers of that save read the copy. So a later edit
cannot reach them, and dev learns which files to watch. The package internal/code/saves describes the folder.
"""

from __future__ import annotations

import linecache
import marshal
import os
import sys
from _thread import get_ident
from importlib.machinery import SourceFileLoader
from importlib.util import decode_source, source_hash
from io import FileIO
from types import CodeType

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

CHECKSUM_SIZE = 8
SUFFIX = f".{sys.implementation.cache_tag}.opt-{sys.flags.optimize}"


def install(save: dict[str, Any]) -> None:
    """Runs before the user's code is imported."""
    foreign = tuple(os.path.join(folder, "") for folder in (*save["private"], os.path.dirname(os.__file__)))
    root, temporary = os.path.join(save["root"], ""), os.path.join(os.environ.get("TMPDIR") or "/tmp", "")
    linked = tuple(os.path.join(folder, "") for folder in sys.path if folder)
    original = SourceFileLoader.get_code
    loaded: set[str] = set()

    def is_working_file(path: str) -> bool:
        if path.startswith(foreign) or "/site-packages/" in path or "/dist-packages/" in path:
            return False
        return path.startswith((root, *linked)) or not path.startswith(temporary)

    def get_code(self: SourceFileLoader, fullname: str) -> CodeType | None:
        path = os.path.abspath(self.path)
        if not is_working_file(path):
            return original(self, fullname)
        if path in loaded:  # the program reloads the module to see its changes
            linecache.cache.pop(self.path, None)
            return self.source_to_code(self.get_data(path), self.path)
        source = read(save["sources"] + path)
        if source is None:
            source = self.get_data(path)
            write(save["sources"] + path, source)
        loaded.add(path)
        code = compiled(self, source, save["bytecode"] + path + SUFFIX)
        lines = [line + "\n" for line in decode_source(source).split("\n")]
        linecache.cache[self.path] = (len(source), None, lines, self.path)  # for inspect and tracebacks
        return code

    SourceFileLoader.get_code = get_code  # type: ignore[assignment, method-assign]


def compiled(loader: SourceFileLoader, source: bytes, entry: str) -> CodeType:
    """Validates cached bytecode by a hash. Python's own cache misses a save of the same size within one second."""
    if type(loader) is not SourceFileLoader:  # it may transform the code
        return loader.source_to_code(source, loader.path)
    stored = read(entry) or b""
    if stored[:CHECKSUM_SIZE] == source_hash(source + stored[CHECKSUM_SIZE:]):
        return marshal.loads(stored[CHECKSUM_SIZE:])
    code = loader.source_to_code(source, loader.path)
    bytecode = marshal.dumps(code)
    write(entry, source_hash(source + bytecode) + bytecode)
    return code


def read(path: str) -> bytes | None:
    try:
        with FileIO(path) as file:
            return file.readall()
    except OSError:
        return None


def write(path: str, data: bytes) -> None:
    part = f"{path}.{os.getpid()}.{get_ident()}.part"
    try:
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(part, "wb") as file:
            file.write(data)
        os.replace(part, path)
    except FileNotFoundError:
        pass  # dev is deleting the files of an earlier save
