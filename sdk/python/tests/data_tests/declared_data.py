"""The cases of test_round_trips that need numpy, pandas, polars, pyarrow and pydantic."""

import random
from datetime import date, timedelta
from decimal import Decimal
from typing import Any, Generic, Optional, Union

import numpy as np
import numpy.typing as npt  # noqa: F401 (the annotations use it)
import pandas as pd
import polars as pl
import pyarrow as pa
import pydantic
from declared_values import *  # noqa: F403 (the annotations use its names)
from declared_values import DAY, Line, Money, T, generate


class Model(pydantic.BaseModel):
    model_config = pydantic.ConfigDict(arbitrary_types_allowed=True)


class Aliased(Model):
    user_id: int = pydantic.Field(0, alias="userId")
    shown_as: int = pydantic.Field(0, serialization_alias="shownAs")


class Strict(Model):
    model_config = pydantic.ConfigDict(strict=True, extra="forbid")
    day: date
    wait: timedelta
    link: pydantic.HttpUrl
    names: set[str]

    @pydantic.computed_field
    def year(self) -> int:
        return self.day.year


class Binary(Model):
    content: Union[bytes, np.ndarray]
    money: Optional[Money] = None
    inner: list["Binary"] = []
    user: Optional[Aliased] = None
    line: Line = Line(Decimal(1))
    other: Any = None


class Page(Model, Generic[T]):
    items: list[T]


Arrays = pydantic.RootModel[dict[str, bytes]]
ARRAY = np.array([[1, 2]], "float32")
DATA = [
    ("np.ndarray", ARRAY),
    ("npt.NDArray[np.float32]", ARRAY),
    ("np.float32", np.float32(0.1)),
    ("np.int8", np.int8(7)),
    ("pd.Timestamp", pd.Timestamp("2026-03-01 09:00:00.000000001")),
    ("pd.Series", pd.Series([1, 2], index=["a", "b"])),
    ("pd.DataFrame", pd.DataFrame({"n": np.array([1, 2], "int32")}, index=["a", "b"])),
    ("pl.DataFrame", pl.DataFrame({"a": [1, None]})),
    ("pa.Table", pa.table({"a": [1, None]})),
    ("Union[bytes, pd.DataFrame, np.ndarray]", ARRAY),
    ("Aliased", Aliased(userId=7, shown_as=8)),
    ("Strict", Strict(day=DAY, wait=timedelta(seconds=90), link="https://example.org/a", names={"b", "a"})),
    ("Binary", Binary(content=b"text", user=Aliased(shown_as=8))),
    ("Binary", Binary(content=b"\xff", money=Money("1"), inner=[Binary(content=ARRAY)], other=[b"\xff"])),
    ("Page[date]", Page[date](items=[DAY])),
    ("Arrays", Arrays({"a": b"\xff"})),
]


def cases(seeds):
    return DATA + [generate(random.Random(seed), 2, DATA) for seed in range(seeds)]
