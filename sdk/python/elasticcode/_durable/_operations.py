"""What a durable function does through the package: its requests, waits and items.

Stored journals depend on these rules, so a change needs a new _replay.VERSION. See _scope for the rules on imports.
"""

from __future__ import annotations

import asyncio
import json
import re
import sys
from collections import deque
from contextvars import Context
from functools import lru_cache
from hashlib import sha256
from typing import TYPE_CHECKING, Any, Callable

from .._values._tags import STORED
from ._answers import CHANGED_QUESTION, Answers
from ._branches import Branches
from ._call_tags import CallTags
from ._closures import Closure
from ._draft import Draft
from ._program import Program
from ._replies import Replies
from ._topics import topic
from ._transaction import Rejected, Request, Transaction
from ._turn_loop import TurnLoop, Uncancellable

if TYPE_CHECKING:
    from collections.abc import Generator, Mapping

    from ._turn_loop import Handle

    Json = Mapping[str, Any]

_MAX_ITEM_BYTES, _MAX_ITEMS = 256 << 10, 4096  # that one turn emits
_ANYIO_CANCELLED = ("Cancelled via cancel scope ", "Cancelled by cancel scope ")  # how anyio itself recognizes its errors

_sorted_json = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), sort_keys=True, check_circular=False).encode


class Continuation:
    """The value of continue_as_new()."""

    def __init__(self, args: str) -> None:
        self.args = args


class Operations(Transaction):
    """Collects the requests and waits of a durable function. Its subclass Execution sends and resolves them in turns."""

    # In an object with more than 30 attributes, CPython looks up attributes and methods slowly, unless they are slots.
    __slots__ = (
        "actor", "actor_id", "_subject", "requests", "reminders", "writes", "deleted", "constructing", "ended", "program", "seed", "version", "salt",
        "loop", "commits_answers", "answers", "replies", "branches", "tags", "replaying", "_continuation", "_unsent", "_open", "_watched",
        "_ordinals", "_unseen", "_waits", "_new_waits", "_timeouts", "_unread", "_counters", "_closures", "_items", "_item_bytes", "_may_defer",
        "_initial",
    )  # fmt: skip

    durable = True
    _initial: Context  # a copy of the context in which the function started

    def __init__(self, program: Program, seed: str, version: int) -> None:
        super().__init__(program.actor, program.actor_id, program.subject)
        self.program, self.seed, self.version = program, seed, version
        self.salt = ""  # the secret of uuid() in hex; empty in a round with the rules of 0.7.0
        self.loop = TurnLoop(int(seed[:12], 16), program.file, version)
        self.commits_answers = version >= 2
        self.answers = Answers()
        self.replies = Replies(program.encode, program.describe, self.answers)
        self.branches = Branches()
        self.tags = CallTags(program.tags)
        self.replaying = False  # the running turn is a recorded one
        self._continuation: Continuation | None = None
        self._unsent: dict[tuple[str, int], Request] = {}  # by digest and ordinal, oldest first
        self._open: dict[int, Request] = {}  # by number
        self._watched: dict[Request, None] = {}  # the requests that may have waiters, oldest wait first
        self._ordinals: dict[str, int] = {}
        self._unseen: set[int] = set()  # failed requests whose failure the function has not retrieved
        self._waits: dict[asyncio.Future[Any], dict[str, Any]] = {}  # for events, oldest first
        self._new_waits: set[asyncio.Future[Any]] = set()  # those that began in this turn
        self._timeouts: dict[asyncio.Future[Any], Handle] = {}  # of waits and sleeps
        self._unread: dict[str | None, deque[Json]] = {}  # answers by topic, and under None a cancellation
        self._counters: dict[bytes, int] = {}
        self._closures: dict[Request, Closure] = {}  # of the steps that have no outcome
        self._items: list[str] = []  # of this turn
        self._item_bytes = 0
        self._may_defer = False  # the waits that are cancelled now receive the call's cancellation for the first time

    def check_change(self) -> None:
        self.loop.check()
        super().check_change()

    def submit(self, fields: dict[str, Any], args: str, tree: str = "") -> Request:
        self.check_change()
        if fields.get("kind") == "publish":
            return self._add(Request(fields, args), _digest(f"publish\n{fields['target']}\n{fields.get('routing_key', '')}\n{_canonical(args)}"))
        target = f"workflow\n{_canonical(tree)}" if tree else f"call\n{fields['target']}"
        return self._add(Request(fields, args, tree), _digest(f"{target}\n{_canonical(args)}"))

    def step(self, name: str, function: Callable[[], Any], policy: Json) -> Request:
        self.check_change()
        fields: dict[str, Any] = {"kind": "step", "target": name}
        if policy:
            fields["policy"] = policy
        request = self._add(Request(fields), _cached_digest(f"step\n{name}"))
        self._closures[request] = Closure(function, self._initial)
        return request

    def declare_result(self, step: Request, write: Callable[[Any], Any]) -> None:
        self._closures[step].write = write

    def closure(self, number: int) -> Closure | None:
        """Returns the code of an open step."""
        return self._closures.get(self._open[number]) if number in self._open else None

    def emit(self, value: Any) -> None:
        """Adds an item to the turn. A replay only applies the limits, so that it raises the same errors."""
        self.check_change()
        draft = Draft(self.program.encode, value, "item")
        size = self._item_bytes + len(draft.data)
        if size > _MAX_ITEM_BYTES or len(self._items) == _MAX_ITEMS:
            raise Rejected(
                f"the function emitted too much between two waits: {len(self._items) + 1} items with {size} bytes of JSON "
                f"(limit {_MAX_ITEMS} items and {_MAX_ITEM_BYTES} bytes); emit them from a step instead"
            )
        self._items.append("" if self.replaying else draft.send(self.program.store).decode())
        self._item_bytes = size

    def answer(self, fields: dict[str, Any], args: str, receiver: Request | None) -> Request:
        self.check_change()
        request = Request(fields, args)
        request.receiver = receiver
        target = fields["target"] if receiver is None else f"{receiver.fields['digest']}\n{receiver.fields['ordinal']}"
        match = [fields["match"]] if "match" in fields else []
        details = _sorted_json([fields["event"], fields.get("path", ""), fields.get("refusal"), sorted(fields.get("tags", ())), *match])
        return self._add(request, _digest(f"{fields['kind']}\n{target}\n{details}\n{_canonical(args)}"))

    def cancel(self, request: Request) -> None:
        self.loop.check()
        if request.outcome is None and not request.cancelled:
            request.cancelled = True
            cancellation = self._add(Request({"kind": "cancel"}), _digest(f"cancel\n{request.fields['digest']}\n{request.fields['ordinal']}"))
            cancellation.cancels = request
            cancellation.fields["line"] = cancellation.fields["line"] or request.fields["line"]

    def _add(self, request: Request, digest: str) -> Request:
        ordinal = self._ordinals.get(digest, 0)
        self._ordinals[digest] = ordinal + 1
        fields = request.fields
        fields["digest"], fields["ordinal"], fields["line"] = digest, ordinal, self.loop.line(2)
        self._unsent[digest, ordinal] = request
        return request

    def watch(self, request: Request) -> asyncio.Future[None]:
        """Returns a future that is resolved when a request has its outcome."""
        future = self._future()
        if request.outcome is None:
            request.waiters.append(future)
            self._watched[request] = None
        else:
            future.set_result(None)
        return future

    def wait(self, request: Request) -> Generator[Any, None, None]:
        """Waits for a request's outcome. If the wait is cancelled, it cancels the child and still waits for its end.

        If the child has finished despite the call's cancellation, the task's next wait receives that cancellation.
        """
        cancelled, defers = None, False
        while request.outcome is None:
            try:
                if cancelled is None or self.version < 2:
                    yield from self.watch(request)
                else:  # anyio would cancel an ordinary future again and again
                    request.waiters.append(ended := Uncancellable(loop=self.loop))  # type: ignore[arg-type]
                    yield from ended
            except asyncio.CancelledError as error:
                # anyio catches its own cancellation, so that must not replace another one.
                if cancelled is None or self.version < 2 or not str(error).startswith(_ANYIO_CANCELLED):
                    cancelled, defers = error, self._may_defer and not str(error).startswith(_ANYIO_CANCELLED)
                self.cancel(request)
        if cancelled is None:
            return
        task = asyncio.current_task()
        if not defers or request.outcome["state"] != "FINISHED" or task is None:
            raise cancelled
        if sys.version_info >= (3, 11):
            task.uncancel()
        task.cancel(*cancelled.args)

    def retrieve(self, request: Request, error: BaseException) -> None:
        """Records that the function has received a request's failure as the given exception."""
        self._unseen.discard(request.number)
        vars(error)["_flow_request"] = request.number

    def sleep(self, seconds: float, line: str) -> Generator[Any, None, None]:
        yield from self._wait(self._future(), seconds, line, {})

    def event(self, name: str, timeout: float | None, line: str, **details: Any) -> Generator[Any, None, Json | None]:
        """Waits for an answer, and returns its input, or None after the timeout. With `replies`, the caller replies."""
        if "question" in details:
            details["question_hash"] = sha256(_canonical(details["question"]).encode(errors="surrogatepass")).hexdigest()[:16]
        received = yield from self._receive(name, timeout, line, details)
        if received is not None:
            self.answers.accept(received, details)
        if received is not None and "replies" not in details:
            self.replies.acknowledge(received)
        return received

    def _receive(self, name: str, timeout: float | None, line: str, details: Json) -> Generator[Any, None, Json | None]:
        future = self._future()
        wait = {"event": name, "since": self.loop.now, "line": line, **details}
        while unread := self._unread.get(topic(wait)):
            if not self._discard_stale(received := unread.popleft(), details):
                return received
        self._waits[future] = wait
        self._new_waits.add(future)
        try:
            return (yield from self._wait(future, timeout, line, wait))
        finally:
            del self._waits[future]
            self._new_waits.discard(future)

    def _discard_stale(self, received: Json, wait: Json) -> bool:
        if stale := self.answers.is_stale(received, wait):
            self.replies.reject(received, CHANGED_QUESTION)
        return stale

    def _wait(self, future: asyncio.Future[Any], seconds: float | None, line: str, wait: dict[str, Any]) -> Generator[Any, None, Json | None]:
        if seconds is not None and seconds <= 0 and "event" in wait and self.version >= 2:
            timer: Handle | None = self.loop.call_after_inputs(resolve, future, deadline=wait.get("until", 0))
        else:
            timer = None if seconds is None else self.loop.call_later(seconds, resolve, future)
        if timer is not None:
            timer.line, wait["until"] = line, timer.deadline
            self._timeouts[future] = timer
        try:
            answer: Json | None = yield from future
            return answer
        finally:
            if timer is not None:
                self._timeouts.pop(future).cancel()

    def _future(self) -> asyncio.Future[Any]:
        self.loop.check()
        return asyncio.Future(loop=self.loop)  # type: ignore[arg-type]

    def derive(self, purpose: bytes) -> bytes:
        """Returns the next 32 pseudorandom bytes for a purpose."""
        n = self._counters.get(purpose, 0)
        self._counters[purpose] = n + 1
        salt = self.salt if purpose == b"uuid" else ""  # the seed is no secret, because it is the call's `key`
        return sha256(bytes.fromhex(self.seed + salt) + purpose + n.to_bytes(8, "big")).digest()

    def continue_as_new(self, args: str) -> Continuation:
        self._continuation = Continuation(args)
        return self._continuation


def resolve(future: asyncio.Future[Any]) -> None:
    if not future.done():
        future.set_result(None)


def _digest(identity: str) -> str:
    return sha256(identity.encode()).hexdigest()[:32]


_cached_digest = lru_cache(maxsize=1024)(_digest)  # for short identities that repeat


def _canonical(text: str) -> str:
    """Sorts the members of objects in compact JSON, and removes the call from the URLs of handles, because a rerun changes it."""
    if STORED in text:
        text = re.sub(r'("\$flow\.blob":"/flow\.v1\.Blobs/)[^/"]+/', r"\1", text)
    return _sorted_json(json.loads(text)) if '":' in text else text


def request_of(error: BaseException) -> int:
    """Returns the number of the request whose failure is, or has led to, an exception. Returns 0 if there is none."""
    errors, seen = [error], set()
    for error in errors:  # the list grows during the loop
        if id(error) not in seen:
            seen.add(id(error))
            if "_flow_request" in vars(error):
                return int(vars(error)["_flow_request"])
            members = getattr(error, "exceptions", ())
            related = (*(members if isinstance(members, tuple) else ()), error.__cause__ or error.__context__)
            errors += [other for other in related if isinstance(other, BaseException)]
    return 0
