"""Tests the pipeline in this process. Tables and arrays are encoded as they are on a node."""

import numpy as np
import pandas as pd
import pytest
from elasticcode import File, Result, Socket, pipeline, testing

import serving
import training
import validation


def test_training_ignores_invalid_sales(sales: File) -> None:
    with testing.local(training):
        model = pipeline([Socket(training.clean), Socket(training.train)]).run(sales)
        plot = Result(model["call"]).artifacts["fit.svg"].read_bytes()
    assert model["rows"] == 100
    np.testing.assert_allclose(model["weights"], [3_000, 10_000, 50_000])
    assert plot.count(b"<circle") == 100


def test_a_prediction_applies_the_weights() -> None:
    with testing.local(serving):
        assert Socket(serving.predict).run(np.array([3_000, 10_000, 50_000]), 60, 3) == 260_000


@pytest.mark.flow_faults(runs=20)
def test_a_fold_is_scored_by_a_model_that_has_not_seen_it() -> None:
    # The model predicts the mean of the other prices, so the errors are 25, 25, 25, 25 and 100.
    table = pd.DataFrame({"area": 50, "rooms": 2, "price": [100, 100, 100, 100, 200]})
    with testing.local(validation):
        assert Socket(validation.cross_validate).run(table) == pytest.approx(40)
