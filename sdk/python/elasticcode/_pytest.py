"""The fixture flow_node. pytest finds this module by the entry point of the wheel; nothing else imports it."""

from __future__ import annotations

from collections.abc import Iterator
from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from ._node import Node


def _flow_node() -> Iterator[Node]:
    """A real ElasticCode node for the whole session: flow_node.spawn("my.module") serves a module of the current directory."""
    from ._node import node  # not before a test asks: pytest loads its plugins for every run

    with node() as running:
        yield running


flow_node = import_module("pytest").fixture(_flow_node, scope="session", name="flow_node")
