"""Finds the spelling of stored numbers, for the str and Decimal values that an import or an edit wrote as numbers."""

from __future__ import annotations

from typing import Any, Callable

from ._types import Reading


class StoredReading(Reading):
    """Reads a stored value. It decodes the value again only if a type needs the spelling of a float."""

    dry = has_text = False
    _found: dict[int, str] | None = None

    def __init__(self, value: Any, written: Callable[[], Any], loads: bool, durable: bool) -> None:
        """written returns the value as json.loads decodes it with parse_float=str."""
        self._value, self._written, self.loads, self.durable = value, written, loads, durable

    def spelling(self, number: float) -> str:
        if type(number) is not float:
            return repr(number)
        if self._found is None:
            self._found = _spellings(self._value, self._written())
        return self._found.get(id(number)) or repr(number)


def _spellings(root: Any, written: Any) -> dict[int, str]:
    """Returns the text of each float in a value, by its ID."""
    found, todo = {}, [(root, written)]
    for value, text in todo:  # the list grows during the loop
        if type(value) is float and type(text) is str:
            found[id(value)] = text
        elif type(value) is list and type(text) is list:
            todo += zip(value, text)
        elif type(value) is dict and type(text) is dict:
            todo += [(inner, text.get(key)) for key, inner in value.items()]
    return found
