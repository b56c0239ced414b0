"""Declares a network from plain classes: a processor for each, a socket for each function that is marked.

The body of a function here is not sent anywhere: the repository's function of that name runs.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeVar

from ._objects import Plug, Processor, ProcessorBase, Socket

F = TypeVar("F", bound=Callable[..., Any])
C = TypeVar("C")

_SOCKET, _PLUGS = "_flow_socket", "_flow_plugs"


def socket(name: str, *, arguments: bool = False, **options: Any) -> Callable[[F], F]:
    """Marks a function: its class's processor gets a socket for it."""

    def mark(function: F) -> F:
        setattr(function, _SOCKET, {"name": name, "task": function.__name__, **options})
        return function

    return mark


def plug(name: str, target: str, **options: Any) -> Callable[[F], F]:
    """Marks a function that is a socket: its results lead to another one, which is declared before it."""

    def mark(function: F) -> F:
        setattr(function, _PLUGS, [*getattr(function, _PLUGS, ()), {"name": name, "target": target, **options}])
        return function

    return mark


def processor(name: str, gitrepo: str, module: str, **options: Any) -> Callable[[type[C]], type[C]]:
    """Declares the processor of a class, with its sockets and plugs."""

    def declare(cls: type[C]) -> type[C]:
        Processor(name, gitrepo, module, **options)
        marked = [f for f in vars(cls).values() if hasattr(f, _SOCKET)]
        for function in marked:
            Socket(**{"processor": name, **getattr(function, _SOCKET)})
        for function in marked:
            for leads in getattr(function, _PLUGS, ()):
                Plug(source=getattr(function, _SOCKET)["name"], **leads)
        return cls

    return declare


__all__ = ["ProcessorBase", "plug", "processor", "socket"]
