"""Each Python call keeps its own data in real libraries, with and without the setting concurrency."""

import psycopg
from python_project import TENANTS, TIMEOUT, PythonProject, traced

from elasticcode import Result, Socket

KINDS = ("plain", "coroutine", "plain_step", "lambda_step", "async_step", "Account.plain", "Account.coroutine")


def send(function, *arguments, tenant=1):
    with traced(tenant):
        return Socket("shop.tasks." + function).enqueue(*arguments)


class Libraries(PythonProject):
    def check_isolation(self, kind, tenants):
        self.records_file.write_text("")
        calls = {number: send(kind, f"tenant{number}", tenant=number) for number in tenants}
        for number, call in calls.items():
            self.assertEqual(str(call.exception(TIMEOUT)), f"tenant{number}", kind)
        spans, reports = self.records("span"), self.records("report")
        ids = {name: call for call, name, _ in spans}  # a step has its own
        names = [f"tenant{number}" for number in tenants]
        self.assertCountEqual(spans, [[ids[name], name, name] for name in names], kind)
        self.assertCountEqual(reports, [[ids[name], name, name, [name], "shop"] for name in names], kind)
        for number, name in zip(tenants, names):
            lines = [f"django {name} +{number:04}", f"httpx {name}", f"structlog {name} {name}", f"loguru {name} {name}"]
            self.assertEqual(Result(ids[name]).logs().splitlines(), lines, kind)

    def check_persistent_connection(self):
        backend = send("backend").get(TIMEOUT)
        self.assertEqual(send("backend").get(TIMEOUT), backend)
        with psycopg.connect(host=self.postgres.host, user="shop", dbname="postgres") as database:
            database.execute("select pg_terminate_backend(%s, 100000)", [backend])
        self.assertNotEqual(send("backend").get(TIMEOUT), backend)

    def check_durable_logs(self):
        call = send("logs")
        self.until(lambda: call.done() or call.stalled)
        self.assertEqual(call.stalled or call.get(), "saved")
        for line in ("structlog durable", "loguru durable", "a log handler cannot use the network"):
            self.assertIn(line, call.logs())

    def test_shared_calls(self):
        with self.worker('django = "settings"\nconcurrency = 100', "shared", TOGETHER="20"):
            self.flowcli("update", "processor", "shop", "-w", "auto")
            for kind in KINDS:
                self.check_isolation(kind, TENANTS)
            self.check_persistent_connection()
            self.check_durable_logs()

    def test_shared_calls_of_an_app_that_sets_up_django(self):
        with self.worker('app = "manual_setup"\nconcurrency = 100', "manual", TOGETHER="20"):
            self.flowcli("update", "processor", "shop", "-w", "auto")
            self.check_isolation("coroutine", TENANTS)

    def test_one_call_at_a_time_in_development(self):
        (self.project / ".flow-dev").touch()
        self.addCleanup((self.project / ".flow-dev").unlink)
        with self.worker('django = "settings"', "alone", TOGETHER="1"):
            for kind in KINDS:
                self.check_isolation(kind, TENANTS[:3])
            self.check_persistent_connection()
            self.check_durable_logs()
            call = send("writes")
            self.until(lambda: call.done() or call.stalled)
            self.assertIn("cannot write files", call.stalled)
            call.cancel(force=True)
