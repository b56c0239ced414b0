"""Lists the objects in a stored value, and those that other code still uses. See _scope for the rules on imports.

Reference counts reveal every use, whether by an index, a closure or a C extension.
"""

from __future__ import annotations

import io
import marshal
import os
import sys
from _weakref import getweakrefcount
from collections import Counter, deque
from enum import Enum
from functools import lru_cache
from gc import get_referents, is_tracked
from itertools import compress

from .._values._fields import keys_of
from .._values._registry import registration
from .._values._writer import SCALARS

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable
    from typing import Any

CONTAINERS = (list, dict, set, deque, bytearray)
_JSON = frozenset((list, dict))
_STANDARD_LIBRARY = os.path.dirname(os.__file__) + os.sep
count_references = getattr(sys, "getrefcount", id)  # without reference counts, every object seems to be in use


def is_library(module: str) -> bool:
    """Reports whether a module belongs to Python or to an installed package, rather than to the project."""
    file = getattr(sys.modules.get(module), "__file__", None) or _STANDARD_LIBRARY
    return file.startswith(_STANDARD_LIBRARY) or "-packages" + os.sep in file or module.partition(".")[0] in ("elasticcode", __name__.partition(".")[0])


def _is_array(kind: type) -> bool:
    return kind.__name__ in ("ndarray", "DataFrame", "Series") and kind.__module__.partition(".")[0] in ("numpy", "pandas", "polars")


@lru_cache(maxsize=1024)
def is_part(kind: Any) -> bool:
    """Reports whether a value of a class can change, or can contain one that can."""
    if issubclass(kind, (type, Enum, str, int, float)) or hasattr(kind, "__flow_kinds__"):
        return False
    return issubclass(kind, (*CONTAINERS, tuple)) or _is_array(kind) or keys_of(kind) is not None or bool(registration(kind)) or not is_library(kind.__module__)


def _occurrences(level: list[Any], equals_json: bool) -> tuple[list[Any], dict[int, Any], bool]:
    """Returns a part for each reference in some values, the same parts by ID, and whether all are lists or dicts."""
    occurrences: list[Any] = []
    found: dict[int, Any] = {}
    is_json = True
    while level := [value for value in level if type(value) not in SCALARS]:
        if not _JSON.issuperset(map(type, level)):
            is_json, level = False, list(compress(level, map(is_part, map(type, level))))
        occurrences += level
        new = dict(zip(map(id, level), level))
        if not found.keys().isdisjoint(new.keys()):
            new = {key: value for key, value in new.items() if key not in found}
        found.update(new)
        level = get_referents(*(filter(is_tracked, new.values()) if equals_json else new.values()))  # an untracked dict has no containers
        if not is_json and "numpy" in sys.modules:  # a view refers to the array that owns the memory
            level += [value.base for value in new.values() if type(value).__name__ == "ndarray"]
    return occurrences, found, is_json


def tree_in_use(owner: dict[str, Any], key: str) -> set[int] | None:
    """A faster form of Parts for a value that equals decoded JSON without tags.

    Returns the IDs of all its parts if other code uses any of them, and otherwise an empty set.
    Returns None if a part occurs twice, or is neither a list nor a dict.
    """
    parts: list[Any] = [[]]  # the first has no parent, and shows the usual reference count
    level = [owner[key]]
    while level:
        if not _JSON.issuperset(map(type, level)):
            level = [value for value in level if type(value) not in SCALARS]
            if not _JSON.issuperset(map(type, level)):
                return None
        parts += level
        level = get_referents(*filter(is_tracked, level))
    counts = map(count_references, parts)
    if (next(counts) + 1) * (len(parts) - 1) == sum(counts):
        return set()
    del parts[0]
    ids = set(map(id, parts))
    return ids if len(ids) == len(parts) else None


class Parts:
    """The parts of the values that a dict has for some keys."""

    def __init__(self, owner: dict[Any, Any], keys: Iterable[Any], equals_json: bool = False) -> None:
        """equals_json is true if the values equal decoded JSON without tags, which saves work."""
        self._occurrences, self.by_id, self.is_json = _occurrences([[], *map(owner.__getitem__, keys)], equals_json)
        self.has_repeats = len(self._occurrences) > len(self.by_id)

    def used(self, known: Iterable[int] = ()) -> set[int]:
        """Returns the IDs of the mutable parts that something else refers to. known has an ID for each reference to ignore."""
        counts = list(map(count_references, self.by_id.values()))
        usual = counts[0] + 1  # the first part is the constructor's empty list, which has no parent
        counts[0] = usual
        if self.is_json and not self.has_repeats and max(counts) == usual:
            return set()
        found = set(compress(self.by_id, map(usual.__ne__, counts)))
        if found and (self.has_repeats or known):
            inside, ignored = Counter(map(id, self._occurrences)), Counter(known)
            found = {key for key, count in zip(self.by_id, counts) if count != usual + 2 * (inside[key] - 1) + ignored[key]}
        if self.is_json:
            return found
        found.update(compress(self.by_id, map(getweakrefcount, self.by_id.values())))
        return {key for key in found if not isinstance(self.by_id[key], tuple) or self._has_mutable(self.by_id[key])}

    def _has_mutable(self, items: tuple[Any, ...]) -> bool:
        return any(id(item) in self.by_id and (not isinstance(item, tuple) or self._has_mutable(item)) for item in items)


def snapshot(value: Any) -> bytes | str:
    """Returns a form of a value that is only ever compared. Bytes cover all its data and classes, and a string may not."""
    try:
        return marshal.dumps(value, 2)  # later formats also record which objects are shared
    except ValueError:
        pass
    import pickle  # slow to import

    try:
        pickler = pickle.Pickler(output := io.BytesIO(), 4)
        pickler.fast = True
        pickler.dump(value)
        return output.getvalue()
    except Exception:  # a user's class can fail in any way
        try:
            return repr(value)
        except Exception:
            return ""
