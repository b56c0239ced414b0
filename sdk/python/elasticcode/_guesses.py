"""What people try who know Celery, Ray or Dask, and what it is called here."""

from __future__ import annotations

import difflib
import functools
import inspect
from collections.abc import Mapping
from typing import Any, Callable, NoReturn, TypeVar, cast

F = TypeVar("F", bound=Callable[..., Any])

OF_SOCKETS = {
    **dict.fromkeys(("delay", "apply_async", "remote", "send"), "enqueue(…) sends a call and returns a Result; submit(…) batches many calls"),
    **dict.fromkeys(("s", "signature", "bind"), "step(…) is a part of a workflow"),
    "si": "step_without_input(…) is a part that gets these arguments alone",
    "starmap": "map(tuples).options(spread=True) spreads each over the arguments",
    "chunks": "segment(socket, tuples, size) calls it in groups",
}
OF_TREES = {
    **dict.fromkeys(("get", "result", "delay", "apply_async", "compute"), "it has not been sent: run() returns its value, enqueue() a Result"),
    **dict.fromkeys(
        ("save", "schedule"), "a function that returns it keeps it under a name, with @task(cron=…) for a schedule; `flowcli workflow save` takes its document as JSON"
    ),
}
OF_RESULTS = {
    **dict.fromkeys(("wait", "join", "value"), "get() waits, and gives the value"),
    "ready": "done() says whether it has ended",
    **dict.fromkeys(("status", "successful", "failed"), "state says how it stands"),
    "revoke": "cancel() cancels it",
}


def missing(guesses: Mapping[str, str]) -> Callable[[object, str], NoReturn]:
    """Makes a __getattr__. Type checkers must not see it: with one, they take any name."""

    def fail(self: object, name: str) -> NoReturn:
        advice = f"; {guesses[name]}" if name in guesses else ""
        raise AttributeError(f"{type(self).__name__!r} object has no attribute {name!r}{advice}")

    return fail


def no_chain(first: object, second: object) -> NoReturn:
    raise TypeError("parts of a workflow are not joined by |: write pipeline([first, second])")


# Arguments that others take, or that are taken elsewhere here. The empty name stands for too many positional ones.
_RETRIES = dict.fromkeys(("retry", "max_retries", "tries", "attempts"), "retries= says how often a call is tried again")
_WAIT = {"timeout": "submit(…).get(timeout=…) bounds the wait; options(timeout=…) ends the workflow after a time"}
_OF_STEPS = dict.fromkeys(
    ("retries", "retry_delay", "timelimit", "no_retry", "priority", *_RETRIES), "a step has that from its socket: socket.options(retries=…, timelimit=…, priority=…).step(…)"
)
_KEY = {"key": "a workflow gets its key when it is sent: tree.submit(value, key=…)"}
_AT_ONCE = dict.fromkeys(("max_workers", "workers", "limit", "parallel", "max_concurrency"), "concurrency= says how many are under way at a time")

FOR_SOCKET_OPTIONS = {
    **_RETRIES,
    **dict.fromkeys(("timeout", "time_limit"), "timelimit= bounds an attempt; submit(…).get(timeout=…) the wait; step(…).options(timeout=…) a part of a workflow"),
    **dict.fromkeys(("countdown", "delay", "eta"), 'pipeline([sleep("10m"), socket.step(…)]) calls it later'),
    **dict.fromkeys(("or_else", "on_error", "name"), "a part of a workflow has that: socket.step(…).options(…)"),
}
FOR_TREE_OPTIONS = {**_OF_STEPS, **_KEY, **dict.fromkeys(("concurrency", "errors"), "a list has that where it is made: map(…), parallel(…), funnel(…)")}
FOR_SENDING = {**_WAIT, "*": "a workflow takes one value, without a name: tree.run(value)"}
FOR_LISTS = {**_OF_STEPS, **_KEY, **_AT_ONCE, "": "the parts stand in one list: [first, second]"}
FOR_STREAMS = {**_AT_ONCE, **dict.fromkeys(_OF_STEPS, "its calls have that from the socket: socket.options(retries=…, timelimit=…, priority=…).stream(…)")}
_EACH = "each call gets one element; further arguments belong to its step: socket.step(…).map(elements)"
FOR_MAPS = {
    **_OF_STEPS,
    **_KEY,
    **_AT_ONCE,
    **dict.fromkeys(("timeout", "or_else", "on_error"), "map(…).options(…) has that for the whole list"),
    "": _EACH,
    "*": _EACH,
}


def advises(guesses: Mapping[str, str]) -> Callable[[F], F]:
    """Adds to the TypeError of arguments that a function does not take what to write. "*" stands for any other name."""

    def wrap(function: F) -> F:
        @functools.wraps(function)
        def advised(*a: Any, **k: Any) -> Any:
            try:
                return function(*a, **k)
            except TypeError as error:
                advice = _advice(inspect.signature(function), guesses, a, k)
                if not advice:  # the arguments fit: it comes from within
                    raise
                # Python 3.13 has a guess of its own behind the first sentence.
                raise TypeError(f"{str(error).partition('. Did you mean')[0]}; {advice}") from None

        return cast(F, advised)

    return wrap


def _advice(takes: inspect.Signature, guesses: Mapping[str, str], a: tuple[Any, ...], k: Mapping[str, Any]) -> str:
    names = [name for name, p in takes.parameters.items() if name != "self" and p.kind is not p.VAR_POSITIONAL]
    for name in k:
        if name not in names:
            near = difflib.get_close_matches(name, names, 1, 0.8)
            return guesses.get(name) or (f"did you mean {near[0]}?" if near else guesses.get("*", "it takes " + ", ".join(names)))
    try:
        takes.bind_partial(*a)
    except TypeError:
        return guesses.get("", "its options are given by name")
    return ""
