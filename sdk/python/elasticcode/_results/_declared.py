"""Applies a function's annotations on the caller's side, to its arguments, its result and its items."""

from __future__ import annotations

import functools
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, Callable

from .._transport import _client, _editions, _encoding
from .._values import _tags
from .._values._writer import SCALARS
from ..errors import Refused

if TYPE_CHECKING:
    from .._values._declarations import Declaration


class Declared:
    """The annotations of the function that a socket calls."""

    def __init__(self, socket: str, function: Callable[..., Any], *, method: bool = False, is_task: bool = False) -> None:
        """is_task means that the caller uses the methods of a task, which convert results in edition 1 too."""
        self._socket, self._function, self._method, self._is_task = socket, function, method, is_task
        self._declarations: dict[int, Declaration] = {}

    def _declaration(self, edition: int) -> Declaration:
        if edition not in self._declarations:
            from .._values._declarations import declaration  # slow to import

            self._declarations[edition] = declaration(self._function, self._method, edition)
        return self._declarations[edition]

    @functools.cached_property
    def _has_choice(self) -> bool:
        """Whether edition 2 may refuse a value that edition 3 accepts, because they read unions differently."""
        from .._values._types import walk  # slow to import
        from .._values._unions import Union

        return any(isinstance(part, Union) and part.has_choice() for each in self._declaration(2).parameters() for part in walk(each.type))

    @functools.cached_property
    def _lenient(self) -> Callable[[Any], Any]:
        from .._old_editions._conversion import result_converter  # slow to import

        return self._is_task and result_converter(self._function) or (lambda value: value)

    def check(self, positional: Sequence[Any], named: Mapping[str, Any], may_ask: bool) -> None:
        """Raises Refused if an argument would arrive different. Without may_ask, edition 3 alone causes no request."""
        if SCALARS.issuperset(map(type, positional)) and (not named or SCALARS.issuperset(map(type, named.values()))):
            return
        edition = _editions.cached(self._socket)
        reason = "" if edition == 1 else self._declaration(edition or 3).check_arguments(positional, named)
        if not edition and (reason or self._has_choice):  # otherwise edition 2 refuses nothing either
            earlier = self._declaration(2).check_arguments(positional, named)
            edition = _editions.of(self._socket) if earlier else 3 if reason and may_ask and _editions.is_third(self._socket) else 1
            reason = ("", earlier, reason)[min(edition, 3) - 1]
        if reason:
            raise Refused(reason)

    def decode(self, text: str, network: _client.Network | None, what: str = "result") -> Any:
        """Returns the value of a result or an item."""
        from .._values import _declarations, _types  # slow to import

        declared, has_tags = getattr(self._declaration(2), what), _tags.PREFIX in text
        in_edition1 = self._lenient if what == "result" else lambda value: value
        if declared is _types.ANY:
            return in_edition1(_encoding.decode(text, network))
        if not has_tags:
            value = _encoding.decode(text)
            try:
                if type(value) in declared.exact or declared.plain and declared.read(value, _types.DRY) is value:  # the editions agree
                    return value
            except _types.Misfit:
                pass
        if (edition := _editions.of(self._socket, network)) < 2:
            return in_edition1(_encoding.decode(text, network) if has_tags else value)
        try:
            return self._read(edition, what, _encoding.decode(text, network, "Blob") if has_tags else value, _types.Reading(loads=has_tags, has_text=True))
        except _types.NeedsSpelling:
            value, spellings = _declarations.parse_spelled(text)
            return self._read(edition, what, _encoding.revive(value, network, "Blob"), _types.Reading(loads=has_tags, spellings=spellings))

    def convert(self, value: Any) -> Any:
        """Returns the result of a durable function's child."""
        from .._values._types import Reading  # slow to import

        edition = _editions.of(self._socket)
        return self._read(edition, "result", value, Reading(durable=True)) if edition >= 2 else self._lenient(value)

    def _read(self, edition: int, what: str, value: Any, reading: Any) -> Any:
        from .._values import _declarations, _types  # slow to import

        try:
            return getattr(self._declaration(edition), what).read(value, reading)
        except _types.Misfit as misfit:
            raise Refused(misfit.explain(f"{self._socket}: {what}", _declarations.REMEDY)) from None
