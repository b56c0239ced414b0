"""Loads the modules that --app names."""

from __future__ import annotations

import glob
import importlib
import importlib.util
import os

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .apps import App


def load(app: App) -> None:
    names = [name for pattern in app.target.split(",") for name in expand(pattern.strip(), app.paths)]
    app.add_tasks([importlib.import_module(name) for name in names])


def expand(pattern: str, roots: list[str]) -> list[str]:
    """Returns the modules that match a pattern. It searches files, so that it imports nothing else."""
    if "*" not in pattern:
        return [pattern]
    parts = pattern.split(".")
    if "*" not in parts[0]:  # the package may be installed
        spec = importlib.util.find_spec(parts[0])
        roots = [os.path.dirname(folder) for folder in spec and spec.submodule_search_locations or ()]
    found = set()
    for root in roots:
        for ending in (".py", "/__init__.py"):
            for file in glob.glob(os.path.join(glob.escape(root), *parts) + ending):
                names = os.path.relpath(file[: -len(ending)], root).split(os.sep)
                if all(name.isidentifier() and not name.startswith("__") for name in names):
                    found.add(".".join(names))
    if not found:
        raise ImportError(f"no module matches {pattern}")
    return sorted(found)
