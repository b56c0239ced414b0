"""Converts between values and tags. See _durable._scope for the rules on imports."""

from __future__ import annotations

import json
import os
import re
from binascii import a2b_base64, b2a_base64

from . import _formats
from ._files import CHUNK, Blob, Directory, File, Inline, Source, check_name, received, received_directory
from ._tags import BLOB, DIRECTORY, FLOAT, PREFIX, STORED, is_blob, is_data

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Collection, Iterator, Sequence
    from typing import Any

    from ._files import Handle

MAX_INLINE = 32 << 10  # bytes of one blob
MAX_INLINE_TOTAL = 128 << 10  # bytes of the inline blobs in one value
MAX_ARTIFACTS = 100

# Reasons why a value cannot contain a stored blob.
ONLY_INLINE = "files and large binary values are allowed only in arguments, results, state, checkpoints and items"
IN_DURABLE = "a durable function cannot create a stored blob (a file or large binary value); create it in a task that the function calls"

_HANDLE_KEYS = {BLOB, "type", "size", "name"}


class Content:
    """The content of a blob that has yet to be stored: buffers in memory, or a file."""

    def __init__(self, buffers: Sequence[memoryview] = (), path: str = "") -> None:
        self.buffers, self.path = buffers, path
        self._stat = os.stat(path) if path else None
        self.size = sum(map(len, buffers)) if self._stat is None else self._stat.st_size

    def detach(self) -> None:
        """Copies the memory that the caller could still change."""
        self.buffers = [each if isinstance(each.obj, bytes) else memoryview(bytes(each)) for each in self.buffers]

    def chunks(self) -> Iterator[list[memoryview]]:
        """Yields CHUNK bytes at a time, and then any remainder. Each chunk is valid until the next one is requested.

        It raises ValueError if the file cannot be read.
        """
        if self._stat is not None:
            try:
                yield from self._read(self._stat)
            except OSError as error:
                raise ValueError(f"cannot read {self.path}: {error.strerror}") from None
        chunk, free = [], CHUNK
        for rest in self.buffers:
            while rest:
                chunk.append(rest[:free])
                rest, free = rest[free:], free - len(chunk[-1])
                if not free:
                    yield chunk
                    chunk, free = [], CHUNK
        if chunk:
            yield chunk

    def _read(self, before: os.stat_result) -> Iterator[list[memoryview]]:
        buffer = memoryview(bytearray(min(CHUNK, self.size)))
        with open(self.path, "rb") as file:
            for left in range(self.size, 0, -CHUNK):
                chunk = buffer[:left]
                count, now = file.readinto(chunk), os.fstat(file.fileno())
                if count < len(chunk) or now.st_ino != before.st_ino or now.st_size <= self.size and now.st_mtime_ns != before.st_mtime_ns:  # a log may grow
                    raise ValueError(f"{self.path} was changed while it was being sent")
                yield [chunk]


class Encoder:
    """Creates the tags of one value. New stored blobs have placeholder URLs until resolve() replaces them."""

    max_inline = MAX_INLINE_TOTAL

    def __init__(self, restriction: str = "") -> None:
        """restriction is the reason why the value cannot have new stored blobs, if there is one."""
        self.contents: list[Content] = []
        self._restriction, self._inline = restriction, 0
        self._placeholder = f"new:{os.urandom(8).hex()}-"
        self._stored: dict[int, tuple[Any, Handle]] = {}  # by the value's ID, so that a repeated value is sent once

    def tag(self, value: Any, inline: bool = True) -> Handle:
        """Returns the tag of a value that has a binary form. Raises ValueError if the value cannot be encoded."""
        if id(value) in self._stored:
            return self._stored[id(value)][1]
        try:
            if isinstance(value, Directory):
                return self._remember(value, {DIRECTORY: {name: self.tag(file) for name, file in value.files.items()}})
            if isinstance(value, Blob):
                return self._reference(value, inline)
        except OSError as error:
            hint = "; a file must exist until it has been sent" if isinstance(error, FileNotFoundError) else ""
            raise ValueError(f"cannot read {error.filename}: {error.strerror}{hint}") from None
        media_type, buffers = _formats.serialize(value)
        content = Content(buffers)
        if inline and content.size <= MAX_INLINE and (self._restriction or self._inline + content.size <= self.max_inline):
            self._inline += content.size
            return {BLOB: f"data:{media_type};base64,{b2a_base64(b''.join(buffers), newline=False).decode()}", "type": media_type, "size": content.size}
        if inline and self._restriction:
            raise ValueError(f"the blob is too large: {content.size} bytes (limit {MAX_INLINE}); {self._restriction}")
        return self._add(value, content, {"type": media_type})

    def artifact(self, name: str, value: Any, existing: Collection[str]) -> Handle:
        """Returns the handle for an artifact of a call that has the given artifacts."""
        check_name(name)
        if name not in existing and len(existing) >= MAX_ARTIFACTS:
            raise ValueError(f"the call has too many artifacts (limit {MAX_ARTIFACTS})")
        if isinstance(value, Directory) or not (is_blob(value) or is_data(value)):
            raise ValueError(f"an artifact must be bytes, a File, an array or a table, not {type(value).__name__}")
        handle = self.tag(value, inline=False)
        return {**handle, "name": name, "type": _formats.type_of(name) if handle["type"] == _formats.BYTES else handle["type"]}

    def _reference(self, blob: Any, inline: bool) -> Handle:
        if not blob.url:
            return self._add(blob, Content(path=os.fspath(blob)), blob._handle)
        stored = blob.url.startswith(STORED)
        if stored and self._restriction == ONLY_INLINE:
            raise ValueError(ONLY_INLINE)
        if stored or inline:
            return dict(blob._handle)
        return self._add(blob, Content([memoryview(blob.read_bytes())]), {"type": blob.type})

    def _add(self, value: Any, content: Content, labels: Handle) -> Handle:
        if self._restriction:
            raise ValueError(self._restriction)
        self.contents.append(content)
        return self._remember(value, {BLOB: f"{self._placeholder}{len(self.contents) - 1}", **labels, "size": content.size})

    def _remember(self, value: Any, tag: Handle) -> Handle:
        self._stored[id(value)] = value, tag
        return tag

    def resolve(self, text: str, urls: Sequence[str]) -> str:
        """Replaces the placeholders in a JSON text with the URLs of the contents."""
        first, *others = text.split(self._placeholder)
        return first + "".join(urls[int(number)] + quote + rest for number, quote, rest in (other.partition('"') for other in others))


def revive(value: Any, source: Source, form: str = "") -> Any:
    """Replaces the tags in a JSON value, in place. Raises ValueError if a decoder fails.

    form is "Blob", "File" or "bytes" to return every blob as that type, or "lazy" to decode only inline blobs.
    """
    if type(value) is dict:
        if (BLOB in value or FLOAT in value or DIRECTORY in value) and (revived := revive_tag(value, source, form)) is not value:
            return revived
    elif type(value) is not list:
        return value
    for key, inner in value.items() if type(value) is dict else enumerate(value):
        if type(inner) is dict or type(inner) is list:
            value[key] = revive(inner, source, form)
    return value


def revive_tag(tag: dict[str, Any], source: Source, form: str) -> Any:
    """Returns the value that a tag represents, and any other object unchanged."""
    if len(tag) == 1 and tag.get(FLOAT) in ("NaN", "Infinity", "-Infinity"):
        return float(tag[FLOAT])
    if len(tag) == 1 and type(files := tag.get(DIRECTORY)) is dict and all(is_stored(each) or _is_inline(each) for each in files.values()):
        return received_directory({name: received(File, each, source if is_stored(each) else Inline()) for name, each in files.items()})
    if _is_inline(tag):
        source, form = Inline(), "" if form == "lazy" else form
    elif not is_stored(tag):
        return tag
    is_file = form == "File" or tag.get("name") or tag["type"] not in _formats.DECODERS
    blob = received(File if is_file else Blob, tag, source)
    return blob.read_bytes() if form == "bytes" else blob if form or is_file or not source.is_available(tag) else blob.load()


def is_stored(tag: Any) -> bool:
    if type(tag) is not dict or not tag.keys() <= _HANDLE_KEYS or not re.fullmatch(r"/flow\.v1\.Blobs/[0-9A-Za-z-]+/[0-9A-Fa-f]{64}", str(tag.get(BLOB))):
        return False
    return type(tag.get("type")) is str and type(tag.get("size")) is int and type(tag.get("name", "")) is str


def _is_inline(tag: Any) -> bool:
    if type(tag) is not dict or len(tag) != 3 or type(tag.get(BLOB)) is not str or str(tag.get("type")) not in _formats.DECODERS:
        return False
    head, _, body = tag[BLOB].partition(",")
    try:
        return bool(head == f"data:{tag['type']};base64" and type(tag.get("size")) is int and len(a2b_base64(body)) == tag["size"])
    except ValueError:
        return False


def loads(text: str) -> Any:
    """Decodes JSON and its tags. Stored blobs can be passed on, but not read."""
    return revive(json.loads(text), Source(), "lazy") if PREFIX in text else json.loads(text)
