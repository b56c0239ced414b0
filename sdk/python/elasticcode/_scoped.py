"""The creation of tokens for end users."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from ._durable import _scope
from ._transport import _client
from ._values._time import milliseconds
from .actors import Actor
from .errors import Refused
from .result import Result

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping
    from datetime import timedelta

_METHOD = "Access/CreateScopedToken"


def scoped_token(
    target: Actor[Any] | Result[Any] | None = None,
    *,
    methods: Iterable[str] = (),
    watch: bool = False,
    history: bool = False,
    visit: bool = False,
    presence: bool = False,
    metrics: Mapping[str, Any] | None = None,
    subject: str = "",
    expire: float | str | timedelta = "15m",
) -> str:
    """Returns a [scoped token](../guides/scoped-tokens.md), with which an end user can reach one actor or follow one call.

    For an actor, the token allows the named `methods`, and with `watch` its notifications. With `history`, that includes
    those from before the holder's first watch. The methods read `subject` from `this_call()`.
    With `visit`, the holder's subscriptions count as a [visit](../guides/live-actors.md), and with `presence` it can set
    that visit's presence.

    Instead of a target, `metrics` allows one request of `Metrics/Watch`, such as `{"sockets": ["shop.pay"]}`.
    `expire` can be at most one day.
    """
    if (running := _scope.current.get()) is not None and running.durable:
        raise Refused("a @durable function cannot create a scoped token; create it in a step")
    names = list(methods)
    if isinstance(methods, str) or not all(isinstance(name, str) for name in names):
        raise Refused(f'methods must be a list of names, such as ["say"], not {methods!r}')
    if not isinstance(subject, str):
        raise Refused(f"subject must be a string, not {type(subject).__name__}")
    if not (lifetime := milliseconds(expire, "expire")):
        raise Refused("expire must be greater than 0")
    request = {"methods": names, "watch": watch, "subject": subject, "lifetime": lifetime}
    request.update({name: True for name, given in (("history", history), ("visit", visit), ("presence", presence)) if given})  # a node of 0.7.0 knows none
    if metrics is not None:
        request["metrics"] = dict(metrics)
        if target is None:
            return str(_client.current().ask(_METHOD, request)["token"])
    if isinstance(target, Actor):
        return str(_client.current().ask(_METHOD, {**request, "methods": [*map(target._stored, names)], "class": target._name, "actorId": str(target._id)})["token"])
    if isinstance(target, Result):
        return str(target._ask(_METHOD, {**request, "call": target.id})["token"])
    raise Refused(f'scoped_token() needs an actor or a call, such as Actor(Room, "lobby") or Result(call_id), not {target!r}')
