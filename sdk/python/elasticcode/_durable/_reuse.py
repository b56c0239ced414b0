"""Keeps an instance's objects from one method to the next. See _scope for the rules on imports.

A method must see the values that a new instance would load. So the kept objects are made equal to the decoded state.
"""

from __future__ import annotations

from ._inspection import report_repeat
from ._merger import Merger
from ._owners import module_objects, private_owner
from ._parts import Parts, snapshot, tree_in_use

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from ._detached import Detached
    from ._inspection import Inspector


class Reuse:
    """One load of an instance that has run a method."""

    def __init__(self, instance: Any, inspector: Inspector, detached: Detached, has_references: bool, has_tags: bool) -> None:
        """has_references is false if the instance has nothing that could refer into its state."""
        self._instance, self._inspector, self._detached = instance, inspector, detached
        self._has_references, self._has_tags = has_references, has_tags
        self._merger = Merger()

    def keep(self, previous: dict[str, Any], loaded: dict[str, Any], name: str, is_json: bool) -> bool:
        """Puts an attribute's previous objects into the loaded state. Reports whether they were equal to it already.

        is_json means that the loaded value needed no conversion.
        """
        equals_json = is_json and not self._has_tags and _are_equal(previous[name], loaded[name])
        merger = self._merger
        if equals_json and not self._inspector.is_due and (ids := tree_in_use(previous, name)) is not None:
            if not ids:
                return False
            known = self._inspector.known
            if self._has_references and known.is_scanned and self._inspector.method not in known.sharing and ids.isdisjoint(known.module_ids) and ids.isdisjoint(merger.taken):
                merger.taken = merger.taken | ids if merger.taken else ids
                loaded[name] = previous[name]
                return True
        parts = Parts(previous, [name], equals_json)
        if not (used := parts.used()):
            return False  # no code could notice a difference
        place = f"{type(self._instance).__name__}.{name}"
        merger.used, merger.excluded = used, self._shared(used) if self._has_references else used
        if merger.excluded:
            self._detached.add_shared(place, [parts.by_id[key] for key in merger.excluded])
        if not self._has_references:
            return False
        is_separate = not (merger.excluded or parts.has_repeats or self._has_tags) and merger.taken.isdisjoint(used)
        if is_separate and (equals_json and parts.is_json or _are_identical(previous[name], loaded[name])):
            merger.taken = merger.taken | used if merger.taken else used  # only these can also be part of another attribute
            loaded[name] = previous[name]
            return True
        try:
            loaded[name] = merger.merge(previous[name], loaded[name])
        except RecursionError:  # JSON can be nested more deeply
            loaded[name] = previous[name]
        while merger.repeats:
            report_repeat(place, merger.repeats.pop())
        return False

    def _shared(self, used: set[int]) -> set[int]:
        """Returns the objects that belong to the module. If they were kept, an actor could change them for all actors."""
        inspector, known = self._inspector, self._inspector.known
        found = (known.module_ids & used) - inspector.owned
        if not found and (inspector.is_due or inspector.method in known.sharing or not known.is_scanned):
            known.module_objects, known.is_scanned = module_objects(type(self._instance)), True
            known.module_ids = set(known.module_objects)
            found = (known.module_ids & used) - inspector.owned
        if not found or private_owner(self._instance, found):
            inspector.owned |= found
            return set()
        known.sharing.add(inspector.method)
        return found


def _are_equal(kept: Any, fresh: Any) -> bool:
    try:
        return (kept == fresh) is True
    except Exception:  # an array compares its elements
        return False


def _are_identical(kept: Any, fresh: Any) -> bool:
    return type(data := snapshot(_as_rows(kept))) is bytes and data == snapshot(_as_rows(fresh))


def _as_rows(value: Any) -> Any:
    """Replaces the data classes in a list or dict with their attributes, whose snapshot is much faster."""
    rows = value.values() if type(value) is dict else value if type(value) is list else ()
    kinds = set(map(type, rows))
    if len(kinds) == 1 and hasattr(kind := kinds.pop(), "__dataclass_fields__") and not hasattr(kind, "__slots__"):
        return id(kind), type(value) is dict and [*value], [*map(vars, rows)]
    return value
