"""What runner.py is made of. Only the standard library is used, and nothing newer than Python 3.8."""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Callable

progress: Callable[[int, int], object]  # says how far the running call is: elasticcode.this_call() uses it

# The package elasticcode sets this hook when a function first submits a call. It waits until the running call's
# submissions are durable, and raises the first error of theirs that the function has not read.
flush: Callable[[], None] | None = None
