"""Compiled annotations of unions. See _types."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from ._differences import distance
from ._types import DRY, NONE, Changed, Misfit, Reading, Type, preview, same


class Union(Type):
    def __init__(self, members: Sequence[Type]) -> None:
        self.members: list[Type] = [each for member in members for each in (member.members if isinstance(member, Union) else [member])]
        self.name = " | ".join(member.name for member in self.members)
        self.exact = frozenset().union(*(member.exact for member in self.members))
        self.plain = all(member.plain for member in self.members)
        others = [member for member in self.members if member.exact != {NONE}]
        self._only = others[0] if len(others) == 1 else None

    def read(self, value: Any, reading: Reading) -> Any:
        if type(value) in self.exact:
            return value
        return self._only.read(value, reading) if self._only else self._choose(value, reading)[1]

    def has_choice(self) -> bool:
        """Reports whether the union has several members besides None."""
        return self._only is None

    def _candidates(self, value: Any) -> list[Type]:
        is_integer = type(value) is int  # JSON has one type for all numbers
        return sorted(self.members, key=lambda member: 0 if member.matches(value) else 1 if is_integer and float in member.exact else 2)

    def _choose(self, value: Any, reading: Reading) -> tuple[Type, Any]:
        misfits = []
        for member in self._candidates(value):
            try:
                return member, member.read(value, reading)
            except Misfit as misfit:
                misfits.append(misfit)
        raise self._nearest(value, misfits)

    def _nearest(self, value: Any, misfits: list[Misfit]) -> Misfit:
        """Returns the misfit of the member that came closest to accepting a value."""
        nearest = max(misfits, key=lambda misfit: (isinstance(misfit, Changed), len(misfit.where), bool(misfit.remedy)))
        return nearest if nearest.where or nearest.remedy else self.misfit(value)

    def owns(self, value: Any) -> bool:
        return self._only is not None or any(member.owns(value) for member in self.members)

    def check_own(self, value: Any) -> bool:
        if self._only:
            return self._only.check(value)
        owners, misfits, fits = [], [], False
        for member in self.members:
            try:
                if member.owns(value):
                    owners += [member] if member.check(value) else []
                    fits = True
            except Misfit as misfit:
                misfits.append(misfit)
        if not fits:
            raise self._nearest(value, misfits)
        sent = preview(value)
        chosen, arriving = self._choose(sent, DRY)
        if owners and chosen not in owners and not same(owners[0].read(sent, DRY), arriving):
            raise self.changed(value, arriving, f"declare only one of {owners[0].name} and {chosen.name}, or put them in data classes with different fields")
        return bool(owners)

    def matches(self, value: Any) -> bool:
        return any(member.matches(value) for member in self.members)

    def parts(self) -> Iterable[Type]:
        return self.members


class ExactUnion(Union):
    """A union in edition 3. It takes the member that changes the JSON least, and among those the first."""

    def _choose(self, value: Any, reading: Reading) -> tuple[Type, Any]:
        misfits: list[Misfit] = []
        fitting = []
        for member in self._candidates(value):
            try:
                made = member.read(value, reading)
            except Misfit as misfit:
                misfits.append(misfit)
                continue
            if made is value or len(misfits) == len(self.members) - 1 or not any(changes := self._changes(value, made)):
                return member, made
            fitting.append((changes, member, made))
        if not fitting:
            raise self._nearest(value, misfits)
        return min(fitting, key=lambda each: each[0])[1:]

    @staticmethod
    def _changes(value: Any, made: Any) -> tuple[int, int, int]:
        try:
            return distance(value, preview(made))
        except Misfit:  # a secret can be read, but not written
            return 0, 1, 0

    def verify(self, value: Any, sparse: bool) -> None:
        if type(value) not in self.exact:
            (self._only.verify if self._only else super().verify)(value, sparse)

    def remedy_for(self, sent: str, got: str) -> str:
        return f"declare {sent} without {got}, or use classes that a Literal field tells apart"
