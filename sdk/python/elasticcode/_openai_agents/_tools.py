"""Runs tools as steps."""

from __future__ import annotations

import contextlib
import copy
import functools
import inspect
import json
from typing import Any, Union

import agents
from agents import FunctionTool, ModelBehaviorError, UserError
from agents.tool import set_function_tool_failure_error_function
from pydantic_core import to_jsonable_python

from .._agents import _results
from .._agents._steps import without_retries_of
from .._values import _edition
from ..errors import RemoteError
from . import _guardrails
from ._run import Run

_CONTENT = (agents.ToolOutputText, agents.ToolOutputImage, agents.ToolOutputFileContent)
_Content = Union[agents.ToolOutputText, agents.ToolOutputImage, agents.ToolOutputFileContent]


class ToolResultError(UserError):
    """Storing a tool's result would change it."""


def step_tool(run: Run, tool: Any) -> Any:
    """Returns a copy of a tool that runs as a step, or the tool itself if the model's provider runs it."""
    if isinstance(tool, (agents.ComputerTool, agents.LocalShellTool, agents.ApplyPatchTool)) or getattr(tool, "executor", None) is not None:
        raise UserError(f"a durable function cannot use a {type(tool).__name__}, because each replay would run it again; use a function tool")
    if not isinstance(tool, (FunctionTool, agents.CustomTool)):
        return tool
    if any(getattr(inner, "needs_approval", False) for inner in getattr(getattr(tool, "_agent_instance", None), "tools", ())):
        raise UserError(f"the agent of tool {tool.name} has a tool that needs approval, but a step cannot wait for one; hand off to that agent instead")
    wrapped = copy.copy(tool)
    # The SDK turns a tool's exception into a message for the model. That stays outside the step, so that it can be retried.
    owner, attribute = (wrapped.on_invoke_tool, "_invoke_tool_impl") if hasattr(wrapped.on_invoke_tool, "_invoke_tool_impl") else (wrapped, "on_invoke_tool")
    invoke = getattr(owner, attribute)
    policy = without_retries_of([ModelBehaviorError, UserError], run.tool_policy) if run.tool_policy else {}

    @functools.wraps(invoke)
    async def invoke_in_step(context: Any, arguments: str) -> Any:
        async def attempt(own: Any) -> Any:
            with agents.function_span(tool.name):
                output = invoke(own, arguments)
                output = await output if inspect.isawaitable(output) else output
            return await _stored(run, tool, own, output) if run.steps.version >= 3 else _storable(output, tool)

        id = getattr(context, "tool_call_id", "")
        guarded = run.checks_output or run.steps.version >= 3 and bool(getattr(tool, "tool_output_guardrails", None))
        run.transcript.release()
        try:
            output, step = await run.step_with_context(f"tool {tool.name}", context, attempt, policy)
        except RemoteError as error:
            run.transcript.result(id, f"{error.type}: {error}", step=error.call, error=True, hold=guarded)
            if isinstance(error, ToolResultError):  # if the model saw an error, it might call the tool again
                set_function_tool_failure_error_function(wrapped, None)
            raise
        if run.steps.version >= 3:
            run.verdicts[id] = list(output.get("verdicts", ()))
            output = _results.load(output["typed"], _annotation(tool, output["content"])) if "typed" in output else output.get("value")
        run.transcript.result(id, str(output), step=step, hold=guarded)
        return output

    setattr(owner, attribute, invoke_in_step)
    return wrapped


async def _stored(run: Run, tool: Any, context: Any, output: Any) -> dict[str, Any]:
    data = _storable(output, tool)
    if not (run.steps.keeps_types or _edition.warns()) or _results.is_same(output, data):
        return {"value": data}
    if not run.steps.keeps_types:
        _results.warn(tool.name)
        return {"value": data}
    for content in (False, True):
        if typed := _results.dump(output, _annotation(tool, content)):
            return {"typed": typed, "content": content}
    if verdicts := await _guardrails.rejection(tool, context, output):  # then the function does not need the output
        return {"verdicts": verdicts}
    raise ToolResultError(_results.refusal(tool.name, output))


def _annotation(tool: Any, content: bool) -> Any:
    """Returns the type of a tool's output. The SDK's own classes for content need no annotation."""
    if content:
        return Union[_Content, list[_Content]]
    declared = getattr(tool, "_output_type_adapter", None)
    if declared is not None:
        return declared._type
    return getattr(getattr(tool, "_agent_instance", None), "output_type", None) or _results.annotation_of(getattr(tool, "__wrapped__", None))


def _storable(output: Any, tool: Any) -> Any:
    """Converts a tool's output to JSON data, from which the SDK builds the same message for the model."""
    members = output if isinstance(output, (list, tuple)) else [output]
    if getattr(tool, "output_json_schema", None) is not None or any(isinstance(member, _CONTENT) for member in members):
        return to_jsonable_python(output)
    with contextlib.suppress(TypeError, ValueError):
        if str(data := json.loads(json.dumps(output))) == str(output):
            return data
    return str(output)
