"""What a function or an actor's class declares, from edition 2 on. See _durable._scope for the rules on imports."""

from __future__ import annotations

import functools
import inspect
import json
import sys
import typing
from collections import ChainMap, abc
from typing import Any, NamedTuple

from . import _edition
from ._annotations import UNIONS, Scope, special_name
from ._batches import takes_batches
from ._constraints import Constrained
from ._containers import Collection
from ._differences import difference
from ._introspection import signature_of
from ._models import Adapted, Model
from ._records import Record, Struct
from ._registry import REGISTERED
from ._rejection import Rejected
from ._spellings import StoredReading
from ._tags import is_blob, is_data
from ._types import ANY, DRY, Anything, Changed, Misfit, NeedsSpelling, Parsed, Reading, Type, Unreadable, Unsupported, article, same, walk
from ._unions import Union
from ._unknown_fields import UnknownFields
from ._wrappers import keeps_positions
from ._writer import SCALARS, are_flat_rows, quoted, short

ROUTES = ("plugs", "output")  # the parameters that a worker supplies
REMEDY = "change the value or the annotation"
_TOO_DEEP = "the value is nested too deeply, or contains itself"
_GENERATORS = (abc.Iterator, abc.Iterable, abc.Generator, abc.AsyncIterator, abc.AsyncIterable, abc.AsyncGenerator)
_PLAIN, _FROM_TEXT = Reading(), Reading(has_text=True)


class Parameter(NamedTuple):
    name: str
    type: Type
    required: bool = False


_UNDECLARED = Parameter("", ANY)


class Declaration:
    """The types of a function's parameters, result and items. A method's first argument is undeclared."""

    def __init__(self, function: Any, method: bool = False, edition: int = 2) -> None:
        self.edition = edition
        self.positional: list[Parameter] = []  # without those that a decorator seems to supply
        self._all_positional: list[Parameter] = []
        self.unreadable: list[Parameter] = []  # of a decorated function, which may work without their annotations
        self.named: dict[str, Parameter] = dict.fromkeys(["actor_id"] if method else [], _UNDECLARED)
        self.other_positional = self.other_named = _UNDECLARED
        self.result: Type = ANY
        self.item: Type = ANY
        self._first, self._is_wrapped = int(method), False
        if not hasattr(function, "__webhook__"):  # it converts its request and its response itself
            self._compile(function)
        self._is_uncertain = len(self.positional) < len(self._all_positional)
        self._keeps_positions = self._is_uncertain and keeps_positions(function)
        self._exact = [frozenset() if self._is_uncertain else parameter.type.exact for parameter in self.positional]

    def _compile(self, function: Any) -> None:
        try:
            signature, inner = signature_of(function), inspect.unwrap(function)
        except (TypeError, ValueError):
            return
        inner = inner.func if isinstance(inner, functools.partial) else inner
        scope = Scope(names_of(inner), edition=self.edition)
        outer: Any = function
        while hasattr(outer, "__converts__") and outer.__converts__ is outer:
            outer = outer.__wrapped__
        is_batched = hasattr(function, "__batched__") or takes_batches(function)
        self._is_wrapped = hasattr(outer, "__wrapped__") and not is_batched
        for position, each in enumerate(signature.parameters.values()):
            declared = ANY if position < self._first or each.name in ROUTES and each.kind is not each.POSITIONAL_ONLY else scope.compile(each.annotation, each.default)
            if isinstance(declared, Unreadable) and (is_batched and self.edition < 3 or self._is_wrapped and each.kind not in (each.VAR_POSITIONAL, each.VAR_KEYWORD)):
                self.unreadable.append(Parameter(each.name, declared))
            self._add(each, Parameter(each.name, _element(declared, self.edition) if is_batched else declared, each.default is each.empty and each.name not in ROUTES))
        returns = scope.resolve(signature.return_annotation)
        origin, arguments = typing.get_origin(returns) or returns, typing.get_args(returns)
        if inspect.isgeneratorfunction(inner) or inspect.isasyncgenfunction(inner):
            if any(origin is each for each in _GENERATORS):
                self.item, self.result = (scope.compile(arguments[at]) if at < len(arguments) else ANY for at in (0, 2))
            elif not isinstance(declared := scope.compile(returns), Anything):
                problem = f"the annotation {declared.name} does not describe a generator"
                self.item = declared if isinstance(declared, Unsupported) else Unsupported(declared.name, problem, "declare Iterator[…] with the type of the items")
        elif (origin is abc.Awaitable or origin is abc.Coroutine) and not takes_batches(function):
            self.result = scope.compile(arguments[-1]) if arguments else ANY
        elif takes_batches(function):
            self.result = _member_result(scope, returns)
        else:
            self.result = _element(scope.compile(returns), self.edition) if is_batched else scope.compile(returns)

    def _add(self, declared: inspect.Parameter, parameter: Parameter) -> None:
        if declared.kind is declared.VAR_POSITIONAL:
            self.other_positional = parameter
        elif declared.kind is declared.VAR_KEYWORD:
            self.other_named = parameter
        elif not (self._is_wrapped and _seems_supplied(parameter.type, self.edition)):
            if declared.kind is not declared.KEYWORD_ONLY:
                self.positional.append(parameter)
                self._all_positional.append(parameter)
            if declared.kind is not declared.POSITIONAL_ONLY:
                self.named[parameter.name] = parameter
        else:
            self.named[parameter.name] = parameter._replace(required=False)
            if declared.kind is not declared.KEYWORD_ONLY:
                self._all_positional.append(parameter._replace(type=ANY) if self.edition < 3 and isinstance(parameter.type, Unsupported) else parameter)

    def _filled(self, count: int, named: abc.Container[str]) -> list[Parameter]:
        """Returns the parameters for a number of positional arguments."""
        if not self._is_uncertain:
            return self.positional
        if self._keeps_positions or count > len(self.positional) and not self.other_positional.name:
            return self._all_positional
        is_ambiguous = count > sum(each.required and each.name not in named for each in self.positional)
        return self._all_positional if is_ambiguous and self.edition >= 3 else self.positional

    def parameters(self) -> list[Parameter]:
        """Returns the parameters that callers fill."""
        named = [each for each in self.named.values() if not (self._is_wrapped and isinstance(each.type, Unsupported))]
        return [each for each in dict.fromkeys([*self.positional, *named, self.other_positional, self.other_named]) if each.name]

    def read_arguments(self, positional: list[Any], named: dict[str, Any], reading: Reading = _PLAIN) -> tuple[list[Any], dict[str, Any]]:
        """Returns the declared values of a call's arguments, or raises Rejected."""
        try:
            made = self._read_shifted(positional, named, reading) if self._is_wrapped else self._read(self.positional, positional, reading)
            return made, {name: _read_argument(self.named.get(name, self.other_named).type, name, value, reading) for name, value in named.items()} if named else named
        except Misfit as misfit:
            raise Rejected(misfit.explain("argument ", REMEDY), "bad_value", "arguments") from None
        except RecursionError:
            raise Rejected("an argument is nested too deeply", "bad_value") from None

    def _read(self, parameters: list[Parameter], values: list[Any], reading: Reading) -> list[Any]:
        made = [value if type(value) in each.type.exact else _read_argument(each.type, each.name, value, reading) for each, value in zip(parameters, values)]
        rest = self.other_positional
        return made + [_read_argument(rest.type, f"{rest.name}[{i}]", value, reading) for i, value in enumerate(values[len(made) :])]

    def _read_shifted(self, values: list[Any], named: dict[str, Any], reading: Reading) -> list[Any]:
        """Reads the arguments for a decorator, which may supply the missing ones before or after them."""
        if (filled := self._filled(len(values), named)) is not self.positional:
            try:
                return self._read(filled, values, reading)
            except Misfit as misfit:
                if not self._keeps_positions:
                    misfit.remedy = f"{misfit.remedy or REMEDY}; if a decorator supplies a parameter, pass the other arguments by name"
                raise
        missing = sum(each.required and each.name not in named for each in self.positional) - len(values)
        if missing <= 0:
            return self._read(self.positional, values, reading)
        found, misfits = [], []
        for parameters in (self.positional, self.positional[: self._first] + self.positional[self._first + missing :]):
            try:
                found.append(self._read(parameters, values, reading))
            except Misfit as misfit:
                misfits.append(misfit)
        if not found:
            raise misfits[-1]
        if not same(found[0], found[-1]):
            raise Rejected("the types of the positional arguments are ambiguous, because a decorator supplies some parameters; pass the arguments by name", "bad_value")
        return found[0]

    def read_call(self, values: list[Any], text: bytes, revive: abc.Callable[[list[Any]], list[Any]] | None = None, durable: bool = False) -> tuple[list[Any], dict[str, Any]]:
        """Like read_arguments, for a worker. values are the positional arguments, followed by a dict of the named ones.

        text is their JSON, which may have more items. revive is given if it has tags, and decodes them as values has.
        """
        named = values.pop()
        if not named and len(values) == len(self._exact) and all(map(frozenset.__contains__, self._exact, map(type, values))):
            return values, named
        try:
            return self.read_arguments(values, named, Reading(loads=True, durable=durable, has_text=True) if revive else _FROM_TEXT)
        except NeedsSpelling:
            again, spellings = parse_spelled(text)
            *values, named = (revive or list)(again[: len(values) + 1])
            return self.read_arguments(values, named, Reading(loads=revive is not None, durable=durable, spellings=spellings))

    def read_member(self, positional: list[Any], named: dict[str, Any], reading: Reading = _PLAIN) -> Any:
        """Returns the declared value of a batch's member, or the Rejected that says why it does not fit."""
        try:
            made, by_name = self.read_arguments(positional, named, reading)
        except Rejected as rejected:
            return rejected
        return [*made, *by_name.values()][0]

    def read_members(self, values: list[Any], text: bytes, revive: abc.Callable[[list[Any]], list[Any]] | None) -> list[Any]:
        """Like read_call, for the values of a batch without its named arguments."""
        if self._exact and self._exact[0].issuperset(map(type, values)):
            return values
        try:
            reading = Reading(loads=revive is not None, has_text=True)
            return [self.read_member([value], {}, reading) for value in values]
        except NeedsSpelling:
            again, spellings = parse_spelled(text)
            reading = Reading(loads=revive is not None, spellings=spellings)
            return [self.read_member([value], {}, reading) for value in (revive or list)(again[: len(values) + 1])[:-1]]

    def check_arguments(self, positional: abc.Sequence[Any], named: abc.Mapping[str, Any]) -> str:
        """Returns why an argument would arrive different, or "". The receiver reports the arguments that do not fit."""
        filled = self._filled(len(positional), named)
        parameters = [*filled, *[self.other_positional] * (len(positional) - len(filled))]
        if self.edition >= 3 and self._is_wrapped and filled is self.positional and sum(each.required and each.name not in named for each in filled) > len(positional):
            parameters = []  # only the receiver finds out which parameters the decorator supplies
        given = [(each.name, each.type, value) for each, value in zip(parameters, positional)]
        for name, declared, value in given + [(name, self.named.get(name, self.other_named).type, value) for name, value in named.items()]:
            try:
                if self.edition >= 3:
                    declared.verify(value, True)
                else:
                    declared.check(value)
            except Changed as changed:
                return changed.explain("argument " + name, REMEDY)
            except (Misfit, RecursionError):
                pass
        return ""

    def check_result(self, value: Any) -> None:
        if type(value) not in self.result.exact:
            _check(self.result, value, "result", self.edition)

    def check_item(self, value: Any) -> None:
        if type(value) not in self.item.exact:
            _check(self.item, value, "item", self.edition)


class _Advising(Declaration):
    """A declaration of edition 2 that warns where edition 3 would differ."""

    def __init__(self, function: Any, method: bool, edition: int) -> None:
        super().__init__(function, method, edition)
        self._name, self._next = f"{getattr(function, '__module__', '')}.{getattr(function, '__qualname__', '')}", Declaration(function, method, 3)
        parts = [part for each in self._next.parameters() for part in walk(each.type, skip=Model)]
        self._reads_differently = any(isinstance(part, Constrained) or isinstance(part, Union) and part.has_choice() for part in parts)
        if self._reads_differently:
            self._exact = [frozenset()] * len(self._exact)

    def read_arguments(self, positional: list[Any], named: dict[str, Any], reading: Reading = _PLAIN) -> tuple[list[Any], dict[str, Any]]:
        made = super().read_arguments(positional, named, reading)
        if self._reads_differently and not reading.loads:
            try:
                found = difference(made, self._next.read_arguments(positional, named, DRY), fills=False)
                if found and type(found.sent) is not type(found.got):
                    _edition.warn(f"{self._name}: arguments", f"{short(found.sent)} would arrive as {short(found.got)}")
            except Rejected as rejected:
                _edition.warn(f"{self._name}: arguments", f"this is refused: {rejected}")
        return made

    def check_arguments(self, positional: abc.Sequence[Any], named: abc.Mapping[str, Any]) -> str:
        if not (reason := super().check_arguments(positional, named)) and (later := self._next.check_arguments(positional, named)):
            _edition.warn(f"{self._name}: arguments", f"this is refused: {later}")
        return reason

    def check_result(self, value: Any) -> None:
        super().check_result(value)
        _warn_if_refused(self._name, self._next.result, value, "result")

    def check_item(self, value: Any) -> None:
        super().check_item(value)
        _warn_if_refused(self._name, self._next.item, value, "item")


def _warn_if_refused(owner: str, declared: Type, value: Any, place: str) -> None:
    try:
        _check(declared, value, place, 3)
    except Rejected as rejected:
        _edition.warn(f"{owner}: {place}", f"this is refused: {rejected}")


def declaration(function: Any, method: bool = False, edition: int = 0) -> Declaration:
    """Returns a function's Declaration, by default in this process's edition. Call it after the function's module has
    defined all its names.
    """
    edition = edition or max(_edition.own(), 2)
    create = _declaration if isinstance(function, abc.Hashable) else _declaration.__wrapped__
    return create(function, method, edition, edition == 2 and _edition.warns(), len(REGISTERED))


@functools.lru_cache(maxsize=1024)
def _declaration(function: Any, method: bool, edition: int, warns: bool, _: int) -> Declaration:
    return (_Advising if warns else Declaration)(function, method, edition)


def names_of(function: Any) -> abc.Mapping[str, Any]:
    """Returns the names that a function's annotations can use."""
    names = getattr(function, "__globals__", None) or getattr(sys.modules.get(getattr(function, "__module__", "")), "__dict__", {})
    return ChainMap({each.__name__: each for each in getattr(function, "__type_params__", ())}, names)


def parse_spelled(text: str | bytes) -> tuple[Any, dict[int, str]]:
    """Decodes JSON, and also returns the text of each float, by its ID."""
    spellings = {}

    def parse(spelling: str) -> float:
        number = float(spelling)
        spellings[id(number)] = spelling
        return number

    return json.loads(text, parse_float=parse), spellings


def _seems_supplied(declared: Type, edition: int) -> bool:
    """Reports whether a decorator must be supplying a parameter, because callers cannot send its type.

    Programs of edition 2 also rely on that for the types that it did not support at first.
    """
    if isinstance(declared, Parsed):
        return edition < 3 and declared.classes[0].__module__ == "ipaddress"
    return isinstance(declared, Unsupported) or edition < 3 and isinstance(declared, (Struct, Adapted))


def _element(declared: Type, edition: int) -> Type:
    if edition >= 3 and isinstance(declared, Unreadable):
        return declared
    declared = declared.inner if isinstance(declared, Constrained) else declared
    return declared.item if isinstance(declared, Collection) else ANY


def _member_result(scope: Scope, returns: Any) -> Type:
    """Returns the type of one member's result, given an annotation such as list[int | Exception]."""
    if typing.get_origin(returns) not in (list, abc.Sequence) or not typing.get_args(returns):
        return scope.compile(None) if returns is None else ANY
    element = scope.resolve(typing.get_args(returns)[0])
    alternatives = typing.get_args(element) if typing.get_origin(element) in UNIONS else (element,)
    results = tuple(each for each in alternatives if not (isinstance(each, type) and issubclass(each, BaseException)))
    return scope.compile(typing.Union[results]) if results else ANY


def _read_argument(declared: Type, name: str, value: Any, reading: Reading) -> Any:
    try:
        return declared.read(value, reading)
    except Misfit as misfit:
        raise misfit.at(name) from None


def _check(declared: Type, value: Any, place: str, edition: int) -> None:
    try:
        if edition >= 3:
            declared.verify(value, False)
        else:
            declared.check(value)
    except Misfit as misfit:
        raise Rejected(misfit.explain(place, REMEDY)) from None
    except RecursionError:
        raise Rejected(f"{place}: {_TOO_DEEP}") from None


def check_declared(declared: Type, value: Any, place: str) -> None:
    """Raises Rejected unless a value would be loaded as it is."""
    if type(value) not in declared.exact:
        _check(declared, value, place, 3)


def _stored_type(resolved: Any, hint: Any) -> Any:
    """Returns an attribute's annotation, or for a StoredMap that of its values."""
    return (Any, *typing.get_args(resolved))[-1] if hasattr(typing.get_origin(resolved) or resolved, "__flow_map__") else hint


class State:
    """The types of an actor's public attributes."""

    def __init__(self, cls: type, edition: int = 2) -> None:
        self.name, self._cls, self._edition = cls.__name__, cls, edition
        self.attributes = {
            name: scope.compile(_stored_type(resolved, hint), inspect.getattr_static(cls, name, ...))
            for name, (scope, hint) in Scope({}, edition=edition).attributes(cls).items()
            if name[:1] != "_" and special_name(typing.get_origin(resolved := scope.resolve(hint)) or resolved) != "ClassVar"
        }

    def read(self, stored: dict[str, Any], durable: bool, has_tags: bool = True, written: abc.Callable[[], Any] = dict) -> dict[str, Any]:
        """Returns the declared values of a stored state, or raises Rejected. written is as in StoredReading."""
        made, reading = {}, StoredReading(stored, written, has_tags or durable, durable)
        for name, value in stored.items():
            try:
                made[name] = self.attributes.get(name, ANY).read(value, reading)
            except Misfit as misfit:
                message = misfit.explain(f"stored state {self.name}.{name}", "deploy an annotation that accepts the stored value")
                raise Rejected(message + " (the state is kept)", "bad_value", "state") from None
        return made

    @functools.cached_property
    def _with_fields(self) -> list[str]:
        return [name for name, declared in self.attributes.items() if any(isinstance(part, Record) for part in walk(declared))]

    def encoder(self, encode: abc.Callable[..., bytes], stored: dict[str, Any], loaded: dict[str, Any]) -> abc.Callable[..., bytes]:
        """Returns a function like encode that keeps the stored fields which the loaded values lack."""
        if self._with_fields and (unknown := UnknownFields(self._with_fields, stored, loaded)).found:
            return functools.partial(unknown.encode, encode)
        return encode

    def check(self, state: dict[str, Any], durable: bool) -> None:
        """Raises Rejected unless the next method would get each attribute as it is."""
        for name, value in state.items():
            if name in self.attributes:
                _check(self.attributes[name], value, f"{self.name}.{name}", self._edition)
                if self._edition < 3 and _edition.warns():
                    _warn_if_refused(self._cls.__module__, _state_of(self._cls, 3).attributes[name], value, f"{self.name}.{name}")
            elif type(value) not in SCALARS and (found := _changing(value, durable)):
                where, kind = found
                remedy = f'add "{name}: {type(value).__name__}{"[…]" if where else ""}" to the class body'
                if isinstance(Scope({}).compile(type(value)), Unsupported):
                    remedy = f"use a supported type, or register the class with elasticcode.register() and {remedy}"
                raise Rejected(f"{self.name}.{name}{where} holds {kind}, but is not declared; {remedy}")


_state_of = functools.lru_cache(maxsize=1024)(State)


def state_of(cls: type) -> State:
    return _state_of(cls, max(_edition.own(), 2))


def _changing(value: Any, durable: bool) -> tuple[str, str] | None:
    """Returns the path and a description of a part whose type JSON would not keep."""
    todo: list[tuple[Any, Any]] = [(value, None)]  # each with a linked list of the keys that lead to it
    seen = set()
    for value, path in todo:  # the list grows during the loop
        kind, keys = type(value), getattr(type(value), "__flow_kinds__", ())
        if kind is list or kind is dict:
            if id(value) in seen:
                continue
            seen.add(id(value))
            if kind is list and are_flat_rows(value):
                continue
            if kind is list or {str}.issuperset(map(type, value)):
                todo += [(inner, (key, path)) for key, inner in (enumerate(value) if kind is list else value.items()) if type(inner) not in SCALARS]
                continue
            key = next(key for key in value if type(key) is not str)
            return _path((key, path)), f"a key of type {type(key).__name__}"
        if kind is bytearray or keys == ("Blob",) and not durable or not (is_blob(value) or is_data(value)):
            return _path(path), f"{article(kind.__name__)} {kind.__name__}"
    return None


def _path(keys: Any) -> str:
    text = ""
    while keys is not None:
        key, keys = keys
        text = f"[{quoted(key) if type(key) is str else short(key)}]{text}"
    return text
