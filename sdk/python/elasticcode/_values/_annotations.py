"""Compiles annotations to the types of _types. See _durable._scope for the rules on imports."""

from __future__ import annotations

import ast
import collections
import dataclasses
import datetime
import enum
import inspect
import sys
import types
import typing
from collections import abc
from typing import Any

from ._binary import Content, Data, Reference, data_kind
from ._constraints import Constrained, is_field, understood
from ._containers import Collection, Mapping, Tuple
from ._fields import has_adapter
from ._introspection import annotations_of
from ._models import Adapted, Model
from ._records import DataClass, Field, NamedItems, OrderedItems, Record, Struct, TypedItems
from ._registry import REGISTERED
from ._types import ANY, JSON, NONE, Choice, ExactFloat, Misfit, Parsed, Primitive, Recursion, Registered, Type, Unreadable, Unsupported, parse_time
from ._unions import ExactUnion, Union

_PRIMITIVES = {cls: Primitive(cls) for cls in (NONE, bool, int, float, str)}
_EXACT_FLOAT = ExactFloat(float)
_COLLECTIONS: dict[Any, type] = {
    **{cls: cls for cls in (list, set, frozenset, collections.deque)},
    **dict.fromkeys((abc.Sequence, abc.MutableSequence, abc.Collection, abc.Iterable), list),
    **dict.fromkeys((abc.Set, abc.MutableSet), set),
}
_MAPPINGS: dict[Any, type] = {dict: dict, abc.Mapping: dict, abc.MutableMapping: dict, collections.OrderedDict: collections.OrderedDict, collections.Counter: collections.Counter}
UNIONS = (typing.Union, getattr(types, "UnionType", typing.Union))  # `X | Y` is new in Python 3.10
_QUALIFIERS = ("Final", "Required", "NotRequired", "ReadOnly")
_TIME_FORMATS: dict[Any, str] = {datetime.datetime: "date-time", datetime.date: "date", datetime.time: "time"}


class _Unions(ast.NodeTransformer):
    """Rewrites `X | Y`, which fails before Python 3.10, and if X is a string."""

    def visit_BinOp(self, node: ast.BinOp) -> Any:
        self.generic_visit(node)
        return ast.Call(ast.Name("__union__", ast.Load()), [node.left, node.right], []) if isinstance(node.op, ast.BitOr) else node


class Scope:
    """The names and type variables that the annotations of one function or class can use."""

    def __init__(self, names: abc.Mapping[str, Any], variables: dict[Any, Type] | None = None, records: dict[Any, Type] | None = None, *, edition: int = 2) -> None:
        self._edition = edition
        self._any, self._union, self._typed_dict = (JSON, ExactUnion, OrderedItems) if edition >= 3 else (ANY, Union, TypedItems)
        self._names, self._variables = names, variables or {}
        self._records = {} if records is None else records  # all scopes of one function share them
        self._aliases: dict[Any, Type] = {}

    def of(self, owner: Any, arguments: abc.Sequence[Type] = ()) -> Scope:
        """Returns the scope of a class or an alias, with the arguments for its type variables."""
        module = getattr(sys.modules.get(owner.__module__), "__dict__", {})
        own = {each.__name__: each for each in getattr(owner, "__type_params__", ())}
        names = collections.ChainMap(own, module, {owner.__name__: owner}, {name: each for name, each in getattr(owner, "__dict__", {}).items() if isinstance(each, type)})
        return Scope(names, dict(zip(getattr(owner, "__parameters__", ()), arguments)), self._records, edition=self._edition)

    def resolve(self, hint: Any) -> Any:
        """Evaluates an annotation that is a string. Returns an Unsupported if that fails."""
        for _ in range(3):  # `from __future__ import annotations` quotes a string again
            text, names = getattr(hint, "__forward_arg__", hint), self._names
            if not isinstance(text, str):
                break
            if module := sys.modules.get(getattr(hint, "__forward_module__", None) or ""):
                names = collections.ChainMap(vars(module), dict(names))
            try:
                try:
                    hint = eval(text.strip(), {}, names)
                except TypeError:
                    tree = ast.fix_missing_locations(_Unions().visit(ast.parse(text.strip(), mode="eval")))
                    hint = eval(compile(tree, "<annotation>", "eval"), {"__union__": lambda *members: typing.Union[members]}, names)
            except Exception as error:
                return Unreadable(text, error)
        return hint

    def compile(self, hint: Any, default: Any = ...) -> Type:
        """Returns the type for an annotation. A default of None makes it optional."""
        if default is None:
            declared = self.compile(hint)
            return declared if NONE in declared.exact else self._union([declared, _PRIMITIVES[NONE]])
        if is_field(default):
            return self._constrained(self.compile(hint), [default])
        if isinstance(text := getattr(hint, "__forward_arg__", hint), str):
            return self._alias(text, text, lambda: self._compile(self.resolve(hint)))
        return _or_unreadable(hint, lambda: self._compile(hint))

    def _constrained(self, inner: Type, metadata: abc.Iterable[Any]) -> Type:
        found = list(understood(metadata)) if self._edition >= 3 and not isinstance(inner, Unsupported) else []
        return Constrained(inner, found) if found else inner

    def _alias(self, key: Any, name: str, compile: abc.Callable[[], Type], known: dict[Any, Type] | None = None) -> Type:
        known = self._aliases if known is None else known
        if key not in known:
            recursion = known[key] = Recursion(name)
            recursion.target = known[key] = _or_unreadable(name, compile)
        return known[key]

    def _compile(self, hint: Any) -> Type:
        if isinstance(hint, Type):
            return hint
        if hint is None:
            return _PRIMITIVES[NONE]
        if hint is inspect.Parameter.empty:
            return ANY
        if hint is object or special_name(hint) in ("Any", "NoReturn", "Never", "Final"):
            return self._any
        if isinstance(hint, typing.TypeVar):
            return self._variables.get(hint) or (self._any if hint.__bound__ is None else self.compile(hint.__bound__))
        if hasattr(hint, "__metadata__"):  # Annotated
            return self._constrained(self.compile(hint.__origin__), hint.__metadata__)
        origin, arguments = typing.get_origin(hint) or hint, typing.get_args(hint)
        if hasattr(origin, "__supertype__"):  # NewType
            return self.compile(origin.__supertype__)
        if any(origin is union for union in UNIONS):
            members = [self.compile(each) for each in arguments if each is not getattr(sys.modules.get("msgspec"), "UnsetType", ...)]
            return self._any if self._any in members else self._union(members)
        if special_name(origin) in _QUALIFIERS:
            return self.compile(arguments[0])
        if special_name(origin) == "Literal":
            return _choice(f"Literal[{', '.join(map(repr, arguments))}]", arguments)
        if type(origin).__name__ == "TypeAliasType":
            inner = [self.compile(each) for each in arguments]
            if getattr(origin, "__module__", "").startswith("numpy.") and origin.__name__ == "NDArray":
                return _array(arguments)
            return self._alias((origin, *inner), origin.__name__, lambda: self.of(origin, inner).compile(origin.__value__), self._records)
        return isinstance(origin, type) and self._class(hint, origin, arguments) or _unsupported(hint)

    def _class(self, hint: Any, cls: Any, arguments: tuple[Any, ...]) -> Type | None:
        if cls in REGISTERED:
            as_type, encode, decode = REGISTERED[cls]
            return self._alias(cls, cls.__name__, lambda: Registered(cls, self.of(cls).compile(as_type), encode, decode), self._records)
        if cls is getattr(sys.modules.get("pydantic.main"), "BaseModel", None) and hasattr(cls, "model_validate"):
            return Unsupported("BaseModel", "BaseModel itself has no fields", "declare your model's class, a union of them, or dict")
        if cls is float and self._edition >= 3:
            return _EXACT_FLOAT
        if kind := data_kind(cls):
            return _array(typing.get_args(arguments[1]) if len(arguments) == 2 else ()) if kind == "numpy.ndarray" else Data(cls, kind)
        if cls is tuple and hint not in (tuple, typing.Tuple) and ... not in arguments:  # noqa: UP006
            items = [self.compile(each) for each in arguments if each != ()]
            return Tuple(_name(cls, items), items)
        inner = [self.compile(each) for each in arguments if each is not ...]
        first, second = (*inner, self._any, self._any)[:2]
        if cls is tuple or cls in _COLLECTIONS:
            return Collection(f"tuple[{first.name}, ...]" if cls is tuple and inner else _name(cls, inner), _COLLECTIONS.get(cls, tuple), first)
        if cls in _MAPPINGS:
            return Mapping(_name(cls, inner), _MAPPINGS[cls], first, _PRIMITIVES[int] if cls is collections.Counter else second)
        if hasattr(cls, "__workflow__"):  # the result of a function that returns a workflow is that of the workflow
            return first
        if (key := (cls, *inner)) not in self._records and (made := self._record(cls, inner) or _scalar(cls)):
            self._records[key] = made
        return self._records.get(key)

    def _record(self, cls: Any, arguments: list[Type]) -> Record | None:
        name = _name(cls, arguments)

        def fields(required: abc.Mapping[str, bool], defaults: abc.Mapping[str, Any]) -> dict[str, Field]:
            typed = {each.name: (self.of(cls), each.type) for each in getattr(cls, "__attrs_attrs__", ()) if each.type}  # by attr.ib(type=…)
            declared = {**typed, **self.attributes(cls, arguments)}
            return {name: Field(declared[name][0].compile(declared[name][1], defaults.get(name, ...)) if name in declared else self._any, required[name]) for name in required}

        if dataclasses.is_dataclass(cls):
            own, missing = dataclasses.fields(cls), dataclasses.MISSING
            required = {each.name: each.init and each.default is missing and each.default_factory is missing for each in own}
            return DataClass(name, cls, lambda: fields(required, {each.name: each.default for each in own}))
        if hasattr(cls, "__attrs_attrs__"):
            nothing = sys.modules["attr"].NOTHING
            required = {each.name: each.init and each.default is nothing for each in cls.__attrs_attrs__}
            return Struct(name, cls, lambda: fields(required, {each.name: each.default for each in cls.__attrs_attrs__}))
        if hasattr(cls, "__struct_encode_fields__"):
            given, nothing = dict(zip(reversed(cls.__struct_fields__), reversed(cls.__struct_defaults__))), sys.modules["msgspec"].NODEFAULT
            return Struct(name, cls, lambda: fields({each: given.get(each, nothing) is nothing for each in cls.__struct_fields__}, given))
        if issubclass(cls, tuple) and hasattr(cls, "_fields"):
            defaults = getattr(cls, "_field_defaults", {})
            return NamedItems(name, cls, lambda: fields({each: each not in defaults for each in getattr(cls, "_fields", ())}, defaults))
        if issubclass(cls, dict) and hasattr(cls, "__total__"):
            return self._typed_dict(name, cls, lambda: fields(self._required_keys(cls), {}))
        if _is_subclass(cls, "pydantic.main.BaseModel"):
            scope = self.of(cls)
            if not hasattr(cls, "model_fields"):  # pydantic 1
                return Model(name, cls, lambda: {key: Field(ANY, bool(each.required)) for key, each in cls.__fields__.items()})
            return Model(name, cls, lambda: {key: Field(scope.compile(each.annotation), each.is_required(), tuple(understood([each]))) for key, each in _model_fields(cls).items()})
        return None

    def _required_keys(self, cls: Any) -> dict[str, bool]:
        required = getattr(cls, "__required_keys__", cls.__annotations__ if cls.__total__ else ())
        marks = {key: special_name(typing.get_origin(scope.resolve(hint))) for key, (scope, hint) in self.attributes(cls).items()}  # Python overlooks them in strings
        return {key: mark == "Required" or mark != "NotRequired" and key in required for key, mark in marks.items()}

    def attributes(self, cls: type, arguments: abc.Sequence[Type] = ()) -> dict[str, tuple[Scope, Any]]:
        """Returns the annotations in the bodies of a class and its bases, each with its scope."""
        scopes = {cls: self.of(cls, arguments)}
        for each in cls.__mro__:
            scope = scopes.setdefault(each, self.of(each))
            for base in vars(each).get("__orig_bases__", ()):
                if isinstance(origin := typing.get_origin(base), type) and origin is not typing.Generic:
                    scopes.setdefault(origin, self.of(origin, [scope.compile(argument) for argument in typing.get_args(base)]))
        return {name: (scopes[each], hint) for each in reversed(cls.__mro__) for name, hint in annotations_of(each).items()}


def _or_unreadable(hint: Any, compile: abc.Callable[[], Type]) -> Type:
    """Catches the errors of the parts that Python evaluates lazily, such as the value of an alias."""
    try:
        return compile()
    except Exception as error:
        return Unreadable(str(hint), error)


def special_name(hint: Any) -> str:
    """Returns the name of a form such as Literal, from either typing or typing_extensions."""
    is_special = (hint if isinstance(hint, type) else type(hint)).__module__ in ("typing", "typing_extensions") and typing.get_origin(hint) is None
    return str(getattr(hint, "_name", None) or isinstance(hint, type) and hint.__name__ or "") if is_special else ""


def _model_fields(cls: Any) -> dict[str, Any]:
    if not cls.__pydantic_complete__:  # it refers to a class that was defined later
        cls.model_rebuild(raise_errors=False)
    return dict(cls.model_fields)


def _name(cls: type, arguments: abc.Sequence[Type]) -> str:
    return f"{cls.__name__}[{', '.join(each.name for each in arguments)}]" if arguments else cls.__name__


def _is_subclass(cls: type, name: str) -> bool:
    module, _, base = name.rpartition(".")
    return issubclass(cls, getattr(sys.modules.get(module), base, ()))


def _unsupported(hint: Any) -> Unsupported:
    origin = typing.get_origin(hint) or hint
    name = getattr(origin, "__name__", None) or repr(hint)
    return Unsupported(name, f"{name} is not a supported annotation", "declare a supported type, or register the class with elasticcode.register()")


def _choice(name: str, choices: abc.Sequence[Any], cls: type | None = None) -> Type:
    try:
        return Choice(name, choices, cls)
    except Misfit:
        return Unsupported(name, f"the annotation {name} has a choice that is not JSON", "use other values, or register the class with elasticcode.register()")


def _array(dtypes: tuple[Any, ...]) -> Data:
    numpy = sys.modules["numpy"]
    is_concrete = bool(dtypes) and dtypes[0] in numpy.sctypeDict.values()
    return Data(numpy.ndarray, "numpy.ndarray", dtypes[0] if is_concrete else None)


def _scalar(cls: Any) -> Type | None:
    """Returns the type of a class that has no parts."""
    if cls in _PRIMITIVES:
        return _PRIMITIVES[cls]
    if cls in (bytes, bytearray):
        return Content(cls)
    if kinds := getattr(cls, "__flow_kinds__", ()):
        return Reference(kinds[0])
    if issubclass(cls, enum.Enum):
        return _choice(cls.__name__, list(cls), cls)
    if _is_subclass(cls, "pandas.Timestamp"):
        return Parsed(cls, "string", cls, format="date-time")
    if base := next((base for base in _TIME_FORMATS if issubclass(cls, base)), None):
        return Parsed(cls, "string", parse_time(cls), format=_TIME_FORMATS[base])
    if issubclass(cls, datetime.timedelta):
        return Parsed(cls, "number", lambda seconds: cls(seconds=seconds))
    if cls is complex or _is_subclass(cls, "numpy.complexfloating") or _is_subclass(cls, "decimal.Decimal") or _is_subclass(cls, "fractions.Fraction"):
        return Parsed(cls, "string", cls, spelled=True)
    if _is_subclass(cls, "uuid.UUID"):
        return Parsed(cls, "string", cls, format="uuid")
    if _is_subclass(cls, "pathlib.PurePath") or _is_subclass(cls, "zoneinfo.ZoneInfo") or _is_subclass(cls, "ipaddress._IPAddressBase"):
        return Parsed(cls, "string", cls)
    for name, json_type in (("floating", "number"), ("integer", "integer"), ("bool_", "boolean")):
        if _is_subclass(cls, "numpy." + name) and cls in sys.modules["numpy"].sctypeDict.values() and not _is_subclass(cls, "numpy.timedelta64"):
            return Parsed(cls, json_type, cls)
    return Adapted(cls) if has_adapter(cls) else None
