"""All editions with numpy, pandas, pydantic, attrs and msgspec. `make data` installs the packages and runs this file."""

import functools
import sys
import unittest
from datetime import date
from ipaddress import IPv4Address
from pathlib import Path

import attrs
import numpy as np
import numpy.typing as npt
import pandas as pd
import pydantic

sys.path[:0] = [str(Path(__file__).resolve().parents[n]) for n in (0, 1, 2)]

import edition1_samples  # noqa: E402
import test_edition1  # noqa: E402
import test_value_comparison  # noqa: E402
from declared_data import Aliased, Binary, Page  # noqa: E402

from elasticcode import File, Refused, decode, task  # noqa: E402
from elasticcode._values._declarations import Declaration  # noqa: E402

SAMPLES = Path(__file__).resolve().with_name("declared_data.py")


class Recorded(test_edition1.Recorded):
    values = staticmethod(edition1_samples.with_packages)
    blobs_in_edition2 = ("numpy arrays", "Series", "DataFrame")


class Locally(test_value_comparison.Locally):
    samples = SAMPLES


class OnANode(test_value_comparison.OnANode):
    samples = SAMPLES
    preamble = f"import site; site.addsitedir({str(Path(np.__file__).parents[1])!r})"  # the workers use the same packages


class Decorated(unittest.TestCase):
    def test_in_edition_2_a_decorator_can_supply_the_types_that_were_added_later(self):
        for supplied in (attrs.make_class("Database", ["url"]), pydantic.HttpUrl, IPv4Address):

            def report(source: supplied, day: date, limit: int = 10): ...

            wrapper = functools.wraps(report)(lambda *args: report(None, *args))
            self.assertEqual(Declaration(wrapper).read_arguments(["2026-03-01", 5], {}), ([date(2026, 3, 1), 5], {}))

    def test_a_caller_can_send_those_types_too(self):
        def ping(host: IPv4Address, count: int): ...

        wrapper = functools.wraps(ping)(lambda *args: ping(*args))
        self.assertEqual(Declaration(wrapper).read_arguments(["127.0.0.1", 5], {}), ([IPv4Address("127.0.0.1"), 5], {}))


class Login(pydantic.BaseModel):
    password: pydantic.SecretStr


class Admin(Aliased):
    rights: str = ""


def sign_in(login: Login = None, user: Aliased = None, upload: Binary = None): ...


class Models(unittest.TestCase):
    def test_a_model_that_would_arrive_different_is_refused(self):
        check = Declaration(sign_in).check_arguments
        self.assertEqual(
            check([Login(password="hunter2")], {}),
            "argument login.password: SecretStr('**********') is a field of Login, and would not arrive unchanged; declare a type that keeps its value in JSON, or register the model",
        )
        self.assertIn("argument user: Admin is declared as Aliased, and would lose its field rights", check([], {"user": Admin()}))
        self.assertEqual(check([], {"upload": Binary(content=b"", other=[File(__file__), date.today()])}), "")

    def test_an_invalid_field_has_its_path(self):
        with self.assertRaisesRegex(Refused, r'^value\[0\]\.items\[1\]: invalid Page\[date\]: Input should be a valid date.*, got "x"; change the value'):
            decode(list[Page[date]], [{"items": ["2026-03-01", "x"]}])

    def test_edition_1_keeps_aliased_fields(self):
        @task(convert=True)
        def take(user: Aliased):
            return user.user_id

        self.assertEqual([take({"user_id": 7}), take({"userId": 7})], [7, 7])


class Lists(unittest.TestCase):
    def test_a_list_fills_an_array_or_a_table(self):
        self.assertEqual(repr(decode(npt.NDArray[np.float32], [[1, 2]])), repr(np.array([[1, 2]], "float32")))
        self.assertTrue(decode(pd.DataFrame, [{"a": 1}]).equals(pd.DataFrame({"a": [1]})))

    def test_a_list_that_would_change_is_refused(self):
        for annotation, items in ((np.ndarray, [1, None]), (np.ndarray, [[1], []]), (np.ndarray, [1, "a"]), (npt.NDArray[np.int8], [1.5]), (npt.NDArray[np.int8], [300])):
            with self.subTest(items), self.assertRaisesRegex(Refused, "^value: expected numpy.ndarray, got a list"):
                decode(annotation, items)
