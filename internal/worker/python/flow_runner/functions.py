"""The functions that this process runs."""

from __future__ import annotations

import inspect

from .bundled._old_editions import _hints, _strings
from .bundled._values import _edition
from .bundled._values._batches import takes_batches
from .bundled._values._introspection import signature_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

REWRITE = ".?rewrite"  # follows a class's name in the name of the method that only stores an actor again


class Function:
    """A function of the module, with the information needed to call it."""

    def __init__(self, name: str, function: Callable[..., Any], actor: type | None = None):
        self.name, self.function, self.actor = name, function, actor
        self.file: str | None = None  # of a durable function's source code, once it is needed
        self.declared = function  # without an app's hooks
        self.binary = getattr(function, "__binary__", False) is True
        self.forms: Any = None  # a _forms.Forms, once it is needed
        self.types: Any = None  # a _declarations.Declaration, in edition 2
        if actor is None and takes_batches(function):
            from .batches import Batches  # slow to import

            batches = Batches(name, function, self.binary)
            self.function, self.types = batches.function, batches.types
        elif _edition.own() >= 2:
            from .bundled._values._declarations import declaration  # slow to import

            self.types = declaration(function, actor is not None)
        self.routes: tuple[str, ...] = ()
        self.strings: list[tuple[int, str]] = []  # position and name of the parameters that are declared as strings
        try:
            parameters = signature_of(function).parameters
            self.signature = name + str(signature_of(function))
        except (TypeError, ValueError):
            self.signature = name + "(...)"
            return
        named = (inspect.Parameter.KEYWORD_ONLY, inspect.Parameter.POSITIONAL_OR_KEYWORD)
        self.routes = tuple(n for n in ("plugs", "output") if n in parameters and parameters[n].kind in named)
        if self.types is None:
            self.strings = _strings.parameters(function)

    def keep_strings(self, positional: list[Any], named: dict[str, Any], text: bytes, named_at: int = -1) -> None:
        _strings.keep(self.strings, positional, named, text, named_at)

    def route(self, named: dict[str, Any]) -> dict[str, dict[str, Any]]:
        """Supplies the plugs and output arguments if the call omits them. Their contents are returned with the result."""
        routed: dict[str, dict[str, Any]] = {route: {} for route in self.routes if route not in named}
        named.update(routed)
        return routed

    def call(self, positional: list[Any], named: dict[str, Any]) -> Any:
        try:
            return self.function(*positional, **named)
        except TypeError as error:
            self.explain(error)
            raise

    def explain(self, error: TypeError) -> None:
        """Adds the signature to an argument error, which has no frame below the caller's."""
        if error.__traceback__ is not None and error.__traceback__.tb_next is None:
            error.args = (f"{error}; the signature is {self.signature}",)
            vars(error)["_flow_misfit"] = "arguments"

    def explain_dict(self, error: AttributeError) -> None:
        if self.types is None:
            _hints.explain_dict(self.function, error)


def rewriting_method(name: str, actor: type) -> Function:
    """Returns the method REWRITE of a class. It runs no hooks."""
    function = Function(name, lambda self: None, actor)
    function.types = None
    return function
