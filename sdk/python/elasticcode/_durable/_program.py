"""What a worker passes to an Execution, and what a turn returns. See _scope for the rules on imports."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Callable, NamedTuple

if TYPE_CHECKING:
    from contextlib import AbstractContextManager

    from ._draft import Store
    from ._replies import Describe
    from ._transaction import Encode


class Program(NamedTuple):
    """A durable function with its arguments."""

    function: Callable[..., Any]
    file: str
    load: Callable[[], tuple[list[Any], dict[str, Any], dict[str, Any] | None]]  # returns new copies of the arguments and the actor's state
    encode: Encode
    store: Store
    muted: Callable[[], AbstractContextManager[object]]  # discards what is printed
    actor: type | None = None
    actor_id: str = ""
    routes: tuple[str, ...] = ()  # its parameters plugs and output, if it has them
    check: Callable[[Any], None] | None = None  # rejects a result that does not fit its annotation
    describe: Describe = lambda error: {"type": type(error).__name__, "message": str(error)}
    maps: tuple[dict[str, Any], ...] = ()  # the actor's stored maps, as in the context
    subject: str = ""
    written: Callable[[], Any] = dict  # returns the actor's state, with each float as its text
    tags: dict[str, Any] = {}  # the members of the context that have the call's tags


class Ending(NamedTuple):
    """How a turn ended."""

    state: str  # suspended, continued, finished, failed or cancelled
    changes: str  # JSON
    result: bytes = b""
    error: BaseException | None = None
