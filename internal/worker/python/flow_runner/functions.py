"""The module whose functions this process runs."""

from __future__ import annotations

import importlib
import importlib.util
import inspect
import json
import sys

from .bundled._values import _edition

TYPE_CHECKING = False
if TYPE_CHECKING:
    from contextlib import ExitStack
    from types import ModuleType
    from typing import Any, Callable

# The spellings of annotations that allow a string but not a number.
STRING = {"<class 'str'>", "str", "str | None", "None | str", "Optional[str]", "typing.Optional[str]"}


class Function:
    """A function of the module, with the information needed to call it."""

    def __init__(self, name: str, function: Callable, actor: type | None = None):
        self.name, self.function, self.actor = name, function, actor
        self.file: str | None = None  # of a durable function's source code, once it is needed
        self.declared = function  # without an app's hooks
        self.binary = getattr(function, "__binary__", False) is True
        self.forms: Any = None  # a _forms.Forms, once it is needed
        self.types: Any = None  # a _declarations.Declaration, in edition 2
        if _edition.own() == 2:
            from .bundled._values._declarations import declaration  # slow to import

            self.types = declaration(function, actor is not None)
        self.routes: tuple[str, ...] = ()
        self.strings: list[tuple[int, str]] = []  # position and name of the parameters that are declared as strings
        try:
            parameters = inspect.signature(function).parameters
            self.signature = name + str(inspect.signature(function))
        except (TypeError, ValueError):
            self.signature = name + "(...)"
            return
        named = (inspect.Parameter.KEYWORD_ONLY, inspect.Parameter.POSITIONAL_OR_KEYWORD)
        self.routes = tuple(n for n in ("plugs", "output") if n in parameters and parameters[n].kind in named)
        if self.types is None and not hasattr(function, "__wrapped__"):  # a decorator can shift the arguments
            self.strings = [(sys.maxsize if p.kind == p.KEYWORD_ONLY else at, p.name) for at, p in enumerate(parameters.values())
                            if p.kind not in (p.VAR_POSITIONAL, p.VAR_KEYWORD) and str(p.annotation) in STRING]

    def keep_strings(self, positional: list, named: dict[str, Any], text: bytes, named_at: int = -1) -> None:
        """Replaces a number for a string parameter with its spelling in text, the JSON of all arguments."""
        for at, name in self.strings:
            if at < len(positional):
                if type(positional[at]) in (int, float):
                    positional[at] = json.loads(text, parse_int=str, parse_float=str)[at]
            elif type(named.get(name)) in (int, float):
                named[name] = json.loads(text, parse_int=str, parse_float=str)[named_at][name]

    def route(self, named: dict[str, Any]) -> dict[str, dict]:
        """Supplies the plugs and output arguments if the call omits them. Their contents are returned with the result."""
        routed: dict[str, dict] = {route: {} for route in self.routes if route not in named}
        named.update(routed)
        return routed

    def explain(self, error: TypeError) -> None:
        """Adds the signature to an argument error, which has no frame below the caller's."""
        if error.__traceback__ is not None and error.__traceback__.tb_next is None:
            error.args = ("%s; the signature is %s" % (error, self.signature),)

    def explain_dict(self, error: AttributeError) -> None:
        """Adds a hint about conversion when a function used a dict as its annotated model."""
        import typing

        def is_model(hint: Any) -> bool:
            return hasattr(hint, "__dataclass_fields__") or hasattr(hint, "parse_obj") or any(map(is_model, typing.get_args(hint)))

        try:
            if not str(error).startswith("'dict' object has no attribute") or self.types is not None or hasattr(self.function, "__wrapped__"):
                return
            names = [name for name, hint in typing.get_type_hints(self.function).items() if name != "return" and is_model(hint)]
        except Exception:  # an annotation names what only type checkers import
            return
        if names:
            error.args = ("%s; argument %s arrives as plain JSON; use elasticcode's @task(convert=True) to convert it to its annotated type" % (error, names[0]),)


class Module:
    """The imported module that the node's first frame specifies."""

    def __init__(self, hello: dict):
        self.name: str = hello["module"]
        self.functions: dict[str, Function] = {}
        self.wait: Any = None  # runs a coroutine; None if hooks do not run
        self.module = load(self.name, hello["file"])
        self.described = b""
        if hello.get("describe"):  # before any hotfix, which does not change sockets
            from .module_manifest import describe_module

            self.described = describe_module(self.module)
        for o in hello.get("overrides", ()):
            # An override runs in the module's namespace, so that it sees the same names as the function that
            # it replaces.
            from . import hotfixes

            if "." in o["function"]:
                actor, _, method = o["function"].partition(".")
                hotfixes.replace_method(self.actor(actor), method, o["function"], o["code"])
            elif "root" in hello and hasattr(self.module, o["function"]) and "\n@" not in "\n" + o["code"]:
                # With the project's table, code without a decorator keeps the old function's.
                old = getattr(self.module, o["function"])
                exec(hotfixes.compiled(o["function"], o["code"]), vars(self.module))
                if inspect.isfunction(old):
                    setattr(self.module, o["function"], hotfixes.marked_like(old, getattr(self.module, o["function"])))
            else:
                was_webhook = hasattr(getattr(self.module, o["function"], None), "__webhook__")
                exec(hotfixes.compiled(o["function"], o["code"]), vars(self.module))
                if was_webhook and not hasattr(function := getattr(self.module, o["function"]), "__webhook__"):
                    setattr(self.module, o["function"], sys.modules["elasticcode"].webhook(function))  # it still receives a Request

    def start(self, wait: Callable[[Any], Any]) -> ExitStack:
        """Runs the on_start hooks, and enables the others. Closing the returned stack runs their cleanup."""
        from contextlib import ExitStack

        from . import hooks

        self.wait, exits = wait, ExitStack()
        hooks.start(exits, wait)
        return exits

    def hooked(self, function: Function) -> Function:
        """Puts a function inside the around_call hooks. Durable code stays outside, because it is replayed."""
        if self.wait is not None and getattr(function.function, "__durable__", None) is not True:
            from . import hooks

            function.function = hooks.wrap(function.function, [], self.wait)
        return function

    def actor(self, name: str) -> type:
        from .bundled._durable._transaction import find_actor

        found = find_actor(self.module, name)
        if found is None:
            raise AttributeError("module %s has no actor %s" % (self.name, name))
        return found

    def find(self, name: str, in_context: bool = False) -> Function:
        try:
            return self.functions[name]
        except KeyError:
            pass
        if in_context and "." in name:
            actor, _, method = name.partition(".")
            cls = self.actor(actor)
            found = self.functions[name] = self.hooked(Function(name, getattr(cls, method), cls))
            return found
        function = getattr(self.module, name, None)
        if not in_context and getattr(function, "__durable__", None) is True:
            raise AttributeError("%s was not deployed as a durable function; import the @durable decorator directly from elasticcode, and deploy again" % name)
        if not callable(function):
            there = sorted(n for n, f in vars(self.module).items() if callable(f) and not n.startswith("_"))
            raise AttributeError("module %s has no function %s; available: %s" % (self.name, name, ", ".join(there)))
        found = self.functions[name] = self.hooked(Function(name, function))
        return found


def load(name: str, path: str) -> ModuleType:
    """Imports a module by name, or from a file if one is given."""
    if not path:
        return importlib.import_module(name)
    spec = importlib.util.spec_from_file_location(name, path)
    if spec is None or spec.loader is None:
        raise ImportError("%s is not a Python file" % path)
    module = importlib.util.module_from_spec(spec)
    sys.modules[name] = module
    spec.loader.exec_module(module)
    return module


def is_coroutine(value: Any) -> bool:
    return hasattr(value, "__await__") and hasattr(value, "send")
