"""Runs a script of this directory, and caches the bytecode of the modules below it: bytecode.py CACHE SCRIPT.

Python cannot use __pycache__ here, because the directory is read-only for most workers. The cache has one file for each
module and Python version, so it needs no cleanup.
"""

import marshal
import os
import sys
from importlib.machinery import FileFinder, SourceFileLoader
from importlib.util import source_hash
from io import FileIO
from types import CodeType, ModuleType

ROOT = os.path.dirname(os.path.abspath(__file__)) + os.sep
CACHE, SCRIPT = sys.argv[1:]
SUFFIX = f".{sys.implementation.cache_tag}.opt-{sys.flags.optimize}"
CHECKSUM_SIZE = 8


class CachingLoader(SourceFileLoader):
    """Stores a module's bytecode after a checksum of both the source and the bytecode.

    The checksum rejects an entry of another release, and one that is incomplete. Writers therefore need no lock.
    """

    def get_code(self, fullname: str) -> CodeType:
        source = self.get_data(self.path)
        entry = os.path.join(CACHE, self.path[len(ROOT) :].replace(os.sep, ".") + SUFFIX)
        stored = read(entry)
        checksum, bytecode = stored[:CHECKSUM_SIZE], stored[CHECKSUM_SIZE:]
        if checksum == source_hash(source + bytecode):
            return with_filename(marshal.loads(bytecode), self.path)
        code = self.source_to_code(source, self.path)
        if not sys.dont_write_bytecode:
            bytecode = marshal.dumps(code)
            write(entry, source_hash(source + bytecode) + bytecode)
        return code


def read(path: str) -> bytes:
    try:
        with FileIO(path) as file:
            return file.readall()
    except OSError:
        return b""


def write(path: str, data: bytes) -> None:
    try:
        with FileIO(path, "w") as file:
            file.write(data)
    except OSError:
        pass  # the next worker compiles the module again


def with_filename(code: CodeType, path: str) -> CodeType:
    """Replaces the path in code that another node's worker compiled. The runner recognizes its own frames by their path."""
    if code.co_filename == path:
        return code
    return code.replace(co_filename=path, co_consts=tuple([with_filename(c, path) if type(c) is CodeType else c for c in code.co_consts]))


def finder(path: str) -> FileFinder:
    if not isinstance(path, str) or not (path + os.sep).startswith(ROOT):
        raise ImportError("not a directory of the runner", path=path)
    return FileFinder(path, (CachingLoader, [".py"]))


def main() -> None:
    sys.path_hooks.insert(0, finder)
    sys.path_importer_cache.pop(os.path.dirname(ROOT), None)
    sys.argv[:] = [SCRIPT]
    script = sys.modules["__main__"] = ModuleType("__main__")
    script.__file__ = SCRIPT  # multiprocessing imports this file in its child processes
    exec(CachingLoader("__main__", SCRIPT).get_code("__main__"), vars(script))


if __name__ == "__main__":
    main()
