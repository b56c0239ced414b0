"""A Celery app that variables configure. As a script, it publishes COUNT tasks to each QUEUE."""

import os
import sys

import elasticcode.celery  # noqa: F401
from celery import Celery
from elasticcode import task

app = Celery("shop", broker="elasticcode://")
app.conf.task_queues = {name: {} for name in os.environ.get("QUEUES", "celery").split(",")}
app.conf.beat_schedule = {"tick": {"task": "shop.tick", "schedule": 1}}


@app.task(name="shop.send", rate_limit=os.environ.get("RATE"))
def send(queue: str) -> None:
    with open(os.environ["RECORDS"], "a") as file:
        file.write(f"{queue} {os.environ['NODE']}\n")


@app.task(name="shop.tick")
def tick() -> None:
    send("tick")


@task
def node() -> str:
    return os.environ["NODE"]


if __name__ == "__main__":
    for _ in range(int(sys.argv[1])):
        for name in sys.argv[2:]:
            send.apply_async([name], queue=name)
