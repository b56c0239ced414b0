"""Runs durable functions in testing.local, which replays them after every turn."""

import contextlib
from unittest import mock

from elasticcode import Socket, durable, testing
from elasticcode._testing import _faults


@contextlib.contextmanager
def started(function):
    # Only a crash test applies retry policies. This plan has no faults.
    with mock.patch.object(_faults, "current", _faults.Plan(())), testing.local({"main": durable(function)}):
        yield Socket("main").submit()


def result_of(function):
    with started(function) as call:
        return call.get()


def messages(call):
    """Returns the messages of a completed call, each as its role and its parts."""
    return [(item["role"], *item["parts"]) for item in call.items() if item["type"] == "ai.message"]


def text(content):
    return {"type": "text", "text": content}


def tool_call(id, name, arguments):
    return {"type": "tool_call", "id": id, "name": name, "arguments": arguments}


def tool_result(id, name, content, error=False):
    return {"type": "tool_result", "id": id, "name": name, "text": content, "error": error}
