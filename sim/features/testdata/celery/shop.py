"""A Celery application for the failover test and the benchmark. With SHOP_REDIS, it uses that Redis server instead."""

import os
import time

from celery import Celery

app = Celery("shop")
if "SHOP_REDIS" in os.environ:
    app.conf.update(broker_url=os.environ["SHOP_REDIS"], result_backend=os.environ["SHOP_REDIS"])
else:
    app.conf.update(broker_transport="elasticcode.celery:Transport", result_backend="elasticcode.celery:Backend")
if "SHOP_QUEUES" in os.environ:  # odd numbers use a second queue
    app.conf.task_routes = [lambda name, args, *_, **__: {"queue": "mail"} if name == "shop.double" and args and args[0] % 2 else None]


@app.task
def double(n: int, seconds: float = 0) -> int:
    if seconds:
        time.sleep(seconds)
    return 2 * n


@app.task
def collect(values: list[int]) -> list[int]:
    return values


@app.task(ignore_result=True)
def nothing() -> None:
    pass
