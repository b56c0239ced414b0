"""The replies of a durable function to its asks. See _scope for the rules on imports."""

from __future__ import annotations

import asyncio
import inspect
import re
from typing import TYPE_CHECKING, Any, Callable

from .._values._rejection import written
from ._transaction import Rejected, dumps

if TYPE_CHECKING:
    from collections.abc import Mapping

    from ._answers import Answers
    from ._transaction import Encode

    Json = Mapping[str, Any]
    Describe = Callable[[BaseException], Json]  # returns an exception's Failure

_MAX_REASON = 256
_UNANSWERED = {"type": "unanswered", "message": "the function stopped its handler before it replied"}


class Replies:
    """The replies of the current turn. A journal does not record them, so a replay only discards them."""

    def __init__(self, encode: Encode, describe: Describe, answers: Answers) -> None:
        self._encode, self._describe, self._answers = encode, describe, answers
        self._made: list[tuple[str, str | BaseException]] = []  # each ask with the JSON of its value, or with its error
        self._discarded: list[Json] = []  # the answers that did not fit

    def clear(self) -> None:
        self._made.clear()
        self._discarded.clear()

    def acknowledge(self, received: Json) -> None:
        """Replies with None, if an answer is an ask."""
        if "ask" in received:
            self._made.append((received["ask"], "null"))

    def reject(self, received: Json, reason: str) -> None:
        """Reports an answer whose value does not fit. An ask fails instead of being acknowledged."""
        brief = re.sub(f"^(event {re.escape(received['event'])}: )?(answer: )?", "", reason)[:_MAX_REASON]
        self._answers.reject(received, brief)
        self._discarded.append({"input": received.get("number", 0), "reason": brief})
        if "ask" in received:
            self._made = [*(each for each in self._made if each[0] != received["ask"]), (received["ask"], Rejected(reason, "bad_value"))]

    async def handle(self, received: Json, handler: Callable[[Any], Any], write: Callable[[Any], Any] | None = None) -> Any:
        """Passes an answer to a handler. If the answer is an ask, the handler's result or exception is the reply."""
        ask = received.get("ask")
        try:
            value = handler(received.get("value"))
            if inspect.isawaitable(value):
                value = await value
            if ask:
                self._made.append((ask, self._encode(written(value, write), "result").decode()))
        except BaseException as error:
            if ask:
                self._made.append((ask, error))
            raise
        return value

    def members(self) -> list[str]:
        """Returns the members of the changes frame for the replies and the discarded answers."""
        if not self._made and not self._discarded:
            return []
        discarded = ['"discarded":' + dumps(self._discarded)] if self._discarded else []
        replies = [f'{{"ask":"{ask}",{self._outcome(outcome)}}}' for ask, outcome in self._made]
        self.clear()
        return [f'"replies":[{",".join(replies)}]', *discarded]

    def _outcome(self, outcome: str | BaseException) -> str:
        if isinstance(outcome, str):
            return '"value":' + outcome
        if isinstance(outcome, Rejected):
            return '"error":' + dumps({"type": outcome.type, "message": str(outcome)})
        return '"error":' + dumps(_UNANSWERED if isinstance(outcome, asyncio.CancelledError) else self._describe(outcome))


def wait_json(wait: Json) -> str:
    """Returns the JSON of a wait for an event. Its question is JSON already."""
    if "question" not in wait:
        return dumps(wait)
    others = {name: value for name, value in wait.items() if name != "question"}
    return f'{dumps(others)[:-1]},"question":{wait["question"]}}}'
