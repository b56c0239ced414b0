"""The changes of an actor's method or a durable function: its state, reminders and submitted calls.

docs/internals/worker-protocol.md specifies their JSON. See _scope for the rules on imports.
"""

from __future__ import annotations

from time import perf_counter_ns

from .._values import _edition
from .._values._rejection import Rejected as Rejected
from .._values._writer import reusable_encoder
from ._aliases import Aliases
from ._class_defaults import ClassDefaults
from ._depth import SHALLOW_BYTES, check_depth
from ._draft import MAX_STATE, Draft
from ._writes import Writes, declared_maps

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from types import ModuleType
    from typing import Any, Callable

    from .._values._declarations import State
    from .._values._originals import Originals
    from ._draft import Store
    from ._maps import OpenMap, Read

    Encode = Callable[..., bytes]  # takes a value and its name for errors, and returns its JSON; see Draft for `blobs`

# These limits are those of messages/durable.go.
MAX_REQUESTS = 256  # of a turn or a plain method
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
        return size_of(self.args) + size_of(self.tree)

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
    has_call_options = True  # absent in older workers, which would drop the tags of a request, and the start time of a wrapper
    commits_answers = False  # otherwise a method sends its answers immediately
    is_ahead = False  # the method may have started from an uncommitted state
    postponed = False

    def __init__(self, actor: type | None, actor_id: str) -> None:
        self.actor, self.actor_id = actor, actor_id
        self.requests: list[Request] = []
        self.reminders: dict[str, dict[str, Any]] = {}
        self.writes: Writes | None = None  # once the actor is constructed
        self.deleted = False
        self.constructing = False
        self.ended = False  # the method has returned, though tasks that it started may still run

    def submit(self, fields: dict[str, Any], args: str, tree: str = "") -> Request:
        self.check_change()
        request = Request(fields, args, tree)
        self.requests.append(request)
        request.number = len(self.requests)
        return request

    def answer(self, fields: dict[str, Any], args: str, receiver: Request | None) -> Request:
        request = self.submit(fields, args)
        request.receiver = receiver
        return request

    def remind(self, method: str, **fields: Any) -> None:
        self.check_change()
        self.reminders[method] = {"method": method, **fields}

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
        self.deleted = True
        self.reminders.clear()

    def before_request(self) -> None:
        """Is called before a request to Flow that is not part of the transaction."""
        if self.is_ahead and not self.ended:
            self.postponed = True  # in case the method catches the exception
            raise Postponed

    def check_change(self) -> None:
        if self.ended:
            raise Rejected("the actor's method has already returned, so this change can no longer be saved")
        if self.constructing:
            raise Rejected("an actor's constructor runs each time the actor is loaded, so it cannot submit calls, set reminders or delete state; do that in a method")

    def actor_changes(self, state: bytes | None) -> list[str]:
        """Returns the members of the changes frame that concern the actor."""
        members = ['"delete_state":true'] if self.deleted else [] if state is None else ['"state":' + state.decode()]
        if self.writes is not None and self.writes.is_used and not self.deleted:
            members += self.writes.members(state is not None)
        if self.reminders:
            members.append('"reminders":' + dumps(list(self.reminders.values())))
        return members

    def commit(self, state: bytes | None, readonly: bool) -> str:
        """Returns the changes of a plain method that has returned, or "" if there are none."""
        members = self.actor_changes(state)
        if readonly and (members or self.requests):
            what = "submitted a call" if self.requests else "set a reminder" if self.reminders else "changed the actor's state"
            if self.writes is not None and self.writes.notifications:
                what = "sent a notification"
            raise Rejected(f"the method is @readonly, but it {what}; remove @readonly to allow this", "read_only")
        if len(self.requests) > MAX_REQUESTS:
            raise Rejected(
                f"the method submitted {len(self.requests)} calls (limit {MAX_REQUESTS}); use a single map(…) instead of separate submit() calls, or make the method @durable"
            )
        if self.requests:
            if (size := sum(map(Request.size, self.requests))) > MAX_VALUE:
                raise Rejected(f"the arguments of the submitted calls are too large: {size} bytes of JSON (limit {MAX_VALUE})")
            members.append(f'"requests":[{",".join(map(Request.json, self.requests))}]')
        return f"{{{','.join(members)}}}" if members else ""


class Activation:
    """An instance of an actor. Its private attributes last from call to call, and the public ones are reloaded."""

    def __init__(self, transaction: Transaction, encode: Encode, store: Store) -> None:
        assert transaction.actor is not None
        self._maps = declared_maps(transaction.actor)
        self._writes: Writes | None = None  # of the running method
        self._encode, self._store, self._durable = encode, store, transaction.durable
        self._encode_declared = encode  # _encode also writes the stored fields that the code does not declare
        self._declared: State | None = None
        if _edition.own() >= 2:
            from .._values._declarations import state_of  # slow to import

            self._declared = state_of(transaction.actor)
        self._class_defaults = ClassDefaults(transaction.actor, encode, self._declared)
        transaction.constructing, began = True, perf_counter_ns()
        self.instance = self._class_defaults.construct()
        self.load_time = (perf_counter_ns() - began) // 1_000_000 + 1  # milliseconds
        transaction.constructing = False
        if not hasattr(self.instance, "__dict__"):
            raise Rejected("an actor cannot use __slots__, because only attributes in __dict__ are saved; remove __slots__ from the class")
        defaults = self._checked()
        self._names = defaults.keys()
        draft = Draft(encode, defaults, "state")
        self._defaults: Draft | None = draft  # dropped after the first load if they need stored blobs
        self.state, self._has_blobs = draft.data, draft.has_stored_blobs()
        self._aliases = Aliases(self.instance, defaults, encode)
        self._originals: Originals | None = None
        self._has_initial = False  # the stored state lacks an attribute that the constructor has set

    def _public(self) -> dict[str, Any]:
        state = {name: value for name, value in vars(self.instance).items() if name[:1] != "_"}
        if self._class_defaults.names:
            self._class_defaults.omit_unchanged(state)
        return state

    def _checked(self) -> dict[str, Any]:
        """Returns the public attributes, unless one of them would not be loaded as it is."""
        state = self._public()
        if self._declared is not None:
            self._declared.check(state, self._durable)
        return state

    def can_load(self, stored: dict[str, Any] | None) -> bool:
        """Reports whether this instance can load a state. Otherwise only a new one has the constructor's values."""
        return self._defaults is not None or stored is not None and self._names <= stored.keys()

    def begin(self, transaction: Transaction, state: dict[str, Any] | None, maps: Sequence[dict[str, Any]], read: Read | None) -> None:
        """Lets a method use stored maps and notify. It precedes load(). The arguments are those of Writes."""
        self._writes = transaction.writes = Writes(self._maps, state, maps, read)
        if maps:
            self._writes.check_not_maps(self.instance)

    def load(self, stored: dict[str, Any] | None, known: bool = False, originals: Originals | None = None) -> None:
        """Replaces the public attributes with the stored state, and with the constructor's values for the rest.

        known means that self.state is already the JSON of the stored state, which saves encoding it again.
        originals are the blobs of the stored state.
        """
        self._has_initial = not self._names <= (stored or {}).keys()
        defaults = self._defaults
        if stored is None or self._has_initial:
            assert defaults is not None
            stored, known = {**defaults.load(), **(stored or {})}, known and stored is None
        if defaults is not None and defaults.has_stored_blobs():
            self._defaults = None
        if self._declared is not None:
            written, stored = stored, self._declared.read(stored, self._durable)
            self._encode = self._declared.encoder(self._encode_declared, written, {**stored, **self._aliases.kept})
        self._clear()
        attributes = vars(self.instance)
        for name, value in stored.items():
            if name[:1] != "_":
                attributes[name] = self._aliases.kept.get(name, value)
        if self._class_defaults.names:
            self._class_defaults.add(attributes)
        if not known or self._has_blobs:  # the node has replaced the URLs of new blobs
            draft = Draft(self._encode, self._public(), "state", originals)
            if draft.contents and originals is None:  # only Originals can detect a change of these
                from .._values._originals import Originals  # slow to import

                originals = Originals()
                draft = Draft(self._encode, self._public(), "state", originals)
            self.state = draft.data
        self._originals = originals
        if originals is not None:
            originals.loading = False

    def changed(self, initial: bool) -> bytes | None:
        """Returns the new state and sends its new blobs, or returns None if it is the one that was loaded.

        With initial, values from the constructor count as a change until they are stored, if they fit in a state.
        """
        public = self._checked()
        draft = Draft(self._encode, public, "state", self._originals)
        self._has_blobs = draft.has_stored_blobs()
        unchanged = draft.data == self.state and not (initial and self._has_initial and len(draft.data) <= MAX_STATE)
        writes, self._writes = self._writes, None
        if writes is not None and writes.is_used and writes.finish(self.instance):
            unchanged = False
        self._aliases.update(public, self._has_blobs)
        if not unchanged and len(draft.data) > SHALLOW_BYTES:
            check_depth(draft.data, lambda: draft.load() if self._declared is None else self._declared.read(draft.load(), self._durable))
        self.state, state = draft.data, None if unchanged else draft.send(self._store)
        if self._has_blobs:  # an idle instance must not use their memory
            self._clear()
        return state

    def can_run_ahead(self) -> bool:
        """Reports whether the state's JSON is all that the next method needs."""
        return not self._has_blobs

    def _clear(self) -> None:
        attributes = vars(self.instance)
        for name in [*attributes]:
            if name[:1] != "_":
                del attributes[name]


def check_result(value: Any) -> None:
    """Rejects the return values that only a plain function may have, or that lack an await."""
    if hasattr(type(value), "__workflow__"):
        raise Rejected("an actor method or durable function cannot return a workflow; call the workflow's submit() instead")
    if hasattr(type(value), "__await__"):
        raise Rejected(f"the function returned {value!r}, which was not awaited; in a @durable function, write `return await …`")
