"""The rows and columns of the conformance matrix, and what each cell expects. This module needs no node."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any, NamedTuple

# The kinds of functions that receive calls, and their names in project/functions.py.
TARGETS = {
    "plain": "plain",
    "async": "coroutine",
    "batched": "batched",
    "generator": "generator",
    "durable": "resumable",
    "steps": "stepped",
    "actor": "Account.method",
    "keyed": "keyed",
    "gated": "gated",
}

UNIQUE = object()  # an option's value that differs in each call
_POLICY = {"retries": 2, "timelimit": 3600}
_TAGGED_POLICY = {**_POLICY, "tags": UNIQUE}


class Spelling(NamedTuple):
    """A way to send a call. `adapter` is a key of adapters.ADAPTERS."""

    name: str
    adapter: str
    options: dict[str, Any] = {}
    keywords: bool = False


def _with_and_without(name: str, adapter: str, policy: dict[str, Any]) -> list[Spelling]:
    return [Spelling(name, adapter), Spelling(f"{name}, with a policy", adapter, policy)]


SPELLINGS = [
    *(Spelling(f"Python `{method}()`", method) for method in ("enqueue", "aenqueue", "submit")),
    Spelling("Python keyword arguments", "options", keywords=True),
    Spelling("Python `key`", "options", {"key": UNIQUE}),
    Spelling("Python `tags`", "options", {"tags": UNIQUE}),
    Spelling("Python `priority`", "options", {"priority": 1}),
    Spelling("Python `delay`", "options", {"delay": 0.001}),
    Spelling("Python `retries`", "options", {"retries": 2}),
    Spelling("Python `retry_delay`", "options", {"retry_delay": 0.002}),
    Spelling("Python `timelimit`", "options", {"timelimit": 3600}),
    Spelling("Python `no_retry`", "options", {"no_retry": ["ValueError"]}),
    Spelling("Python `at`, with a policy", "options", {**_TAGGED_POLICY, "at": 1}),
    *_with_and_without("TypeScript", "typescript", _TAGGED_POLICY),
    *_with_and_without("Go", "go", _TAGGED_POLICY),
    Spelling("Go `Stream.SendOnly`", "go stream"),
    *_with_and_without("Go `Enqueue`", "go sdk", _TAGGED_POLICY),
    *_with_and_without("API", "api", _TAGGED_POLICY),
    *_with_and_without("Child of an actor", "actor child", _TAGGED_POLICY),
    *_with_and_without("Child of a durable function", "durable child", _TAGGED_POLICY),
    Spelling("Call sent inside a `step()` closure", "closure"),
    *_with_and_without("Step of a workflow", "step", _POLICY),
    *_with_and_without("Element of a map", "element", _POLICY),
    Spelling("Step of a child workflow", "child step"),
    Spelling("Celery", "celery"),
    Spelling("REST endpoint", "rest"),
    Spelling("Plug", "plug"),
    Spelling("Schedule", "schedule"),
    *_with_and_without("Previous Python package", "released", _TAGGED_POLICY),
    Spelling("Python in `testing.local`", "local"),
]


class Expected(NamedTuple):
    """If all fields are empty, the check passes."""

    error: str = ""  # the name of the error that the check raises
    reason: str = ""  # why the guarantee does not apply


class Rule(NamedTuple):
    """Declares the cells of some spellings, which it names by their name, their adapter or one of their options."""

    spellings: Collection[str]
    expected: Expected = Expected()
    targets: Collection[str] = TARGETS


def _skip(spellings: Collection[str], reason: str, targets: Collection[str] = TARGETS) -> Rule:
    return Rule(spellings, Expected(reason=reason), targets)


def _except(*targets: str) -> set[str]:
    return TARGETS.keys() - set(targets)


_PYTHON = {"enqueue", "aenqueue", "submit", "options"}
_REMOTE = {"typescript", "go", "go stream", "go sdk", "api", "rest", "released", "celery"}
_STEPS = {"step", "element", "child step"}
_INSIDE = {"actor child", "durable child", *_STEPS}
_ALL = {*_PYTHON, *_REMOTE, *_INSIDE, "plug", "schedule"}
_NEEDS_A_NODE = _skip({"local"}, "Not tested, because the test needs a real node.")
_LIKE_A_FUNCTION = _skip({"closure"}, "A closure sends calls like a plain function, so the rows for Python apply.")
_DELAYED = {"delay", "at"}

# These combinations do not exist, whatever the guarantee.
_IMPOSSIBLE = [
    _skip({"celery"}, "A Celery task is a plain function.", _except("plain")),
    _skip({"plug", "schedule"}, "A plug or schedule does not address an actor.", {"actor"}),
]

# The first rule that matches a cell declares it.
RULES = {
    "once": [
        _LIKE_A_FUNCTION,
        Rule({"local"}),
        Rule(_INSIDE, Expected(error="Refused")),
        _skip({"celery", "plug", "schedule"}, "The sender cannot set a key."),
        Rule(_PYTHON | _REMOTE),
    ],
    "order": [
        _LIKE_A_FUNCTION,
        Rule({"local"}, targets={"actor"}),
        _NEEDS_A_NODE,
        _skip(_DELAYED, "Later calls can overtake a delayed call."),
        _skip({"plug", "schedule"}, "No sender chooses an order."),
        Rule(_PYTHON | _REMOTE | _INSIDE),
    ],
    "limits": [
        _LIKE_A_FUNCTION,
        _NEEDS_A_NODE,
        _skip(_DELAYED, "The limits do not reject a delayed call."),
        _skip({"submit"}, "`submit()` waits until the mailbox has capacity."),
        _skip({"plug", "schedule"}, "A plug or schedule has no caller that could receive an error."),
        Rule(_PYTHON | _REMOTE | _INSIDE),
    ],
    "access": [_LIKE_A_FUNCTION, _NEEDS_A_NODE, Rule(_ALL)],
    "code": [_LIKE_A_FUNCTION, _NEEDS_A_NODE, Rule(_ALL)],
    "cancellation": [
        _LIKE_A_FUNCTION,
        _NEEDS_A_NODE,
        Rule({"durable child", "celery", *_STEPS}),
        _skip(_ALL, "Cancelling a plain function replaces its worker, which is too slow to repeat for every client.", _except("async", "batched", "durable")),
        Rule(_ALL),
    ],
    "deadlock": [
        Rule({"local"}, targets={"actor"}),
        _NEEDS_A_NODE,
        _skip({*_REMOTE, "plug", "schedule", "actor child"}, "Not tested, because the test needs a function that sends the call and waits for it."),
        _skip({*_ALL, "closure"}, "Only actors and functions with a limit per key hold a key.", _except("actor", "keyed")),
        Rule({*_PYTHON, *_INSIDE, "closure"}),
    ],
    "failure": [_LIKE_A_FUNCTION, _NEEDS_A_NODE, Rule(_ALL)],
    "tags": [
        _skip({"schedule"}, "A schedule's calls inherit no run tags."),
        Rule({*_ALL, "closure", "local"}),
    ],
    "batching": [
        _LIKE_A_FUNCTION,
        _NEEDS_A_NODE,
        _skip({"enqueue", "go sdk", "rest", "plug", "schedule"}, "The calls are not buffered."),
        _skip(_ALL, "Log entries are counted only for plain functions and actors.", _except("plain", "actor")),
        Rule(_ALL),
    ],
}


def expected(guarantee: str, spelling: Spelling, target: str) -> Expected:
    names = {spelling.name, spelling.adapter, *spelling.options}
    for rule in (*_IMPOSSIBLE, *RULES[guarantee]):
        if target in rule.targets and names.intersection(rule.spellings):
            return rule.expected
    raise AssertionError(f"no rule in table.py declares the cell {guarantee} | {spelling.name} | {target}")
