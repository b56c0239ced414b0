"""With @task(convert=True), arguments arrive with the types that the caller sent."""

import sys
import unittest
from dataclasses import dataclass, field
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from enum import Enum
from pathlib import Path
from typing import Any, Optional, Union
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode import Socket, task, testing  # noqa: E402
from elasticcode._old_editions._conversion import convert  # noqa: E402


class Size(Enum):
    SMALL = "s"


@dataclass
class Line:
    price: Decimal
    size: Size = Size.SMALL


@dataclass
class Order:
    lines: list[Line]
    follows: Optional["Order"] = None
    seen: bool = field(init=False, default=False)


def arrives(value, hint):
    got = []

    @task(convert=True)
    async def take(it: hint, *more: hint, **named: hint):
        got.extend([it, *more, *named.values()])

    with mock.patch.object(testing._project, "edition", lambda _: 1), testing.local({"take": take}):
        Socket("take")(value, value, other=value)
    return got


class Convert(unittest.TestCase):
    def test_an_invalid_decimal_is_reported(self):
        with self.assertRaisesRegex(ValueError, "argument price is not a valid Decimal: got '1,5'"):
            convert("1,5", Decimal, "argument price")

    def test_rows_become_a_table(self):
        table = type("DataFrame", (list,), {})
        self.assertIsInstance(convert([{"a": 1}], table, "rows"), table)

    def test_values_arrive_as_they_left(self):
        for value, hint in (
            (Order([Line(Decimal("1.10"))], Order([])), Order),
            ({"a": (date(2026, 2, 3), timedelta(seconds=1.5))}, dict[str, tuple[date, timedelta]]),
            ((Path("a"), Path("b")), tuple[Path, ...]),
            (datetime(2026, 2, 3, tzinfo=timezone.utc), datetime),
            (Order([]), Union[Line, Order]),
            ("2026-02-03", Union[date, str]),
            (None, Optional[Order]),
            ({"a": 1}, Any),
            ("7", int),
        ):
            with self.subTest(hint=hint):
                self.assertEqual(arrives(value, hint), [value] * 3)

    def test_a_conversion_error_has_its_path(self):
        with self.assertRaisesRegex(ValueError, r"^argument it.lines\[0\].size is not a valid Size"):
            arrives({"lines": [{"price": 1, "size": "xl"}]}, Order)
        with self.assertRaisesRegex(ValueError, "^argument it is not a valid Order: expected a dict of the dataclass's fields, got int"):
            arrives(5, Order)
