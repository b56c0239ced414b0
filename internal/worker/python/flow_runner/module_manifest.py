"""Describes what the parser cannot see in a single module: computed settings and inherited methods."""

from __future__ import annotations

import inspect
import json

from . import methods
from .apps import MAX_DOC, parameters
from .bundled._settings import as_text
from .descriptions import describe_types
from .limits import with_limits
from .project import check_declarations
from .topics import with_topics

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import ModuleType
    from typing import Any

HIDDEN = "another decorator hides the function's settings; make it use functools.wraps, or write a literal"
OLD_PACKAGE = "actor %s has no inherited methods or computed settings, because the project installs an older elasticcode package; remove or upgrade it"


def describe_module(module: ModuleType) -> bytes:
    """Returns a manifest without sockets. The node merges it into the parser's."""
    manifest: dict[str, list[Any]] = {"functions": [], "warnings": check_declarations(module, "module")}
    for name, value in list(vars(module).items()):
        if issubclass(type(value), type):
            if "__actor_name__" in vars(value) and value.__module__ == module.__name__ and value.__name__ == name:
                add_actor(manifest, value)
        elif name[0] != "_" and inspect.isfunction(value):
            entry = {"name": name, "settings": reported(name, vars(value).get("__task__"))}
            if value.__module__ == module.__name__:
                describe_types(manifest, entry, value)
            manifest["functions"].append(with_limits(entry, everything="__durable__" in vars(value)))
    return json.dumps(dict(manifest, functions=with_topics(manifest["functions"]))).encode()


def add_actor(manifest: dict[str, list[Any]], cls: type) -> None:
    if "__actor_settings__" not in vars(cls):
        manifest["warnings"].append(OLD_PACKAGE % cls.__name__)
        return
    for attribute, method in methods.public_methods(cls).items():
        name = f"{vars(cls)['__actor_name__']}.{attribute}"
        entry: dict[str, Any] = {"name": name, "kind": methods.kind_of(name, method), "doc": (inspect.getdoc(method) or "")[:MAX_DOC]}
        entry.update(parameters=methods.with_actor_id(name, parameters(method)), settings=reported(name, methods.settings_of(cls, method)))
        describe_types(manifest, entry, method, cls)
        manifest["functions"].append(with_limits(entry, everything="__durable__" in vars(method)))


def reported(name: str, settings: dict[str, Any] | None) -> list[dict[str, Any]]:
    """Returns settings as text, or one unread setting with the reason. That matters only if the parser could not read them either."""
    try:
        return [{"unread": True, "value": HIDDEN}] if settings is None else list(as_text(name, settings))
    except ValueError as error:
        return [{"unread": True, "value": str(error)}]
