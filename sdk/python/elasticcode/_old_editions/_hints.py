"""The hints that a worker gives about the values of edition 1. See _durable._scope for the rules on imports."""

from __future__ import annotations

import sys

from .._values._tags import is_a

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

IGNORED_ANNOTATION = "arrives as plain JSON, because edition 1 ignores its annotation; to convert it, set edition = 3 under [tool.elasticcode] in pyproject.toml"

_LARGE = 1 << 20  # bytes of an array or table from which JSON is noticeably slow
_printed: set[str] = set()  # the problems that this worker has named


def explain_dict(function: Callable[..., Any], error: AttributeError) -> None:
    """Adds a hint about conversion when a function used a dict as its annotated model."""
    import typing

    def is_model(hint: Any) -> bool:
        return hasattr(hint, "__dataclass_fields__") or hasattr(hint, "parse_obj") or any(map(is_model, typing.get_args(hint)))

    try:
        if not str(error).startswith("'dict' object has no attribute") or hasattr(function, "__wrapped__"):
            return
        names = [name for name, hint in typing.get_type_hints(function).items() if name != "return" and is_model(hint)]
    except Exception:  # an annotation names what only type checkers import
        return
    if names:
        error.args = (f"{error}; argument {names[0]} arrives as plain JSON; use elasticcode's @task(convert=True) to convert it to its annotated type",)


def note_listed(place: str, value: Any) -> None:
    """Prints a hint if JSON drops a table's index or is slow. A worker prints each hint once."""
    index = None if is_a(value, "numpy.ndarray") else value.index
    if index is not None and len(index) and (index.dtype.kind != "i" or index.name is not None):
        problem = "drops its index"
    elif (value.nbytes if index is None else 8 * value.size) > _LARGE:
        problem = "is slow for data of this size"
    else:
        return
    if problem not in _printed:
        _printed.add(problem)
        print(f"hint: {place} ({type(value).__name__}) was converted to JSON, which {problem}; to send it in binary form, use @task(binary=True) or blob()", file=sys.stderr)
