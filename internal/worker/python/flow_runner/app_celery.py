"""Loads a Celery application. The loader is in the package elasticcode, alongside the transport that it must match."""

from __future__ import annotations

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
    add_marked(app)


def add_marked(app: App) -> None:
    """Serves the marked functions and classes in the modules of the application and of its tasks."""
    from celery import current_app as celery

    queues = [name.strip() for name in app.options.get("queues", "").split(",") if name.strip()]
    if queues and celery.conf.task_default_queue not in queues:
        return  # a socket has one processor, and an application can have several
    names = {app.target.partition(":")[0], *celery.loader.task_modules, *(type(task).__module__ for task in celery.tasks.values())}
    modules = [sys.modules[name] for name in sorted(names) if name in sys.modules]
    if not has_table():
        app.warn_unserved(modules)
        return
    app.add_tasks(modules)
    if "django.conf" in sys.modules and sys.modules["django.conf"].settings.configured:
        from .app_django import manage_connections

        manage_connections(app)
