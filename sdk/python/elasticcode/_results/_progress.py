"""The progress of a call, as its caller sees it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

from .._transport import _encoding


class _Amounts(NamedTuple):
    done: int
    total: int


class Progress(_Amounts):
    """The progress of a call, as the tuple `(done, total)`. `total` is 0 while it is unknown."""

    message: str = ""  # the message of the function's report, or `""`
    data: Any = None  # the JSON value of the function's report, or `None`

    def __repr__(self) -> str:
        details = "".join(f", {name}={value!r}" for name, value in vars(self).items())
        return f"Progress(done={self.done}, total={self.total}{details})"


def progress_of(call: Mapping[str, Any]) -> Progress:
    """Returns the progress in a call that the API returned."""
    report = call.get("progress", {"done": 1, "total": 1} if call.get("state") == "finished" else {})
    progress = Progress(int(report.get("done", 0)), int(report.get("total", 0)))
    if report.get("message"):
        progress.message = report["message"]
    if report.get("data"):
        progress.data = _encoding.decode(report["data"])
    return progress
