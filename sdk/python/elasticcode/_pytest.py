"""The fixture flow_node and the marker flow_faults. Only pytest imports this module, through the wheel's entry point.

pytest loads its plugins on every run, so the rest of the package is imported only when a test needs it.
"""

from __future__ import annotations

import sys
from collections.abc import Generator, Iterator
from importlib import import_module
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from ._testing._node import Node

pytest = import_module("pytest")


def _flow_node() -> Iterator[Node]:
    """A real ElasticCode node for the test session. flow_node.spawn("my.module") deploys a module from the current
    directory.
    """
    from ._testing._node import node

    with node() as running:
        yield running


flow_node = pytest.fixture(_flow_node, scope="session", name="flow_node")


def pytest_addoption(parser: Any) -> None:
    parser.getgroup("elasticcode").addoption("--flow-seed", type=int, metavar="N", help="run crash tests (flow_faults) only with this seed; 0 runs them without faults")


def pytest_configure(config: Any) -> None:
    config.addinivalue_line("markers", "flow_faults(*faults, runs=200): repeat the test with crashes and reordered calls, and optionally with 'error', 'timeout' and 'cancel'")


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """Repeats Flow's warnings, because pytest hides the log of a test that passes."""
    if issued := getattr(sys.modules.get("elasticcode._durable._warnings"), "issued", ()):
        terminalreporter.section("Flow warnings", yellow=True)
        for message in issued:
            terminalreporter.line(message)


def pytest_runtest_protocol(item: Any) -> Generator[None, Any, None]:
    """Searches for a failure before pytest runs a marked test. That last run repeats the failure, and is reported."""
    marker = item.get_closest_marker("flow_faults")
    if marker is None:
        yield
        return
    from ._testing._marker import CrashTest

    with CrashTest(item, marker, pytest).last_run():
        yield


pytest.hookimpl(hookwrapper=True, trylast=True)(pytest_runtest_protocol)  # inside the wrappers that capture warnings
