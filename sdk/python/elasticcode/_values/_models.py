"""Compiled annotations of pydantic models. A model validates its own fields, except for blobs and registered classes."""

from __future__ import annotations

import functools
import inspect
from contextlib import suppress
from typing import Any

from ._binary import Content, Data, Reference
from ._differences import is_validated_default
from ._fields import adapter_of, fields_of, keys_of
from ._records import Record, Struct
from ._types import ANY, DRY, NONE, Anything, Changed, Misfit, Reading, Registered, Type, preview, same, shown, walk
from ._writer import compact, not_json, short


@functools.lru_cache(maxsize=1024)
def by_name(cls: Any) -> dict[str, bool]:
    """Returns the options with which a model accepts the names of its fields as well as their aliases."""
    return {"by_name": True, "by_alias": True} if "by_name" in inspect.signature(cls.model_validate).parameters else {}  # from pydantic 2.11 on


class Model(Record):
    @functools.cached_property
    def keys(self) -> dict[str, str]:
        """The key under which each field is written."""
        return hasattr(self.cls, "model_fields") and self.fields and keys_of(self.cls) or {}

    @functools.cached_property
    def _none_by_default(self) -> set[str]:
        """The keys of fields such as `count: int = None`, whose default the model writes but would reject."""
        fields = getattr(self.cls, "model_fields", {})
        return {key for name, key in self.keys.items() if fields[name].default is None and NONE not in self.fields[name].type.exact}

    @functools.cached_property
    def _embedded(self) -> set[str]:
        """The keys of Json fields, which the model writes as values but reads as text."""
        return {key for name, key in self.keys.items() if any(type(each).__name__ == "Json" for each in self.cls.model_fields[name].metadata)}

    @functools.cached_property
    def _renamed(self) -> dict[str, str]:
        """The keys that the model writes but does not read, with those that it reads instead."""
        fields = getattr(self.cls, "model_fields", {})
        read = {name: field.validation_alias if isinstance(field.validation_alias, str) else name for name, field in fields.items()}
        return {key: read[name] for name, key in self.keys.items() if key != read[name]}

    @functools.cached_property
    def _unwritten(self) -> set[str]:
        """The keys of computed fields, which the model would take for extra ones."""
        return {field.alias or name for name, field in getattr(self.cls, "model_computed_fields", {}).items()}

    @functools.cached_property
    def _own(self) -> dict[str, Type]:
        """The types of the fields that pydantic cannot read from their JSON, by name and by key."""

        def is_own(part: Type) -> bool:
            return isinstance(part, (Content, Data, Reference, Registered, Struct)) or isinstance(part, Model) and bool(part._renamed or part._unwritten)

        return {key: field.type for name, field in self.fields.items() if any(map(is_own, walk(field.type))) for key in (name, self.keys.get(name, name))}

    @functools.cached_property
    def _undeclared(self) -> set[str]:
        return {name for name, field in self.fields.items() if any(type(part) is Anything for part in walk(field.type))}

    def read(self, value: Any, reading: Reading) -> Any:
        if isinstance(value, self.cls):
            return value
        if getattr(self.cls, "__pydantic_root_model__", False):
            given = self._prepare("root", value, reading)
        elif type(value) is dict:
            given = {self._renamed.get(key, key): self._prepare(key, inner, reading) for key, inner in value.items() if key not in self._unwritten}
        elif getattr(getattr(self.cls, "__pydantic_decorators__", None), "model_serializers", None):  # its JSON need not be an object
            given = ANY.read(value, reading)
        else:
            raise self.misfit(value)
        try:
            return self._validate(given)
        except Exception as error:
            if type(value) is dict and self._repairable:
                with suppress(Exception):
                    return self._validate(self._repaired(given, reading))
            raise invalid(self, value, error) from None

    @functools.cached_property
    def _repairable(self) -> dict[str, Type]:
        """The types of the fields whose JSON the model writes but may reject, by key."""

        def has_such_fields(part: Type) -> bool:
            return isinstance(part, Model) and bool(part._none_by_default or part._embedded)

        own = self._none_by_default | self._embedded
        return {key: self.fields[name].type for name, key in self.keys.items() if key in own or any(map(has_such_fields, walk(self.fields[name].type)))}

    def _repaired(self, given: dict[str, Any], reading: Reading) -> dict[str, Any]:
        made = dict(given)
        for key, declared in self._repairable.items():
            if (read := self._renamed.get(key, key)) not in made:
                continue
            if made[read] is None and key in self._none_by_default:
                del made[read]
            else:
                made[read] = compact(made[read], not_json) if key in self._embedded else declared.read(made[read], reading)
        return made

    def _prepare(self, key: str, value: Any, reading: Reading) -> Any:
        if key in self._own:
            with suppress(Misfit):  # the model may have a validator for this value
                return self._own[key].read(value, reading)
        return ANY.read(value, reading)

    def _validate(self, given: Any) -> Any:
        if not hasattr(self.cls, "model_validate"):  # pydantic 1
            return self.cls.parse_obj(given)
        try:
            text = compact(given, not_json, allow_nan=True)
        except TypeError:
            return self.cls.model_validate(given, strict=False, **by_name(self.cls))
        return self.cls.model_validate_json(text, **by_name(self.cls))  # a strict model accepts a date as a string only in JSON

    def check_own(self, value: Any) -> bool:
        sent, arriving = fields_of(value) or {}, fields_of(self.read(preview(value), DRY)) or {}
        for name, inner in sent.items():
            got = arriving.get(name)
            if not (same(inner, got) or self._same_json(name, inner, got) or is_validated_default(value, name, got)):
                problem = f"{short(inner)} is a field of {self.name}, and would not arrive unchanged"
                raise Changed(problem, "declare a type that keeps its value in JSON, or register the model").at("." + name)
        return True

    def _same_json(self, name: str, sent: Any, got: Any) -> bool:
        """Reports whether a field differs only in parts that have no declared type."""
        try:
            return (name in self._undeclared or name not in self.fields) and same(preview(sent), preview(got))
        except Misfit:
            return False


class Adapted(Type):
    """A class that defines how pydantic reads it, such as HttpUrl or AwareDatetime."""

    def __init__(self, cls: Any) -> None:
        self.name, self.classes, self.adapter = cls.__name__, (cls,), adapter_of(cls)

    def read(self, value: Any, reading: Reading) -> Any:
        try:
            return value if isinstance(value, self.classes) else self.adapter.validate_json(compact(value, not_json, allow_nan=True))
        except Exception as error:
            raise invalid(self, value, error) from None

    def check_own(self, value: Any) -> bool:
        if not same(value, arriving := self.read(preview(value), DRY)):
            raise self.changed(value, arriving, "declare its own class, or register the class")
        return True


def invalid(declared: Type, value: Any, error: Any) -> Misfit:
    """Converts an error of pydantic's validation."""
    if not hasattr(error, "errors"):
        return declared.misfit(value, f"{type(error).__name__}: {error}")
    first = error.errors()[0]
    got = f", got {shown(first['input'])}" if "input" in first and first["type"] != "missing" else ""
    return Misfit(f"invalid {declared.name}: {first['msg']}{got}").at("".join(f"[{step}]" if type(step) is int else f".{step}" for step in first["loc"]))
