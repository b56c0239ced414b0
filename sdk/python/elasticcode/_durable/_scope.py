"""Connects this package to the worker, or to testing.local, that runs the current function.

Workers load their own copy of _worker, _values, _durable and parts of _old_editions, whichever version of the package a
repository installs. The modules that they load import nothing else from the package, and must run on Python 3.8.
To read a blob that the node has not fetched, workers also load their copy of _transport._transfer.
"""

from __future__ import annotations

from contextvars import ContextVar

from .. import _worker

TYPE_CHECKING = False  # typing takes milliseconds to import
if TYPE_CHECKING:
    from ._transaction import Transaction

# The running method or durable function. All copies of this module share the worker's variable.
current: ContextVar[Transaction | None] = _worker.scope
