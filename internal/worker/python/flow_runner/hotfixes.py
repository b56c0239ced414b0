"""Replaces functions with the source code that `flowcli task code` has stored."""

from __future__ import annotations

import ast
import inspect
import linecache
import sys

from .bundled._durable._stored_names import method_name

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import CodeType, ModuleType
    from typing import Any, Callable, Iterable

FUNCTION = (ast.FunctionDef, ast.AsyncFunctionDef)


def compiled(name: str, text: str, tree: ast.Module | None = None) -> CodeType:
    """Compiles an override, so that tracebacks show its lines. tree replaces the parsed text."""
    file = f"<code of {name}>"
    linecache.cache[file] = (len(text), None, text.splitlines(keepends=True), file)
    return compile(text if tree is None else tree, file, "exec")


def parsed(name: str, text: str, function: str, stored: str = "") -> tuple[ast.Module, Any]:
    """Returns an override's syntax tree, and the definition of the function in it."""
    tree = ast.parse(text, f"<code of {name}>")
    for node in tree.body:
        if isinstance(node, FUNCTION) and node.name in (function, stored):
            return tree, node
    raise NameError(f'"<code of {name}>" must define the function {function}')


def replace_method(cls: type, method: str, name: str, text: str) -> None:
    """Replaces a method in an actor's class. Its code runs in the module of the class that defines the method."""
    stored, method = method, method_name(cls, method)
    owner = next(base for base in cls.__mro__ if method in vars(base))
    namespace = vars(sys.modules[owner.__module__])
    tree, definition = parsed(name, text, method, stored)
    definition.name = method
    # super() reads the variable __class__ from an enclosing scope.
    factory: Any = ast.parse(f"def __override__(__class__): return {method}").body[0]
    factory.body.insert(0, definition)
    tree.body[tree.body.index(definition)] = factory
    exec(compiled(name, text, tree), namespace)
    new = namespace.pop("__override__")(owner)
    new.__qualname__ = f"{owner.__qualname__}.{method}"
    setattr(cls, method, marked_like(vars(owner)[method], new))


def replace_function(old: Callable[..., Any], name: str, text: str) -> Callable[..., Any]:
    """Runs an override in the module that defines a function, and returns the new function."""
    namespace = vars(sys.modules[old.__module__])
    parsed(name, text, old.__name__)
    exec(compiled(name, text), namespace)
    new = namespace[old.__name__] = marked_like(old, namespace[old.__name__])
    return new


def replace_body(function: Callable[..., Any], name: str, text: str) -> None:
    """Changes a function in place, for a framework that holds references to it. Its decorators stay."""
    function = inspect.unwrap(getattr(function, "__func__", function))
    function = getattr(function, "__func__", function)  # a wrapper can hide a bound method
    tree, definition = parsed(name, text, function.__name__)
    if function.__closure__:
        raise TypeError(f'"<code of {name}>" cannot replace a nested function or a method that uses super(); commit the change instead')
    definition.decorator_list, definition.name = [], "__override__"
    exec(compiled(name, text, tree), function.__globals__)
    new = function.__globals__.pop("__override__")
    function.__code__ = new.__code__.replace(co_name=function.__name__)
    function.__defaults__, function.__kwdefaults__ = new.__defaults__, new.__kwdefaults__


def marked_like(old: Any, new: Any) -> Any:
    """Gives an override what the decorators of the old function declared, unless it has decorators of its own."""
    import elasticcode

    before, decorated = vars(old), "__task__" in vars(new) or "__readonly__" in vars(new)
    if "__webhook__" in before and "__webhook__" not in vars(new):  # an override does not take a webhook offline
        new = elasticcode.webhook(new)
        new.__webhook__ = old.__webhook__
    if not decorated:
        if "__task__" in before:
            new = elasticcode.task(convert="__converts__" in before and "__webhook__" not in before, **old.__task__)(new)
        vars(new).update({mark: before[mark] for mark in ("__durable__", "__readonly__", "__binary__", "__on__") if mark in before})
    elif "name" in before.get("__task__", ()):
        new = elasticcode.task(name=old.__task__["name"])(new)  # the socket keeps its name
    return new


def apply(pending: dict[str, str], modules: Iterable[ModuleType]) -> None:
    """Applies the overrides of the tasks and actors in an app's modules, and removes them from pending."""
    replaced: dict[Any, Callable[..., Any]] = {}
    for module in modules if pending else ():
        for attribute, value in list(vars(module).items()):
            if type(value) is type(apply) and "__task__" in vars(value):  # other objects may be lazy proxies
                name = vars(value)["__task__"].get("name") or f"{value.__module__}.{value.__qualname__}"
                if name in pending:
                    replaced[value] = replace_function(value, name, pending.pop(name))
                if value in replaced:
                    setattr(module, attribute, replaced[value])
            elif issubclass(type(value), type) and "__actor_name__" in vars(value):
                actor = value.__actor_name__ if "." in value.__actor_name__ else f"{value.__module__}.{value.__actor_name__}"
                for name in list(pending):
                    owner, _, method = name.rpartition(".")
                    if owner == actor and hasattr(value, method_name(value, method)):
                        replace_method(value, method, name, pending.pop(name))


def check_applied(pending: dict[str, str]) -> None:
    if pending:
        raise NameError(f'"<code of {min(pending)}>" replaces a function that the app does not have')
