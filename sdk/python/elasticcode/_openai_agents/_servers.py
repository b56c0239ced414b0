"""Runs the requests to MCP servers as steps."""

from __future__ import annotations

import asyncio
import contextlib
import copy
from collections.abc import AsyncIterator
from typing import Any

from ._run import Run

_connections: dict[int, _Connection] = {}  # by the ID of the server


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


class _Connection:
    """A connection that concurrent steps share. It has its own task, because the task that opens it must also close it."""

    def __init__(self, server: Any) -> None:
        self.users = 0
        self.opened, self.unused = asyncio.get_running_loop().create_future(), asyncio.Event()
        self.task = asyncio.create_task(self._hold(server))
        self.task.add_done_callback(lambda _: _connections.pop(id(server)))

    async def _hold(self, server: Any) -> None:
        await server.connect()
        try:
            self.opened.set_result(None)
            await self.unused.wait()
        finally:
            self.unused.set()  # if the transport has failed, later steps must connect again
            await server.cleanup()

    async def release(self) -> None:
        self.users -= 1
        if not self.users:
            self.unused.set()
            if not self.opened.done():
                self.task.cancel()
            await asyncio.wait([self.task])


@contextlib.asynccontextmanager
async def _connected(server: Any) -> AsyncIterator[None]:
    """Keeps a server connected while any step uses it, unless the worker has connected it."""
    while (connection := _connections.get(id(server))) and connection.unused.is_set():
        await asyncio.wait([connection.task])
    if connection is None:
        if getattr(server, "session", None) is not None:
            yield
            return
        connection = _connections[id(server)] = _Connection(server)
    connection.users += 1
    try:
        await asyncio.wait([connection.opened, connection.task], return_when=asyncio.FIRST_COMPLETED)
        if not connection.opened.done():
            connection.task.result()
        yield
    finally:
        await connection.release()
