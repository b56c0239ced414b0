"""Blob, File and Directory. See _durable._scope for the rules on imports."""

from __future__ import annotations

import atexit
import contextlib
import functools
import io
import os
import shutil
import stat
import time
from binascii import a2b_base64
from contextvars import ContextVar
from pathlib import Path

from .. import _worker
from . import _formats
from ._tags import BLOB, TEMPORARY

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping
    from typing import Any, BinaryIO

    Handle = dict[str, Any]

CHUNK = 1 << 20  # bytes that are copied at a time
_MAX_NAME = 255  # bytes
_HASH_DIGITS = 64  # the URL of a stored blob ends with the hash of its content
_SECRETS = "worker-*/.secrets"  # the node puts secret files in the working directory of a function

# In a step, reads the blobs that the durable function has received.
step_source: ContextVar[Source | None] = ContextVar("step_source", default=None)


class Source:
    """Reads the content of blobs. This base class is for durable functions, which cannot read stored blobs."""

    def open(self, handle: Handle) -> BinaryIO:
        if (source := step_source.get()) is not None:
            return source.open(handle)
        raise ValueError("a durable function cannot read a stored blob (a file or large binary value); pass the blob to a task that reads it")

    def is_available(self, handle: Handle) -> bool:
        """Reports whether a blob should be decoded when it is received. Otherwise it stays a Blob."""
        return True

    def read(self, handle: Handle) -> bytes:
        with self.open(handle) as stream:
            return stream.read()

    def buffer(self, handle: Handle) -> Any:
        """Returns the content in a private, writable buffer."""
        stream: Any = self.open(handle)
        with stream:
            data = bytearray(handle["size"])
            if stream.readinto(data) != len(data):
                raise ValueError(f"the blob is truncated: expected {len(data)} bytes")
        return data

    def copy(self, handle: Handle, path: Path) -> None:
        with self.open(handle) as stream, open(path, "wb") as out:
            shutil.copyfileobj(stream, out, CHUNK)


class Inline(Source):
    """Reads data URLs."""

    def open(self, handle: Handle) -> BinaryIO:
        return io.BytesIO(a2b_base64(handle[BLOB].partition(",")[2]))


class _Disk(Source):
    """Reads a file that has not been sent yet."""

    def __init__(self, path: Path) -> None:
        self.path = path

    def open(self, handle: Handle) -> BinaryIO:
        return open(self.path, "rb")


class _Kind(type):
    """Makes isinstance() accept the classes of both copies of this module that a worker loads."""

    def __instancecheck__(cls, instance: object) -> bool:
        if cls.__module__ == __name__:
            return cls.__name__ in getattr(type(instance), "__flow_kinds__", ())
        return super().__instancecheck__(instance)


class Blob(metaclass=_Kind):
    """A reference to binary data in the network. The data is transferred only when you read it.

    `upload()` returns a `Blob`, and a parameter that is annotated as `Blob` receives one. Passing it to another call or
    returning it copies no data.
    """

    __flow_kinds__: tuple[str, ...] = ("Blob",)
    _origin: tuple[Handle, Source]

    def _locate(self) -> tuple[Handle, Source]:
        """Returns the handle and the source of the current content."""
        return self._origin

    @property
    def _handle(self) -> Handle:
        return self._locate()[0]

    @property
    def _source(self) -> Source:
        return self._locate()[1]

    @property
    def type(self) -> str:
        """The media type, such as `image/png`."""
        return str(self._handle["type"])

    @property
    def size(self) -> int:
        """The size in bytes."""
        return int(self._handle["size"])

    @property
    def name(self) -> str:
        """The file name, or `""` if the blob has none."""
        return str(self._handle.get("name", ""))

    @property
    def url(self) -> str:
        """The URL in the blob's handle, or `""` for a file that you created from a local path or have changed."""
        return str(self._handle.get(BLOB, ""))

    def open(self) -> BinaryIO:
        """Returns a binary stream for reading. Use its `seek()` to read a range without transferring the whole blob."""
        return self._source.open(self._handle)

    def read_bytes(self) -> bytes:
        """Returns the whole content."""
        return self._source.read(self._handle)

    def load(self) -> Any:
        """Returns the array or table that the blob contains. For any other type, it returns the bytes."""
        if self.type == _formats.BYTES or self.type not in _formats.DECODERS:
            return self.read_bytes()
        return _formats.deserialize(self.type, self._source.buffer({**self._handle, "size": self.size}))

    def save(self, path: str | os.PathLike[str]) -> Path:
        """Writes the content to a file, and returns the file's path. An existing file is replaced only when the transfer
        has completed. If `path` is a directory or ends with a slash, the file is created in it under its own name.
        """
        target = Path(path)
        if target.is_dir() or os.fspath(path).endswith(("/", os.sep)):
            target /= self._file_name()
        self._write(target)
        return target

    def _write(self, target: Path) -> None:
        if target.exists() and not target.is_file():  # a device or pipe must not be replaced
            return self._source.copy(self._handle, target)
        target = target.resolve()
        target.parent.mkdir(parents=True, exist_ok=True)
        partial = target.with_name(f".{os.urandom(8).hex()}.part")
        try:
            self._source.copy(self._handle, partial)
            os.replace(partial, target)
        finally:
            with contextlib.suppress(FileNotFoundError):
                partial.unlink()

    def _place(self, path: Path) -> object:
        """Creates a private copy at a new path, and returns its stamp."""
        self._source.copy(self._handle, path)
        os.utime(path, (time.time() - 2,) * 2)  # so that even an immediate write changes the stamp
        return stamp(path)

    def _file_name(self) -> str:
        return check_name(self.name or "blob" + {_formats.ARRAY: ".npy", _formats.ARROW: ".arrow"}.get(self.type.partition(";")[0], ""))

    def _stands_for_bytes(self) -> bool:
        """Reports whether this is the reference that a durable function receives instead of large bytes."""
        return self.__flow_kinds__ == ("Blob",) and type(self._source) is Source and self.type == _formats.BYTES

    def __eq__(self, other: object) -> bool:
        # Journals before version 3 were recorded with a comparison by identity.
        if not self._stands_for_bytes() or getattr(_worker.scope.get(), "version", 3) < 3:
            return NotImplemented
        if isinstance(other, (bytes, bytearray)):
            return self.size == len(other) and self.read_bytes() == other
        if isinstance(other, Blob) and getattr(other, "_stands_for_bytes", bool)():  # its package may be older
            return self.url[-_HASH_DIGITS:] == other.url[-_HASH_DIGITS:]
        return NotImplemented

    def __hash__(self) -> int:
        return hash(self.url[-_HASH_DIGITS:]) if self._stands_for_bytes() else object.__hash__(self)

    def __deepcopy__(self, memo: object) -> Blob:
        return self

    def __repr__(self) -> str:
        return f"<{self.__flow_kinds__[0]} {self.name or self.type}, {self.size} bytes>"


class File(Blob):
    """A file in an argument or a result. It is path-like, so you can pass it to `open()` or `pandas.read_csv()`."""

    __flow_kinds__ = ("File", "Blob")
    _path: Path | None = None
    _stamp: object = None  # of a received file, when it was placed at _path

    def __init__(self, path: str | os.PathLike[str], *, name: str | None = None, type: str | None = None) -> None:
        """The file is read when the value is sent, so a file in a result must still exist after the function returns.
        `name` defaults to the last part of the path. `type` defaults to the media type for the name's extension.
        """
        self._path = Path(path).absolute()
        if not stat.S_ISREG(self._path.stat().st_mode):
            raise ValueError(f"{self._path} is not a regular file" + ("; use Directory(…)" if self._path.is_dir() else ""))
        name = check_name(self._path.name if name is None else name)
        self._origin = {"type": type or _formats.type_of(name), "name": name}, _Disk(self._path)

    def _locate(self) -> tuple[Handle, Source]:
        with contextlib.suppress(FileNotFoundError):  # without its copy, a received file has its original content
            if self._path is not None and self._stamp is not None and self._stamp != stamp(self._path):
                return {key: label for key, label in self._origin[0].items() if key in ("type", "name")}, _Disk(self._path)
        return self._origin

    @property
    def size(self) -> int:
        """The size in bytes."""
        return super().size if self.url else self.path.stat().st_size

    @property
    def path(self) -> Path:
        """The file's path on this machine. For a received file, this is a private copy that you can change. It is
        created on first use, and exists until the running call ends or, outside a call, until the process exits.
        """
        if self._path is None or self.url and not self._path.exists():
            path = temporary_directory() / self._file_name()
            self._path, self._stamp = path, self._place(path)
        return self._path

    def __fspath__(self) -> str:
        return str(self.path)

    def __reduce__(self) -> tuple[Any, ...]:
        """Pickles the file by its path, for multiprocessing."""
        return functools.partial(File, name=self.name or None, type=self.type), (self.path,)

    def __repr__(self) -> str:
        return super().__repr__() if self.url else f"File({str(self._path)!r})"


class Directory(metaclass=_Kind):
    """A tree of files in an argument or a result. It is path-like, and `directory / "name"` is a path inside it."""

    __flow_kinds__ = ("Directory",)
    _files: dict[str, File] | None = None  # of a received directory
    _stamps: dict[str, object]  # of those files, when they were placed below _path
    _path: Path | None = None

    def __init__(self, path: str | os.PathLike[str]) -> None:
        """The files are read when the value is sent. Symbolic links are followed. Permissions, timestamps and empty
        directories are not sent.
        """
        self._path = Path(path).absolute()
        if not stat.S_ISDIR(self._path.stat().st_mode):
            raise ValueError(f"{self._path} is not a directory; to send a single file, use File(…)")

    @property
    def files(self) -> dict[str, File]:
        """The files by their relative paths, such as `train/1.png`. Reading this property transfers no data."""
        if self._files is None:
            return dict(_walk(self.path, "", ()))
        if self._path is None or not self._path.exists():
            return dict(self._files)
        # The program may have added, replaced or removed files.
        return {name: self._files[name] if self._stamps.get(name) == stamp(file) else file for name, file in _walk(self._path, "", ())}

    @property
    def path(self) -> Path:
        """The directory's path on this machine, with the same rules as for `File.path`."""
        if self._path is None or self._files is not None and not self._path.exists():
            root = temporary_directory()
            for path, file in self._below(root):
                path.parent.mkdir(parents=True, exist_ok=True)
                file._place(path)
            self._stamps = {name: stamp(root / name) for name in self._files or ()}
            self._path = root
        return self._path

    def save(self, path: str | os.PathLike[str]) -> Path:
        """Writes the files below the directory `path`, and returns that path. Files with the same names are replaced."""
        root = Path(path)
        for target, file in self._below(root):
            file._write(target)
        root.mkdir(parents=True, exist_ok=True)
        return root

    def _below(self, root: Path) -> list[tuple[Path, File]]:
        return [(root / _check_path(name), file) for name, file in self.files.items()]

    def __fspath__(self) -> str:
        return str(self.path)

    def __truediv__(self, name: str | os.PathLike[str]) -> Path:
        return self.path / name

    def __deepcopy__(self, memo: object) -> Directory:
        return self

    def __reduce__(self) -> tuple[Any, ...]:
        return Directory, (self.path,)

    def __repr__(self) -> str:
        return f"Directory({str(self._path)!r})" if self._files is None else f"<Directory, {len(self._files)} files>"


def received(cls: type[Blob], handle: Handle, source: Source) -> Any:
    """Returns a Blob or File for a handle."""
    blob = cls.__new__(cls)
    blob._origin = handle, source
    return blob


def received_directory(files: Mapping[str, File]) -> Directory:
    directory = Directory.__new__(Directory)
    directory._files = dict(files)
    return directory


def stamp(path: str | os.PathLike[str]) -> object:
    """Returns a value that changes when a file or link is modified or replaced."""
    info = os.lstat(path)
    return info.st_ino, info.st_size, info.st_mtime_ns, info.st_ctime_ns  # some tools restore the modification time


def _walk(path: Path, prefix: str, parents: tuple[Path, ...]) -> Iterator[tuple[str, File]]:
    if (real := path.resolve()) in parents:
        raise ValueError(f"{path} is a symbolic link to one of its own parent directories; remove the link to break the loop")
    for name in sorted(os.listdir(path)):
        if not (path / name).is_dir():
            yield _check_path(prefix + name), File(path / name)
        elif not (name.startswith(TEMPORARY) or (real / name).match(_SECRETS)):
            yield from _walk(path / name, f"{prefix}{name}/", (*parents, real))


def _is_name(name: str) -> bool:
    if name in ("", ".", "..") or "\0" in name or os.path.basename(name) != name:
        return False
    data = name.encode("utf-8", "replace")
    return len(data) <= _MAX_NAME and data.decode() == name


def check_name(name: str) -> str:
    if not isinstance(name, str) or not _is_name(name):
        raise ValueError(f"invalid name {name!r}: expected a file name without a directory, of at most {_MAX_NAME} bytes of UTF-8")
    return name


def _check_path(path: str) -> str:
    if "\\" in path or not all(map(_is_name, path.split("/"))):
        raise ValueError(f"invalid path {path!r} in a directory: expected a relative path in UTF-8, without '..', empty parts or backslashes")
    return path


def temporary_directory() -> Path:
    """Creates a directory that is removed when the running call ends or, outside a call, when the process exits."""
    path = Path(_worker.call_directory() or _process_directory(os.getpid()), os.urandom(8).hex())
    path.mkdir(parents=True)
    return path


@functools.lru_cache(maxsize=1)
def _process_directory(pid: int) -> str:
    import tempfile  # slow to import

    def remove() -> None:
        if os.getpid() == pid:  # a forked child inherits this handler
            shutil.rmtree(path, ignore_errors=True)

    path = tempfile.mkdtemp(prefix=TEMPORARY)
    atexit.register(remove)
    return path
