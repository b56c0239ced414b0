"""An app: the tasks of many modules, found by importing them. The module app_KIND loads each kind."""

from __future__ import annotations

import importlib
import inspect
import json
import logging
import os
import sys
from contextlib import ExitStack

from . import hooks as call_hooks
from .bundled._settings import as_text
from .functions import Function

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import ModuleType
    from typing import Any, Callable, Iterable

MAX_DOC = 1000  # characters of a docstring in the manifest


class App:
    """The tasks and sockets that a loader declares."""

    def __init__(self, hello: dict):
        self.target: str = hello["module"]
        self.options: dict[str, str] = dict(option.partition("=")[::2] for option in hello.get("app_options", ()))
        self.prefix: str = hello.get("app_prefix", "")
        self.paths: list[str] = hello["paths"]
        self.around: list[Callable] = []  # a loader's own hooks, which enclose the user's
        self.around_async: list[Callable] = []  # the same for coroutines and async generators
        self.added: dict[str, tuple[Callable, bool]] = {}
        self.functions: dict[str, Function] = {}
        self.declared: dict[str, list] = {"functions": [], "sockets": [], "warnings": []}
        self.exits = ExitStack()
        # The processor's variables are set after the interpreter has started.
        sys.path[len(self.paths) : len(self.paths)] = filter(None, os.environ.get("PYTHONPATH", "").split(os.pathsep))
        log_info()
        importlib.import_module(".app_" + hello["app"], __package__).load(self)

    def add(self, name: str, function: Callable, *, described: Callable | None = None, hooks: bool = True, kind: str = "", settings: dict[str, Any] | None = None) -> None:
        """Serves a function. The parameters and docstring in the manifest are those of described. kind is a FunctionKind.

        The node parses the settings, and applies them to the sockets that call the function.
        """
        if name in self.added:
            raise ValueError("two tasks are named %s" % name)
        self.added[name] = function, hooks
        described = described or function
        entry = {"name": name, "doc": (inspect.getdoc(described) or "")[:MAX_DOC], "parameters": parameters(described)}
        if kind or call_hooks.is_generator(function):
            entry["kind"] = kind or "FUNCTION_GENERATOR"
        if isinstance(webhook := getattr(function, "__webhook__", None), dict):
            entry["webhook"] = webhook
        if settings:
            entry["settings"] = as_text(name, settings)
        self.declared["functions"].append(entry)

    def socket(self, name: str, function: str, **fields: Any) -> None:
        """Declares a socket. The fields are those of the message Socket."""
        self.declared["sockets"].append({"name": name, "socket": {"function": function, **fields}})

    def warn(self, text: str) -> None:
        self.declared["warnings"].append(text)

    def at_exit(self, callback: Callable[[], object]) -> None:
        self.exits.callback(callback)

    def add_tasks(self, modules: Iterable[ModuleType]) -> None:
        """Serves the @task and @webhook functions that the modules define, or import from their own submodules."""
        for module in modules:
            for attribute, value in list(vars(module).items()):
                if not (inspect.isfunction(value) or type(value) is type) or not (value.__module__ + ".").startswith(module.__name__ + "."):
                    continue  # other objects may be lazy proxies, which must not be touched
                if "__durable__" in vars(value) or "__actor_name__" in vars(value):
                    self.warn("%s.%s is not served: deploy durable functions and actors with --module" % (module.__name__, attribute))
                elif "__task__" in vars(value):
                    settings = dict(value.__task__)
                    name = settings.pop("name", None) or "%s.%s" % (value.__module__, value.__qualname__)
                    if self.added.get(name, (None,))[0] is not value:
                        self.add(name, value, settings=settings)
                        self.socket(name, name)

    def start(self, wait: Callable[[Any], Any]) -> None:
        """Runs the on_start hooks. wait runs a coroutine in the worker's event loop."""
        for name, (function, hooked) in self.added.items():
            found = self.functions[name] = Function(name, function)
            if hooked:
                found.function = call_hooks.wrap(function, self.around_async if call_hooks.is_async(function) else self.around, wait)
        call_hooks.start(self.exits, wait)

    def manifest(self) -> bytes:
        return json.dumps(self.declared).encode()

    def find(self, name: str, in_context: bool = False) -> Function:
        try:
            return self.functions[name]
        except KeyError:
            raise AttributeError("app %s has no task %s" % (self.target, name)) from None


def log_info() -> None:
    """Makes INFO the default level. It adds no handler, so the app's own logging.basicConfig() still works."""
    logging.root.setLevel(logging.INFO)
    if logging.lastResort is not None:
        logging.lastResort.setLevel(logging.INFO)


def parameters(function: Callable) -> list[dict[str, Any]]:
    """Describes what a caller passes. A decorator can supply arguments, so a wrapped function accepts any."""
    while getattr(function, "__converts__", None) is function:
        function = function.__wrapped__  # type: ignore
    found = []
    for p in inspect.signature(function, follow_wrapped=False).parameters.values():
        entry = {"name": p.name, "kind": int(p.kind), "type": "" if p.annotation is p.empty else annotation(p.annotation)}
        if p.default is not p.empty:  # a string could be a secret from the settings
            entry.update(has_default=True, default_text=repr(p.default) if type(p.default) in (type(None), bool, int, float) else "...")
        found.append(entry)
    return found


def annotation(hint: Any) -> str:
    return hint if isinstance(hint, str) else inspect.formatannotation(hint)
