"""The changes of an actor's method or a durable function: its state, reminders and submitted calls.

docs/internals/worker-protocol.md specifies their JSON. See _scope for the rules on imports.
"""

from __future__ import annotations

from .. import _worker
from .._values._rejection import Rejected as Rejected
from .._values._writer import reusable_encoder
from ._activation import Activation as Activation
from ._call_tags import LiveRun, note_question
from ._stored_names import stored_name
from ._warnings import report_loss
from ._writes import Writes

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from types import ModuleType
    from typing import Any, Callable

    from ._map_handles import MapHandles
    from ._maps import OpenMap
    from ._sends import Sends
    from ._writes import Keys

    Encode = Callable[..., bytes]  # takes a value and its name for errors, and returns its JSON; see Draft for `blobs`

# These limits are those of messages/durable.go.
MAX_REQUESTS = 256  # of a turn
_MAX_METHOD_REQUESTS = 4096
MAX_VALUE = 64 << 20  # bytes

dumps = reusable_encoder(ensure_ascii=True)


def size_of(text: str) -> int:
    return len(text) if text.isascii() else len(text.encode())


def actor_name(cls: type) -> str | None:
    """Returns the name that @actor gave to a class, or None. A subclass does not inherit it."""
    return vars(cls).get("__actor_name__")


def find_actor(module: ModuleType, name: str) -> type | None:
    """Returns the class of a module's actor."""
    classes = [value for value in vars(module).values() if isinstance(value, type)]
    named = getattr(module, name, None)
    return next((cls for cls in classes if actor_name(cls) == name and cls.__module__ == module.__name__), named if isinstance(named, type) else None)


class Request:
    """A call or workflow to submit, an answer, or a cancellation. `args` and `tree` are JSON."""

    __slots__ = ("fields", "args", "tree", "number", "outcome", "waiters", "cancels", "cancelled", "receiver")

    def __init__(self, fields: dict[str, Any], args: str = "", tree: str = "") -> None:
        self.fields, self.args, self.tree = fields, args, tree
        self.number = 0  # assigned when the request is sent
        self.outcome: Mapping[str, Any] | None = None
        self.waiters: list[Any] = []  # futures that wait for the outcome
        self.cancels: Request | None = None  # the request that this one cancels
        self.cancelled = False  # a cancellation of this request exists
        self.receiver: Request | None = None  # the request for the child that this one answers

    def size(self) -> int:
        return size_of(self.args) + size_of(self.tree) if self.args or self.tree else 0

    def json(self) -> str:
        text = f'{dumps(self.fields)[:-1]},"number":{self.number}'
        if self.receiver is not None:
            text += f',"of":{self.receiver.number}'
        if self.tree:
            text += ',"tree":' + self.tree
        return f'{text},"args":{self.args}}}' if self.args else text + "}"


class Postponed(BaseException):
    """Stops a method that runs ahead. It starts again when the actor's earlier methods have committed."""


class Transaction:
    """What one run of a method has changed, apart from its attributes."""

    durable = False
    # A deployed commit can install an earlier release of this package, which reads these two before it uses an option.
    has_call_options = True
    level = 15
    publishes = True  # submit() accepts the kind "publish"
    commits_answers = False  # otherwise a method sends its answers immediately
    is_ahead = False  # the method must call before_request, because it may have started from an uncommitted state, or is live
    live: LiveRun | None = None
    visits: Sequence[Mapping[str, str]] = ()
    postponed = False
    follows_jobs = False  # see _pool_jobs
    refusal: Exception | None = None  # fails the method, because a job or a task that nothing awaits can hide the error
    activation: Activation | None = None  # once the actor is constructed
    map_handles: MapHandles | None = None  # if the actor has stored maps
    sends: Sends | None = None  # once a send was refused in an asyncio task
    separate_keys: Keys | None = None  # in a second run; see _key_conversion

    def __init__(self, actor: type | None, actor_id: str, subject: str = "") -> None:
        self.actor, self.actor_id, self._subject = actor, actor_id, subject
        self.requests: list[Request] = []
        self.reminders: dict[str, dict[str, Any]] = {}
        self.writes: Writes | None = None  # once the actor is constructed
        self.deleted = False
        self.constructing = False
        self.ended = False  # the method has returned, though tasks that it started may still run

    @property
    def subject(self) -> str:
        note_question(self.live)
        return self._subject

    def begin_live(self, run: LiveRun) -> None:
        self.live, self.is_ahead = run, True

    def submit(self, fields: dict[str, Any], args: str, tree: str = "") -> Request:
        _worker.check_owner("submits a call")
        self.check_change()
        request = Request(fields, args, tree)
        self.requests.append(request)
        request.number = len(self.requests)
        return request

    def answer(self, fields: dict[str, Any], args: str, receiver: Request | None) -> Request:
        request = self.submit(fields, args)
        request.receiver = receiver
        return request

    def current_sends(self) -> Sends:
        from ._sends import Sends  # asyncio is slow to import

        self.sends = self.sends or Sends()
        return self.sends

    def remind(self, method: str, **fields: Any) -> None:
        self.check_change()
        self.reminders[method] = {"method": stored_name(self.actor, method), **fields}

    def notify(self, value: Any) -> None:
        self._writes().notify(value)

    def open_map(self, name: str, setting: bool) -> OpenMap:
        if setting and self.deleted:
            raise Rejected(f"the new entry of {name} would be lost, because delete_state() takes effect when the method returns; submit another call that sets it")
        return self._writes().open(name)

    def _writes(self) -> Writes:
        if self.writes is None:
            raise Rejected("an actor's constructor runs each time the actor is loaded, so it cannot use stored maps or notify; do that in a method")
        self.check_change()
        return self.writes

    def delete_state(self) -> None:
        self.check_change()
        if self.activation is not None:
            self.activation.note_deletion()
        self.deleted = True
        self.reminders.clear()

    def before_request(self) -> None:
        """Is called before a request to Flow that is not part of the transaction."""
        if self.live is not None:
            raise Rejected("a live read can use only its own actor, because other changes would not update its result; copy the data into this actor", "read_only")
        if self.is_ahead and not self.ended:
            self.postponed = True  # in case the method catches the exception
            raise Postponed

    def check_change(self) -> None:
        if self.ended:
            raise Rejected("the actor's method has already returned, so this change can no longer be saved; wrap a queued callback with bind_call")
        if self.constructing:
            raise Rejected("an actor's constructor runs each time the actor is loaded, so it cannot submit calls, set reminders or delete state; do that in a method")

    def actor_changes(self, state: bytes | None) -> list[str]:
        """Returns the members of the changes frame that concern the actor."""
        if self.deleted and self.activation is not None:
            self.activation.check_deletion()
        if self.deleted and self.writes is not None and self.writes.notifications:
            report_loss("the method's notifications would reach nobody, because delete_state() deletes them too; delete the state later, for example from a reminder")
        members = ['"delete_state":true'] if self.deleted else [] if state is None else ['"state":' + state.decode()]
        if self.writes is not None and self.writes.is_used and not self.deleted:
            members += self.writes.members(state is not None)
        if self.reminders:
            members.append('"reminders":' + dumps(list(self.reminders.values())))
        return members

    def commit(self, state: bytes | None, readonly: bool) -> str:
        """Returns the changes of a plain method that has returned, or "" if there are none."""
        if self.sends is not None:
            self.sends.check()
        if self.refusal is not None:
            raise self.refusal
        members = self.actor_changes(state)
        if readonly and (members or self.requests):
            what = "submitted a call" if self.requests else "set a reminder" if self.reminders else "changed the actor's state"
            if self.writes is not None and self.writes.notifications:
                what = "sent a notification"
            raise Rejected(f"the method is @readonly, but it {what}; remove @readonly to allow this", "read_only")
        if len(self.requests) > _MAX_METHOD_REQUESTS:
            raise Rejected(
                f"the method submitted {len(self.requests)} calls (limit {_MAX_METHOD_REQUESTS}); use a single map(…) instead of separate submit() calls, or make the method @durable"
            )
        if self.requests:
            if (size := sum(map(Request.size, self.requests))) > MAX_VALUE:
                raise Rejected(f"the arguments of the submitted calls are too large: {size} bytes of JSON (limit {MAX_VALUE})")
            members.append(f'"requests":[{",".join(map(Request.json, self.requests))}]')
        return f"{{{','.join(members)}}}" if members else ""


def check_result(value: Any) -> None:
    """Rejects the return values that only a plain function may have, or that lack an await."""
    if hasattr(type(value), "__workflow__"):
        raise Rejected("an actor method or durable function cannot return a workflow; call the workflow's submit() instead")
    if hasattr(type(value), "__await__"):
        raise Rejected(f"the function returned {value!r}, which was not awaited; in a @durable function, write `return await …`")
