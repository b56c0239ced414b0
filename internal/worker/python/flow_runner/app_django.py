"""Loads the Django project whose settings --django names."""

from __future__ import annotations

import importlib
import os
import sys
from urllib.parse import unquote, urlsplit

from .bundled._worker import is_strict
from .django_connections import async_connections, connections
from .project import has_table

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .apps import App


def load(app: App) -> None:
    os.environ["DJANGO_SETTINGS_MODULE"] = app.target
    import django
    from django.apps import apps
    from django.utils.module_loading import module_has_submodule

    django.setup()
    installed = [config for config in apps.get_app_configs() if module_has_submodule(config.module, "tasks")]
    app.add_tasks([importlib.import_module(config.name + ".tasks") for config in installed])
    manage_connections(app)


def manage_connections(app: App) -> None:
    app.around.append(connections)
    app.around_async.append(async_connections)
    if has_old_asgiref():
        app.warn("with asgiref before 3.8, a call can lose Django's language, time zone and script prefix, or see those of another call; upgrade asgiref")
    if not app.external and "FLOW_DEBUG" not in os.environ and app.options.get("dry_run") != "true":
        check_data_paths(app)


def check_data_paths(app: App) -> None:
    """Refuses settings that would store data in the node's copy of the code. A commit from before 0.8.0 gets warnings."""
    for setting in files_in([os.getcwd()] if has_table() else [os.getcwd(), *app.paths]):
        problem = (
            f"{setting} is inside the node's checkout, where the web server and later deployments do not see its data; "
            "use a location outside the repository, or for flowcli dev in a project with [tool.elasticcode], create it and add it to .gitignore"
        )
        if is_strict() and not app.is_local:
            raise ValueError(problem)
        app.warn(problem)


def has_old_asgiref() -> bool:
    """Reports whether asgiref stores a Local's values in threads and tasks, instead of context variables."""
    return hasattr(getattr(sys.modules.get("asgiref.local"), "Local", None), "_get_context_id")


def files_in(folders: list[str]) -> list[str]:
    """Returns the settings that store data inside some folders."""
    from django.conf import settings

    paths = {"MEDIA_ROOT": settings.MEDIA_ROOT}
    for alias, database in settings.DATABASES.items():
        if database.get("ENGINE", "").endswith(("sqlite3", "spatialite")):
            paths[f"the SQLite file of the database {alias!r}"] = written_file(str(database.get("NAME") or ""))
    inside = tuple(os.path.join(os.path.realpath(folder), "") for folder in folders)
    return [setting for setting, path in paths.items() if path and os.path.join(os.path.realpath(path), "").startswith(inside)]


def written_file(name: str) -> str:
    """Returns the path of a SQLite database, or "" if it is in memory or read-only. See https://sqlite.org/uri.html."""
    if name.startswith("file:"):
        uri = urlsplit(name)
        is_unwritten = {"mode=ro", "mode=memory", "immutable=1"}.intersection(uri.query.split("&"))
        name = "" if is_unwritten else unquote(uri.path)
    return "" if name == ":memory:" else name
