"""The Celery application that test_celery.py deploys. Its tasks record what happens in the directory SHOP_EVENTS."""

import ctypes
import os
import signal
import threading
import time
from pathlib import Path

from celery import Celery, Task, signals
from celery.exceptions import Reject, SoftTimeLimitExceeded
from celery.schedules import crontab
from kombu import Queue

import elasticcode.celery  # noqa: F401

app = Celery("shop")
app.conf.update(
    broker_url="elasticcode://",
    result_backend="elasticcode.celery:Backend",
    accept_content=["json", "pickle"],
    task_queues=[Queue("celery"), Queue("mail")],
    task_routes={"shop.where": {"queue": "mail"}},
    worker_max_tasks_per_child=100,
    worker_max_memory_per_child=200 << 10,
    timezone="Europe/Berlin",
    beat_schedule={
        "every second": {"task": "shop.note", "schedule": 1, "args": ["beat"]},
        "nightly": {"task": "shop.note", "schedule": crontab("30", "2", "mon-wed"), "args": ["night"]},
    },
)


def record(name):
    with Path(os.environ["SHOP_EVENTS"], name).open("a") as file:
        file.write(".")


@signals.worker_process_init.connect
def started(**_):
    record("worker_process_init")


@signals.worker_ready.connect
def ready(**_):
    record("worker_ready")
    note.delay("published-when-ready")


@signals.task_revoked.connect
def revoked(request, terminated, **_):
    record(f"revoked-{request.id}-{terminated}")


@signals.task_failure.connect
def failed(task_id, **_):
    record(f"task_failure-{task_id}")


@app.task
def add(a, b):
    return a + b


@app.task
def revokes(task_id):
    app.control.revoke(task_id)


@app.task
def tenant(*_):
    return elasticcode.this_call().tags.get("tenant")


@app.task
def snoozes():
    raise elasticcode.Snooze(after="1h")


@app.task
def same(value):
    return value


@app.task(rate_limit="0.5/s", name="shop.a task whose name is " + "very " * 20 + "long")
def limited():
    return "ran"


@app.task(ignore_result=True)
def quiet(value):
    return value


@app.task
def note(name):
    record(name)


@app.task(bind=True)
def where(self):
    return self.request.delivery_info["routing_key"], self.request.get("tenant")


class Reporting(Task):
    def on_failure(self, exc, task_id, *_):
        record(f"failed-{task_id}")


@app.task(base=Reporting)
def fails(*_):
    raise KeyError("pen")


@app.task(bind=True, autoretry_for=(OSError,), default_retry_delay=0.01)
def flaky(self):
    if self.request.retries < 2:
        raise OSError("try again")
    return self.request.retries


@app.task(bind=True)
def sleeps(self, catch=False):
    try:
        record(f"began-{self.request.id}")
        time.sleep(600)
    except SoftTimeLimitExceeded:
        if catch:
            return "soft"
        time.sleep(600)


@app.task(bind=True, acks_late=True, reject_on_worker_lost=True, time_limit=0.2)
def stuck_in_c(self):
    record(f"began-{self.request.id}")
    # PyDLL keeps the interpreter's lock, and no signal interrupts the wait for a mutex.
    mutex = ctypes.create_string_buffer(128)
    for _ in range(2):
        ctypes.PyDLL(None).pthread_mutex_lock(mutex)


@app.task(bind=True, time_limit=0.3)
def catches_everything(self, then_raise):
    try:
        threading.Thread(target=time.sleep, args=(600,)).start()
        Path(os.environ["SHOP_EVENTS"], f"process-{self.request.id}").symlink_to(f"/proc/{os.getpid()}")
        record(f"began-{self.request.id}")
        time.sleep(600)
    except BaseException:
        record(f"cleaned-{self.request.id}")
        if then_raise:
            raise KeyError("pen") from None


@app.task(soft_time_limit=0.5)
def uses_alarm():
    signal.signal(signal.SIGALRM, signal.SIG_IGN)
    signal.alarm(0)
    time.sleep(600)


@app.task(bind=True)
def retries_when_released(self):
    record(f"began-{self.request.id}")
    while not Path(os.environ["SHOP_EVENTS"], f"release-{self.request.id}").exists():
        time.sleep(0.02)
    raise self.retry(countdown=0)


@app.task(bind=True)
def returns_when_released(self):
    while not Path(os.environ["SHOP_EVENTS"], f"release-{self.request.id}").exists():
        time.sleep(0.02)


leaked = []


@app.task
def leaks():
    leaked.append(b"x" * (200 << 20))
    return os.getpid()


def crash_once(task):
    if not task.request.delivery_info["redelivered"]:
        os.kill(os.getpid(), signal.SIGKILL)
    return "redelivered"


crashes = app.task(crash_once, bind=True, name="shop.crashes")
survives = app.task(crash_once, bind=True, name="shop.survives", acks_late=True, reject_on_worker_lost=True)


@app.task(bind=True, acks_late=True)
def rejects(self):
    if not self.request.delivery_info["redelivered"]:
        raise Reject("not now", requeue=True)
    return "redelivered"
