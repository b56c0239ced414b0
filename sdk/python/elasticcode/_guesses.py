"""What people try who know Celery, Ray or Dask, and what it is called here."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Callable, NoReturn

OF_SOCKETS = {
    **dict.fromkeys(("delay", "apply_async", "remote", "send"), "submit(…) sends a call, and gives a Result"),
    **dict.fromkeys(("s", "signature", "bind"), "step(…) is a part of a workflow"),
    "si": "step_without_input(…) is a part that gets these arguments alone",
}
OF_TREES = dict.fromkeys(("get", "result", "delay", "apply_async", "compute"), "it has not been sent: run() gives its value, submit() a Result")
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
