"""Lists the fields of data classes, attrs classes, msgspec structs and pydantic models, without importing those packages.

See _durable._scope for the rules on imports.
"""

from __future__ import annotations

import functools
import sys
from collections import deque

from ._tags import is_a

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_EMPTY = (list, dict, set, frozenset, tuple, str, int, deque)  # default factories that always return the same value


def is_model(value: Any) -> bool:
    return is_a(value, "pydantic.main.BaseModel")


def is_struct(cls: type) -> bool:
    """Reports whether a class is an attrs class or a msgspec struct."""
    return hasattr(cls, "__attrs_attrs__") or hasattr(cls, "__struct_encode_fields__")


@functools.lru_cache(maxsize=1024)
def keys_of(cls: Any) -> dict[str, str] | None:
    """Returns the JSON key of each field of a class, or None if it is not a class with fields."""
    if hasattr(cls, "__dataclass_fields__"):
        return {field.name: field.name for field in sys.modules["dataclasses"].fields(cls)}
    if hasattr(cls, "__attrs_attrs__"):
        return {field.name: field.name for field in cls.__attrs_attrs__}
    if hasattr(cls, "__struct_encode_fields__"):
        return dict(zip(cls.__struct_fields__, cls.__struct_encode_fields__))
    if not issubclass(cls, getattr(sys.modules.get("pydantic.main"), "BaseModel", ())):
        return None
    if hasattr(cls, "model_fields"):
        return {name: field.serialization_alias or name for name, field in cls.model_fields.items()}
    return {name: field.alias for name, field in cls.__fields__.items()}  # pydantic 1


def fields_of(value: Any) -> dict[str, Any] | None:
    """Returns the values of an object's fields by name, or None if its class has no fields."""
    if (keys := keys_of(value.__class__)) is None:
        return None
    if is_model(value):
        return {**{name: inner for name, inner in vars(value).items() if name in keys}, **(getattr(value, "__pydantic_extra__", None) or {})}
    return {name: getattr(value, name) for name in keys if hasattr(value, name)}


def struct_tag(cls: Any) -> dict[str, Any]:
    """Returns the member that identifies a tagged msgspec struct."""
    config = getattr(cls, "__struct_config__", None)
    return {} if config is None or config.tag is None else {config.tag_field: config.tag}


def struct_members(value: Any) -> dict[str, Any]:
    """Returns the members of a struct's JSON object."""
    keys = keys_of(value.__class__) or {}
    return {**struct_tag(type(value)), **{keys[name]: inner for name, inner in (fields_of(value) or {}).items() if not is_a(inner, "msgspec.UnsetType")}}


def unset_fields(value: Any, discriminator: Any = None) -> dict[Any, Any]:
    """Returns the fields that the receiver of a model can fill in itself, as the `exclude` of pydantic's model_dump()."""
    if isinstance(value, (list, tuple, deque, dict)):
        parts = value.items() if isinstance(value, dict) else enumerate(value)
        return {key: inner for key, part in parts if not isinstance(part, (str, int, float)) and key != "__all__" and (inner := unset_fields(part))}
    if (fields := fields_of(value)) is None:
        return {}
    if not hasattr(value, "__pydantic_fields_set__"):
        return unset_fields(fields)
    found: dict[Any, Any] = {}
    for name, default, tag in _defaults(value.__class__):
        part = fields.get(name)
        if name == "root" and value.__pydantic_root_model__:
            return unset_fields(part, tag)
        if name not in value.__pydantic_fields_set__ and name != discriminator and _is_default(part, default):
            found[name] = True
        elif not isinstance(part, (str, int, float)) and (inner := unset_fields(part, tag)):
            found[name] = inner
    return found


@functools.lru_cache(maxsize=1024)
def _defaults(model: Any) -> list[tuple[str, Any, Any]]:
    """Returns each field's name, constant default or `...`, and discriminator."""
    return [(name, _constant_default(field), field.discriminator) for name, field in model.model_fields.items()]


def _constant_default(field: Any) -> Any:
    hint, factory = field.annotation, field.default_factory
    if field.is_required() or str(getattr(hint, "__origin__", "")).endswith(".Literal") and len(hint.__args__) == 1:  # it identifies the class in a union
        return ...
    if factory is None:
        return field.default
    is_constant = factory in _EMPTY or hasattr(factory, "model_fields") and all(default is not ... for _, default, _ in _defaults(factory))
    return factory() if is_constant else ...


def _is_default(value: Any, default: Any) -> bool:
    """A field stays unset when its list or its nested model is changed in place, so its value must be compared."""
    try:
        return value is default or type(value) is type(default) and (value == default) is True and repr(value) == repr(default)
    except ValueError:  # it contains an array
        return False


@functools.lru_cache(maxsize=1024)
def adapter_of(cls: Any) -> Any:
    """Returns the TypeAdapter of a class that defines how pydantic converts it, such as HttpUrl."""
    import pydantic

    return pydantic.TypeAdapter(cls)


def has_adapter(cls: type) -> bool:
    return hasattr(cls, "__get_pydantic_core_schema__") and "pydantic" in sys.modules
