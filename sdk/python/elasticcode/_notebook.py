"""What a notebook shows of a Result. IPython is never imported: a notebook has loaded it already."""

from __future__ import annotations

import sys
import threading
import time
from html import escape
from typing import TYPE_CHECKING, Any

from .errors import FlowError

if TYPE_CHECKING:
    from .result import Result

_MOST_TEXT = 10_000  # characters of a tree, and of a value
_PAUSE = 1.0  # seconds between two drawings, at least
_REST = 10  # times as long as a drawing took is the pause behind it: watching must cost the network little


def html(result: Result[Any]) -> str:
    """How a call stands now, with its tree if it is a workflow, and with its value or error once there is one."""
    if not result._id:
        return f"<pre>{escape(repr(result))}</pre>"
    call = result._now()
    texts = [f"{result._id}: {call.get('state')}"]
    if call.get("isWorkflow") or call.get("workflow"):
        texts.append(result.tree())
    elif call.get("waiting"):
        texts[0] += " " + call["waiting"]
    if result._error is not None:
        texts.append(f"{type(result._error).__name__}: {result._error}")
    elif result._call is not None:
        texts.append(call.get("result", "null"))
    return "<pre>" + escape("\n".join(text[:_MOST_TEXT] for text in texts)) + "</pre>"


class Moving:
    """The tree of a workflow, drawn over itself while a cell waits for it."""

    def __init__(self, result: Result[Any]) -> None:
        self.result, self.pause = result, _PAUSE
        self._shown: Any = None

    @classmethod
    def of(cls, result: Result[Any]) -> Moving | None:
        """None outside of a notebook. IPython in a terminal has no kernel, and cannot draw over its output."""
        ipython = sys.modules.get("IPython")
        if ipython is None or threading.current_thread() is not threading.main_thread():  # cells run in the main thread
            return None
        return cls(result) if "IPython.display" in sys.modules and hasattr(ipython.get_ipython(), "kernel") else None

    def draw(self) -> None:
        if self._shown is None and self.result._call is not None:
            return  # it was quick
        began = time.monotonic()
        try:
            tree = self.result.tree()[:_MOST_TEXT]
        except FlowError:
            return  # it is no workflow, or the wait itself will tell what is wrong
        # With display_id=True, display() gives a DisplayHandle (IPython/core/display_functions.py).
        data = {"text/plain": tree, "text/html": f"<pre>{escape(tree)}</pre>"}
        if self._shown is None:
            self._shown = sys.modules["IPython.display"].display(data, raw=True, display_id=True)
        else:
            self._shown.update(data, raw=True)
        self.pause = max(_PAUSE, _REST * (time.monotonic() - began))
