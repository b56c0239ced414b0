"""Imports a module or an app on the user's machine for `flowcli spawn --dry-run`, and writes its manifest to a file."""

from __future__ import annotations

import glob
import json
import os
import sys
import traceback
from importlib.util import find_spec

from . import parser
from .apps import App
from .module_manifest import describe_module
from .modules import Module
from .project import has_table


def import_root(target: str) -> str:
    """Returns the folder, at most three levels below the working directory, that contains the app."""
    module = target.split(",")[0].strip().partition(":")[0].replace(".", "/")
    for folder in ("", "src/", "*/", "*/*/", "*/*/*/"):
        for ending in (".py", "/__init__.py"):
            for file in sorted(glob.glob(folder + module + ending)):
                return os.path.abspath(os.path.join("", *file.split(os.sep)[: folder.count("/")]))
    return os.getcwd()


def module_manifest(hello: dict) -> bytes:
    """Returns the manifest of a single module. As on a node, the parser finds the functions, and the import completes them."""
    if not hello["file"] and find_spec(hello["module"]) is None:
        raise ImportError("cannot find the Python module %s; --dry-run works only with Python" % hello["module"])
    module = Module(hello).module
    with open(module.__file__ or "", "rb") as source:
        parsed = [f for f in parser.functions(source.read()) if "settings" in f]  # the others stand for inherited methods
    functions = {f["name"]: f["settings"] for f in parsed if not (f.get("hook") and has_table())}
    imported = json.loads(describe_module(module))
    for f in imported["functions"]:
        name = f["name"]
        if any(s.get("unread") for s in functions[name]) if name in functions else "." in name:  # a computed setting, or an inherited method
            functions[name] = f["settings"]
    return json.dumps({
        "functions": [{"name": name, "settings": settings} for name, settings in functions.items()],
        "sockets": [{"name": "%s.%s" % (hello["module"], name), "socket": {"function": name}} for name in functions],
        "warnings": imported["warnings"],
    }).encode()


def main(request: str, output: str) -> None:
    """request is a JSON object like the first frame to a worker."""
    hello = json.loads(request)
    hello["paths"] = [import_root(hello["module"])]
    sys.path[0:1] = hello["paths"]
    sys.path.append(os.path.join(os.path.dirname(os.path.dirname(__file__)), "packages"))
    status = 0
    try:
        manifest = App(hello).manifest() if hello["app"] else module_manifest(hello)
        with open(output, "wb") as file:
            file.write(manifest)
    except BaseException as error:
        frames = [f for f in traceback.extract_tb(error.__traceback__) if not f.filename.startswith((os.path.dirname(output), "<"))]
        sys.stderr.writelines(traceback.format_list(frames) + traceback.format_exception_only(type(error), error))
        status = 1
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(status)  # the app may have started threads
