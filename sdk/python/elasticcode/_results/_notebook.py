"""Notebook rendering of a Result. It never imports IPython, which a notebook has already loaded."""

from __future__ import annotations

import sys
import threading
import time
from html import escape
from typing import Any

from ..errors import FlowError
from ._pending import Pending
from ._wait_reason import wait_reason

_MAX_TEXT = 10_000  # characters of a tree or a value
_PAUSE = 1.0  # minimum seconds between redraws
_PAUSE_FACTOR = 10  # pause for this multiple of a redraw's duration, to limit the load on the network


def html(result: Pending) -> str:
    """Renders a call's state, its tree if it is a workflow, and its value or error once it has one."""
    if not result._id:
        return f"<pre>{escape(repr(result))}</pre>"
    call = result._now()
    texts = [f"{result._id}: {call.get('state')}"]
    if call.get("isWorkflow") or call.get("workflow"):
        texts.append(result.tree())
    elif call.get("waiting"):
        texts[0] += " " + wait_reason(call)
    if result._error is not None:
        texts.append(f"{type(result._error).__name__}: {result._error}")
    elif result._call is not None:
        texts.append(call.get("result", "null"))
    return "<pre>" + escape("\n".join(text[:_MAX_TEXT] for text in texts)) + "</pre>"


class LiveTree:
    """A workflow's tree, redrawn in place while a cell waits for it."""

    def __init__(self, result: Pending) -> None:
        self.result, self.pause = result, _PAUSE
        self._shown: Any = None

    @classmethod
    def of(cls, result: Pending) -> LiveTree | None:
        """Returns None outside a notebook. IPython in a terminal has no kernel and cannot redraw its output."""
        ipython = sys.modules.get("IPython")
        if ipython is None or threading.current_thread() is not threading.main_thread():  # cells run in the main thread
            return None
        return cls(result) if "IPython.display" in sys.modules and hasattr(ipython.get_ipython(), "kernel") else None

    def draw(self) -> None:
        if self._shown is None and self.result._call is not None:
            return  # it was quick
        began = time.monotonic()
        try:
            tree = self.result.tree()[:_MAX_TEXT]
        except FlowError:
            return  # not a workflow, or the wait itself will report the error
        # With display_id=True, display() returns a DisplayHandle (IPython/core/display_functions.py).
        data = {"text/plain": tree, "text/html": f"<pre>{escape(tree)}</pre>"}
        if self._shown is None:
            self._shown = sys.modules["IPython.display"].display(data, raw=True, display_id=True)
        else:
            self._shown.update(data, raw=True)
        self.pause = max(_PAUSE, _PAUSE_FACTOR * (time.monotonic() - began))
