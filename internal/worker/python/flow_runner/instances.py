"""What a worker keeps of actors between their calls. docs/internals/worker-protocol.md has the rules."""

from __future__ import annotations

from _thread import RLock

from .cache import Cache
from .memory import Evictor

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Hashable

INSTANCE_BYTES = 2 << 10  # an estimate, without the state
SLOW_LOAD = 5  # milliseconds, as in messages/run_ahead.go
LOCK = RLock()  # guards both caches, since a pooled worker runs methods in threads


class Instances:
    """Idle instances. An actor has a second one if a reader needed another state, which may be an older one."""

    def __init__(self) -> None:
        self.cache = Cache()  # (activation, tag) by actor, and by whether it is the second one
        self.evictor = Evictor(self.cache)

    def take(self, actor: Hashable, tag: str, readonly: bool) -> Any:
        """Removes and returns the activation with a tag, or None."""
        with LOCK:
            return self.take_locked(actor, tag, readonly)

    def take_locked(self, actor: Hashable, tag: str, readonly: bool) -> Any:
        if not readonly and (actor, True) not in self.cache.entries:
            first = self.cache.take((actor, False))
            return first[0] if first is not None and first[1] == tag else None
        first, second = self.cache.peek((actor, False)), self.cache.take((actor, True))
        if first is not None and (first[1] == tag or not readonly):
            self.cache.take((actor, False))
            if first[1] == tag:
                return first[0]
        return second[0] if second is not None and second[1] == tag else None

    def put(self, actor: Hashable, activation: Any, tag: str, readonly: bool, memory: int) -> None:
        with LOCK:
            is_second = readonly and self.cache.peek((actor, False)) is not None
            self.cache.put((actor, is_second), (activation, tag), INSTANCE_BYTES + 4 * len(activation.state))
            self.evictor.check(memory)

    def make_room(self, memory: int) -> None:
        with LOCK:
            self.evictor.make_room(memory)


class Chains:
    """The state that each actor's last method with run_ahead has left."""

    def __init__(self) -> None:
        self.cache = Cache()

    def begin(self, actor: Hashable, context: dict[str, Any], call: bytes) -> tuple[str, str] | None:
        """Returns the JSON and the tag of the state that a method starts from, if they are known.

        The JSON of the first call stands for its state, because encoding that again would change the spelling of numbers.
        """
        with LOCK:
            last = self.cache.take(actor)
        if "after" in context:
            return last[1:] if last is not None and last[0] == context["after"] else None
        return call.decode(), context.get("tag", "")

    def end(self, actor: Hashable, attempt: str, state: str, tag: str) -> None:
        with LOCK:
            self.cache.put(actor, (attempt, state, tag), INSTANCE_BYTES + len(state))


INSTANCES, CHAINS = Instances(), Chains()


def forget(actor: Hashable) -> None:
    """Discards everything that the worker has of an actor."""
    with LOCK:
        for is_second in (False, True):
            INSTANCES.cache.take((actor, is_second))
        CHAINS.cache.take(actor)
