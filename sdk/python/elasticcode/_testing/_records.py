"""The state of one call in testing.local."""

from __future__ import annotations

import json
from collections import deque
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from .._durable._replay import CheckedExecution
from ._payloads import Json, arguments_of
from ._tags import StoredTags

ActorKey = tuple[str, str]  # the class's name and the actor's ID

_MAX_SHOWN = 50  # characters of a call's arguments


class Document(NamedTuple):
    """A workflow and its input, as JSON."""

    tree: str
    input: str | None


class Scope:
    """A part of a workflow whose steps are cancelled together: a list, or a part with a timeout."""

    def __init__(self, has_timeout: bool = False) -> None:
        self.has_timeout, self.expired = has_timeout, False


class LocalCall:
    def __init__(self, id: str, name: str, request: Mapping[str, Any], depth: int, parent: LocalCall | None) -> None:
        self.id, self.request, self.parent = id, request, parent
        self.name = name  # in a crash test, identifies the call in every run
        self.depth = depth  # the number of running calls when it was submitted; deeper calls run first
        self.socket: str = request.get("socket", "")
        self.tracking: str = parent.tracking if parent else id
        self.function: Any = None  # None for a workflow
        self.args = ""  # of a method or durable function, as JSON, without the actor's ID
        self.key: ActorKey | None = None
        self.mailbox: tuple[str, str] | None = None  # the calls of a mailbox run one at a time, in order
        self.outcome: Json | None = None  # as Tasks/Result returns it
        self.scheduled = False
        self.thread = 0  # that is running it
        self.waits_for: list[LocalCall] = []  # the children that it awaits, its open steps, or the call that it blocks on
        self.deadline = 0  # of its timer
        self.entered = False  # it has become due
        self.expires = 0  # the time of the deadline in its policy
        self.overdue = False  # that deadline has stopped it
        self.started = False
        self.tags = StoredTags(request)
        self.limit = self.limit_key = ""  # its shared limit
        self.cost: int | None = None  # the declared estimate for each attempt
        self.charged = 0  # the estimate with which the latest attempt started
        self.is_estimated = False  # by an agent adapter
        self.mailbox_key = ""
        self.every = 0  # of a reminder, in milliseconds
        self.is_ask = False  # only a reply completes it
        # Of a plain function or method:
        self.policy: Json = {}  # it has retries and a time limit only in a crash test
        self.attempts = 0
        self.tries = 0  # attempts that failed
        self.snoozes = 0
        self.snoozing = False
        self.last_error: Json | None = None
        self.had_fault = False  # a crash test has failed one of its attempts
        self.crashes = 0  # since the last checkpoint
        self.aborted: str | None = None  # the reason of a cancellation that arrived during an attempt
        self.items: list[str] = []
        self.artifacts: Json = {}
        self.checkpoint = b"null"
        # Of a batch, or of its members:
        self.members: list[LocalCall] = []
        self.batch_limit = 0  # of a retry: the size of the largest batch that it may join

        # Of a workflow, or a function that has returned one:
        self.document: Document | None = None
        self.progress: Iterator[None] | None = None  # each iteration starts the steps that can start
        self.ending: Json | None = None  # its outcome, while cancelled steps are still stopping
        self.refusal = ""  # why testing.local cannot complete it
        # Of a step:
        self.path: str | None = None
        self.scopes: tuple[Scope, ...] = ()  # outermost first
        self.stuck = False  # nothing that could happen would end it
        # Of a durable function's step:
        self.step_name = ""
        # Of a durable call:
        self.execution: CheckedExecution | None = None
        self.children: dict[int, LocalCall] = {}  # of this round, by request number
        self.number = 0  # its own request number, while its parent may receive its outcome
        self.inputs: list[Json] = []
        self.received: list[Json] = []  # in this round
        self.answers: dict[str, deque[Json]] = {}  # that no turn has awaited yet, by topic
        self.accepted = 0, 0  # the order and the time of its arrival
        self.positions: dict[str, int] = {}  # for each topic with a match, the index of its next stored answer
        self.awaits: list[Json] = []
        self.asks: dict[str, LocalCall] = {}  # to which it has not replied, by ID
        self.cancelling = False
        self.paused = False
        self.has_missed_turn = False  # it became ready while it was paused
        self.stalled = ""

    def line(self) -> Iterator[LocalCall]:
        """Yields the call and its ancestors."""
        call: LocalCall | None = self
        while call is not None:
            yield call
            call = call.parent

    def workflow_id(self) -> str:
        """Returns the ID of the submitted workflow that this call is a step of, or ""."""
        return self.parent.id if self.path is not None and self.parent is not None and not self.parent.socket else ""

    def __str__(self) -> str:
        if not self.socket:
            return "a workflow"
        if self.step_name:
            return f"the step {self.step_name} of {self.socket}"
        positional, named = arguments_of(self.request, json.loads)
        text = ", ".join([*map(_shown, positional), *(f"{name}={_shown(value)}" for name, value in named.items())])
        return f"{self.socket}({text if len(text) <= _MAX_SHOWN else text[: _MAX_SHOWN - 1] + '…'})"


def _shown(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False)
