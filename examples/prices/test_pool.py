"""Tests the pipeline on a real node, with a worker node in the pool `batch`."""

import json
from pathlib import Path

import pytest
from elasticcode import File, Socket, pipeline, testing

WAIT = 300  # seconds; it only stops a test that hangs


def test_the_pool_runs_the_pipeline(flow_node: testing.Node, sales: File) -> None:
    flow_node.flowcli("add", "scheduler", "batch")
    with flow_node.worker_node(scheduler="batch") as worker:
        for module in ("training", "validation"):
            flow_node.spawn(module, "--scheduler=batch", directory=Path(__file__).parent)
        steps = pipeline([Socket("training.clean"), Socket("validation.cross_validate")])
        assert steps.submit(sales).get(WAIT) == pytest.approx(0, abs=0.01)

        listing = flow_node.flowcli("-o", "json", "ls", "calls", "--socket", "validation.score")
        assert [call["node"] for call in json.loads(listing)["calls"]] == [worker] * 5
