"""Keeps the entry when a method copies a map's key 5 to "5", and then deletes 5. See _scope for the rules on imports.

"5" is an alias of a stored 5, so such a method deletes its only entry. It then runs again without that alias. The second
run counts only if it also deletes 5, and keeps "5". Otherwise the method meant to delete the entry.
"""

from __future__ import annotations

from collections.abc import Coroutine

from ._scope import current
from ._transaction import Rejected, Transaction

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    Start = Callable[[Transaction], Any]


def keeping_entries(transaction: Transaction, call: Callable[[], Any], again: Start) -> Any:
    """Calls a method, and returns its value or a coroutine. The transaction ends up with the run that counts.

    again calls the method in another transaction, with another instance and new copies of the arguments and the state.
    """
    outcome = _Outcome(transaction)
    try:
        outcome.value = call()
    except KeyError as error:  # the method may have read the converted key
        outcome.error = error
    if isinstance(outcome.value, Coroutine):
        return _keeping_entries_async(outcome, again)
    if outcome.loses_entries():
        with outcome as second:
            outcome.offer(again(second))
    return outcome.result()


async def _keeping_entries_async(outcome: _Outcome, again: Start) -> Any:
    try:
        outcome.value = await outcome.value
    except KeyError as error:
        outcome.error = error
    if outcome.loses_entries():
        with outcome as second:
            outcome.offer(await again(second))
    return outcome.result()


class _Outcome:
    """The outcome of a method. As a context manager, it provides the transaction of the second run."""

    value: Any = None
    error: KeyError | None = None

    def __init__(self, first: Transaction) -> None:
        self._first = first

    def loses_entries(self) -> bool:
        self._lost = {} if self._first.writes is None or self._first.deleted else self._first.writes.lost_keys()
        return bool(self._lost)

    def __enter__(self) -> Transaction:
        first = self._first
        second = self._second = Transaction(first.actor, first.actor_id, first._subject)
        second.visits, second.live = first.visits, first.live
        second.commits_answers, second.separate_keys = first.commits_answers, self._lost
        current.set(second)
        return second

    def offer(self, value: Any) -> None:
        if self._second.writes is not None and self._second.writes.has_converted_keys():
            vars(self._first).update(vars(self._second))
            self.value, self.error = value, None

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> bool:
        """Ignores a failure of the second run that shows that the method needs the alias. An I/O error does not show that."""
        self._second.ended = True
        current.set(self._first)
        writes = self._second.writes
        return isinstance(error, Exception) and not isinstance(error, (OSError, Rejected)) and writes is not None and not writes.has_converted_keys()

    def result(self) -> Any:
        if self.error is None:
            return self.value
        try:
            raise self.error
        finally:
            self.error = None  # its traceback refers to this object
