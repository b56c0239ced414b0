"""Topics and their subscribers. The worker reads DECLARED after it has imported the code."""

from __future__ import annotations

import builtins
import json
import re
import sys
from functools import cached_property
from typing import TYPE_CHECKING, Any, Callable, Generic, TypeVar, overload

from . import _sending
from .errors import Refused

if TYPE_CHECKING:
    from ._values._typed import Typed

T = TypeVar("T")
Message = TypeVar("Message")
F = TypeVar("F", bound=Callable[..., Any])

_NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]{0,79}")

DECLARED: set[str] = set()


class Topic(Generic[T]):
    """A [topic](../guides/topics.md). Each of its subscribers gets one call for each message. Create it at the top
    level of a module, so that deploying the code creates the topic.

    `type` is the type of the messages. It can be any [supported annotation](values.md#supported-annotations), and
    follows the rules of edition 3 in every edition.

    A message that matches no subscriber becomes a dead letter. With `optional=True`, it is dropped instead.
    """

    @overload
    def __init__(self: Topic[Message], name: str, type: builtins.type[Message], *, optional: bool = False) -> None: ...
    @overload
    def __init__(self: Topic[Any], name: str, type: object = ..., *, optional: bool = False) -> None: ...
    def __init__(self, name: str, type: Any = Any, *, optional: bool = False) -> None:
        self.name: str = _name_of(name)  # the name that other languages, `flowcli` and permissions use
        self._optional = optional
        self._annotation, self._module = type, sys._getframe(1).f_globals.get("__name__", "")
        DECLARED.add(self.name)

    @_sending.checked
    def publish(self, message: T, /, *, routing_key: str = "", key: str | None = None) -> None:
        """Publishes a message, and returns once it is stored. Raises `Refused` if it does not fit the topic's type.

        `routing_key`, such as `"eu.placed"`, selects the subscribers that have a `binding`. `key` is an idempotency key.

        In an actor's method or a durable function, the message is published exactly once, when that code commits.
        """
        from ._calls import _messages  # slow to import

        _messages.publish(self.name, self._written(message), routing_key, key, self._optional)

    @_sending.tracked
    async def apublish(self, message: T, /, *, routing_key: str = "", key: str | None = None) -> None:
        """Like `publish`, but does not block the event loop."""
        from ._calls import _messages  # slow to import

        await _messages.apublish(self.name, self._written(message), routing_key, key, self._optional)

    @cached_property
    def _type(self) -> Typed:
        from ._values._typed import Typed, compiled  # slow to import
        from ._values._types import Unsupported

        declared, place = compiled(self._annotation, self._module), f"topic {self.name}: message"
        if isinstance(declared, Unsupported):
            raise Refused(f"{place}: {declared.problem}; {declared.remedy}")
        return Typed(declared, place)

    def _written(self, message: T) -> Any:
        try:
            return self._type.write(message)
        except ValueError as error:
            raise Refused(str(error)) from None

    def __repr__(self) -> str:
        return f"Topic({self.name!r})"


def subscribe(topic: Topic[Any] | str, /, *, binding: str = "", actor: str = "") -> Callable[[F], F]:
    """A decorator that subscribes a function or an actor's method to a topic. The function gets one call for each
    message, which is its only argument. Repeat the decorator for several topics, and add `@task` for settings.

    `binding` is a pattern of routing keys, in which `*` matches one word and `#` any number of words. Without it, the
    function gets every message.

    A method needs `actor`, which is the field of a message that has the actor's ID.
    """
    if callable(topic):
        raise TypeError("@subscribe needs a topic, as in @subscribe(orders)")
    options = {"binding": binding, "actor": actor}
    for name, option in options.items():
        if not isinstance(option, str):
            raise TypeError(f"{name}= of @subscribe must be a string, not {option!r}")
    subscription = {"topic": _name_of(topic), **{name: option for name, option in options.items() if option}}

    def mark(function: F) -> F:
        if isinstance(function, (type, staticmethod, classmethod)) or not hasattr(function, "__qualname__"):
            raise TypeError(f"@subscribe applies to a function or an actor's method, not to {function!r}")
        settings = vars(function).get("__task__", {})
        subscriptions = [subscription, *json.loads(settings.get("subscribe", "[]"))]
        vars(function)["__task__"] = {**settings, "subscribe": json.dumps(subscriptions)}
        return function

    return mark


def _name_of(topic: Topic[Any] | str) -> str:
    if isinstance(topic, Topic):
        return topic.name
    if not isinstance(topic, str) or not _NAME.fullmatch(topic):
        raise Refused(f"invalid name of a topic: {topic!r}; use 1 to 80 letters, digits, underscores, dots and hyphens")
    return topic
