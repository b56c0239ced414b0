"""Runs shared Node.js calls with real queues, loggers, exporters and NestJS."""

import contextlib
import hashlib
import json
import re
import sys
import unittest
from pathlib import Path

import psycopg
from postgres import Postgres

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from sharing import MARKER, ROOT, Barrier, deployed, results  # noqa: E402

# isort: split
from driver import WAIT, until  # noqa: E402

from elasticcode import Result, Socket  # noqa: E402
from elasticcode._transport import _client  # noqa: E402

APP = Path(__file__).resolve().parent / "nodejs/app"
CARRIERS = ("p-limit", "p-queue", "bottleneck", "dataloader", "pg")
DIRECT_LOGGERS = ("pino", "pino destination", "winston")
BUFFERED_LOGGERS = ("pino buffer", "pino transport", "winston file", "winston backlog")


def ask(method, **request):
    return _client.current().ask(method, request, patience=WAIT)


def log_of(call_id):
    return "".join(each.get("text", "") for each in ask("Tasks/Logs", id=call_id).get("logs", ()))


def trace_of(marker):
    return hashlib.sha256(marker.encode()).hexdigest()[:32]


def submit_traced(socket, **request):
    return Result(ask("Tasks/Submit", socket=socket, data=json.dumps([request]), traceparent=f"00-{trace_of(request['marker'])}-{16 * '1'}-01")["id"])


def exported(log):
    """Returns the spans and error reports of a call's last attempt."""
    return json.loads(re.findall(r"exported (.*\})", log)[-1])


class Project(unittest.TestCase):
    module, shared = "libraries", True

    @classmethod
    def setUpClass(cls):
        cls.postgres = Postgres(cls.addClassCleanup)
        variables = {**cls.postgres.variables, "MODULE": cls.module, "NODE_PATH": APP.parent / "node_modules"}
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        cls.app = stack.enter_context(deployed(APP, cls.shared, "--name=app", *(f"--env={name}={value}" for name, value in variables.items())))


class Separate(Project):
    """Calls that each have a process. Shared calls must pass the same tests."""

    shared = False

    def assert_each(self, calls, observe, want):
        self.assertEqual(results(calls, observe), [want] * len(calls))

    def test_queued_jobs_keep_their_call(self):
        for carrier in CARRIERS:
            with self.subTest(carrier):
                calls = self.app.interleave("app.Owner.carry", actor=True, carrier=carrier)
                self.assert_each(calls, Result.get, ["own call", "own call"])
                self.assert_each(calls, lambda call: MARKER.findall(log_of(call.id)), ["own"])
                for marker in calls:
                    self.assertEqual(self.stored(marker), {"notes": [[marker, marker]], "received": [marker]})

    def stored(self, marker):
        read = Socket("app.Owner.stored")
        until(lambda: read.enqueue(marker).get(WAIT)["received"])
        return read.enqueue(marker).get(WAIT)

    def test_direct_lines_go_to_their_call(self):
        for logger in DIRECT_LOGGERS:
            with self.subTest(logger):
                self.assert_each(self.app.interleave("app.log", logger=logger), lambda call: MARKER.findall(log_of(call.id)), ["own"] * 4)

    def stall(self, **request):
        call = Socket("app.log_durably").enqueue(request)
        until(lambda: call.stalled or call.done())
        return str(call.stalled or call.get(WAIT))

    def test_logging_stalls_no_durable_call(self):
        for logger in (*DIRECT_LOGGERS, *BUFFERED_LOGGERS, "pino file", "console file"):
            with self.subTest(logger):
                self.assertEqual(self.stall(logger=logger), "done")
        self.assertIn("cannot use timers", self.stall(logger="winston", usesTimer=True))

    def test_reports_and_spans_belong_to_their_attempt(self):
        for socket in ("app.report", "app.report_step"):
            with self.subTest(socket):
                with contextlib.closing(Barrier()) as barrier:
                    calls = {marker: submit_traced(socket, marker=marker, port=barrier.port, fails=True) for marker in self.app.markers()}
                    self.app.meet(barrier, calls)
                for marker, call in calls.items():
                    self.assertIn(marker, str(call.exception(WAIT)))
                    run = ask("Tasks/ListCalls", tracking=ask("Tasks/GetCall", id=call.id)["tracking"])["calls"]
                    self.assertEqual(exported("".join(log_of(each["id"]) for each in run)), {"spans": [trace_of(marker)], "reports": [[marker, marker]]})


class Shared(Separate):
    shared = True

    def node_log(self):
        return (self.app.node.directory / "node.log").read_text()

    def test_buffered_lines_go_to_their_call_or_the_node(self):
        for logger in BUFFERED_LOGGERS:
            with self.subTest(logger):
                for marker, call in self.app.interleave("app.log", logger=logger).items():
                    lines = MARKER.findall(log_of(call.id))
                    self.assertLessEqual(set(lines), {marker})
                    until(lambda marker=marker, lines=lines: len(lines) + self.node_log().count(marker) == 4)

    def test_unbound_jobs_get_their_own_key_or_a_warning(self):
        (self.app.folder / ".flow-dev").touch()  # every call is checked
        self.app.deploy()
        lines = [number for number, line in enumerate((APP / "libraries.js").read_text().splitlines(), 1) if line.endswith(": () => thisCall().key,")]
        wrong = [line for carrier, line in zip(CARRIERS, lines) if "other call" in results(self.app.interleave("app.unbound", carrier=carrier))]
        self.assertTrue(wrong, "no library lost the context")
        until(lambda: all(f"libraries.js:{line}: thisCall() is used in a callback" in self.node_log() for line in wrong))

    def test_the_manual_shows_the_tested_hook(self):
        (hook,) = re.findall(r"aroundCall\(.*\n  Sentry\.captureException.*\n.*\n", (ROOT / "docs/reference/languages.md").read_text("utf-8"))
        self.assertIn(hook, (APP / "telemetry.js").read_text())


class NestJS(Project):
    module = "nest"

    def test_tenants_keep_their_data_through_a_deployment_and_a_shutdown(self):
        database = psycopg.connect(host=self.postgres.host, user="shop", dbname="postgres", autocommit=True)
        self.addCleanup(database.close)
        database.execute("create table orders (marker text, tenant text)")
        orders, calls = {}, {}
        for wave in range(5):
            new = {f"m{wave:08}x{n:03}": {"tenant": f"tenant{n % 20}", "fails": n % 3 == 0} for n in range(100)}
            with contextlib.closing(Barrier()) as barrier:
                running = {marker: submit_traced("app.place", marker=marker, port=barrier.port, **order) for marker, order in new.items()}
                self.app.meet(barrier, running)
                if wave == 1:
                    self.app.deploy()
                elif wave == 3:
                    self.app.stop()
                    barrier.release(*running)
                    self.app.start()
                    running = {marker: Result(call.id) for marker, call in running.items()}
                    self.app.meet(barrier, running)
            for marker, call in running.items():
                self.assertEqual(call.exception(WAIT) is not None, new[marker]["fails"], call.exception())
            orders.update(new)
            calls.update(running)

        self.assertEqual(sorted(database.execute("select * from orders")), [(marker, order["tenant"]) for marker, order in orders.items()])
        for marker, order in orders.items():
            log = log_of(calls[marker].id)
            lines = re.findall(r'"tenant":"(\w+)","msg":"(\w+)"', log)
            self.assertIn(lines, [[(order["tenant"], marker)] * count for count in (2, 3)])  # an interrupted attempt has logged one line
            self.assertEqual(exported(log), {"spans": [trace_of(marker)], "reports": [[order["tenant"], marker]] * order["fails"]})
