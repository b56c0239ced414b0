"""Runs a Celery application on this network. It needs Celery 5.3 or later.

    import elasticcode.celery  # registers the URL scheme

    broker_url = "elasticcode://"
    result_backend = "elasticcode.celery:Backend"

`flowcli spawn --celery MODULE` then replaces `celery worker`. See docs/guides/celery.md.
"""

from ._celery._backend import Backend
from ._celery._broker import NotSupported, Transport

__all__ = ["Backend", "NotSupported", "Transport"]
