"""Functions with which flowcli examines imported code. It calls them like plain functions, with `?` before their names.

Values arrive as JSON text, so that the runner does not decode their tags.
"""

from __future__ import annotations

import inspect
import json

from . import apps, hooks, methods
from .attempts import arguments
from .bundled._durable._scope import current
from .bundled._durable._stored_names import Translation, stored_name
from .bundled._durable._transaction import Activation, Rejected, Transaction
from .bundled._durable._writes import check_not_attributes, declared_maps
from .bundled._values._codec import revive
from .bundled._values._declarations import state_of
from .bundled._values._files import Source
from .bundled._values._tags import PREFIX, STORED
from .bundled._values._types import Misfit, Reading
from .bundled._values._unknown_fields import UnknownFields
from .functions import Function
from .state_schemas import state_schema

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


class Probes:
    """Wraps an App or a Module, and adds the probes to its functions."""

    def __init__(self, code: Any, results: Any):
        self.code, self.results, self.around_step = code, results, code.around_step

    def find(self, name: str, in_context: bool = False) -> Function:
        if not name.startswith("?"):
            return self.code.find(name, in_context)
        probe = Function(name, getattr(self, name[1:]))
        probe.types = None
        return probe

    def describe(self, name: str) -> dict[str, Any] | None:
        """Returns what flowcli must know before it runs a function, or None if the function does not exist."""
        try:
            found = self.code.find(name, in_context=True)
        except AttributeError:
            return None
        function = found.declared
        if found.actor is not None:
            kind = methods.kind_of(name, function)
        elif getattr(function, "__durable__", None) is True:
            kind = "FUNCTION_DURABLE"
        else:
            kind = "FUNCTION_GENERATOR" if hooks.is_generator(function) else "FUNCTION_PLAIN"
        while getattr(function, "__converts__", None) is function:
            function = function.__wrapped__  # type: ignore[union-attr]
        inner = function if hasattr(function, "__webhook__") else inspect.unwrap(function)
        parameters = apps.parameters(inner)
        if inner is not function:  # its decorator may supply any argument
            parameters = [dict(parameter, has_default=True) for parameter in parameters]
        if found.actor is not None:
            parameters = methods.with_actor_id(name, parameters)
        return {
            "function": {"kind": kind, "parameters": parameters, "state_schema": found.actor and state_schema(found.actor)},
            "pure": getattr(found.declared, "__pure__", None) is True,
        }

    def misfit(self, name: str, kind: str, text: str) -> str:
        """Returns why arguments do not have their declared types, or "". It does not read stored blobs."""
        function = self.code.find(name, in_context=True)
        if function.types is None or STORED in text:
            return ""
        values = references(json.loads(text))
        try:
            arguments(function, kind, values, text.encode(), references if PREFIX in text else None)
        except Rejected as error:
            return str(error)
        return ""

    def defaults(self, method: str, actor_id: str) -> str:
        """Runs the constructor of a method's class, and returns the state of a new actor."""
        transaction = Transaction(self.code.find(method, in_context=True).actor, actor_id)
        current.set(transaction)
        state = json.loads(Activation(transaction, self.results.encode, self.results.store).state)
        return json.dumps({stored_name(transaction.actor, name): value for name, value in state.items()})

    def state_misfit(self, method: str, text: str) -> str:
        """Returns why a state cannot be loaded, or "". It does not read stored blobs."""
        state = without_stored_blobs(text, "Blob" if self.results.edition >= 2 else "")
        try:
            actor = self.code.find(method, in_context=True).actor
            check_not_attributes(declared_maps(actor), state)
            declared = state_of(actor) if self.results.edition >= 2 else None
            state = Translation(actor, self.results.encode, declared).read(state)
            if declared is not None:
                declared.read(state, False)
        except Rejected as error:
            return str(error)
        return ""

    def map_misfit(self, method: str, name: str, entries: str) -> str | None:
        """Returns why a map's entries do not have their declared types, or "". Returns None if the class lacks the map."""
        declared = next((each for each in declared_maps(self.code.find(method, in_context=True).actor).values() if each.name == name), None)
        if declared is None:
            return None
        for key, value in references(json.loads(entries)):
            for what, expected, stored in (("key", declared.key, key), ("value", declared.value, value)):
                try:
                    expected.read(stored, Reading(loads=True))
                except Misfit as misfit:
                    return misfit.explain(f"stored {what} {declared.place}[{key!r:.60}]", "declare a type that accepts it")
        return ""

    def unknown_fields(self, method: str, text: str) -> list[str]:
        """Returns the fields in a state that its types do not declare. The state must fit those types."""
        actor = self.code.find(method, in_context=True).actor
        declared = state_of(actor)
        state = Translation(actor, self.results.encode, declared).read(without_stored_blobs(text, "Blob"))
        return UnknownFields(declared.attributes, state, declared.read(state, False)).names()


def without_stored_blobs(state: str, form: str) -> dict[str, Any]:
    return {name: revive(value, Source(), form) for name, value in json.loads(state).items() if STORED not in json.dumps(value)}


def references(value: Any) -> Any:
    return revive(value, Source(), "Blob")
