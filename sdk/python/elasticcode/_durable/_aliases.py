"""Finds the private attributes of an actor that refer into its state. See _scope for the rules on imports.

Each call replaces the public objects, so a write through such an alias would otherwise be lost.
"""

from __future__ import annotations

from collections import deque
from enum import Enum
from gc import get_referents
from itertools import islice
from types import FunctionType, ModuleType

from .._values._rejection import Rejected
from .._values._writer import SCALARS
from ._draft import Draft

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable
    from typing import Any, Callable

MAX_SEARCH = 1000  # private objects, divided among the attributes
_OPAQUE = (type, ModuleType, Enum, bytes)
_COLLECTIONS = (list, tuple, set, frozenset, deque)
_END = object()


def _parts(value: Any) -> Iterable[Any]:
    if issubclass(type(value), dict):
        return dict.values(value)
    if type(value) in _COLLECTIONS:
        parts: Iterable[Any] = value
        return parts
    return (value.__closure__ or ()) if type(value) is FunctionType else get_referents(value)


def _is_mutable(value: Any) -> bool:
    return isinstance(value, (dict, list, set, deque)) or hasattr(type(value), "__dataclass_fields__") or type(value).__dictoffset__ != 0


def _private_objects(instance: Any) -> dict[int, str]:
    """Returns the IDs of objects that private attributes refer to, each with the attribute's name."""
    roots = [item for item in vars(instance).items() if item[0][:1] == "_" and type(item[1]) not in SCALARS]
    found: dict[int, str] = {}
    for name, root in roots:
        path = [iter((root,))]  # the search is depth-first, because the first entry of an index is enough
        for _ in range(max(MAX_SEARCH // len(roots), 1)):
            try:
                while path and (value := next(path[-1], _END)) is _END:
                    path.pop()
            except RuntimeError:  # another thread has changed a collection
                break
            if not path:
                break
            kind = type(value)  # isinstance() could run the code of a lazy proxy
            if kind not in SCALARS and value is not instance and id(value) not in found and not issubclass(kind, _OPAQUE):
                found[id(value)] = name
                path.append(islice(_parts(value), MAX_SEARCH // 2))
    return found


def find(instance: Any, state: dict[str, Any]) -> dict[str, str]:
    """Returns the attributes of a state that have an alias, each with the name of a private attribute."""
    aliases: dict[str, str] = {}
    if SCALARS.issuperset(map(type, state.values())) or not (private := _private_objects(instance)):
        return aliases
    for name, root in state.items():
        todo, seen = [root], {id(instance)}
        for value in todo:  # the list grows during the loop
            if id(value) in seen or isinstance(value, _OPAQUE):
                continue
            if id(value) in private and _is_mutable(value):
                aliases[name] = private[id(value)]
                break
            seen.add(id(value))
            todo += [part for part in _parts(value) if type(part) not in SCALARS]
    return aliases


class Aliases:
    """The aliases of one instance."""

    def __init__(self, instance: Any, defaults: dict[str, Any], encode: Callable[..., bytes]) -> None:
        self._instance, self._encode = instance, encode
        self.kept: dict[str, Any] = {}  # the public objects that the next call must reuse
        # The stored state replaces the constructor's objects, so those must never change.
        self._replaced = {name: (alias, defaults[name], data) for name, alias in find(instance, defaults).items() if (data := self._json(defaults[name]))}

    def _json(self, value: Any) -> bytes:
        """Returns a value's JSON, or b"" if it has stored blobs, which each call loads again."""
        draft = Draft(self._encode, value, "state")
        return b"" if draft.has_stored_blobs() else draft.data

    def update(self, state: dict[str, Any], has_blobs: bool) -> None:
        """Is called after a method. Raises Rejected if one of its writes would be lost."""
        aliases = find(self._instance, state)
        if not (aliases or self.kept or self._replaced):
            return
        self.kept = {name: state[name] for name in aliases if not has_blobs or self._json(state[name])}
        for name, (alias, value, data) in [*self._replaced.items()]:
            if (now := self._json(value)) == data:
                continue
            if aliases.get(name) != alias and now != self._json(state.get(name)):
                raise Rejected(
                    f"the method changed self.{alias}, which __init__ linked to self.{name}; the stored state replaces "
                    f"self.{name} after __init__, so the change would be lost; set self.{alias} in a method instead"
                )
            del self._replaced[name]  # the method has copied the change into the state
