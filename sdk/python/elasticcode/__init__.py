"""The Python client for an ElasticCode network (cluster).

This example makes a call, and then runs a workflow. The workflow continues even if this process exits.

    from elasticcode import Socket, pipeline

    clean, merge = Socket("files.clean"), Socket("files.merge")
    print(clean("a.csv"))
    print(pipeline([clean.map(["a.csv", "b.csv"]), merge]).run())
"""

from importlib import import_module
from typing import TYPE_CHECKING, Any

from . import _version_check
from ._background import _process  # noqa: F401 (it records the process that imported the package)
from ._functions._durable import continue_as_new, durable, patched
from ._lifecycle import around_call, on_start
from ._limits import Limit as Limit
from ._tagging import run_tags as run_tags
from ._values._registry import register
from ._values._tags import blob
from .actors import Actor, actor, readonly
from .actors import on_connect as on_connect
from .actors import on_disconnect as on_disconnect
from .call import Call, task, this_call
from .call import Visit as Visit
from .errors import Cancelled, Denied, Expired, FlowError, Full, Gone, NotFound, Quarantined, Refused, RemoteError, Retry, TimeLimit, Timeout, Unreachable
from .errors import Snooze as Snooze

if TYPE_CHECKING:
    from ._background._mux import flush
    from ._binding import bind_call as bind_call
    from ._calls._live import Live as Live
    from ._calls._schedules import Schedule, Schedules
    from ._calls._transactions import OUTBOX_SQL as OUTBOX_SQL
    from ._decoding import decode
    from ._functions._batching import batched
    from ._functions._steps import step
    from ._functions._webhook import Request, Response, webhook
    from ._lookups import find_actors as find_actors
    from ._results._events import Event as Event
    from ._results._items import Items
    from ._results._progress import Progress
    from ._retry_after import retry_after as retry_after
    from ._scoped import scoped_token as scoped_token
    from ._stored_map import StoredMap as StoredMap
    from ._topics import Topic as Topic
    from ._topics import subscribe as subscribe
    from ._transport._client import Network, connect
    from ._transport._uploads import upload
    from ._values._files import Blob, Directory, File
    from ._watch import Watch as Watch
    from ._watch import watch as watch
    from .result import Result
    from .socket import Socket
    from .tree import Tree, event, expr, filter_items, funnel, parallel, pipeline, segment, sleep, switch, template, value

# The client is slow to import, and a module that only uses @task does not need it.
_LATER = {
    name: module
    for module, names in {
        "_background._mux": "flush",
        "_binding": "bind_call",
        "_calls._live": "Live",
        "_calls._schedules": "Schedule Schedules",
        "_calls._transactions": "OUTBOX_SQL",
        "_decoding": "decode",
        "_functions._batching": "batched",
        "_functions._steps": "step",
        "_functions._webhook": "Request Response webhook",
        "_lookups": "find_actors",
        "_results._events": "Event",
        "_results._items": "Items",
        "_results._progress": "Progress",
        "_retry_after": "retry_after",
        "_scoped": "scoped_token",
        "_watch": "Watch watch",
        "_stored_map": "StoredMap",
        "_topics": "Topic subscribe",
        "_transport._client": "Network connect",
        "_transport._uploads": "upload",
        "_values._files": "Blob Directory File",
        "result": "Result",
        "socket": "Socket",
        "tree": "Tree event expr filter_items funnel parallel pipeline segment sleep switch template value",
    }.items()
    for name in names.split()
}


def __getattr__(name: str) -> Any:
    if name not in _LATER:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    value = globals()[name] = getattr(import_module("." + _LATER[name], __name__), name)
    return value


__version__ = "0.8.0"
_version_check.check_worker()

# Add no names, because `import *` would replace a program's own. Export a new name with `import NAME as NAME`.
__all__ = [
    "Actor", "Blob", "Call", "Cancelled", "Denied", "Directory", "Expired", "File", "FlowError", "Full", "Gone", "Items", "Network", "NotFound", "Progress", "Quarantined",
    "Refused", "RemoteError", "Request", "Response", "Result", "Retry", "Socket", "TimeLimit", "Timeout", "Tree", "Unreachable", "actor", "around_call", "batched", "blob",
    "connect", "continue_as_new", "decode", "durable", "event", "expr", "filter_items", "flush", "funnel", "on_start", "parallel", "patched", "pipeline", "readonly", "register",
    "segment", "sleep", "step", "switch", "task", "template", "this_call", "upload", "value", "webhook",
    "Schedule", "Schedules",
]  # fmt: skip
