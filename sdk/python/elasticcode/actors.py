"""Actors: classes whose instances have an ID, keep their state in the network, and run one method at a time."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Callable, Generic, TypeVar, overload

from . import _settings
from ._settings_table import ACTOR
from .errors import Refused

if TYPE_CHECKING:
    from collections.abc import Coroutine, Mapping, Sequence

    from typing_extensions import Concatenate, ParamSpec, Unpack

    from ._settings_table import ActorSettings
    from .socket import Socket

    P = ParamSpec("P")
    R = TypeVar("R")

A = TypeVar("A")
F = TypeVar("F", bound=Callable[..., Any])

_BUILT_IN = (type(dict.pop), type(vars(dict)["fromkeys"]))  # the types of the methods that a class inherits from one written in C


@overload
def actor(cls: type[A], /) -> type[A]: ...
@overload
def actor(
    *,
    name: str | None = None,
    names: Mapping[str, str] | None = None,
    convert: Mapping[str, tuple[str, Callable[[Any], Any]]] | None = None,
    index: Sequence[str] = (),
    unique: Sequence[str] = (),
    **settings: Unpack[ActorSettings],
) -> Callable[[type[A]], type[A]]: ...
def actor(cls: Any = None, /, *, name: str | None = None, names: Any = None, convert: Any = None, index: Sequence[str] = (), unique: Sequence[str] = (), **settings: Any) -> Any:
    """A decorator that makes a class an actor. Each public method becomes a socket, and the public attributes are the
    state.

    Each call of a method is a transaction. The new state, the return value, the calls that the method submits and the
    reminders that it sets are all stored together, or not at all.

    `expire` is a duration. If an actor receives no call for that long, its state is deleted. `name` is the name under
    which the state is stored, and defaults to the class's name. Set it to the old name when you rename a class. In
    an app, it can include the old module, as in `name="old.module.Cart"`. With `run_ahead=True`, a method can
    start before the previous one has committed, so it must have no effects outside Flow. The other settings are those
    of `@task`, and apply to every method.

    `index` and `unique` list the attributes by which `find_actors` can search. A method that takes another actor's
    value of a `unique` attribute fails with the error type `not_unique`.

    `names={"owner": "user"}` gives a renamed attribute, map or method its stored name.
    `convert={"cents": ("dollars", to_cents)}` computes an attribute from an old one during loading. The function must be
    pure, and receives the type that its parameter declares. Subclasses inherit both.
    """
    _settings.check("actor", settings, ACTOR, ("name", "names", "convert", "index", "unique"))

    def mark(cls: Any) -> Any:
        if not isinstance(cls, type):
            raise TypeError(f"@actor can only be applied to a class, not {cls!r}")
        cls.__actor_name__ = name or cls.__name__  # type: ignore[attr-defined]
        cls.__actor_settings__ = settings  # type: ignore[attr-defined]
        if names is not None or convert is not None or hasattr(cls, "__actor_names__"):
            from ._renames import declare  # few classes need it

            declare(cls, methods_of(cls), names or {}, convert or {})
        if index or unique:
            from ._indexes import settings_of  # few classes need it

            cls.__actor_settings__ = {**cls.__actor_settings__, **settings_of(cls, index or (), unique or ())}  # type: ignore[attr-defined]
        return cls

    return mark if cls is None else mark(cls)


def readonly(method: F, /) -> F:
    """A decorator for an actor's method that only reads. Its calls do not wait behind the actor's other calls, and see
    the last committed state.

    If the method changes the state, submits a call or sets a reminder, its call fails with the error type `read_only`.
    """
    vars(method)["__readonly__"] = True
    return method


def on_connect(method: F, /) -> F:
    """A decorator for the actor's method that Flow calls with a subject when that subject's first
    [visit](../guides/live-actors.md) begins.
    """
    return _hook(method, "connect")


def on_disconnect(method: F, /) -> F:
    """A decorator for the actor's method that Flow calls once with a subject when that subject's last visit ends."""
    return _hook(method, "disconnect")


def _hook(method: F, event: str) -> F:
    import inspect  # slow to import

    try:
        inspect.signature(method).bind("self", "subject")
    except TypeError:
        raise TypeError(f"{method.__qualname__} is @on_{event}, so it must be a method that takes the subject, as in def {method.__name__}(self, subject)") from None
    if method.__name__.startswith("_"):
        raise TypeError(f"{method.__qualname__} is @on_{event}, so its name cannot start with an underscore; no scoped token can call a hook")
    if vars(method).setdefault("__on__", event) != event:
        raise TypeError(f"{method.__qualname__} cannot be both @on_connect and @on_disconnect")
    return method


def full_name(cls: type) -> str:
    """Returns an actor class's name with its module, which starts the names of its sockets."""
    name: str = vars(cls)["__actor_name__"]
    return name if "." in name else f"{cls.__module__}.{name}"


def methods_of(cls: type) -> list[str]:
    """Returns the names of a class's public methods, without properties, static methods and class methods."""
    members = {name: value for base in reversed(cls.__mro__) for name, value in vars(base).items() if not isinstance(value, _BUILT_IN)}
    return [name for name, value in members.items() if name[0] != "_" and callable(value) and not isinstance(value, (type, staticmethod))]


class Actor(Generic[A]):
    """A handle to one actor. Each method is a `Socket` that is bound to the actor's ID:

        Actor(Cart, "ada").add("tea")
        Actor("shop.Cart", "ada").add.submit("tea")

    You do not create actors. Any ID is valid, and a new actor starts with the state that the class's constructor sets.
    `actor[Cart.add]` is the same as `actor.add`, but keeps the method's types for type checkers.
    """

    def __init__(self, cls: type[A] | str, id: str | int) -> None:
        if isinstance(id, bool) or not isinstance(id, (str, int)):
            raise Refused(f"an actor's ID must be a string or an integer, not {id!r}")
        self._id, self._class = id, None if isinstance(cls, str) else cls
        if isinstance(cls, str):
            self._name = cls
        elif not isinstance(cls, type) or "__actor_name__" not in vars(cls):
            raise Refused(f"{cls!r} is not an actor; pass a class with the decorator @actor, or its name")
        elif cls.__module__ == "__main__":
            raise Refused(f"{cls.__qualname__} is defined in the main program; move it to a module in a repository so that nodes can run it")
        else:
            self._name = full_name(cls)

    def __getattr__(self, method: str) -> Socket[..., Any]:
        if method.startswith("_"):
            raise AttributeError(f"{method} is private, so it cannot be called through an Actor")
        if self._class is not None and not callable(getattr(self._class, method, None)):
            raise AttributeError(
                f"actor {self._name} has no method {method}; an actor's attributes cannot be read directly, so call one of its methods: {', '.join(methods_of(self._class))}"
            )
        from .socket import MethodSocket  # slow to import

        return MethodSocket(f"{self._name}.{self._stored(method)}", self._id, self._class and getattr(self._class, method))

    def _stored(self, name: str) -> str:
        return str(getattr(self._class, "__actor_names__", {}).get(name, name))

    @overload
    def __getitem__(self, method: Callable[Concatenate[A, P], Coroutine[Any, Any, R]]) -> Socket[P, R]: ...
    @overload
    def __getitem__(self, method: Callable[Concatenate[A, P], R]) -> Socket[P, R]: ...
    def __getitem__(self, method: Callable[..., Any]) -> Socket[..., Any]:
        return self.__getattr__(method.__name__)

    def __repr__(self) -> str:
        return f"Actor({self._name!r}, {self._id!r})"
