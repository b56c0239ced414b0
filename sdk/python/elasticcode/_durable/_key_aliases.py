"""Finds the entries of a map whose keys are not stored with their declared type. See _scope for the rules on imports."""

from __future__ import annotations

from collections.abc import Collection
from contextlib import suppress
from typing import Any

from .._values._rejection import Rejected
from ._entries import Order, order_of
from ._warnings import warn


class KeyAliases:
    """The aliases of one map during one run of a method. In a map of strings, "5" is the alias of a stored 5."""

    def __init__(self, place: str, separate: Collection[Order]) -> None:
        self._place = place
        self.separate = separate  # the stored keys that get no alias
        self._stored: dict[Any, Order] = {}  # by alias
        self._aliases: dict[Order, Any] = {}  # by stored key
        self._copied: set[Order] = set()
        self.conversions: dict[Order, Order] = {}  # the aliases of the stored keys that were copied and then deleted

    def add(self, alias: Any, stored: Order) -> None:
        if stored not in self.separate:
            with suppress(TypeError):  # a list cannot be an alias
                self._stored[alias] = stored
                self._aliases[stored] = alias

    def _find(self, key: Any) -> Order | None:
        try:
            return self._stored.get(key) if self._stored else None
        except TypeError:
            return None

    def order(self, key: Any) -> Order:
        """Like order_of, but an alias leads to its entry."""
        if (order := self._find(key)) is None and (order := order_of(key)) in self._aliases:
            self.warn_about_mixing()
        return order

    def warn_about_mixing(self) -> None:
        warn(f'a method uses two spellings of one key of {self._place}, such as 5 and "5", which refer to the same entry; to convert a key, write m["5"] = m.pop(5)')

    def note_copy(self, key: Any) -> None:
        """Is called when a method sets a key or tests for it. The method may then take an alias for a second entry."""
        if (stored := self._find(key)) is not None:
            self._copied.add(stored)

    def note_deletion(self, key: Any, stored: Order) -> None:
        """Removes the alias of a deleted entry, so that setting it again stores the declared type."""
        if (alias := self._aliases.pop(stored, None)) is None:
            return
        if stored in self._copied and self._find(key) is None:
            with suppress(Rejected):  # the alias cannot be stored
                self.conversions[stored] = order_of(alias)
        self._stored.pop(alias, None)
        self._copied.discard(stored)
