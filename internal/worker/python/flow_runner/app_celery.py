"""Loads a Celery application. The loader is in the package elasticcode, alongside the transport that it must match."""

from __future__ import annotations

import math
import sys
from importlib.util import find_spec

from . import hotfixes
from .project import has_table

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .apps import App


def load(app: App) -> None:
    if find_spec("celery") is None:
        raise ImportError("Celery is not installed; add celery>=5.3 to the repository's requirements")
    from elasticcode import _celery_app

    _celery_app.load(app)
    tasks = sys.modules["celery"].current_app.tasks
    for name in app.hotfixes.keys() & tasks.keys():
        hotfixes.replace_body(tasks[name].run, name, app.hotfixes.pop(name))
    if is_secondary(app):
        add_undeclared(app)
    else:
        add_marked(app)


def is_secondary(app: App) -> bool:
    """Reports whether -Q excludes the default queue. A socket has one processor, and an application can have several."""
    from celery import current_app as celery

    queues = [name.strip() for name in app.options.get("queues", "").split(",") if name.strip()]
    return bool(queues) and celery.conf.task_default_queue not in queues


def add_undeclared(app: App) -> None:
    """Serves what the nodes of the default queue declare, because they may belong to the same processor."""
    from celery import current_app as celery

    from elasticcode import _celery_app
    from elasticcode._celery import _messages

    if not app.external:
        return
    declared = app.declared
    app.declared = declared["undeclared"] = {"functions": [], "sockets": [], "warnings": []}
    # The project may install an older package, so this cannot be left to _celery_app.load.
    if isinstance(celery.backend, _celery_app.Backend):  # type: ignore[attr-defined]
        app.add(_celery_app._STORE_METHOD, _celery_app._store_method, kind="FUNCTION_READONLY_METHOD")
        app.socket(_messages.STORE, _celery_app._STORE_METHOD, expire=math.ceil(1000 * (celery.backend.expires or 0)))
    add_marked(app)
    app.declared = declared


def add_marked(app: App) -> None:
    """Serves the marked functions and classes in the modules of the application and of its tasks."""
    from celery import current_app as celery

    names = {app.target.partition(":")[0], *celery.loader.task_modules, *(type(task).__module__ for task in celery.tasks.values())}
    modules = [sys.modules[name] for name in sorted(names) if name in sys.modules]
    if not has_table():
        app.warn_unserved(modules)
        return
    app.add_tasks(modules)
    if "django.conf" in sys.modules and sys.modules["django.conf"].settings.configured:
        from .app_django import manage_connections

        manage_connections(app)
