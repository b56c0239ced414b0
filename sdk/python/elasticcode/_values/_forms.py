"""Finds the parameters that are declared as Blob, File or bytes. See _durable._scope for the rules on imports."""

from __future__ import annotations

import re

from ._batches import takes_batches
from ._introspection import signature_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

_CONTAINERS = {"class", "None", "NoneType", "Optional", "Union", "list", "List", "Sequence"}  # words of an annotation


def form_of(annotation: Any) -> str:
    """Returns Blob, File or bytes if an annotation requires that type, and otherwise an empty string."""
    words = {word.rpartition(".")[2] for word in re.findall(r"[\w.]+", str(annotation))} - _CONTAINERS
    return words.pop() if words in ({"Blob"}, {"File"}, {"bytes"}) else ""


class Forms:
    """The types in which a function's parameters receive blobs, according to their annotations."""

    def __init__(self, function: Callable[..., Any]) -> None:
        self._forms: dict[int | str, str] = {}
        self._other_positional = self._other_named = ""
        try:
            parameters = signature_of(function).parameters.values()
        except (TypeError, ValueError):
            return
        for position, parameter in enumerate(parameters):
            form = form_of(parameter.annotation)
            if parameter.kind is parameter.VAR_POSITIONAL:
                self._other_positional = form
            elif parameter.kind is parameter.VAR_KEYWORD:
                self._other_named = form
            else:
                self._forms[parameter.name] = form
                if parameter.kind is not parameter.KEYWORD_ONLY:
                    self._forms[position] = form
        if takes_batches(function):  # each member is a positional argument
            self._other_positional = self._forms.get(0, "")

    def apply(self, positional: list[Any], named: dict[str, Any], convert: Callable[[Any, str], Any]) -> tuple[list[Any], dict[str, Any]]:
        """Returns the arguments after calling convert with each one and its form."""
        return (
            [convert(value, self._forms.get(position, self._other_positional)) for position, value in enumerate(positional)],
            {name: convert(value, self._forms.get(name, self._other_named)) for name, value in named.items()},
        )
