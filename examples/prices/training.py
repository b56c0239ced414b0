"""Cleans a table of house sales, and fits a linear model to it."""

from typing import Any

import numpy as np
import pandas as pd
from elasticcode import File, this_call


def clean(raw: File) -> pd.DataFrame:
    sales = pd.read_csv(raw, index_col="id").dropna()
    return sales[sales["price"] > 0]


def train(sales: pd.DataFrame) -> dict[str, Any]:
    features = sales[["area", "rooms"]].assign(base=1).to_numpy()
    prices = sales["price"].to_numpy()
    weights = np.linalg.lstsq(features, prices, rcond=None)[0]
    this_call().artifact("fit.svg", _plot(prices, features @ weights))
    return {"weights": weights, "rows": len(sales), "call": this_call().id}


def _plot(actual: np.ndarray, predicted: np.ndarray) -> bytes:
    """Returns a scatter plot of the first 500 predictions."""
    scale = 380 / actual.max()
    dots = "".join(
        f'<circle cx="{x * scale:.0f}" cy="{400 - y * scale:.0f}" r="2" fill="steelblue"/>'
        for x, y in zip(actual[:500], predicted, strict=False)
    )
    return f"""<svg xmlns="http://www.w3.org/2000/svg" width="400" height="400">
<rect width="400" height="400" fill="white"/><path d="M0 400L400 0" stroke="gray"/>{dots}
<text x="10" y="20">predicted price</text><text x="300" y="390">actual price</text>
</svg>""".encode()
