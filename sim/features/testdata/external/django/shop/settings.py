import os

SECRET_KEY = "test"
INSTALLED_APPS = ["orders"]
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": os.environ["RECORDS"] + ".sqlite3"}}

CELERY_BROKER_URL = "elasticcode://"
CELERY_TASK_QUEUES: dict[str, dict[str, str]] = {"celery": {}, "mail": {}}
CELERY_TASK_ROUTES = {"orders.tasks.mail": {"queue": "mail"}}
CELERY_BEAT_SCHEDULE = {"tick": {"task": "orders.tasks.tick", "schedule": int(os.environ.get("TICK", "1"))}}
