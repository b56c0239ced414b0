"""The cases of test_value_comparison that need numpy, pandas, polars, pyarrow, pydantic, attrs and msgspec."""

import random
from datetime import date, timedelta
from decimal import Decimal
from typing import Annotated, Any, Generic, Optional, Union

import attrs
import msgspec
import numpy as np
import numpy.typing as npt  # noqa: F401 (the annotations use it)
import pandas as pd
import polars as pl
import pyarrow as pa
import pydantic
from declared_values import *  # noqa: F403 (the annotations use its names)
from declared_values import DAY, KINDS, KINDS_OF_EDITION_3, Draw, Kind, Line, Money, T, containers, fixed, generate, shown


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


class Patch(Model):
    name: Optional[str] = None
    tags: list[str] = pydantic.Field(default_factory=list)
    count: int = None
    inner: Optional["Patch"] = None


class UrgentPatch(Patch):
    pass


class Encoded(Model):
    model_config = pydantic.ConfigDict(extra="allow")
    rows: pydantic.Json[list[int]]
    content: pydantic.Base64Bytes
    first: str = pydantic.Field(validation_alias=pydantic.AliasPath("names", 0))


class Version(Model):
    major: int

    @pydantic.model_serializer
    def write(self) -> str:
        return f"v{self.major}"

    @pydantic.model_validator(mode="before")
    @classmethod
    def read(cls, value: Any) -> Any:
        return {"major": value[1:]} if isinstance(value, str) else value


@pydantic.dataclasses.dataclass
class Link:
    url: pydantic.HttpUrl
    max_age: int = pydantic.Field(0, alias="maxAge", ge=0)


@attrs.frozen
class Attributed(Generic[T]):
    value: T
    _day: date = DAY
    notes: list[str] = attrs.field(factory=list, init=False)


@attrs.define
class Scaled:
    count: int = attrs.field(converter=lambda count: 2 * count)


class Message(msgspec.Struct, Generic[T], rename="camel"):
    the_value: T
    retry_count: Annotated[int, msgspec.Meta(ge=0)] = 0
    note: Union[str, msgspec.UnsetType] = msgspec.UNSET


class Get(msgspec.Struct, tag=True):
    key: str


class Delete(Get):
    pass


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
    ("Patch", Patch(name=None, inner=Patch(tags=["a"]))),
    ("Encoded", Encoded(rows="[1]", content=b"/w==", names=["a"], more=1)),
    ("Version", Version(major=2)),
    ("Link", Link(url="https://example.org/a", maxAge=1)),
    ("pydantic.HttpUrl", pydantic.HttpUrl("https://example.org/a")),
    ("pydantic.PastDate", date(2000, 1, 1)),
    ("pydantic.PositiveInt", 1),
    ("pydantic.JsonValue", {"a": [1, 1.0, None]}),
    ("Annotated[Decimal, pydantic.Field(decimal_places=2)]", Decimal("1.10")),
    ("Attributed[Decimal]", Attributed(Decimal("1.10"), day=date.min)),
    ("Message[Decimal]", Message(Decimal("1.10"))),
    ("Union[Get, Delete]", Delete("a")),
    ("Page[date]", Page[date](items=[DAY])),
    ("Arrays", Arrays({"a": b"\xff"})),
]


KINDS_WITH_PACKAGES = fixed(DATA)
RISKY = [
    ("float", np.float64(1)),
    ("np.ndarray", ARRAY.view(np.recarray)),
    ("list[int]", np.array([1])),
    ("datetime", pd.Timestamp("2026-03-01")),
    ("Patch", UrgentPatch(name="a")),
    ("pydantic.AnyUrl", pydantic.HttpUrl("https://example.org/")),
    ("pydantic.SecretStr", pydantic.SecretStr("a")),
    ("Page[pydantic.SecretStr]", Page[pydantic.SecretStr](items=["a"])),
    ("Page[Any]", Page[Any](items=[Decimal(1)])),
    ("Page[Patch]", Page[Patch](items=[UrgentPatch()])),
    ("Scaled", Scaled(1)),
]


def _in_model(inner: Kind) -> Kind:
    """Puts a kind in a pydantic model. Flow must accept it if it survives pydantic's own round trip."""
    hint = f"Page[{inner.hint}]"

    def make(draw: Draw) -> Any:
        model, before = eval(hint), draw.risky
        try:
            value = model(items=[inner.make(draw)])
        except (TypeError, ValueError):
            value = model(items=[])
        try:
            draw.risky = before or shown(model.model_validate_json(value.model_dump_json(warnings=False))) != shown(value)
        except (TypeError, ValueError):
            draw.risky = True
        return value

    # pydantic rejects typing.TypedDict and implicit recursion, and turns an Iterable into an iterator.
    return inner if any(word in hint for word in ("Row", "Nested", "Iterable", "Days")) else Kind(hint, make)


def _containers(rng: random.Random, inner: Kind, other: Kind) -> list[Kind]:
    structs = [Kind(f"{cls.__name__}[{inner.hint}]", lambda draw, cls=cls: cls(inner.make(draw))) for cls in (Attributed, Message)]
    return containers(rng, inner, other) + structs


def kinds(edition: int, seeds: int) -> tuple[list[Kind], list[Kind]]:
    if edition < 3:
        return KINDS_WITH_PACKAGES, [generate(random.Random(seed), 2, KINDS_WITH_PACKAGES, edition, _containers) for seed in range(seeds)]

    def nest(rng: random.Random, inner: Kind, other: Kind) -> list[Kind]:
        return _containers(rng, inner, other) + 3 * [_in_model(inner)]

    listed = KINDS_WITH_PACKAGES + fixed(RISKY, risky=True)
    return listed, [generate(random.Random(seed), 1 + seed % 2, listed + KINDS + KINDS_OF_EDITION_3, edition, nest) for seed in range(seeds)]
