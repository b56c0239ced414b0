"""Finds the function of a recording in the working files, as a worker would."""

from __future__ import annotations

import base64
import importlib
import importlib.util
import inspect
import os
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from types import ModuleType
from typing import Any, Callable

from .._durable._stored_names import method_name
from .._durable._transaction import actor_name, find_actor
from ..errors import NotFound
from ._sockets import Method, by_socket


def find(code: Mapping[str, Any], name: str, folder: Path) -> Callable[..., Any]:
    """Returns a function, or a Method. The paths in code are relative to folder."""
    paths = [str((folder / path).resolve()) for path in code.get("paths", ())]
    sys.path[:0] = [path for path in paths if path not in sys.path]
    if not code.get("app"):
        found = _in_module(_import(code["module"], code.get("file"), folder), name)
    elif code["app"] == "celery":
        found = _in_celery(code["module"], name)
    else:
        found = _in_app(_django_modules(code["module"]) if code["app"] == "django" else _app_modules(code["module"], paths), name)
    if found is None:
        raise NotFound(f"{code['module']} has no function {name}")
    return found


def _import(name: str, file: str | None, folder: Path) -> ModuleType:
    if file and name not in sys.modules:
        spec = importlib.util.spec_from_file_location(name, folder / file)
        assert spec is not None and spec.loader is not None
        sys.modules[name] = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(sys.modules[name])
    return importlib.import_module(name)


def _in_module(module: ModuleType, name: str) -> Callable[..., Any] | None:
    actor, _, method = name.rpartition(".")
    if not actor:
        return getattr(module, name, None)
    cls = find_actor(module, actor)
    method = method_name(cls, method)
    return Method(cls, method) if cls is not None and hasattr(cls, method) else None


def _in_app(modules: Iterator[ModuleType], name: str) -> Callable[..., Any] | None:
    # Other objects may be lazy proxies, which must not be touched.
    values = [value for module in modules for value in list(vars(module).values()) if inspect.isfunction(value) or issubclass(type(value), type)]
    return by_socket([value for value in values if (actor_name(value) if isinstance(value, type) else "__task__" in vars(value))]).get(name)


def _app_modules(patterns: str, paths: list[str]) -> Iterator[ModuleType]:
    for pattern in map(str.strip, patterns.split(",")):
        names, stem = {pattern}, pattern.replace(".", "/")
        if "*" in pattern:
            files = [file.relative_to(root).with_suffix("") for root in paths for ending in (".py", "/__init__.py") for file in Path(root).glob(stem + ending)]
            names = {".".join(file.parts).removesuffix(".__init__") for file in files}
        yield from (importlib.import_module(name) for name in sorted(names) if all(part.isidentifier() and not part.startswith("__") for part in name.split(".")))


def _django_modules(settings: str) -> Iterator[ModuleType]:
    os.environ.setdefault("DJANGO_SETTINGS_MODULE", settings)  # a test's own settings have precedence
    importlib.import_module("django").setup()
    for config in importlib.import_module("django.apps").apps.get_app_configs():
        if importlib.import_module("django.utils.module_loading").module_has_submodule(config.module, "tasks"):
            yield importlib.import_module(config.name + ".tasks")


def _in_celery(target: str, name: str) -> Callable[..., Any] | None:
    app = importlib.import_module("celery.app.utils").find_app(target)
    app.loader.import_default_modules()
    if name not in app.tasks:
        names = {target.partition(":")[0], *app.loader.task_modules, *(type(task).__module__ for task in app.tasks.values())}
        return _in_app((sys.modules[each] for each in sorted(names) if each in sys.modules), name)

    def run(message: dict[str, Any]) -> Any:
        body = base64.b64decode(message["body"]) if message["properties"].get("body_encoding") == "base64" else message["body"]
        loads, accepted = importlib.import_module("kombu.serialization").loads, importlib.import_module("kombu.serialization").prepare_accept_content
        args, named, _ = loads(body, message["content-type"], message["content-encoding"], accept=accepted(app.conf.accept_content))
        return app.tasks[name].apply(args, named, task_id=message["headers"]["id"], throw=True).result

    return run
