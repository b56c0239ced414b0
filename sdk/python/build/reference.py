"""Generates docs/reference/python.md from the package's docstrings. `make generate` runs it.

It parses the source instead of importing it, so the page is the same for every Python version.
"""

from __future__ import annotations

import ast
import re
import textwrap
from collections.abc import Iterator
from pathlib import Path

PACKAGE = Path(__file__).resolve().parents[1] / "elasticcode"
PAGE = PACKAGE.parents[2] / "docs" / "reference" / "python.md"
WIDTH = 100

INTRODUCTION = """\
# Python package

<!-- Generated from the docstrings in sdk/python by `make generate`. Do not edit. -->

This page lists the public API of the package `elasticcode`. The [Python guide](../guides/python.md)
shows how to install and use it. [Python functions](functions.md) describes how workers run your
code, and [Settings](settings.md) lists the keywords of the decorators.

[Concepts](../concepts.md) defines most terms, and the [workflow reference](workflows.md) defines
*part*, *step* and *path*. A call is **durable** once the network has stored it on disk, which does
not make it a durable function. An actor's method **commits** when it has returned and Flow has
stored its changes."""

# Each section has a title, the module that users import from, and its definitions as module.name.
SECTIONS = (
    ("Calls", "elasticcode", "socket.Socket result.Result _results._progress.Progress _results._items.Items _background._mux.flush _tagging.run_tags"),
    ("Schedules", "elasticcode", "_calls._schedules.Schedules _calls._schedules.Schedule"),
    ("Connections", "elasticcode", "_transport._client.connect _transport._client.Network"),
    (
        "Workflows",
        "elasticcode",
        "tree.Tree tree.pipeline tree.parallel tree.funnel tree.segment tree.sleep tree.event tree.expr tree.switch tree.value tree.filter_items tree.template",
    ),
    ("Actors", "elasticcode", "actors.actor actors.readonly actors.Actor _lookups.find_actors _stored_map.StoredMap _watch.watch _watch.Watch _scoped.scoped_token"),
    ("Live actors", "elasticcode", "_calls._live.Live actors.on_connect actors.on_disconnect call.Visit"),
    ("Types", "elasticcode", "_values._registry.register _decoding.decode"),
    (
        "Files, arrays and tables",
        "elasticcode",
        "_values._files.File _values._files.Directory _values._files.Blob _values._tags.blob _transport._uploads.upload _functions._batching.batched",
    ),
    ("Topics", "elasticcode", "_topics.Topic _topics.subscribe"),
    ("Hooks of apps", "elasticcode", "_lifecycle.on_start _lifecycle.around_call"),
    ("Webhooks", "elasticcode", "_functions._webhook.webhook _functions._webhook.Request _functions._webhook.Response"),
    (
        "Durable functions",
        "elasticcode",
        "_functions._durable.durable _functions._steps.step _results._events.Event _functions._durable.continue_as_new _functions._durable.patched",
    ),
    ("Inside a function", "elasticcode", "call.task call.this_call _binding.bind_call call.Call errors.Retry errors.Snooze _limits.Limit"),
    (
        "Errors",
        "elasticcode",
        "errors.FlowError errors.Refused errors.NotFound errors.Gone errors.Full errors.Denied errors.Unreachable errors.Timeout "
        "errors.RemoteError errors.Cancelled errors.Expired errors.Quarantined errors.TimeLimit",
    ),
    (
        "Testing",
        "elasticcode.testing",
        "testing.local testing.Local _testing._recordings.replay _testing._payloads.Refusal _testing._failures.Stalled _testing._node.node _testing._node.Node",
    ),
    ("Declaring objects", "elasticcode.network", "network.declare network.Declared network.Queue network.Processor network.Endpoint network.Plug"),
    ("Class decorators", "elasticcode.decorators", "decorators.processor decorators.socket decorators.plug _objects.ProcessorBase"),
)

# Methods that only the package calls.
INTERNAL = ("Local.ask", "Local.call", "Local.__init__", "Items.__init__")
# Base classes that are implementation details.
HIDDEN_BASES = ("Generic", "CallHandle", "Sockets", "_Amounts", "_client.Here")

Function = (ast.FunctionDef, ast.AsyncFunctionDef)


def source(module: str) -> str:
    return (PACKAGE / f"{module.replace('.', '/')}.py").read_text("utf-8")


def fill(text: str, first: str = "", rest: str = "") -> str:
    return textwrap.fill(" ".join(text.split()), WIDTH, initial_indent=first, subsequent_indent=rest, break_long_words=False, break_on_hyphens=False)


def code(text: str) -> str:
    return "```python\n" + re.sub(r"\b_[a-z]+\.", "", text) + "\n```"  # without the names of private modules


def docstring(name: str, node: ast.Module | ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef) -> Iterator[str]:
    """Yields the paragraphs of a docstring. An indented paragraph becomes a code block."""
    text = ast.get_docstring(node)
    if not text:
        raise SystemExit(f"{name} is public but has no docstring")
    for paragraph in re.split(r"\n\n+", text):
        yield code(textwrap.dedent(paragraph)) if paragraph.startswith("    ") else fill(paragraph)


def decorated(node: ast.FunctionDef | ast.AsyncFunctionDef, name: str) -> bool:
    return any(ast.unparse(decorator) == name for decorator in node.decorator_list)


def signature(name: str, node: ast.FunctionDef | ast.AsyncFunctionDef) -> str:
    """Formats a signature on one line if it fits, or else with one parameter on each line."""

    def parameter(arg: ast.arg, default: ast.expr | None = None) -> str:
        text = arg.arg + (f": {ast.unparse(arg.annotation)}" if arg.annotation else "")
        return text + (f" = {ast.unparse(default)}" if default else "")

    args = node.args
    positional = args.posonlyargs + args.args
    defaults = [None] * (len(positional) - len(args.defaults)) + list(args.defaults)
    parts = list(map(parameter, positional, defaults))
    if args.posonlyargs:
        parts.insert(len(args.posonlyargs), "/")
    if args.vararg or args.kwonlyargs:
        parts.append("*" + (parameter(args.vararg) if args.vararg else ""))
    parts += map(parameter, args.kwonlyargs, args.kw_defaults)
    if args.kwarg:
        parts.append("**" + parameter(args.kwarg))
    parts = [part for part in parts if part != "self"]

    returns = f" -> {ast.unparse(node.returns)}" if node.returns and node.name != "__init__" else ""
    if decorated(node, "contextlib.contextmanager"):
        returns = returns.replace("Iterator", "ContextManager", 1)
    start = ("async " if isinstance(node, ast.AsyncFunctionDef) else "") + name
    line = f"{start}({', '.join(parts)}){returns}"
    return line if len(line) <= WIDTH else f"{start}(\n" + "".join(f"    {part},\n" for part in parts) + f"){returns}"


def attributes(node: ast.ClassDef, methods: list[ast.FunctionDef | ast.AsyncFunctionDef], lines: list[str]) -> Iterator[str]:
    """Yields a list item for each public attribute and property. A trailing comment describes an attribute."""
    fields = [*node.body, *(statement for method in methods if method.name == "__init__" for statement in method.body)]
    for field in fields:
        if isinstance(field, ast.AnnAssign):
            name = ast.unparse(field.target).removeprefix("self.")
            comment = lines[field.lineno - 1].partition("  # ")[2]
            if not name.startswith("_"):
                yield fill(f"`{name}: {ast.unparse(field.annotation)}`" + (f": {comment[0].upper()}{comment[1:]}." if comment else ""), "- ", "  ")
    for method in methods:
        if decorated(method, "property") and method.returns and not method.name.startswith("_"):
            yield fill(f"`{method.name}: {ast.unparse(method.returns)}`: " + " ".join(docstring(f"{node.name}.{method.name}", method)), "- ", "  ")


def class_blocks(node: ast.ClassDef, lines: list[str]) -> Iterator[str]:
    methods = [each for each in node.body if isinstance(each, Function) and not decorated(each, "overload") and f"{node.name}.{each.name}" not in INTERNAL]
    methods = [method for method in methods if f"{method.name}.setter" not in map(ast.unparse, method.decorator_list)]
    constructor = next((method for method in methods if method.name == "__init__"), None)
    if constructor:
        yield code(signature(node.name, constructor))
    yield from docstring(node.name, node)
    if constructor and ast.get_docstring(constructor):
        yield from docstring(node.name, constructor)
    bases = [f"`{base}`" for base in map(ast.unparse, node.bases) if not base.startswith(HIDDEN_BASES)]
    if bases:
        yield f"Inherits from {' and '.join(bases)}."
    items = list(attributes(node, methods, lines))
    if items:
        yield "\n".join(items)
    for method in methods:
        if decorated(method, "property") or method.name.startswith("_") and method.name != "__iter__":
            continue
        if method.name == "__iter__" and not ast.get_docstring(method):
            continue
        name = f"{node.name}.{method.name}"
        yield f"#### `{name}`"
        yield code(signature(method.name, method))
        yield from docstring(name, method)


def blocks() -> Iterator[str]:
    yield INTRODUCTION
    for title, package, entries in SECTIONS:
        yield f"## {title}"
        yield f"Import these from `{package}`."
        if "." in package:
            yield from docstring(package, ast.parse(source(package.partition(".")[2])))
        for entry in entries.split():
            module, name = entry.rsplit(".", 1)
            text = source(module)
            # The last definition is the implementation. Earlier ones are overloads.
            node = [each for each in ast.parse(text).body if isinstance(each, (ast.ClassDef, *Function)) and each.name == name][-1]
            yield f"### `{name}`"
            if isinstance(node, ast.ClassDef):
                yield from class_blocks(node, text.splitlines())
            else:
                yield code(signature(name, node))
                yield from docstring(name, node)


def render() -> str:
    return "\n\n".join(blocks()) + "\n"


if __name__ == "__main__":
    PAGE.write_text(render(), "utf-8")
