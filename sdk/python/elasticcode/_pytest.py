"""The flow_node fixture. Only pytest imports this module, through the wheel's entry point."""

from __future__ import annotations

from collections.abc import Iterator
from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from ._testing._node import Node


def _flow_node() -> Iterator[Node]:
    """A real ElasticCode node for the test session. flow_node.spawn("my.module") deploys a module from the current
    directory.
    """
    from ._testing._node import node  # imported late, since pytest loads its plugins on every run

    with node() as running:
        yield running


flow_node = import_module("pytest").fixture(_flow_node, scope="session", name="flow_node")
