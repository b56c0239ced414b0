"""Runs tools and the requests to MCP servers as steps."""

from __future__ import annotations

import asyncio
import contextlib
import copy
import functools
import inspect
import json
from collections.abc import AsyncIterator
from typing import Any
from weakref import WeakKeyDictionary

import agents
from agents import FunctionTool, ModelBehaviorError, UserError
from pydantic_core import to_jsonable_python

from .._agents._steps import without_retries_of
from ..errors import RemoteError
from ._run import Run

_CONTENT = (agents.ToolOutputText, agents.ToolOutputImage, agents.ToolOutputFileContent)
_locks: WeakKeyDictionary[Any, asyncio.Lock] = WeakKeyDictionary()  # of the MCP servers that steps connect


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
                return _storable(await output if inspect.isawaitable(output) else output, tool)

        id = getattr(context, "tool_call_id", "")
        try:
            output, step = await run.step_with_context(f"tool {tool.name}", context, attempt, policy)
        except RemoteError as error:
            run.emit_result(id, f"{error.type}: {error}", step=error.call, error=True)
            raise
        run.emit_result(id, str(output), step=step)
        return output

    setattr(owner, attribute, invoke_in_step)
    return wrapped


def _storable(output: Any, tool: Any) -> Any:
    """Converts a tool's output to JSON data, from which the SDK builds the same message for the model."""
    members = output if isinstance(output, (list, tuple)) else [output]
    if getattr(tool, "output_json_schema", None) is not None or any(isinstance(member, _CONTENT) for member in members):
        return to_jsonable_python(output)
    with contextlib.suppress(TypeError, ValueError):
        if str(data := json.loads(json.dumps(output))) == str(output):
            return data
    return str(output)


def step_server(run: Run, server: Any) -> Any:
    """Returns a copy of an MCP server that lists its tools in a step. The caller must pass them to step_tool()."""
    from mcp.types import Tool  # slow to import

    wrapped = copy.copy(server)
    listed: list[Any] = []

    async def list_tools(*args: Any, **kwargs: Any) -> list[Any]:
        async def attempt() -> Any:
            async with _connected(server):
                return [tool.model_dump(mode="json", by_alias=True, exclude_none=True) for tool in await server.list_tools(*args, **kwargs)]

        if not (listed and getattr(server, "cache_tools_list", False) and not callable(getattr(server, "tool_filter", None))):
            listed[:] = (await run.step("list MCP tools", attempt, run.tool_policy))[0]
        return [Tool.model_validate(tool) for tool in listed]

    async def call_tool(*args: Any, **kwargs: Any) -> Any:
        async with _connected(server):
            return await server.call_tool(*args, **kwargs)

    wrapped.list_tools, wrapped.call_tool = list_tools, call_tool
    return wrapped


@contextlib.asynccontextmanager
async def _connected(server: Any) -> AsyncIterator[None]:
    """Connects a server for one step, unless the worker has connected it."""
    async with _locks.setdefault(server, asyncio.Lock()):
        if getattr(server, "session", None) is None:
            await server.connect()
            try:
                yield
            finally:
                await server.cleanup()
            return
    yield
