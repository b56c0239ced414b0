"""The JSON of a state, a checkpoint or an item, before its new blobs are sent. See _scope for the rules on imports."""

from __future__ import annotations

import json

from .._values import _tags
from .._values._rejection import Rejected

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    from .._values._codec import Content
    from .._values._originals import DraftEncoder, Originals

    Store = Callable[[list[Content]], list[str]]  # stores blobs and returns their URLs, or raises ValueError

MAX_STATE = 256 << 10  # bytes of a state, a checkpoint or an item, as in messages/durable.go


def loads(text: str) -> Any:
    """Decodes JSON whose stored blobs stay references."""
    if _tags.PREFIX not in text:
        return json.loads(text)
    from .._values import _codec  # slow to import

    return _codec.loads(text)


class Draft:
    """A value's JSON, with placeholders for its new blobs. An unchanged state is never sent."""

    _blobs: DraftEncoder | None = None  # once the value has a blob
    _max_inline: int | None = MAX_STATE  # small blobs stay inline if they all fit, because a durable method cannot read stored ones

    def __init__(self, encode: Callable[..., bytes], value: Any, what: str, originals: Originals | None = None) -> None:
        """encode takes this object as `blobs`, and calls its tag() for each blob."""
        self._what, self._originals = what, originals
        self.data = encode(value, what, blobs=self)
        if self._blobs is not None and len(self.data) > MAX_STATE:
            self._blobs = self._max_inline = None
            self.data = encode(value, what, blobs=self)

    def tag(self, value: Any) -> Any:
        if self._blobs is None:
            from .._values._originals import DraftEncoder  # slow to import

            self._blobs = DraftEncoder(self._originals, self._max_inline)
        return self._blobs.tag(value)

    @property
    def contents(self) -> list[Content]:
        """The new blobs."""
        return [] if self._blobs is None else self._blobs.contents

    def has_stored_blobs(self) -> bool:
        return self._blobs is not None and bool(self._blobs.values)

    def detach(self) -> None:
        """Copies the memory that load() needs, so that the value can be changed."""
        for content in self.contents:
            content.detach()

    def load(self) -> Any:
        """Returns the value as the next reader would get it. A local file is not copied."""
        return self._blobs.load(self.data) if self._blobs is not None and self._blobs.values else loads(self.data.decode())

    def send(self, store: Store) -> bytes:
        """Stores the new blobs, and returns the final JSON. Raises Rejected if that is too large."""
        if len(self.data) > MAX_STATE:
            hint = "; put large collections in a StoredMap" if self._what == "state" else ""
            raise Rejected(f"{self._what} is too large: {len(self.data)} bytes of JSON (limit {MAX_STATE}){hint}")
        if self._blobs is None or not self._blobs.contents:
            return self.data
        try:
            return self._blobs.resolve(self.data.decode(), store(self._blobs.contents)).encode()
        except ValueError as error:
            raise Rejected(f"{self._what} cannot be sent: {error}") from None
