"""Runs a Celery application on this network. It needs Celery 5.3 or later.

    broker_url = "elasticcode://"
    result_backend = "elasticcode.celery:Backend"

Installing the package registers the URL scheme. If the package is only on the path, import this module first.
`flowcli spawn --celery MODULE` then replaces `celery worker`. See docs/guides/celery.md.
"""

from ._celery._backend import Backend
from ._celery._broker import NotSupported, Transport

__all__ = ["Backend", "NotSupported", "Transport"]
