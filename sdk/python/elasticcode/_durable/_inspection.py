"""Reports code that would behave differently once its actor is loaded again. See _scope for the rules on imports.

A check that fails the method runs in every call. A worker runs the others for a sample of each method's calls.
"""

from __future__ import annotations

import sys
from collections import deque
from functools import lru_cache, partial

from .. import _worker
from .._values._fields import fields_of
from .._values._writer import SCALARS, has_only_json_types
from ._class_defaults import ClassDefaults, mutable_defaults, public_members
from ._parts import CONTAINERS, Parts, is_library, snapshot
from ._warnings import report_loss, warn

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from typing import Any, Callable

_FIRST_CALLS = 16
_INTERVAL = 256  # calls


def class_warnings(cls: type) -> Iterator[str]:
    """Yields the warnings that need no instance."""
    yield from _unstored_parts(cls)
    for name, value in mutable_defaults(cls).items():
        is_global = any(value is each for each in list(getattr(sys.modules.get(cls.__module__), "__dict__", {}).values()))
        if is_global and has_only_json_types(value, (list,)):
            yield f"each actor gets a copy of {cls.__name__}.{name}, which follows the module's value between calls until the actor changes it; to share the value, declare it as a ClassVar"


def _unstored_parts(cls: type) -> dict[str, Callable[[Any], Any]]:
    """Returns a function that reads each part of an instance that looks public but is not stored, by its message."""
    parts: dict[str, Callable[[Any], Any]] = {}
    for base in CONTAINERS:
        if issubclass(cls, base):
            parts[f"the items that {cls.__name__} inherits from {base.__name__} are not stored; keep them in a public attribute"] = partial(_items, base)
    for name, member in public_members(cls).items():
        if type(member) is property and (code := getattr(member.fset, "__code__", None)) and (assigned := _assigned(code)) and all(each[0] == "_" for each in assigned):
            parts[f"{cls.__name__}.{name} is not stored, because its setter assigns the private attribute {min(assigned)}; use a public attribute"] = partial(_attributes, assigned)
    return parts


def _items(base: Any, instance: Any) -> list[Any]:
    return list(dict.items(instance) if base is dict else base.__iter__(instance))


def _attributes(names: set[str], instance: Any) -> list[Any]:
    return [vars(instance).get(name) for name in names]


@lru_cache(maxsize=1024)
def _assigned(code: Any) -> set[str]:
    import dis  # slow to import

    return {each.argval for each in dis.get_instructions(code) if each.opname == "STORE_ATTR"}


def report_repeat(place: str, value: Any) -> None:
    if isinstance(value, CONTAINERS) or getattr(type(value), "__hash__", None) in (None, object.__hash__):  # a frozen record has its own hash
        report_loss(f"{place} contains an object that occurs twice in the state, and the next method gets separate copies; store a key or a copy instead")


class ActorClass:
    """What a process has learned about an actor's class."""

    def __init__(self, cls: type) -> None:
        self.warnings = list(class_warnings(cls))
        self.unstored_parts = _unstored_parts(cls)
        self.calls: dict[str, int] = {}  # by method
        self.module_objects: dict[int, Any] = {}
        self.module_ids: set[int] = set()  # their keys, in a form that is faster to intersect
        self.is_scanned = False  # module_objects has been filled
        self.sharing: set[str] = set()  # the methods that have put one of module_objects into a state


_known = lru_cache(maxsize=1024)(ActorClass)


class Inspector:
    """Inspects the methods of one instance."""

    def __init__(self, cls: type, defaults: ClassDefaults) -> None:
        self._name, self._defaults, self.known = cls.__name__, defaults, _known(cls)
        self._samples = _worker.is_present() and not _worker.is_in_development()
        self.is_strict = _worker.is_strict()
        self._shared: dict[str, object] = {}
        self._unstored: dict[str, object] = {}
        self.owned: set[int] = set()  # the module's objects that a private attribute also refers to
        self.method, self.is_due = "", False  # of the running method, or else of the last one

    def begin(self, method: str) -> None:
        count = self.known.calls[method] = self.known.calls.get(method, 0) + 1
        self.method, self.is_due = method, count <= _FIRST_CALLS or count % _INTERVAL == 0 or not self._samples
        if self._defaults.shared and (self.is_due or self.is_strict):
            self._shared = self._shared_defaults()

    def watch(self, instance: Any) -> None:
        """Is called before a method, and notes the parts of an instance that are not stored."""
        if self.known.unstored_parts and self.is_strict:
            self._unstored = {message: snapshot(read(instance)) for message, read in self.known.unstored_parts.items()}

    def _shared_defaults(self) -> dict[str, object]:
        """Describes the first level of each default that has no copy. The clients and locks of libraries are meant to change."""
        found: dict[str, object] = {}
        for name, value in self._defaults.shared.items():
            if issubclass(type(value), CONTAINERS):
                found[name] = len(value)
            elif type(value).__dictoffset__ and not is_library(type(value).__module__):
                members = list(object.__getattribute__(value, "__dict__").items())
                found[name] = [len(each) if type(each) in CONTAINERS else repr(each) if type(each) in SCALARS else id(each) for key, each in members if key[:1] != "_"]
        return found

    def check(self, instance: Any) -> None:
        """Is called after a method, and reports its changes outside the state."""
        for message, before in self._unstored.items():
            if snapshot(self.known.unstored_parts[message](instance)) != before:
                report_loss(message)
        for message in self.known.warnings:
            warn(message)
        for name, now in self._shared_defaults().items() if self._shared else ():
            if now != self._shared.get(name, now):
                report_loss(f"a change to {self._name}.{name} is not stored, and affects all actors of the worker; set the attribute in __init__, or declare it as a ClassVar")

    def check_objects(self, state: dict[str, Any], read_back: Callable[[str], Any]) -> None:
        """Reports what JSON would lose of a state. read_back returns an attribute as a new instance would get it."""
        if (parts := Parts(state, state)).is_json and not parts.has_repeats:  # much faster than the search below
            return
        del parts
        seen: set[int] = set()
        for name, value in state.items():
            if extras := _extra_attributes(value, seen, f"{self._name}.{name}"):
                loaded = _extra_attributes(read_back(name), set(), "")
                for extra in [extra for extra in extras if snapshot(extras[extra]) != snapshot(loaded.get(extra))]:
                    report_loss(f"the attribute {extra} in {self._name}.{name} is not stored, because it is not a field; declare it in the body of its class")

    def check_tasks(self, instance: Any, maps: Iterable[str], tasks: Iterable[Any]) -> None:
        """Reports the unfinished asyncio tasks that may change the actor. One that assigns no attribute may only read."""
        mutable = {*maps, *(name for name, value in vars(instance).items() if type(value) not in SCALARS)}
        for task in tasks:
            frame = getattr(task.get_coro(), "cr_frame", None)
            if frame is not None and not task.get_coro().cr_running and any(value is instance for value in frame.f_locals.values()):
                for name in sorted(_assigned(frame.f_code) | mutable.intersection(frame.f_code.co_names)):
                    if name[0] != "_" and (name in vars(instance) or hasattr(type(instance), name)):
                        report = report_loss if name in _assigned(frame.f_code) else warn
                        report(f"the task {frame.f_code.co_name}() uses {self._name}.{name} after its method has returned, when changes are not stored; await the task")


def _extra_attributes(root: Any, seen: set[int], place: str) -> dict[str, list[Any]]:
    """Returns the public attributes in a value that are not fields. With a place, it also reports repeated objects."""
    extras: dict[str, list[Any]] = {}
    todo = [root]
    for value in todo:  # the list grows during the loop
        inner: Iterable[Any] = ()
        if id(value) in seen and not isinstance(value, tuple):
            if place:
                report_repeat(place, value)
            continue
        if isinstance(value, (dict, list, tuple, deque)):
            inner = value.values() if isinstance(value, dict) else value
        elif (fields := fields_of(value)) is not None:
            inner = fields.values()
            for name in getattr(value, "__dict__", {}).keys() - fields.keys():
                if name[:1] != "_" and not hasattr(getattr(type(value), name, None), "__get__"):  # a cached property is computed again
                    extras.setdefault(f"{type(value).__name__}.{name}", []).append(vars(value)[name])
        elif not isinstance(value, CONTAINERS):
            continue
        seen.add(id(value))
        todo += [each for each in inner if type(each) not in SCALARS]
    return extras
