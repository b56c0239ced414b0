import os

from celery import shared_task


def record(what: str) -> None:
    with open(os.environ["RECORDS"], "a") as file:
        file.write(f"{what} {os.environ['NODE']}\n")


@shared_task
def charge(order: int) -> None:
    record(f"charge-{order}")


@shared_task
def mail(order: int) -> None:
    record(f"mail-{order}")


@shared_task
def tick() -> None:
    record("tick")
