"""Tests of elasticcode.celery against a real node. `make celery` runs them with an interpreter that has Celery."""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import sysconfig
import time
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone
from pathlib import Path
from socket import gethostname
from types import SimpleNamespace
from unittest import mock

ROOT = Path(__file__).resolve().parents[4]
PROJECT = Path(__file__).parent / "project"
sys.path[:0] = [str(ROOT / "sdk/python"), str(PROJECT)]
sys.path.append(str(ROOT / "sdk/python/tests"))

import shop  # noqa: E402
from celery import Celery, beat, chain, chord, exceptions, group, schedules  # noqa: E402
from celery.app.task import Context  # noqa: E402
from deployment import BIN  # noqa: E402
from kombu.common import Broadcast  # noqa: E402

from elasticcode import NotFound, Refused, Snooze, Socket, Unreachable, _celery_app, run_tags, testing  # noqa: E402
from elasticcode._background import _mux, _outbox  # noqa: E402
from elasticcode._calls import _dispatch  # noqa: E402
from elasticcode._celery import _beat, _broker, _cancellation, _executor, _groups, _pending, _prefetch, _store  # noqa: E402
from elasticcode._transport import _client  # noqa: E402
from elasticcode.celery import Backend, NotSupported  # noqa: E402

TIMEOUT = 120  # seconds; it only stops a test that hangs
INSTALLED = ["--python", sys.executable, "--env", "PYTHONPATH=" + sysconfig.get_path("purelib")]  # instead of requirements, which need an index
running = SimpleNamespace(stack=contextlib.ExitStack())


def setUpModule():
    unittest.addModuleCleanup(running.stack.close)
    os.environ.setdefault("FLOW_BIN", str(BIN))
    running.node = node = running.stack.enter_context(testing.node())
    running.events, code = node.directory / "events", node.directory / "shop"
    running.events.mkdir()
    shutil.copytree(PROJECT, code, ignore=shutil.ignore_patterns("__pycache__"))
    deploy(code, "--celery", "shop.app", "-Q", "celery,mail", "--beat", "-w", 2, "--env", f"SHOP_EVENTS={running.events}")


def deploy(code, *flags):
    environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
    for command in ("init -q", "add .", "-c user.name=test -c user.email=test@localhost -c commit.gpgSign=false commit -qm shop"):
        subprocess.run(["git", *command.split()], cwd=code, env=environment, check=True)
    running.node.flowcli("spawn", "-g", code.as_uri(), *flags, *INSTALLED)


def until(holds):
    deadline = time.monotonic() + TIMEOUT
    while not holds():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.02)


def recorded(name):
    """Waits for an event. Its file exists before it is written, and a task can be killed in between."""
    file = running.events / name
    until(lambda: file.exists() and file.read_text())


def ask(method, **request):
    return _client.current().ask(method, request)


def calls_of(task_id):
    return ask("Tasks/ListCalls", tags=[f"celery_id={task_id}"]).get("calls", [])


def socket(name):
    return ask("Objects/Get", kind="KIND_SOCKET", name=name)["object"]["socket"]


DURABLE_PROJECT = {
    "pyproject.toml": '[tool.elasticcode]\ncelery = "books.app"\n',
    "books.py": """import elasticcode.celery
from celery import Celery

app = Celery("books", broker="elasticcode://", include=["lending"])
app.conf.task_default_queue = "books"
""",
    "lending.py": """from books import app
from elasticcode import Actor, actor, durable, task

@app.task
def remind():
    pass

@actor
class Shelf:
    def take(self):
        self.taken = getattr(self, "taken", 0) + 1
        return self.taken

@task
def publish():
    return remind.delay().id

@durable
async def lend(shelf):
    return [await Actor(Shelf, shelf).take.submit(), await publish.submit()]
""",
}

FORKED_PROJECT = {
    "pyproject.toml": '[tool.elasticcode]\ncelery = "forked.app"\nconcurrency = 2\n',
    "forked.py": """import json, os, socket
import elasticcode.celery
from celery import Celery, signals

app = Celery("forked", broker="elasticcode://")
app.conf.task_default_queue = "forked"
UNSAFE, SENT = socket.socket(), {"import": [os.getpid()]}
for name in ("worker_init", "worker_before_create_process", "worker_process_init"):
    getattr(signals, name).connect(lambda name=name, **_: SENT.setdefault(name, []).append(os.getpid()), weak=False)

@app.task
def report(path):
    with open(path + ".new", "w") as file:
        file.write(json.dumps([os.getpid(), SENT]))
    os.rename(path + ".new", path)
""",
}


class Projects(unittest.TestCase):
    def test_forked_workers_send_worker_process_init_after_the_fork(self):
        code, report = running.node.directory / "forked", running.node.directory / "report"
        code.mkdir()
        for name, text in FORKED_PROJECT.items():
            (code / name).write_text(text)
        deploy(code)
        shop.app.send_task("forked.report", [str(report)], queue="forked", ignore_result=True)
        until(report.exists)
        worker, sent = json.loads(report.read_text())
        self.assertEqual(sent, {"import": sent["import"], "worker_init": sent["import"], "worker_before_create_process": sent["import"], "worker_process_init": [worker]})
        self.assertNotIn(worker, sent["import"])
        running.node.flowcli("delete", "processor", "forked", "--force")

    def test_a_celery_project_can_have_a_durable_function(self):
        code = running.node.directory / "books"
        code.mkdir()
        for name, text in DURABLE_PROJECT.items():
            (code / name).write_text(text)
        deploy(code, "-w", 1)
        taken, task_id = Socket("lending.lend")("a")
        self.assertEqual(taken, 1)
        until(lambda: [call["state"] for call in calls_of(task_id)] == ["finished"])
        running.node.flowcli("spawn", "-g", code.as_uri(), "-Q", "loans", "-n", "loans", *INSTALLED)  # it must not claim the same sockets
        for processor in ("loans", "books"):
            running.node.flowcli("delete", "processor", processor, "--force")


class Tasks(unittest.TestCase):
    def test_values_survive_each_serializer(self):
        value = {"big": 2**63 + 1, "text": "é\n", "when": datetime(2030, 1, 2, tzinfo=timezone.utc)}
        for options in ({}, {"serializer": "pickle"}, {"compression": "zlib"}):
            with self.subTest(options):
                self.assertEqual(shop.same.apply_async([value], **options).get(TIMEOUT), value)

    def test_routes_and_headers_reach_the_task(self):
        self.assertEqual(shop.where.apply_async(headers={"tenant": "ada"}).get(TIMEOUT), ["mail", "ada"])

    def test_a_long_name_and_a_rate_limit_become_a_socket(self):
        result = shop.limited.delay()
        self.assertEqual(result.get(TIMEOUT), "ran")
        self.assertEqual(socket(calls_of(result.id)[0]["socket"])["ratelimit"], "30/m")

    def test_an_unknown_task_or_queue_raises_in_the_caller(self):
        with self.assertRaisesRegex(NotFound, "task shop.ad is not deployed for queue celery"):
            shop.app.send_task("shop.ad")
        with self.assertRaisesRegex(NotFound, "-Q other"):
            shop.add.apply_async((1, 2), queue="other")

    def test_a_failure_is_a_result_and_a_dead_letter(self):
        result = shop.fails.delay()
        self.assertRaisesRegex(KeyError, "pen", result.get, TIMEOUT)
        recorded(f"failed-{result.id}")
        until(lambda: calls_of(result.id)[0]["state"] == "failed")
        self.assertEqual(calls_of(result.id)[0]["error"]["type"], "KeyError")
        self.assertEqual(calls_of(result.id)[0]["tries"], 1)

    def test_each_retry_is_a_call(self):
        result = shop.flaky.delay()
        self.assertEqual(result.get(TIMEOUT), 2)
        until(lambda: [call["state"] for call in calls_of(result.id)] == ["finished"] * 3)

    def test_run_tags_follow_a_canvas_and_a_revocation(self):
        with run_tags(tenant="a"):
            result = (group(shop.add.s(1, 2), shop.add.s(3, 4)) | shop.same.s() | shop.tenant.s()).delay()
            delayed = shop.tenant.apply_async(countdown=3600)
        with run_tags(tenant="b"):
            delayed.revoke()
        self.assertEqual(result.get(TIMEOUT), "a")
        self.assertEqual([call["runTags"] for call in calls_of(delayed.id)], [["tenant=a"]] * 2)

    def test_a_task_that_is_published_during_a_group_keeps_its_run_tags(self):
        results = []

        def members():
            for tenant in "abcd":
                with run_tags(tenant=tenant):
                    results.append(shop.tenant.delay())
                yield shop.tenant.s()

        self.assertEqual(group(members()).delay().get(TIMEOUT), [None] * 4)
        self.assertEqual([result.get(TIMEOUT) for result in results], list("abcd"))

    def test_a_snooze_fails_the_call_like_its_task(self):
        result = shop.snoozes.delay()
        until(lambda: calls_of(result.id)[0]["state"] == "failed")
        self.assertIn("use self.retry", calls_of(result.id)[0]["error"]["message"])
        self.assertEqual(result.state, "FAILURE")

    def test_an_expired_task_is_revoked(self):
        self.assertRaises(exceptions.TaskRevokedError, shop.add.apply_async((1, 2), expires=0).get, TIMEOUT)

    def test_time_limits(self):
        self.assertEqual(shop.sleeps.apply_async([True], soft_time_limit=0.5).get(TIMEOUT), "soft")
        self.assertRaises(exceptions.TimeLimitExceeded, shop.sleeps.apply_async(time_limit=0.2).get, TIMEOUT)

    def fails_once_at_its_time_limit(self, send, message=""):
        for _ in range(20):  # on a busy machine, the limit can expire before the task records its start
            result = send()
            self.assertRaisesRegex(exceptions.TimeLimitExceeded, message, result.get, TIMEOUT)
            file = running.events / f"began-{result.id}"
            if starts := file.exists() and file.read_text():
                break
        self.assertEqual(starts, ".")
        return result

    def test_a_task_cannot_outlive_its_time_limit(self):
        for then_raise in (False, True):
            result = self.fails_once_at_its_time_limit(shop.catches_everything.s(then_raise).set(link=shop.note.si("linked")).delay)
            until(lambda result=result: not (running.events / f"process-{result.id}").exists())
            self.assertEqual([(running.events / f"{event}-{result.id}").read_text() for event in ("cleaned", "task_failure")], [".", "."])
            self.assertEqual(len(ask("Tasks/ListCalls", tags=[f"celery_root={result.id}"])["calls"]), 1)

    def test_a_time_limit_sends_task_failure_if_celery_does_not(self):
        request = mock.Mock(id="silent", task=shop.add)  # like a request of Celery 5.5
        with mock.patch.object(shop, "record") as record:
            _celery_app.Executor(shop.app, "host", "")._timed_out(request, 1)
        record.assert_called_once_with("task_failure-silent")

    def test_a_task_in_c_code_fails_once_at_its_time_limit(self):
        self.fails_once_at_its_time_limit(shop.stuck_in_c.delay)

    def test_time_limits_do_not_use_the_alarm(self):
        self.assertRaises(exceptions.SoftTimeLimitExceeded, shop.uses_alarm.delay().get, TIMEOUT)

    def test_time_limits_without_real_time_signals(self):
        program = """if True:
            import signal, threading, time
            del signal.SIGRTMIN  # as on macOS
            from elasticcode._celery import _time_limits
            del _time_limits._Timer
            _time_limits._KILL_DELAY = 600
            with _time_limits.TimeLimits(600, 700, print):
                pass
            print(threading.active_count())
            for soft, hard in (0.05, None), (None, 0.05):
                try:
                    with _time_limits.TimeLimits(soft, hard, lambda *_: None):
                        while True:
                            time.sleep(1)
                except BaseException as error:
                    print(type(error).__name__)
        """
        printed = subprocess.check_output([sys.executable, "-c", program], cwd=ROOT / "sdk/python", text=True, timeout=TIMEOUT)
        self.assertEqual(printed.split(), ["1", "SoftTimeLimitExceeded", "HardLimit"])

    def test_a_time_limit_of_flow_fails_the_task(self):
        running.node.flowcli("update", "socket", "mail.shop.sleeps", "--timelimit", "5s")  # it also limits the attempt that stores the failure
        self.fails_once_at_its_time_limit(lambda: shop.sleeps.apply_async(queue="mail"), "time limit of 5s")

    def test_a_worker_above_its_memory_limit_is_replaced_after_its_task(self):
        ready = (running.events / "worker_ready").read_text()
        self.assertEqual(len(set(group(shop.leaks.s() for _ in range(4)).delay().get(TIMEOUT))), 4)
        self.assertEqual((running.events / "worker_ready").read_text(), ready)

    def test_a_crash_fails_the_task_unless_it_asks_for_redelivery(self):
        self.assertRaises(exceptions.WorkerLostError, shop.crashes.delay().get, TIMEOUT)
        self.assertEqual(shop.survives.delay().get(TIMEOUT), "redelivered")

    def test_reject_requeues(self):
        self.assertEqual(shop.rejects.delay().get(TIMEOUT), "redelivered")

    def test_a_repeated_attempt_does_not_publish_again(self):
        task_id, call = str(uuid.uuid4()), str(uuid.uuid4())
        for attempt in (1, 2):
            with mock.patch.dict(os.environ, FLOW_CALL=call, FLOW_ATTEMPT=str(attempt)):
                shop.add.apply_async((1, 2), task_id=task_id, countdown=attempt / 100)
        self.assertEqual(len(calls_of(task_id)), 1)


class Results(unittest.TestCase):
    def test_a_large_result_is_stored_and_forgotten(self):
        value = "é" * 300_000
        result = shop.same.delay(value)
        self.assertEqual(result.get(TIMEOUT), value)
        result.forget()
        self.assertEqual(shop.app.AsyncResult(result.id).state, "PENDING")

    def test_a_success_is_never_replaced(self):
        result = shop.add.delay(1, 2)
        result.get(TIMEOUT)
        shop.app.backend.mark_as_failure(result.id, KeyError())
        self.assertEqual(shop.app.backend.get_task_meta(result.id, cache=False)["result"], 3)

    def test_a_late_retry_does_not_replace_the_outcome_of_the_next_attempt(self):
        # Celery publishes a retry before it stores the state RETRY, so the next attempt can end at any point in between.
        for state, outcome in (("SUCCESS", 2), ("FAILURE", KeyError("pen"))):
            with self.subTest(state):
                earlier, later, task_id = Backend(app=shop.app), Backend(app=shop.app), str(uuid.uuid4())
                write = earlier._store.write

                def overtaken(*args, later=later, task_id=task_id, state=state, outcome=outcome, write=write):
                    later.store_result(task_id, outcome, state, request=Context(retries=2))
                    return write(*args)

                with mock.patch.object(earlier._store, "write", overtaken):
                    earlier.mark_as_retry(task_id, OSError("try again"), request=Context(retries=1))
                self.assertEqual(later.get_state(task_id), state)

    def test_reading_a_state_has_a_short_timeout_but_a_wait_does_not(self):
        backend = Backend(app=shop.app)
        for read, seconds in ((backend.get_state, 5), (backend.wait_for, 30)):
            with mock.patch.object(_client.current(), "ask", side_effect=Unreachable("no node")) as request:
                self.assertRaises(Exception, read, "any")  # noqa: B017 (Celery's versions wrap it differently)
            self.assertEqual(request.call_args.kwargs["patience"], seconds)

    def test_checks_of_unfinished_tasks_are_limited_and_reach_every_task(self):
        checks, checked = _pending.Checks(), []
        for second in range(3):
            with mock.patch.object(_pending, "monotonic", return_value=second):
                checked.append([n for n in range(50) if checks.take(str(n))])
        self.assertEqual(checked, [list(range(20)), list(range(20, 40)), list(range(40, 50))])

    def test_results_expire(self):
        result = shop.add.delay(1, 2)
        result.get(TIMEOUT)
        actor = ask("Actors/Get", **{"class": "celery.result-store", "actorId": "celery-task-meta-" + result.id})
        self.assertEqual(timedelta(microseconds=int(actor["expires"]) - int(actor["updated"])), timedelta(days=1))

    def test_canvas(self):
        nested = shop.add.s(1, 1) | group(shop.add.s(1), shop.add.s(2))
        self.assertEqual((shop.add.s(1, 2) | shop.add.s(3)).delay().get(TIMEOUT), 6)
        self.assertEqual(group(shop.add.s(n, n) for n in range(3)).delay().get(TIMEOUT), [0, 2, 4])
        self.assertEqual(chord([shop.same.s(1), shop.quiet.s(2)])(shop.same.s()).get(TIMEOUT), [1, 2])
        self.assertEqual(chord([shop.same.s(1), nested])(shop.same.s()).get(TIMEOUT), [1, [3, 4]])

    def test_a_failed_member_fails_the_chord(self):
        body = chord([shop.same.s(1), shop.fails.s()])(shop.same.s())
        self.assertRaisesRegex(exceptions.ChordError, "pen", body.get, TIMEOUT, follow_parents=False)

    def test_a_redelivered_member_counts_once(self):
        backend, group_id, size, body = shop.app.backend, str(uuid.uuid4()), 70, shop.same.s()
        result = body.freeze()
        backend.set_chord_size(group_id, size)
        for index in (*range(size - 1), 0, size - 2, size - 1):  # 0 is on a full page, and the other is in the counter
            request = Context(id=f"{group_id}-{index}", group=group_id, group_index=index, chord=body, delivery_info={"redelivered": True})
            self.assertEqual(calls_of(result.id), [])
            backend.mark_as_done(request.id, index, request)
        self.assertEqual(result.get(TIMEOUT), list(range(size)))

    def test_concurrent_members_count_once_when_responses_are_lost(self):
        group_id, size, body, add = str(uuid.uuid4()), 200, shop.same.s(), _store.Store._add
        result, values = body.freeze(), [n if n % 3 else "long" * 100 for n in range(size)]

        def add_twice(*arguments, **fields):
            add(*arguments, **fields)
            return add(*arguments, **fields)

        def complete(first):
            backend = Backend(app=shop.app)
            for index in range(first, size, 4):
                request = Context(id=f"{group_id}-{index}", group=group_id, group_index=index, chord=body)
                backend.mark_as_done(request.id, values[index], request)

        shop.app.backend.set_chord_size(group_id, size)
        with mock.patch.object(_store.Store, "_add", add_twice), ThreadPoolExecutor(4) as pool:
            list(pool.map(complete, range(4)))
        self.assertEqual(result.get(TIMEOUT), values)
        self.assertEqual(len(calls_of(result.id)), 1)


class Batches(unittest.TestCase):
    """Counts the requests of a caller's backend. The prefetcher's clock advances only when a test says so."""

    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.clock = stack.enter_context(mock.patch.object(_prefetch, "monotonic", return_value=100.0))
        stack.enter_context(mock.patch.object(_pending, "monotonic", self.clock))
        self.requests = stack.enter_context(mock.patch.object(_client.current(), "ask", wraps=_client.current().ask))
        self.worker = Backend(app=shop.app)
        self.caller = Backend(app=shop.app)
        stack.enter_context(mock.patch.object(type(shop.app), "backend", self.caller))

    def waiting(self, count):
        return [shop.same.s(n).set(countdown=3600) for n in range(count)]

    def finished(self, values):
        results = [task.delay() for task in self.waiting(len(values))]
        for result, value in zip(results, values):
            self.worker.mark_as_done(result.id, value)
        self.requests.reset_mock()
        return results

    def test_results_that_are_read_in_order_share_requests(self):
        results = self.finished(range(70))
        self.assertEqual([result.get(TIMEOUT) for result in results], list(range(70)))
        self.assertEqual(self.requests.call_count, 2)

    def test_a_join_reads_results_that_exceed_one_response(self):
        values = [str(n) * 240_000 for n in range(8)]
        self.assertEqual(shop.app.ResultSet(self.finished(values)).join_native(TIMEOUT), values)
        self.assertEqual(self.requests.call_count, 2)

    def test_a_prefetched_state_that_can_change_is_read_again(self):
        first, pending, failed = (task.delay() for task in self.waiting(3))
        self.worker.mark_as_failure(failed.id, KeyError())
        self.assertEqual(first.state, "PENDING")
        for result in (pending, failed):
            self.worker.mark_as_done(result.id, 1)
            self.assertEqual(result.state, "SUCCESS")

    def test_a_prefetched_result_can_be_forgotten(self):
        first, here, elsewhere = self.finished(range(3))
        first.get(TIMEOUT)
        here.forget()
        self.assertEqual(here.state, "PENDING")
        self.worker.forget(elsewhere.id)
        self.clock.return_value += 1
        self.assertEqual(elsewhere.state, "PENDING")

    def test_one_request_checks_the_header_of_a_chord(self):
        body = chord(self.waiting(10))(shop.same.s())
        self.requests.reset_mock()
        body.parent.maybe_throw()
        self.assertEqual(self.requests.call_count, 1)

    def test_a_member_is_not_pending_after_a_newer_read_or_a_pause(self):
        for then in (lambda: self.caller.get_state("other"), lambda: self.clock.configure_mock(return_value=100.01)):
            first, second = group(self.waiting(2)).delay().results
            self.assertEqual(first.state, "PENDING")
            self.worker.mark_as_done(second.id, 1)
            then()
            self.assertEqual(second.state, "SUCCESS")

    def test_only_a_wait_with_later_tasks_polls_slowly(self):
        results = [task.delay() for task in self.waiting(5)]
        self.assertFalse(results[0].ready())
        self.assertGreater(self.caller._prefetcher.backlog(), 0)
        self.assertFalse(self.waiting(1)[0].delay().ready())
        self.assertEqual(self.caller._prefetcher.backlog(), 0)

    def test_one_request_stores_and_counts_a_member(self):
        body = shop.same.s()
        result = chord(self.waiting(2))(body)
        first, last = (Context(id=member.id, group=result.parent.id, group_index=n, chord=body.set(task_id=result.id)) for n, member in enumerate(result.parent))
        self.requests.reset_mock()
        self.worker.mark_as_done(first.id, "a", first)
        self.assertEqual(self.requests.call_count, 1)
        self.assertEqual(self.worker.get_result(first.id), "a")
        self.worker.mark_as_done(last.id, "b", last)
        self.assertEqual(result.get(TIMEOUT), ["a", "b"])


class Groups(unittest.TestCase):
    def test_a_group_shares_requests_and_is_durable_on_return(self):
        # The I/O thread sends nothing until the group starts to wait.
        hold, wait = mock.patch.object(_outbox.Outbox, "send"), _groups._Buffer.wait
        self.addCleanup(hold.stop)

        def release(buffer):
            hold.stop()
            _mux.current()._started().wake()
            wait(buffer)

        hold.start()
        with mock.patch.object(_groups._Buffer, "wait", release), mock.patch.object(_outbox, "_request", wraps=_outbox._request) as request:
            result = group(shop.add.s(n, 1) for n in range(50)).apply_async(retry_policy={"max_retries": None})
        self.assertEqual(len(request.call_args_list[0].args[1]), 50)
        self.assertTrue(all(calls_of(member.id) for member in result.results))
        self.assertEqual(result.get(TIMEOUT), list(range(1, 51)))

    def test_a_long_group_waits_for_its_oldest_messages(self):
        with mock.patch.object(_groups, "_MAX_UNSENT", 4):
            self.assertEqual(group(shop.add.s(n, 1) for n in range(12))().get(TIMEOUT), list(range(1, 13)))

    def test_a_generator_can_wait_for_its_first_task(self):
        def header():
            yield shop.note.si("first-member")
            yield from (shop.same.s(n) for n in range(2))  # Celery reads ahead
            recorded("first-member")

        self.assertEqual(chord(header(), shop.same.s())().get(TIMEOUT), [None, 0, 1])

    def test_an_unknown_member_raises_in_the_caller(self):
        with self.assertRaisesRegex(NotFound, "-Q other"):
            group(shop.add.s(1, 2), shop.add.s(1, 2).set(queue="other"))()

    def test_an_unreachable_network_raises_as_in_celery(self):
        with mock.patch.object(_outbox.Outbox, "send"), mock.patch.object(_dispatch, "ENQUEUE_TIMEOUT", 0.01):
            self.assertRaises(exceptions.OperationalError, group(shop.add.s(1, 2), shop.add.s(3, 4)))
        _mux.current()._started().wake()


class Control(unittest.TestCase):
    def test_revoke_cancels_a_delayed_member_of_a_chord(self):
        member = shop.add.s(1, 2).set(countdown=3600)
        waiting = member.freeze()
        result = chord([member, shop.add.s(3, 4)])(shop.same.s())
        self.assertEqual(calls_of(waiting.id)[0]["held"], "delayed")
        waiting.revoke()
        self.assertRaises(exceptions.TaskRevokedError, waiting.get, TIMEOUT)
        self.assertRaises(exceptions.ChordError, result.get, TIMEOUT, follow_parents=False)
        recorded(f"revoked-{waiting.id}-False")

    def test_only_terminate_stops_a_running_task(self):
        result = shop.sleeps.delay()
        recorded(f"began-{result.id}")
        result.revoke()
        self.assertEqual([call["state"] for call in calls_of(result.id)], ["running"])
        result.revoke(terminate=True)
        self.assertRaises(exceptions.TaskRevokedError, result.get, TIMEOUT)
        recorded(f"revoked-{result.id}-True")

    def test_revoke_stops_the_retries_of_a_running_task(self):
        result = shop.retries_when_released.delay()
        recorded(f"began-{result.id}")
        result.revoke()
        (running.events / f"release-{result.id}").touch()
        self.assertRaises(exceptions.TaskRevokedError, result.get, TIMEOUT)
        self.assertEqual((running.events / f"began-{result.id}").read_text(), ".")

    def test_revoke_stops_a_later_step_of_a_canvas(self):
        for join in (chain, lambda first, last: chord([first], last)):
            first = shop.returns_when_released.s()
            release = running.events / f"release-{first.freeze().id}"
            result = join(first, shop.add.si(1, 2)).delay()
            result.revoke()
            release.touch()
            self.assertRaises(exceptions.TaskRevokedError, result.get, TIMEOUT)
            recorded(f"revoked-{result.id}-False")

    def test_a_call_that_flow_cancels_is_revoked(self):
        alone, members = shop.add.apply_async((1, 2), countdown=3600), group([shop.add.s(1, 2).set(countdown=3600)]).delay()
        for result, task in ((alone, alone), (members, members[0])):
            running.node.flowcli("task", "cancel", "--tag", "celery_id=" + task.id, "--yes")
            self.assertRaises(exceptions.TaskRevokedError, result.get, TIMEOUT)

    def test_purge_cancels_only_the_calls_of_its_queue(self):
        kept = shop.add.apply_async((1, 2), countdown=3600)
        purged = [shop.add.apply_async((1, 2), countdown=3600, queue="mail") for _ in range(260)]
        with shop.app.connection() as connection:
            channel = connection.default_channel
            self.assertEqual([tuple(channel.queue_declare("mail", passive)) for passive in (True, False)], [("mail", len(purged), 0)] * 2)
            self.assertEqual(channel.queue_purge("mail"), len(purged))
            self.assertEqual(channel.queue_declare("mail").message_count, 0)
        self.assertEqual([calls_of(result.id)[0]["state"] for result in (kept, purged[0])], ["queued", "cancelled"])

    def test_purge_fails_if_its_list_may_be_incomplete(self):
        with mock.patch.object(_client, "current") as network:
            network().ask.return_value = {"asOf": [{"group": 1, "index": "7"}, {"group": 2}]}
            self.assertRaisesRegex(Unreachable, "partition 2 has no quorum", _cancellation.purge, "mail.shop.add")
            network().ask.side_effect = [{**network().ask.return_value, "nextPageToken": "more"}, {}]  # only the first page needs a leader
            self.assertRaisesRegex(Unreachable, "partition 2 has no quorum", _cancellation.purge, "mail.shop.add")

    def test_no_answer_comes_from_a_list_that_may_be_incomplete(self):
        with shop.app.connection() as connection:
            channel = connection.default_channel
            readers = {
                "is_revoked": lambda: _cancellation.is_revoked("id"),
                "is_published": lambda: _cancellation.is_published("id"),
                "report_if_ended": lambda: _cancellation.report_if_ended("", "id"),
                "revoke": lambda: _cancellation.revoke("", "id", False),
                "message_count": lambda: channel._size("mail"),
            }
            with mock.patch.object(_client, "current") as network, mock.patch.object(channel, "_sockets", return_value=["mail.shop.add"]):
                network().ask.return_value = {"asOf": [{"group": 1, "index": "7"}, {"group": 2}]}
                for name, read in readers.items():
                    with self.subTest(name):
                        self.assertRaisesRegex(Unreachable, "partition 2 has no quorum", read)

    def test_a_retry_snoozes_until_its_revocation_can_be_checked(self):
        executor = _executor.Executor(shop.app, "celery@host", "")
        with mock.patch.object(_client, "current") as network, mock.patch.object(executor, "_request") as request, mock.patch.object(_executor, "_canvas"):
            network().ask.return_value = {"asOf": [{"group": 2}]}
            request().id = "id"
            self.assertRaisesRegex(Snooze, "partition 2 has no quorum", executor.run, {"headers": {"retries": 1}})
            request().execute_using_pool.assert_not_called()

    def test_revoke_fails_if_a_call_may_still_run(self):
        with mock.patch.object(_client, "current") as network:
            network().ask.side_effect = [{"calls": [{"id": "a", "error": {"kind": "UNAVAILABLE", "reason": "no leader"}}]}, {}]
            self.assertRaisesRegex(Unreachable, "no leader", _cancellation.revoke, "", "id", False)
            network().ask.side_effect = [{"calls": [{"id": "a", "error": {"kind": "NOT_FOUND"}}]}, {}]
            _cancellation.revoke("", "id", False)

    def test_a_task_can_revoke_an_unpublished_one(self):
        later = str(uuid.uuid4())
        shop.revokes.delay(later).get(TIMEOUT)
        self.assertTrue(_cancellation.is_revoked(later))

    def test_ping(self):
        here = "celery@" + gethostname()
        self.assertEqual(shop.app.control.ping([here], timeout=TIMEOUT), [{here: {"ok": "pong"}}])
        self.assertEqual(shop.app.control.ping(limit=1, timeout=TIMEOUT), [{"celery@shop": {"ok": "pong"}}])
        self.assertEqual(shop.app.control.ping(["celery@other"], timeout=0.01), [])
        self.assertEqual(shop.app.control.ping(pattern="*@other", matcher="glob", timeout=0.01), [])
        self.assertTrue(shop.app.control.ping(pattern="*@shop", matcher="glob", limit=1, timeout=TIMEOUT))

    def test_commands_work_with_pickle(self):
        with Celery(broker="elasticcode://", set_as_current=False, changes={"task_serializer": "pickle", "accept_content": ["pickle"]}) as app:
            self.assertEqual(app.control.ping(limit=1, timeout=TIMEOUT), [{"celery@shop": {"ok": "pong"}}])
            result = shop.add.apply_async((1, 2), countdown=3600)
            app.control.revoke(result.id)
        self.assertRaises(exceptions.TaskRevokedError, result.get, TIMEOUT)

    def test_a_processor_responds_while_it_replaces_a_worker(self):
        processor = ask("Objects/Get", kind="KIND_PROCESSOR", name="shop")["object"]
        self.assertTrue(_broker._is_live({**processor, "status": "starting"}))
        self.assertFalse(_broker._is_live({**processor, "status": "stopped"}))

    def test_unsupported_features_name_the_alternative(self):
        self.assertRaisesRegex(NotSupported, "flowcli ls calls --state running", shop.app.control.inspect().active)
        self.assertRaisesRegex(NotSupported, "directly to a queue", shop.add.apply_async, (1, 2), queue=Broadcast("all"))
        with shop.app.connection() as connection:
            self.assertRaisesRegex(NotSupported, "flowcli spawn --celery", shop.app.amqp.TaskConsumer(connection).consume)


class Deployment(unittest.TestCase):
    def test_workers_send_their_signals(self):
        recorded("worker_process_init")
        recorded("published-when-ready")

    def test_the_broker_url_selects_flow(self):
        def transport(**settings):
            with Celery(set_as_current=False, changes=settings).connection_for_write() as connection:
                return connection.connect().driver_name

        old = {"broker_transport": "elasticcode.celery:Transport"}
        self.assertEqual([transport(broker_url=url) for url in ("elasticcode://", "memory://")], ["elasticcode", "memory"])
        self.assertEqual([transport(**old), transport(**old, broker_url="redis://127.0.0.1:1")], ["elasticcode"] * 2)
        self.assertRaisesRegex(Refused, "remove broker_transport", transport, **old, broker_url="memory://")
        self.assertRaisesRegex(Refused, "FLOW_API", transport, broker_url="elasticcode://127.0.0.1:1")

    def test_beat_publishes_entries(self):
        recorded("beat")
        nightly = socket("beat.nightly")
        self.assertEqual((nightly["cron"], nightly["timezone"]), ("30 2 * * 1,2,3", "Europe/Berlin"))

    def test_beat_publishes_while_all_workers_are_busy(self):
        def published():
            return int(ask("Tasks/ListCalls", socket="celery.shop.note", states=["queued"]).get("total", 0))

        for result in [shop.sleeps.delay() for _ in range(min(2, len(os.sched_getaffinity(0))))]:
            self.addCleanup(result.revoke, terminate=True)
            recorded(f"began-{result.id}")
        before = published()
        until(lambda: published() >= before + 2)

    def test_beat_publishes_through_celerys_scheduler(self):
        apply_entry, entry = beat.Scheduler.apply_entry, {"task": "shop.where", "schedule": 5, "options": {"headers": {}}}

        def monitored(scheduler, entry):
            entry.options["headers"]["tenant"] = f"{entry.name} {entry.schedule.seconds}"
            apply_entry(scheduler, entry)

        with mock.patch.object(beat.Scheduler, "apply_entry", monitored):
            task_id = _beat.publish(shop.app, "report", entry)
        self.assertEqual(shop.app.AsyncResult(task_id).get(TIMEOUT), ["mail", "report 5.0"])
        self.assertEqual(entry["options"], {"headers": {}})
        self.assertRaises(NotFound, _beat.publish, shop.app, "report", {**entry, "task": "shop.missing"})

    def test_beat_names_an_entry_that_cron_cannot_express(self):
        for schedule in (0.5, schedules.crontab(day_of_week="1", day_of_month="1-7")):
            self.assertRaisesRegex(Refused, "'report'.*celery beat", _beat.socket_fields, shop.app, "report", {"schedule": schedule})

    def test_spawn_again_keeps_the_options_and_warnings(self):
        running.node.flowcli("spawn", "-n", "shop")
        processor = ask("Objects/Get", kind="KIND_PROCESSOR", name="shop")["object"]["processor"]
        self.assertEqual(processor["appOptions"], ["beat=true", "queues=celery,mail"])
        self.assertEqual(processor["warnings"], ["worker_max_tasks_per_child has no effect; use --max-calls"])

    def test_a_dry_run_lists_warnings_and_sends_no_signals(self):
        events = running.node.directory / "dry-run"
        events.mkdir()
        flags = ["--celery", "shop.app", "-Q", "celery,mail", "--beat", "--python", sys.executable, "--env", f"SHOP_EVENTS={events}"]
        found = json.loads(running.node.flowcli("-o", "json", "spawn", "-g", PROJECT, *flags, "--dry-run"))
        self.assertEqual(found["warnings"], ["worker_max_tasks_per_child has no effect; use --max-calls"])
        self.assertLessEqual({"beat.nightly", "celery.shop.add", "mail.shop.add"}, set(found["sockets"]))
        self.assertEqual(list(events.iterdir()), [])

    def test_settings_that_cannot_work_are_named(self):
        ours = {"broker_transport": "elasticcode.celery:Transport"}
        for settings, message in (
            ({"broker_url": "memory://"}, "set broker_url"),
            ({**ours, "broker_url": "memory+memory://"}, "remove the broker_url setting"),
            ({**ours, "broker_transport_options": {"prefix": "two"}}, "--prefix"),
            ({**ours, "task_protocol": 1}, "task_protocol = 2"),
            ({**ours, "result_backend": "rpc://"}, "elasticcode.celery:Backend"),
        ):
            with self.subTest(json.dumps(settings)):
                self.assertRaisesRegex(Refused, message, _celery_app._check_settings, Celery(set_as_current=False, changes=settings), "")


if __name__ == "__main__":
    unittest.main()
