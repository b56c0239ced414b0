"""Imports a module or an app on the user's machine, without running its hooks, and builds its manifest."""

from __future__ import annotations

import json
import os
import sys
import traceback

from . import parser
from .apps import App
from .bundled._values import _edition
from .failures import OWN
from .functions import Function
from .module_manifest import describe_module
from .modules import Module
from .project import check_package, has_table

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

IMPORT_FAILED = 70  # an exit status, as in runner.py


def load(hello: dict[str, Any]) -> App | Module:
    """Imports the code. If the first frame asks for a manifest, it writes that to a file."""
    sys.path[0:1] = hello["paths"]
    sys.path.append(os.path.join(OWN, "packages"))
    if "root" in hello:
        os.chdir(hello["root"])
        check_package(sys.path[-1])
    if not hello.get("app"):  # an app adds the processor's PYTHONPATH itself
        project = hello.get("root") or "".join(hello["paths"][:1])
        sys.path += [os.path.join(project, path) for path in os.environ.get("PYTHONPATH", "").split(os.pathsep) if path]
    code = App(hello) if hello.get("app") else Module(hello)
    if isinstance(code, App):
        code.functions = {name: Function(name, function, code.actors.get(name.rpartition(".")[0])) for name, (function, _) in code.added.items()}
    if path := hello["local"].get("manifest"):
        manifest = code.manifest() if isinstance(code, App) else module_manifest(code)
        with open(path, "wb") as file:
            file.write(manifest)
    return code


def module_manifest(code: Module) -> bytes:
    """Returns the manifest of a single module. As on a node, the parser finds the functions, and the import completes them."""
    with open(code.module.__file__ or "", "rb") as source:
        parsed = [f for f in parser.functions(source.read()) if "settings" in f]  # the others stand for inherited methods
    functions = {f["name"]: f["settings"] for f in parsed if not (f.get("hook") and (has_table() or _edition.own() >= 3))}
    imported = json.loads(describe_module(code.module))
    for f in imported["functions"]:
        name = f["name"]
        if any(s.get("unread") for s in functions[name]) if name in functions else "." in name:  # a computed setting, or an inherited method
            functions[name] = f["settings"]
    methods = {f["name"]: {"kind": f["kind"], "state_schema": f.get("state_schema")} for f in imported["functions"] if "kind" in f}
    return json.dumps(
        {
            "functions": [{"name": name, "settings": settings, **methods.get(name, {})} for name, settings in functions.items()],
            "sockets": [{"name": f"{code.name}.{name}", "socket": {"function": name}} for name in functions],
            "warnings": imported["warnings"],
        }
    ).encode()


def print_failure(error: BaseException) -> None:
    """Prints an exception with only the frames of user code."""
    frames = [f for f in traceback.extract_tb(error.__traceback__) if not f.filename.startswith((OWN, "<frozen "))]
    sys.stderr.writelines(traceback.format_list(frames) + traceback.format_exception_only(type(error), error))


def exit_now(status: int) -> None:
    """Exits without waiting for the threads that the code may have started."""
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(status)
