"""Reads signatures and annotations, even if they cannot be evaluated. See _durable._scope for the rules on imports.

From Python 3.14 on, reading an annotation evaluates it. If that fails, these functions return the source text of the
annotations, as `from __future__ import annotations` does.
"""

from __future__ import annotations

import functools
import inspect
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    import ast
    from types import CodeType
    from typing import Any, Callable


def signature_of(function: Callable[..., Any], follow_wrapped: bool = True) -> inspect.Signature:
    try:
        return inspect.signature(function, follow_wrapped=follow_wrapped)
    except Exception:
        if sys.version_info >= (3, 14):
            from annotationlib import Format

            return inspect.signature(function, follow_wrapped=follow_wrapped, annotation_format=Format.STRING)
        raise


def has_annotations(function: Callable[..., Any]) -> bool:
    return bool(getattr(function, "__annotate__", None) or getattr(function, "__annotations__", None))


def annotations_of(cls: type) -> dict[str, Any]:
    """Returns the annotations in a class's own body."""
    if sys.version_info >= (3, 14):
        from annotationlib import Format, get_annotations

        try:
            return get_annotations(cls, format=Format.FORWARDREF)
        except Exception:
            return get_annotations(cls, format=Format.STRING)
    found = vars(cls).get("__annotations__")
    return found if isinstance(found, dict) else {}


@functools.lru_cache(maxsize=1024)
def definition_of(code: CodeType | None) -> ast.FunctionDef | ast.AsyncFunctionDef | None:
    """Returns the syntax tree of a function, with the line numbers of its file, or None if it has no source code."""
    import ast  # slow to import

    if code is None:
        return None
    try:
        lines, first = inspect.getsourcelines(code)
        is_nested = lines[0][:1].isspace()
        tree = ast.increment_lineno(ast.parse("if 1:\n" * is_nested + "".join(lines)), first - 1 - is_nested)
    except Exception:  # the file may have changed
        return None
    return next((node for node in ast.walk(tree) if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)) and node.name == code.co_name), None)
