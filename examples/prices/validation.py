"""Estimates the model's error by cross-validation. The folds run in parallel."""

import numpy as np
import pandas as pd
from elasticcode import Socket, Tree, pipeline, upload

FOLDS = 5


def cross_validate(sales: pd.DataFrame) -> Tree[float]:
    """Returns a workflow that scores every fold, and averages the scores."""
    # The array is stored once. Each node fetches it once, and its workers share the memory.
    table = upload(sales.assign(base=1)[["area", "rooms", "base", "price"]].to_numpy(dtype=float))
    return pipeline([Socket(score).step(table).map(range(FOLDS)), Socket(average)])


def score(fold: int, table: np.ndarray) -> float:
    """Trains on the rows outside a fold, and returns the mean absolute error on those inside it."""
    inside = np.arange(len(table)) % FOLDS == fold
    features, prices = table[:, :-1], table[:, -1]
    weights = np.linalg.lstsq(features[~inside], prices[~inside], rcond=None)[0]
    return float(np.abs(features[inside] @ weights - prices[inside]).mean())


def average(errors: list[float]) -> float:
    return sum(errors) / len(errors)
