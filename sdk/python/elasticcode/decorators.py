"""Decorators that declare a processor for a class, and a socket for each decorated function.

The decorated functions are only placeholders, and their code is not uploaded. Each socket runs the function of the same
name from the processor's git repository.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeVar

from ._objects import Plug, Processor, ProcessorBase, Socket

F = TypeVar("F", bound=Callable[..., Any])
C = TypeVar("C")

_SOCKET, _PLUGS = "_flow_socket", "_flow_plugs"


def socket(name: str, *, arguments: bool = False, **options: Any) -> Callable[[F], F]:
    """Declares a socket for the decorated function. The socket belongs to the processor of the enclosing class."""

    def mark(function: F) -> F:
        setattr(function, _SOCKET, {"name": name, "task": function.__name__, **options})
        return function

    return mark


def plug(name: str, target: str, **options: Any) -> Callable[[F], F]:
    """Declares a plug, which forwards the decorated function's results to the socket `target`. Declare that socket
    first.
    """

    def mark(function: F) -> F:
        setattr(function, _PLUGS, [*getattr(function, _PLUGS, ()), {"name": name, "target": target, **options}])
        return function

    return mark


def processor(name: str, gitrepo: str, module: str, **options: Any) -> Callable[[type[C]], type[C]]:
    """Declares a processor for the decorated class, along with the sockets and plugs that the class's functions
    declare.
    """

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
