"""Bytes, arrays, tables and NaN in edition 1, on a node and in testing.local. `make data` installs the packages and runs this file."""

import base64
import datetime as dt
import io
import json
import math
import os
import re
import shutil
import subprocess
import sys
import unittest
import urllib.request
import warnings
from decimal import Decimal
from pathlib import Path
from unittest import mock

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa

sys.path[:0] = [str(Path(__file__).resolve().parents[n]) for n in (1, 2)]

import functions  # noqa: E402
from deployment import ROOT, Deployment  # noqa: E402

from elasticcode import Refused, RemoteError, Socket, blob, durable, pipeline, task, testing, upload  # noqa: E402

FRAME = pd.DataFrame(
    {
        "at": pd.to_datetime(["2020-03-29 01:30", None, "2020-03-29 03:30"]).tz_localize("Europe/Berlin"),
        "size": pd.Categorical(["S", "L", None], ["S", "M", "L"], ordered=True),
        "count": pd.array([2**62 + 1, None, 3], "Int64"),
        "ratio": np.array([0.1, math.nan, math.inf], "float32"),
    },
    index=pd.MultiIndex.from_tuples([("Köln", 1), ("Köln", 2), ("Oslo", 1)], names=["city", "shop"]),
)
GRID = np.arange(6, dtype="float32").reshape(2, 3)
FIXTURES = [
    b"",
    bytes(range(256)) * 128,
    math.nan,
    {"nested": [-math.inf, math.inf, b"\xff", "NaN", '"$flow.float"', 2**63 + 1]},
    [{"$flow.float": "1"}, {"$flow.blob": "data:,x", "type": "application/octet-stream", "size": 1}],  # not tags
    *map(blob, [GRID, GRID.T, GRID[:, ::2], np.array(7), np.zeros((0, 2)), np.array([1, 2], "uint8"), np.array(["2020-01-01"], "M8[D]"), np.array([1], ">i4")]),
    *map(blob, [FRAME, FRAME["count"], pd.Series([1.5]), pd.Series([1], name=0)]),
    pl.DataFrame({"a": [1, None], "b": ["x", "y"]}),
    pa.table({"a": [[1], None]}),
]
LARGE_FRAME = pd.concat([FRAME] * 20_000, keys=range(20_000), names=["day"])
LARGE_GRID = np.random.default_rng(1).random((600, 500))
STORED = [
    LARGE_GRID.tobytes(),
    *map(blob, [LARGE_GRID, LARGE_GRID.T, LARGE_GRID[::-1, ::2], LARGE_GRID[:20], LARGE_GRID.astype(">f4"), np.arange(50_000).astype("M8[s]")]),
    *map(blob, [np.ones(50_000, [("a", "i4"), ("b", "U2")]), LARGE_FRAME, LARGE_FRAME["count"]]),
    pl.DataFrame({"a": [1, None] * 50_000, "b": ["x", "y"] * 50_000}),
    pa.table({"a": [[1], None] * 50_000}),
    pa.table({str(n): [n, None] for n in range(1000)}),  # more buffers than one writev accepts
]
# Workers use the packages of this test, which saves installing them again.
PACKAGES = f"import sys\nsys.path.append({str(Path(np.__file__).parents[1])!r})\n"
MODULE = PACKAGES + Path(functions.__file__).read_text()
SCRIPT = """
const { blob, call } = require('elasticcode');
exports.echo = (value) => value;
exports.describe = (value) => [value.constructor.name, value.shape ?? null, [...value]];
exports.create = () => [blob(new Int16Array([9, 1, 2, 3, 4]).subarray(1), [2, 2]), Buffer.from('abc').subarray(1), new Float64Array([0.5, NaN])];
exports.client = (value) => call('functions.echo', value);
/** @durable */
exports.relay = async (value) => await call('script.echo', value);
"""


class Shared:
    def same(self, got, want):
        self.assertIs(type(got), type(want))
        if isinstance(want, np.ndarray):
            np.testing.assert_array_equal(got, want, strict=True)
        elif isinstance(want, pd.DataFrame):
            pd.testing.assert_frame_equal(got, want, check_exact=True)
        elif isinstance(want, pd.Series):
            pd.testing.assert_series_equal(got, want, check_exact=True)
        elif hasattr(want, "equals"):
            self.assertTrue(got.equals(want))
        else:
            self.assertEqual(repr(got), repr(want))

    def test_values_arrive_equal_on_every_path(self):
        echo = Socket("functions.echo")
        for n, value in enumerate(FIXTURES):
            with self.subTest(n):
                self.assertEqual(Socket("functions.kind")(value), type(value).__name__)
                self.same(echo(value=value), value)
                self.same(pipeline([echo, echo]).run(value), value)
                self.same(echo.map([value]).run()[0], value)
                self.same(Socket("functions.relay")(value), value)
                item, checkpoint = Socket("functions.twice").submit(value)
                self.same(item, value)
                self.same(checkpoint, value)
                self.same(Socket("functions.Box.read")(n), b"empty")
                Socket("functions.Box.put")(n, value)
                Socket("functions.Box.touch")(n)
                self.same(Socket("functions.Box.read")(n), value)

    def test_stored_values_arrive_equal(self):
        steps = pipeline([Socket("functions.echo"), Socket("functions.relay")])
        for n, value in enumerate(STORED):
            with self.subTest(n):
                self.assertEqual(Socket("functions.kind")(value), type(value).__name__)
                self.same(steps.run(value), value)

    def test_unusual_labels_and_columns_arrive_equal(self):
        days = pd.date_range("2020", periods=2)
        labels = [
            [False, True],
            pd.CategoricalIndex(["b", "a"], name="kind"),
            pd.interval_range(0, 2),
            days.date,
            days.to_period(),
            [0.5, 1.5],
            [["n", "n"], [False, True]],
            ["a", "0"],
            [7, 0],
        ]
        values = [pd.Series([1, 2], days.to_period()), pd.Series([2**62 + 1, None], dtype=object), pd.Series([1], name=("a", 1))]
        for n, value in enumerate(values + [pd.DataFrame([[1, 2]], columns=each) for each in labels]):
            with self.subTest(n):
                self.same(Socket("functions.echo")(blob(value)), value)

    def test_nullable_indexes_empty_categories_and_objects_arrive_equal(self):
        ids = pd.Index([2**60 + 1, None], dtype="Int64", name="id")
        with_attrs = pd.DataFrame({"n": [1]})
        with_attrs.attrs = {"unit": "m"}
        for n, value in enumerate(
            [
                pd.DataFrame({"n": [1, 2]}, index=ids),
                pd.DataFrame({"n": [1, 2]}, index=ids.astype("int64[pyarrow]")),
                pd.Series([1, 2], pd.MultiIndex.from_arrays([ids, pd.array([True, None]), ["a", "b"]])),
                pd.DataFrame({"size": pd.Categorical([], ["S", "M"])}),
                FRAME.iloc[:0].reset_index(drop=True),
                pd.DataFrame({"day": [dt.date(2026, 1, 1), None], "price": [Decimal("1.10"), None], "point": [{"x": 1}, {"x": 2}], "vector": list(GRID)}),
                with_attrs,
            ]
        ):
            with self.subTest(n):
                self.same(got := Socket("functions.echo")(blob(value)), value)
                self.assertEqual(got.attrs, value.attrs)

    def test_a_table_that_would_change_is_refused(self):
        naive, aware = dt.datetime(2026, 1, 1, 9), pd.Timestamp("2026-01-01", tz="Asia/Tokyo")
        for values in (
            pd.Categorical([aware]),
            [naive.date(), naive],
            [naive, aware.to_pydatetime()],
            [dt.time(9, tzinfo=dt.timezone(dt.timedelta(hours=2)))],
            ["a", b"b"],
            [{"x": 1}, {"y": 2}],
            [[aware.to_pydatetime()]],
            [{1}],
        ):
            with self.subTest(values):
                self.assertRaisesRegex(Refused, "column 'v' would arrive as", Socket("functions.echo"), blob(pd.DataFrame({"n": 1, "v": values})))
        self.assertRaisesRegex(Refused, "the index would arrive as", Socket("functions.echo"), blob(pd.Series([1, 2], ["a", b"b"])))
        self.assertRaisesRegex(Refused, "could not read the table back", Socket("functions.echo"), blob(pd.Series([[1]], dtype=pd.ArrowDtype(pa.list_(pa.int64())))))
        dated = pd.DataFrame({"n": [1]})
        dated.attrs = {"read": naive}
        self.assertRaisesRegex(Refused, "its attrs", Socket("functions.echo"), blob(dated))

    def test_a_binary_task_needs_no_blob_calls(self):
        for value in GRID, LARGE_GRID, FRAME["count"], LARGE_FRAME[["count"]]:
            result = Socket("functions.negate")(blob(value))
            self.same(result["negated"], -value)
            self.same(result["size"], value.size)

    def test_changing_a_received_array_leaves_the_blob_unchanged(self):
        stored = upload(LARGE_GRID)
        for _ in range(2):
            self.same(Socket("functions.increment")(stored), LARGE_GRID + 1)
        self.same(stored.load(), LARGE_GRID)

    def test_an_event_carries_a_table(self):
        call = Socket("functions.receive").enqueue()
        call.answer("value", blob(FRAME))
        self.same(call.get(60), FRAME)

    def test_a_grouped_table_keeps_its_index_and_is_writable(self):
        totals = Socket("functions.totals")(blob(pd.DataFrame({"city": ["a", "b", "a"], "n": [1, 2, 3]})))
        totals.loc["b", "n"] += 1
        self.assertEqual(totals["n"].to_dict(), {"a": 4, "b": 3})

    def test_arrays_and_tables_are_json_without_blob(self):
        echo = Socket("functions.echo")
        self.assertEqual(echo(GRID), [[0, 1, 2], [3, 4, 5]])
        self.assertEqual(echo(pd.DataFrame({"a": [1, math.nan]})), [{"a": 1}, {"a": None}])
        for table in blob(pd.DataFrame({"a": [1]})), pl.DataFrame({"a": [1]}):
            self.assertEqual(echo.map(table).run(), [{"a": 1}])

    def test_a_converted_table_arrives_equal_without_blob(self):
        dated = pd.DataFrame({"day": [dt.date(2020, 3, 29)]})
        for table in FRAME, LARGE_FRAME, dated, pd.DataFrame({0: [1]}), pd.DataFrame({"a": [1, 2], "b": ["x", "y"]}):
            rows, first, second = Socket("functions.tables")(dated, table, more=[table])
            self.assertEqual(rows, [{"day": "2020-03-29"}])
            self.same(first, table)
            self.same(second, table)
        index_of, labelled = Socket("functions.index_of"), pd.DataFrame({"n": [1]}, index=["x"])
        self.assertEqual([index_of(table=labelled), index_of.options(retries=1).enqueue(labelled).get(), *index_of.stream([labelled])], [["x"]] * 3)
        self.assertEqual(Socket("functions.forward_table")(blob(labelled)), ["x"])
        with self.assertWarnsRegex(UserWarning, "column mixed"):
            self.assertEqual(index_of(pd.DataFrame({"mixed": [1, "a"]}, index=["x", "y"])), [0, 1])

    def test_a_converted_table_arrives_as_rows_without_pyarrow(self):
        from elasticcode._old_editions import _tables
        from elasticcode._values import _formats

        media_type, buffers = _formats.serialize(_tables._with_rows(pd.DataFrame({"day": [dt.date(2020, 3, 29)]})))
        with mock.patch.object(_formats, "_arrow", side_effect=ValueError):
            self.assertEqual(_formats.deserialize(media_type, bytearray().join(buffers)).to_dict("records"), [{"day": "2020-03-29"}])

    def test_a_converted_table_stays_json_where_a_blob_would_break_its_caller(self):
        index_of = Socket("functions.index_of")
        self.assertEqual(index_of(pd.DataFrame({"mixed": [1, "a"]})), [0, 1])
        self.assertEqual(Socket("functions.submit_table")(), [0])
        with mock.patch("importlib.util.find_spec", return_value=None), self.assertWarnsRegex(UserWarning, "install pyarrow"):
            self.assertEqual(index_of(pd.DataFrame({"n": [1]}, index=["x"])), [0])

    def test_unsupported_values_name_the_cause(self):
        for value, cause in (
            (np.array([{}]), "Python objects"),
            (pd.DataFrame({"mixed": [1, "a"]}), "column mixed"),
            (pd.DataFrame([[1, 2]], columns=["a", "a"]), "Duplicate column"),
            (pd.cut(pd.Series([1, 5]), 2), "pass labels="),
            (pd.DataFrame([[1, 2]], columns=["a", 0]), r"rename\(columns=str\)"),
            (pd.DataFrame([[1, 2]], columns=pd.cut([1, 5], 2)), r"rename\(columns=str\)"),
            (pd.DataFrame([[1, 2], [3, 4], [9, 9]]).set_index(0), "rename_axis"),
        ):
            self.assertRaisesRegex(Refused, cause, Socket("functions.echo"), blob(value))
        self.assertRaisesRegex(TypeError, "MaskedArray", blob, np.ma.array([1]))

    def test_a_label_becomes_a_string_only_on_request_or_in_an_earlier_commit(self):
        table = pd.DataFrame([[1, 2]], columns=["a", 0])
        self.assertEqual(list(Socket("functions.echo")(blob(table.rename(columns=str))).columns), ["a", "0"])
        with mock.patch("elasticcode._values._formats.is_strict", return_value=False), warnings.catch_warnings():
            warnings.simplefilter("ignore")  # pyarrow reports the conversion
            self.assertEqual(list(Socket("functions.echo")(blob(table)).columns), ["a", "0"])


class Local(Shared, unittest.TestCase):
    def run(self, result=None):
        with mock.patch.object(testing._project, "edition", lambda _: 1), testing.local(functions):
            return super().run(result)

    def test_a_durable_function_passes_on_a_table_from_an_annotated_task(self):
        @task(name="load", binary=True)
        def load() -> pd.DataFrame:
            return LARGE_FRAME

        @durable
        async def relay():
            return await load.submit()

        with testing.local([load, {"relay": relay}]):
            self.same(Socket("relay")(), LARGE_FRAME)


class OnNode(Shared, Deployment):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        case = cls()
        case.setUp()
        case.deploy("functions.py", MODULE)

    def deploy(self, file, text, *flags):
        self.commit({file: text})
        self.flowcli("spawn", "-g", ".", "--edition", "1", *flags)

    def test_a_retry_reads_a_binary_checkpoint(self):
        self.same(Socket("functions.resume")(blob(FRAME)), FRAME)

    def test_an_array_is_received_and_sent_without_a_copy(self):
        self.assertLess(Socket("functions.allocated")(blob(np.ones(2_500_000))), 5_000_000)

    def test_a_worker_prints_each_hint_once(self):
        self.deploy("hints.py", MODULE)
        call = Socket("hints.as_json").submit([blob(value) for value in (GRID, FRAME, FRAME, LARGE_GRID, LARGE_GRID)])
        call.get(120)
        self.assertRegex(call.logs(), r"^hint: result\[1\].*drops its index.*\nhint: result\[3\].*is slow.*binary=True.*\n$")

    def test_the_same_values_pass_through_bash(self):
        self.deploy("shell.sh", 'same() { echo "$1"; }\n')
        for n, value in enumerate(FIXTURES + STORED):
            with self.subTest(n):
                self.same(Socket("shell.same")(value), value)

    def test_the_guide_and_its_example(self):
        guide, example = (ROOT / "docs/guides/data.md").read_text(), ROOT / "examples/prices"
        listings = dict(re.findall(r"```python\n# (\S+)\n(.*?)```", guide, re.S))
        self.assertEqual(list(listings), ["training.py", "serving.py", "app.py"])
        for name, code in listings.items():
            self.assertIn(code, (example / name).read_text())
        self.commit({"pyproject.toml": (example / "pyproject.toml").read_text(), **{file.name: PACKAGES + file.read_text() for file in example.glob("*.py")}})
        env = {**os.environ, "FLOW_API": self.node.address, "PYTHONPATH": str(ROOT / "sdk/python")}
        for command, script, output in re.findall(r"^flowcli (.*)|^\$ python3 (.*)\n([^$`]*)", guide, re.M):
            if command:
                self.flowcli(*command.split())
            else:
                self.assertEqual(subprocess.check_output([sys.executable, "-B", script], cwd=self.repository, env=env, text=True, timeout=300), output)
        self.assertEqual((self.repository / "out/fit.svg").read_text().count("<circle"), 500)
        self.assertEqual([len(pd.read_feather(file)) for file in (self.repository / "cleaned").iterdir()], [98_000])

    def test_json_callers_send_and_receive_tags(self):
        tag = {"$flow.blob": "data:application/octet-stream;base64,aGk=", "type": "application/octet-stream", "size": 2}
        self.assertEqual(self.flowcli("task", "run", "-s", "functions.kind", "-d", json.dumps(tag)), "bytes\n")
        self.assertEqual(json.loads(self.flowcli("run", "functions.echo", json.dumps(tag))), tag)

    def test_an_endpoint_accepts_infinity_as_a_float(self):
        self.deploy("web.py", "def negate(x: float):\n    return -x\n", "--endpoint", "/web")
        url = f"http://{self.node.address.removeprefix('http://')}/web/negate"
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, b'{"x": {"$flow.float": "Infinity"}}', 60) as response:
            self.assertEqual(json.load(response), {"$flow.float": "-Infinity"})

    def test_a_pickled_array_is_not_loaded(self):
        np.save(out := io.BytesIO(), np.array([{}]), allow_pickle=True)
        tag = {"$flow.blob": "data:application/x-npy;base64," + base64.b64encode(out.getvalue()).decode(), "type": "application/x-npy", "size": out.tell()}
        self.assertRaisesRegex(RemoteError, "cannot decode.*allow_pickle", Socket("functions.kind"), tag)

    def test_a_missing_decoder_fails_a_call_and_stalls_a_durable_call(self):
        self.deploy("without_arrow.py", MODULE + "sys.modules['pyarrow'] = None\n")
        cause = "the package pyarrow is required"
        self.assertRaisesRegex(RemoteError, cause, Socket("without_arrow.kind"), blob(FRAME))
        self.assertRaisesRegex(RemoteError, cause, Socket("without_arrow.kind"), blob(LARGE_FRAME))
        self.assertRaisesRegex(RemoteError, cause, Socket("without_arrow.Box.put"), "a", blob(FRAME))
        call = Socket("without_arrow.relay").enqueue(blob(FRAME))
        self.until(lambda: call.stalled)
        self.assertIn(cause, self.flowcli("workflow", "show", call.id))
        self.assertFalse(call.done())

    @unittest.skipUnless(shutil.which("npm"), "SKIPPED: Node.js is not installed")
    def test_the_same_values_pass_through_node_js(self):
        self.deploy("script.js", SCRIPT)
        for n, value in enumerate(FIXTURES + STORED):
            with self.subTest(n):
                self.same(Socket("script.relay")(value), value)
                self.same(Socket("script.client")(value), value)
        self.assertEqual(Socket("script.describe")(blob(GRID)), ["Float32Array", [2, 3], [0, 1, 2, 3, 4, 5]])
        self.assertEqual(Socket("script.describe")(b"\1\2"), ["Buffer", None, [1, 2]])
        array, *others = Socket("script.create")()
        self.same(array, np.array([[1, 2], [3, 4]], "int16"))
        self.same(others, [b"bc", [0.5, math.nan]])


if __name__ == "__main__":
    unittest.main()
