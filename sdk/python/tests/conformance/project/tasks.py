"""The matrix's Celery application. As a program, it sends the calls that it reads from its input."""

import json
import sys

import functions
from celery import Celery, group

import elasticcode.celery
from elasticcode._calls import _dispatch

app = Celery("tasks", broker="elasticcode://", backend="elasticcode.celery:Backend")
app.conf.task_publish_retry = False


@app.task(name="tasks.plain")
def plain(job: functions.Job) -> functions.Job:
    return functions.plain(job)


if __name__ == "__main__":
    for line in sys.stdin:
        request = json.loads(line)
        try:
            if isinstance(request, str):
                response = {"value": app.AsyncResult(request).get(120)}
            else:
                _dispatch.ENQUEUE_TIMEOUT = request[0]["options"].get("enqueue_timeout", 120)
                with elasticcode.run_tags(**request[0].get("run_tags", {})):
                    response = {"ids": [result.id for result in group(plain.s(*call["args"]) for call in request).apply_async()]}
        except Exception as error:
            response = {"error": type(error.__cause__ or error).__name__, "message": str(error)}
        print(json.dumps(response), flush=True)
