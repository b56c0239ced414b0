"""Recognizes the blobs of an actor's state that a method has not changed. See _durable._scope for the rules on imports."""

from __future__ import annotations

import hashlib
import json
import os
import re
from collections import Counter

from . import _formats
from ._codec import Content, Encoder, is_stored, revive, revive_tag
from ._files import CHUNK, Blob, File, Source, received_directory
from ._forms import form_of
from ._introspection import annotations_of
from ._tags import BLOB, DIRECTORY, STORED

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence
    from typing import Any

    from ._files import Handle

    Shape = tuple[str, int]  # a media type and a size

_MAX_CANDIDATES = 4  # originals that are compared with one value

# With its 64 digits, a placeholder is as long as the URL of a stored blob, so the limit applies to the final JSON.
_PLACEHOLDER = f"new:{os.urandom(24).hex()}"


class Originals:
    """The blobs that a state was loaded from. A value that still has the same data keeps its handle.

    The first encoding of the state is taken as the unchanged one. A later one has the same JSON if no value has changed.
    """

    def __init__(self, state: Any = None, source: Source | None = None) -> None:
        """state is JSON whose tags are not decoded yet."""
        self.source = source or Source()
        self.handles: dict[Shape, list[Handle]] = {}  # in the order of the state
        self.unstored: set[Shape] = set()  # of the loaded values without an original, such as those of the constructor
        self.loading = True  # the unchanged state is being encoded
        self._add(state)

    def _add(self, value: Any) -> None:
        if is_stored(value):
            if not value.get("name") and self.source.is_available(value):
                self.handles.setdefault((value["type"], value["size"]), []).append(value)
        elif type(value) is list or type(value) is dict and DIRECTORY not in value:
            for inner in value.values() if type(value) is dict else value:
                self._add(inner)

    def has_data(self, handle: Handle, content: Content) -> bool:
        """Reports whether a blob has the data of a content of the same size."""
        with self.source.open(handle) as stream:
            parts = (buffer[start : start + CHUNK] for buffer in content.buffers for start in range(0, len(buffer), CHUNK))
            return all(stream.read(len(part)) == bytes(part) for part in parts)  # comparing memoryviews is much slower


class DraftEncoder(Encoder):
    """Creates the tags of a state, a checkpoint or an item."""

    def __init__(self, originals: Originals | None, max_inline: int | None) -> None:
        super().__init__()
        self.max_inline = max_inline or self.max_inline
        self.values: dict[str, Any] = {}  # for each stored blob's URL, a Blob or a Content
        self._originals = originals
        self._urls: list[str] = []  # of self.contents
        self._compared: Counter[Shape] = Counter()  # the position of the next original

    def _reference(self, blob: Any, inline: bool) -> Handle:
        handle = super()._reference(blob, inline)
        if handle[BLOB].startswith((STORED, _PLACEHOLDER)):
            self.values[handle[BLOB]] = blob
        return handle

    def _add(self, value: Any, content: Content, labels: Handle) -> Handle:
        shape, originals = (labels["type"], content.size), self._originals
        handle = None if content.path else self._find(shape, content)
        if handle is None:
            if originals is not None and originals.loading:
                originals.unstored.add(shape)
            url = _PLACEHOLDER + (_digest(content) if originals is not None and shape in originals.unstored else f"{len(self.contents):064}")
            handle = {BLOB: url, **labels, "size": content.size}
            self.contents.append(content)
            self._urls.append(url)
        self.values[handle[BLOB]] = content
        return self._remember(value, handle)

    def _find(self, shape: Shape, content: Content) -> Handle | None:
        """Returns the original of a content. Values are encoded in the order of the state, so only a few can be it."""
        if self._originals is None:
            return None
        start = self._compared[shape]
        for position, handle in enumerate(self._originals.handles.get(shape, [])[start : start + _MAX_CANDIDATES], start):
            if self._originals.has_data(handle, content):
                self._compared[shape] = position + 1
                return handle
        self._compared[shape] += 1
        return None

    def resolve(self, text: str, urls: Sequence[str]) -> str:
        final = dict(zip(self._urls, urls))
        return re.sub(_PLACEHOLDER + "[0-9a-f]{64}", lambda found: final[found[0]], text)

    def load(self, data: bytes) -> Any:
        """Decodes the JSON that has this encoder's tags, with copies of their bytes, arrays and tables."""

        def decode(tag: dict[str, Any]) -> Any:
            value = self.values.get(str(tag.get(BLOB)))
            if isinstance(value, Content):
                if tag["type"] == _formats.BYTES:
                    return b"".join(value.buffers)
                return _formats.deserialize(tag["type"], bytearray().join(value.buffers))
            if isinstance(value, Blob):
                return value
            files = tag.get(DIRECTORY)
            if len(tag) == 1 and type(files) is dict and all(isinstance(file, File) for file in files.values()):
                return received_directory(files)
            return revive_tag(tag, Source(), "lazy")

        return json.loads(data, object_hook=decode)


def _digest(content: Content) -> str:
    digest = hashlib.sha256(f"{os.stat(content.path).st_mtime_ns} {content.path!r}".encode() if content.path else b"")
    for buffer in content.buffers:
        digest.update(buffer)
    return digest.hexdigest()


def read_state(cls: type, state: dict[str, Any], source: Source, edition: int) -> Originals:
    """Decodes the tags of an actor's state in place. In edition 2, all blobs become references, which the types of the
    attributes then load. In edition 1, only the stored blobs of an attribute that is declared Blob or File do.
    """
    originals = Originals(state, source)
    names = getattr(cls, "__actor_names__", {})
    declared = {} if edition >= 2 else {names.get(name, name): hint for base in reversed(cls.__mro__) for name, hint in annotations_of(base).items()}
    for name, value in state.items():
        state[name] = revive(value, source, "Blob" if edition >= 2 else "lazy" if form_of(declared.get(name)) in ("Blob", "File") else "")
    return originals
