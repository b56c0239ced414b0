"""What a function or an actor's class declares in edition 2. See _durable._scope for the rules on imports."""

from __future__ import annotations

import functools
import inspect
import json
import sys
import typing
from collections import ChainMap, abc
from typing import Any, NamedTuple

from ._annotations import Scope, special_name
from ._containers import Collection
from ._introspection import signature_of
from ._registry import REGISTERED
from ._rejection import Rejected
from ._tags import is_blob, is_data
from ._types import ANY, Changed, Misfit, NeedsSpelling, Reading, Type, Unsupported, article, same
from ._writer import SCALARS, quoted, short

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

    def __init__(self, function: Any, method: bool = False) -> None:
        self.positional: list[Parameter] = []
        self.named: dict[str, Parameter] = dict.fromkeys(["actor_id"] if method else [], _UNDECLARED)
        self.other_positional = self.other_named = _UNDECLARED
        self.result: Type = ANY
        self.item: Type = ANY
        self._first, self._is_wrapped = int(method), False
        if not hasattr(function, "__webhook__"):  # it converts its request and its response itself
            self._compile(function)
        self._exact = [parameter.type.exact for parameter in self.positional]

    def _compile(self, function: Any) -> None:
        try:
            signature, inner = signature_of(function), inspect.unwrap(function)
        except (TypeError, ValueError):
            return
        inner = inner.func if isinstance(inner, functools.partial) else inner
        names = getattr(inner, "__globals__", None) or getattr(sys.modules.get(getattr(inner, "__module__", "")), "__dict__", {})
        scope = Scope(ChainMap({each.__name__: each for each in getattr(inner, "__type_params__", ())}, names))
        outer: Any = function
        while hasattr(outer, "__converts__") and outer.__converts__ is outer:
            outer = outer.__wrapped__
        is_batched = hasattr(function, "__batched__")
        self._is_wrapped = hasattr(outer, "__wrapped__") and not is_batched
        for position, each in enumerate(signature.parameters.values()):
            declared = ANY if position < self._first or each.name in ROUTES and each.kind is not each.POSITIONAL_ONLY else scope.compile(each.annotation, each.default)
            self._add(each, Parameter(each.name, _element(declared) if is_batched else declared, each.default is each.empty and each.name not in ROUTES))
        returns = scope.resolve(signature.return_annotation)
        origin, arguments = typing.get_origin(returns) or returns, typing.get_args(returns)
        if inspect.isgeneratorfunction(inner) or inspect.isasyncgenfunction(inner):
            if any(origin is each for each in _GENERATORS):
                self.item, self.result = (scope.compile(arguments[at]) if at < len(arguments) else ANY for at in (0, 2))
            elif (declared := scope.compile(returns)) is not ANY:
                problem = f"the annotation {declared.name} does not describe a generator"
                self.item = declared if isinstance(declared, Unsupported) else Unsupported(declared.name, problem, "declare Iterator[…] with the type of the items")
        elif origin is abc.Awaitable or origin is abc.Coroutine:
            self.result = scope.compile(arguments[-1]) if arguments else ANY
        else:
            self.result = _element(scope.compile(returns)) if is_batched else scope.compile(returns)

    def _add(self, declared: inspect.Parameter, parameter: Parameter) -> None:
        if declared.kind is declared.VAR_POSITIONAL:
            self.other_positional = parameter
        elif declared.kind is declared.VAR_KEYWORD:
            self.other_named = parameter
        elif not (self._is_wrapped and isinstance(parameter.type, Unsupported)):  # otherwise the decorator must be supplying it
            if declared.kind is not declared.KEYWORD_ONLY:
                self.positional.append(parameter)
            if declared.kind is not declared.POSITIONAL_ONLY:
                self.named[parameter.name] = parameter
        else:
            self.named[parameter.name] = parameter._replace(required=False)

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
            raise Rejected(misfit.explain("argument ", REMEDY), "bad_value") from None
        except RecursionError:
            raise Rejected("an argument is nested too deeply", "bad_value") from None

    def _read(self, parameters: list[Parameter], values: list[Any], reading: Reading) -> list[Any]:
        made = [value if type(value) in each.type.exact else _read_argument(each.type, each.name, value, reading) for each, value in zip(parameters, values)]
        rest = self.other_positional
        return made + [_read_argument(rest.type, f"{rest.name}[{i}]", value, reading) for i, value in enumerate(values[len(made) :])]

    def _read_shifted(self, values: list[Any], named: dict[str, Any], reading: Reading) -> list[Any]:
        """Reads the arguments for a decorator, which may supply the missing ones before or after them."""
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

    def check_arguments(self, positional: abc.Sequence[Any], named: abc.Mapping[str, Any]) -> str:
        """Returns why an argument would arrive different, or "". The receiver reports the arguments that do not fit."""
        parameters = [*self.positional, *[self.other_positional] * (len(positional) - len(self.positional))]
        given = [(each.name, each.type, value) for each, value in zip(parameters, positional)]
        for name, declared, value in given + [(name, self.named.get(name, self.other_named).type, value) for name, value in named.items()]:
            try:
                declared.check(value)
            except Changed as changed:
                return changed.explain("argument " + name, REMEDY)
            except (Misfit, RecursionError):
                pass
        return ""

    def check_result(self, value: Any) -> None:
        if type(value) not in self.result.exact:
            _check(self.result, value, "result")

    def check_item(self, value: Any) -> None:
        if type(value) not in self.item.exact:
            _check(self.item, value, "item")


def declaration(function: Any, method: bool = False) -> Declaration:
    """Returns a function's Declaration. Call it after the function's module has defined all its names."""
    return _declaration(function, method, len(REGISTERED)) if isinstance(function, abc.Hashable) else Declaration(function, method)


@functools.lru_cache(maxsize=1024)
def _declaration(function: Any, method: bool, _: int) -> Declaration:
    return Declaration(function, method)


def parse_spelled(text: str | bytes) -> tuple[Any, dict[int, str]]:
    """Decodes JSON, and also returns the text of each float, by its ID."""
    spellings = {}

    def parse(spelling: str) -> float:
        number = float(spelling)
        spellings[id(number)] = spelling
        return number

    return json.loads(text, parse_float=parse), spellings


def _element(declared: Type) -> Type:
    return declared.item if isinstance(declared, Collection) else ANY


def _read_argument(declared: Type, name: str, value: Any, reading: Reading) -> Any:
    try:
        return declared.read(value, reading)
    except Misfit as misfit:
        raise misfit.at(name) from None


def _check(declared: Type, value: Any, place: str) -> None:
    try:
        declared.check(value)
    except Misfit as misfit:
        raise Rejected(misfit.explain(place, REMEDY)) from None
    except RecursionError:
        raise Rejected(f"{place}: {_TOO_DEEP}") from None


class State:
    """The types of an actor's public attributes."""

    def __init__(self, cls: type) -> None:
        self.name = cls.__name__
        self.attributes = {
            name: scope.compile(hint, inspect.getattr_static(cls, name, ...))
            for name, (scope, hint) in Scope({}).attributes(cls).items()
            if name[:1] != "_" and special_name(typing.get_origin(resolved := scope.resolve(hint)) or resolved) != "ClassVar"
        }

    def read(self, stored: dict[str, Any], durable: bool) -> dict[str, Any]:
        """Returns the declared values of a stored state, or raises Rejected."""
        made, reading = {}, Reading(loads=True, durable=durable)
        for name, value in stored.items():
            try:
                made[name] = self.attributes.get(name, ANY).read(value, reading)
            except Misfit as misfit:
                message = misfit.explain(f"stored state {self.name}.{name}", "deploy an annotation that accepts the stored value")
                raise Rejected(message + " (the state is kept)", "bad_value") from None
        return made

    def check(self, state: dict[str, Any], durable: bool) -> None:
        """Raises Rejected unless the next method would get each attribute as it is."""
        for name, value in state.items():
            if name in self.attributes:
                _check(self.attributes[name], value, f"{self.name}.{name}")
            elif type(value) not in SCALARS and (found := _changing(value, durable)):
                where, kind = found
                remedy = f'add "{name}: {type(value).__name__}{"[…]" if where else ""}" to the class body'
                if isinstance(Scope({}).compile(type(value)), Unsupported):
                    remedy = f"use a supported type, or register the class with elasticcode.register() and {remedy}"
                raise Rejected(f"{self.name}.{name}{where} holds {kind}, but is not declared; {remedy}")


@functools.lru_cache(maxsize=1024)
def state_of(cls: type) -> State:
    return State(cls)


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
