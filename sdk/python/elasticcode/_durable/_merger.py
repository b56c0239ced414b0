"""Updates objects in place. See _scope for the rules on imports."""

from __future__ import annotations

from collections import deque

from .._values._fields import fields_of
from .._values._registry import registration
from .._values._writer import SCALARS
from ._parts import Parts, is_part

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


class Merger:
    """Makes objects equal to their decoded values, and uses each object only once."""

    def __init__(self) -> None:
        self.used: set[int] = set()  # the objects that other code refers to
        self.excluded: set[int] = set()
        self.taken: set[int] = set()
        self.repeats: list[Any] = []

    def merge(self, kept: Any, fresh: Any) -> Any:
        kind: Any = type(kept)
        if kind in SCALARS or kept is fresh or not is_part(kind) or id(kept) in self.excluded:
            return fresh
        if id(kept) in self.taken:
            self.repeats.append(kept)
            return fresh
        self.taken.add(id(kept))
        if kind is not type(fresh) or registration(kind):
            return self._whole(kept, fresh)
        if isinstance(kept, dict):
            members = {key: inner if type(inner) in SCALARS else self.merge(kept.get(key), inner) for key, inner in fresh.items()}
            if [*kept] != [*members] or [*map(type, kept)] != [*map(type, members)]:
                if len(kept) == len(members) and kept.keys() != members.keys() and self._whole(kept, fresh) is kept:
                    return kept  # its keys would read back differently
                kept.clear()
            for key, inner in members.items():
                kept[key] = inner
        elif isinstance(kept, (list, tuple, deque)):
            items = [*map(self.merge, kept, fresh), *list(fresh)[len(kept) :]]
            if isinstance(kept, tuple):
                return tuple.__new__(kind, items)
            kept.clear()
            kept.extend(items)
        elif isinstance(kept, set):
            kept.clear()
            kept.update(fresh)
        elif (fields := fields_of(fresh)) is not None:
            if getattr(kept, "__dict__", {}).keys() - fields.keys() and self._whole(kept, fresh) is fresh:
                return fresh  # its constructor computes other attributes from the fields
            for name, inner in fields.items():
                _set_field(kept, name, self.merge(getattr(kept, name, None), inner))
        else:
            return self._whole(kept, fresh)
        return kept

    def _whole(self, kept: Any, fresh: Any) -> Any:
        """Keeps a value that cannot be converted in place only if replacing it would lose later writes."""
        parts = Parts({0: kept}, [0]).by_id
        return kept if not self.used.isdisjoint(parts) and self.excluded.isdisjoint(parts) else fresh


def _set_field(record: Any, name: str, value: Any) -> None:
    if getattr(record, name, record) is value:
        return
    if name in (getattr(record, "__pydantic_extra__", None) or ()):
        record.__pydantic_extra__[name] = value
    elif hasattr(record, "__struct_fields__"):
        __import__("msgspec.structs").structs.force_setattr(record, name, value)
    else:
        object.__setattr__(record, name, value)  # the class may be frozen
