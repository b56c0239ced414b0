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
from . import hotfixes, methods
from .bundled._settings import as_text
from .bundled._values._introspection import signature_of
from .descriptions import describe
from .functions import REWRITE, Function, rewriting_method
from .limits import with_limits
from .project import check_declarations, has_table
from .topics import with_topics

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import ModuleType
    from typing import Any, Callable, Iterable, Iterator

MAX_DOC = 1000  # characters of a docstring in the manifest
TABLE_HINT = "to serve actors and durable functions, add the table [tool.elasticcode] to pyproject.toml"


class App:
    """The tasks and sockets that a loader declares."""

    def __init__(self, hello: dict[str, Any]):
        self.target: str = hello["module"]
        self.read_options(hello)
        self.is_template = "template" in hello
        self.starts: list[Callable[[], object]] = []  # the loader's callbacks for each forked worker
        self.prefix: str = hello.get("app_prefix", "")
        self.external = "external" in hello
        self.is_local = "local" in hello  # flowcli runs it on the user's machine
        self.paths: list[str] = hello["paths"]
        self.around: list[Callable[..., Any]] = []  # a loader's own hooks for marked functions, which enclose the user's
        self.around_async: list[Callable[..., Any]] = []  # the same for coroutines and async generators
        self.added: dict[str, tuple[Callable[..., Any], bool]] = {}
        self.marked: set[str] = set()  # the names of the functions that add_tasks has added
        self.actors: dict[str, type] = {}  # by MODULE.CLASS
        self.checked: set[str] = set()  # the modules that the parser has checked
        self.kept: str = hello.get("in_place", {}).get("sources", "")  # see in_place.py
        self.functions: dict[str, Function] = {}
        self.declared: dict[str, Any] = {"functions": [], "sockets": [], "warnings": []}
        self.exits = ExitStack()
        self.hotfixes: dict[str, str] = {o["function"]: o["code"] for o in hello.get("overrides", ())}  # not yet applied
        # Secrets, and the variables of older commits, are set after the interpreter has started.
        late = [path for path in os.environ.get("PYTHONPATH", "").split(os.pathsep) if path and not ("dir" in hello and path in sys.path)]
        sys.path[len(self.paths) : len(self.paths)] = late
        log_info()
        importlib.import_module(".app_" + hello["app"], __package__).load(self)
        hotfixes.check_applied(self.hotfixes)

    def read_options(self, hello: dict[str, Any]) -> None:
        self.options: dict[str, str] = dict(option.partition("=")[::2] for option in hello.get("app_options", ()))

    def add(
        self, name: str, function: Callable[..., Any], *, described: Callable[..., Any] | None = None, hooks: bool = True, kind: str = "", settings: dict[str, Any] | None = None
    ) -> None:
        """Serves a function. The parameters and docstring in the manifest are those of described. kind is a FunctionKind.

        The node parses the settings, and applies them to the sockets that call the function.
        """
        if name in self.added:
            raise ValueError(f"two tasks are named {name}")
        self.added[name] = function, hooks
        described = described or function
        entry: dict[str, Any] = {"name": name, "doc": (inspect.getdoc(described) or "")[:MAX_DOC], "parameters": parameters(described)}
        if kind.endswith("METHOD") and name.rpartition(".")[0] in self.actors:
            entry["parameters"] = methods.with_actor_id(name, entry["parameters"])
        if kind or call_hooks.is_generator(function):
            entry["kind"] = kind or "FUNCTION_GENERATOR"
        if isinstance(webhook := getattr(function, "__webhook__", None), dict):
            entry["webhook"] = webhook
        if settings:
            entry["settings"] = as_text(name, settings)
        describe(self.declared, entry, described, self.actors.get(name.rpartition(".")[0]))
        self.declared["functions"].append(entry)

    def socket(self, name: str, function: str, **fields: Any) -> None:
        """Declares a socket. The fields are those of the message Socket."""
        self.declared["sockets"].append({"name": name, "socket": {"function": function, **fields}})

    def warn(self, text: str) -> None:
        self.declared["warnings"].append(text)

    def in_worker(self, callback: Callable[[], object]) -> None:
        """Runs a callback now, or in each worker after its fork if this process is a template."""
        if self.is_template:
            self.starts.append(callback)
        else:
            callback()

    def at_exit(self, callback: Callable[[], object]) -> None:
        self.exits.callback(callback)

    def add_tasks(self, modules: list[ModuleType]) -> None:
        """Serves the marked functions and classes of modules. Actors and durable functions need the project's table."""
        hotfixes.apply(self.hotfixes, modules)
        if not has_table():
            self.warn_unserved(modules)
        for _, value in definitions(modules):
            if is_stateful(value) and not has_table():
                continue
            if "__actor_name__" in vars(value):
                self.add_actor(value)
            elif "__task__" in vars(value):
                settings = dict(value.__task__)
                name = settings.pop("name", None) or f"{value.__module__}.{value.__qualname__}"
                if is_stateful(value):
                    self.check(value.__module__)
                    methods.check_async(name, value)
                if self.added.get(name, (None,))[0] is not value:
                    self.add_marked(name, value, settings, "FUNCTION_DURABLE" if is_stateful(value) else "")
        for module in modules:
            self.declared["warnings"] += [warning for warning in check_declarations(module, "app") if warning not in self.declared["warnings"]]

    def warn_unserved(self, modules: Iterable[ModuleType]) -> None:
        for name, value in definitions(modules):
            if is_stateful(value):
                self.warn(f"{name} is not served: {TABLE_HINT}")

    def add_actor(self, cls: type) -> None:
        name = vars(cls)["__actor_name__"]
        if "." not in name:
            name = f"{cls.__module__}.{name}"
        if self.actors.get(name) is cls:
            return
        if self.actors.setdefault(name, cls) is not cls:
            raise ValueError(f"two actor classes are named {name}")
        self.check(cls.__module__)
        if "__actor_settings__" not in vars(cls):
            self.warn(f"the settings of @actor on {name} are ignored, because the project installs an older elasticcode package; remove or upgrade it")
        for attribute, method in methods.public_methods(cls).items():
            function = f"{name}.{attribute}"
            self.add_marked(function, method, methods.settings_of(cls, method), methods.kind_of(function, method))

    def add_marked(self, name: str, function: Callable[..., Any], settings: dict[str, Any], kind: str) -> None:
        self.add(name, function, hooks="DURABLE" not in kind, kind=kind, settings=settings)  # a replay would repeat the hooks
        self.socket(name, name)
        self.marked.add(name)

    def check(self, module: str) -> None:
        """Runs the parser's checks of actors and durable functions on a module's source code."""
        from .parser import check_app_module

        file = getattr(sys.modules.get(module), "__file__", None) or ""
        if module in self.checked or not file.endswith(".py") or not os.path.isfile(file):
            return
        self.checked.add(module)
        with open(self.kept + file if os.path.isfile(self.kept + file) else file, "rb") as source:
            try:
                check_app_module(source.read())
            except SyntaxError as error:
                raise TypeError(f"{module.replace('.', '/') + '.py'}, line {error.lineno}: {error.msg}") from None

    def start(self, wait: Callable[[Any], Any]) -> None:
        """Runs the on_start hooks. wait runs a coroutine in the worker's event loop."""
        for callback in self.starts:
            callback()
        for name, (function, hooked) in self.added.items():
            found = self.functions[name] = Function(name, function, self.actors.get(name.rpartition(".")[0]))
            if hooked:
                own = self.around_async if call_hooks.is_async(function) else self.around
                found.function = call_hooks.wrap(found.function, own if name in self.marked else [], wait)
        self.wait = wait
        call_hooks.start(self.exits, wait)

    def around_step(self, closure: Callable[..., Any]) -> Callable[..., Any]:
        """Puts the closure of a step inside the hooks."""
        is_async = (self.around or self.around_async) and call_hooks.is_async(closure)
        return call_hooks.wrap(closure, self.around_async if is_async else self.around, self.wait)

    def manifest(self) -> bytes:
        functions = [with_limits(entry, everything=index == 0) for index, entry in enumerate(self.declared["functions"])]
        return json.dumps(dict(self.declared, functions=with_topics(functions))).encode()

    def find(self, name: str, in_context: bool = False) -> Function:
        try:
            return self.functions[name]
        except KeyError:
            if name == "?index":
                from .index_values import index_function

                return index_function(self)
            if name.endswith(REWRITE) and (actor := self.actors.get(name[: -len(REWRITE)])):
                return rewriting_method(name, actor)
            raise AttributeError(f"app {self.target} has no task {name}") from None


def definitions(modules: Iterable[ModuleType]) -> Iterator[tuple[str, Any]]:
    """Yields the functions and classes that modules define, or import from their own submodules."""
    for module in modules:
        for attribute, value in list(vars(module).items()):
            # Other objects may be lazy proxies, which must not be touched.
            if (inspect.isfunction(value) or issubclass(type(value), type)) and (f"{value.__module__}.").startswith(module.__name__ + "."):
                yield f"{module.__name__}.{attribute}", value


def is_stateful(value: Any) -> bool:
    return "__durable__" in vars(value) or "__actor_name__" in vars(value)


def log_info() -> None:
    """Makes INFO the default level. It adds no handler, so the app's own logging.basicConfig() still works."""
    logging.root.setLevel(logging.INFO)
    if logging.lastResort is not None:
        logging.lastResort.setLevel(logging.INFO)


def parameters(function: Callable[..., Any]) -> list[dict[str, Any]]:
    """Describes what a caller passes. A decorator can supply arguments, so a wrapped function accepts any."""
    while getattr(function, "__converts__", None) is function:
        function = function.__wrapped__
    found = []
    for p in signature_of(function, follow_wrapped=False).parameters.values():
        entry = {"name": p.name, "kind": int(p.kind), "type": "" if p.annotation is p.empty else annotation(p.annotation)}
        if p.default is not p.empty:  # a string could be a secret from the settings
            entry.update(has_default=True, default_text=repr(p.default) if type(p.default) in (type(None), bool, int, float) else "...")
        found.append(entry)
    return found


def annotation(hint: Any) -> str:
    return hint if isinstance(hint, str) else inspect.formatannotation(hint)
