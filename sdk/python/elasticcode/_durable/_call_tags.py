"""The tags of one attempt, or of one round of a durable call. See _scope for the rules on imports."""

from __future__ import annotations

from .. import _worker

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any, Callable

    from ._sends import Sends

MEMBERS = ("tags", "run_tags", "protected_tags")  # of a call's context


class LiveRun:
    """One run of a method for a live read. Other callers can get its result unless it has asked for its own."""

    has_asked = False


def note_question(run: LiveRun | None) -> None:
    """Records that code asks for the caller of a run. It may use an object that an earlier run has left."""
    for each in (run, getattr(_worker.scope.get(), "live", None)):
        if each is not None:
            each.has_asked = True


class CallTags:
    sends: Sends | None = None  # of an attempt, once it needs them

    def __init__(self, context: Mapping[str, Any], store: Callable[[list[str]], bool] = lambda _: True, store_cost: Callable[[int], bool] | None = None) -> None:
        """store receives all changes so far. It returns False if the attempt can no longer change its tags.

        store_cost does the same for the real cost, which has the same owner as the tags. A turn has none.
        """
        self._run: Mapping[str, str] = context.get("run_tags", {})
        self._sent: Mapping[str, str] = {**self._run, **context.get("tags", {})}
        self._live: LiveRun | None = context.get("live")
        self.protected: list[str] = context.get("protected_tags", [])  # only the node interprets them
        self.own: dict[str, str] = {}  # those that the code has set
        self.changes: dict[str, str | None] = {}  # of this attempt or turn; None removes a tag
        self.store, self.store_cost = store, store_cost

    @property
    def run(self) -> Mapping[str, str]:
        note_question(self._live)
        return self._run

    @property
    def sent(self) -> Mapping[str, str]:
        note_question(self._live)
        return self._sent


def entries(changes: Mapping[str, str | None]) -> list[str]:
    """Returns KEY=VALUE for each tag, and KEY for each removal."""
    return [key if value is None else f"{key}={value}" for key, value in changes.items()]
