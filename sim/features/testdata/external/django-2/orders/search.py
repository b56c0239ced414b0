from celery import shared_task

from .tasks import record


@shared_task
def reindex() -> None:
    record("reindex")
