"""What a manifest says about annotations: their schemas in edition 2, and the warnings about them."""

from __future__ import annotations

import inspect
import json
import re

from .bundled import _worker
from .bundled._old_editions._hints import IGNORED_ANNOTATION
from .bundled._values import _edition
from .bundled._values._introspection import signature_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

# The words of the annotations whose values arrive as declared in edition 1 too.
UNCONVERTED = set(
    """
    class None NoneType Any object bool int float str list List Sequence Iterable dict Dict Mapping Optional Union bytes Blob File Directory _empty
""".split()
)


def describe(manifest: dict[str, list[Any]], entry: dict[str, Any], function: Callable[..., Any], actor: type | None = None) -> None:
    """Like describe_types, but in edition 1 it adds one hint about ignored annotations."""
    describe_types(manifest, entry, function, actor)
    if _edition.own() < 2 and (name := ignored_parameter(function, actor is not None)) and not any(warning.endswith(IGNORED_ANNOTATION) for warning in manifest["warnings"]):
        manifest["warnings"].append(f"argument {name} of {entry['name']} {IGNORED_ANNOTATION}")


def describe_types(manifest: dict[str, list[Any]], entry: dict[str, Any], function: Callable[..., Any], actor: type | None = None) -> None:
    """In edition 2, adds the input schema to a function's entry, and the warnings about its annotations to the manifest.

    In all editions, the first method of a class gets the schema of its state.
    """
    if actor is not None:
        from .bundled._durable._inspection import class_warnings  # slow to import
        from .state_schemas import state_schema

        previous = manifest["functions"][-1]["name"] if manifest["functions"] else ""
        if previous.rpartition(".")[0] != entry["name"].rpartition(".")[0]:
            entry["state_schema"] = state_schema(actor)
        manifest["warnings"] += [warning for warning in class_warnings(actor) if warning not in manifest["warnings"]]
    if _edition.own() < 2:
        return
    from .bundled._values._declarations import declaration  # slow to import
    from .bundled._values._schema import schema_of

    try:
        types = declaration(function, actor is not None)
        entry["input_schema"] = json.dumps(schema_of(declaration(function, actor is not None, 3)), separators=(",", ":"))  # edition 2 drops metadata
        entry.update(stored_arguments(function, actor is not None))
        warnings = unsupported(entry["name"], types, actor) + uncallable(entry["name"], types, actor)
    except Exception as error:  # one annotation must not stop the other functions
        warnings = [f"{entry['name']}: its annotations cannot be read, so its calls may fail: {type(error).__name__}: {error}"]
    manifest["warnings"] += [warning for warning in warnings if warning not in manifest["warnings"]]


def stored_arguments(function: Callable[..., Any], method: bool) -> dict[str, str]:
    """Returns the member of a function's entry with the stored types of its arguments, unless they are plain JSON."""
    if not _worker.is_strict() or _edition.own() < 2 or not ignored_parameter(inspect.unwrap(function), method):
        return {}
    from .bundled._values._declarations import declaration  # slow to import
    from .bundled._values._schema import argument_schema

    return {"argument_schema": json.dumps(argument_schema(declaration(function, method, 3)), separators=(",", ":"))}


def uncallable(name: str, types: Any, actor: type | None) -> list[str]:
    """Returns a warning for each supported annotation that no argument, or no key of a map, can have."""
    from .bundled._durable._writes import declared_maps
    from .bundled._values._unusable import unusable, unusable_key

    found = [f"{name}: argument {each.name}: {problem}" for each in types.parameters() for problem in unusable(each.type)]
    for each in declared_maps(actor).values() if actor is not None else ():
        if part := unusable_key(each.key):
            found.append(f"{each.place}: {part} cannot be in the key of a StoredMap; declare str or int, and convert the key")
    return found


def unsupported(name: str, types: Any, actor: type | None) -> list[str]:
    """Returns a warning for each annotation for which values would be refused."""
    from .bundled._values._declarations import state_of
    from .bundled._values._models import Model
    from .bundled._values._types import Unsupported, walk

    places = [(f"{name}: argument {each.name}", each.type) for each in types.parameters()]
    places += [(name + ": result", types.result), (name + ": item", types.item)]
    if actor is not None:
        places += [(f"{actor.__name__}.{attribute}", declared) for attribute, declared in state_of(actor).attributes.items()]
    # A pydantic model converts the types that only it knows.
    found = [(place, part) for place, declared in places for part in walk(declared, skip=Model) if isinstance(part, Unsupported)]
    unreadable = [f"{name}: argument {each.name}: {each.type.problem}; {each.type.remedy}" for each in types.unreadable]
    return unreadable + list(dict.fromkeys(f"{place}: {part.problem}, so a value for it is refused; {part.remedy}" for place, part in found))


def ignored_parameter(function: Callable[..., Any], method: bool) -> str:
    """Returns a parameter whose annotation edition 1 ignores, or "". It evaluates no annotation."""
    if hasattr(function, "__wrapped__"):  # the decorator may convert or supply the arguments
        return ""
    for parameter in list(signature_of(function).parameters.values())[method:]:
        words = {word.rpartition(".")[2] for word in re.findall(r"[\w.]+", str(parameter.annotation))}
        if "Literal" not in words and not words <= UNCONVERTED:
            return parameter.name
    return ""
