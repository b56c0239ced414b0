"""An MCP server on standard input and output. It appends each tool call to the file in its argument."""

import sys

from mcp.server import MCPServer

server = MCPServer("stock")


@server.tool()
def stock(sku: str) -> str:
    with open(sys.argv[1], "a") as log:
        print(sku, file=log)
    return f"3 of {sku}"


server.run()
