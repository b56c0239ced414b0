"""Gives each actor its own copy of the mutable defaults in its class body. See _scope for the rules on imports."""

from __future__ import annotations

from .._values._writer import SCALARS
from ._draft import MAX_STATE, Draft

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    from .._values._declarations import State

_shared: dict[tuple[type, str], Any] = {}  # the values that are known to need no copy


class ClassDefaults:
    """One instance's copies. A copy is not part of the state until a method changes it."""

    def __init__(self, cls: type, encode: Callable[..., bytes], declared: State | None) -> None:
        self._cls, self._encode, self._declared = cls, encode, declared
        self._copies: dict[str, tuple[Any, Any, bytes]] = {}  # the class's value, its copy, and their JSON
        self.names = [
            name
            for name, value in {name: value for base in cls.__mro__[-2::-1] for name, value in vars(base).items() if name[:1] != "_"}.items()
            if type(value) not in SCALARS and not callable(value) and not hasattr(type(value), "__get__") and self._copy(name, value)
        ]

    def _copy(self, name: str, value: Any) -> bool:
        """Copies a default, unless it is immutable, is a ClassVar, or could not be stored."""
        if _shared.get((self._cls, name)) is value:
            return False
        from copy import deepcopy  # slow to import

        from .._values._introspection import annotations_of

        try:
            if self._cls.__dictoffset__ and not any("ClassVar" in str(annotations_of(base).get(name)) for base in self._cls.__mro__):
                draft = Draft(self._encode, value, "state")
                if self._is_storable(name, value, draft) and (copy := deepcopy(value)) is not value:
                    self._copies[name] = value, copy, draft.data
                    return True
        except Exception:  # a lock, a client or a lazy proxy can fail in any way
            pass
        _shared[self._cls, name] = value
        return False

    def _is_storable(self, name: str, value: Any, draft: Draft) -> bool:
        if len(draft.data) > MAX_STATE or draft.has_stored_blobs():
            return False
        if self._declared is None:
            return repr(draft.load()) == repr(value)  # without declared types, only JSON's own types come back
        self._declared.check({name: value}, False)
        return True

    def construct(self) -> Any:
        """Returns a new instance. Its constructor already sees the copies."""
        cls: Any = self._cls
        if not self.names:
            return cls()
        instance = cls.__new__(cls)
        self.add(vars(instance))
        instance.__init__()
        return instance

    def add(self, attributes: dict[str, Any]) -> None:
        """Adds the copies that an instance's attributes lack."""
        for name in self.names:
            if name in attributes:
                self._copies.pop(name, None)
                continue
            value = getattr(self._cls, name, None)
            if name in self._copies and self._copies[name][0] is value or self._copy(name, value):
                attributes[name] = self._copies[name][1]

    def omit_unchanged(self, state: dict[str, Any]) -> None:
        for name, (_, copy, data) in [*self._copies.items()]:
            if state.get(name) is copy and Draft(self._encode, copy, f"state[{name!r}]").data == data:
                del state[name]
            else:
                del self._copies[name]
