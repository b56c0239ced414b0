"""Predicts house prices in batches."""

import numpy as np
from elasticcode import batched


@batched(size=32, wait="10ms")
async def _predict(requests: list[tuple[np.ndarray, list[float]]]) -> list[float]:
    weights, features = map(np.array, zip(*requests, strict=True))
    return [float(price) for price in (weights * features).sum(axis=1)]


async def predict(weights: np.ndarray, area: float, rooms: int) -> float:
    return await _predict((weights, [area, rooms, 1]))
