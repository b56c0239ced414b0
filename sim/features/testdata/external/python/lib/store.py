"""An app that only PYTHONPATH can find."""

import os
import time
from pathlib import Path

from elasticcode import task

print("importing the store")
if "BROKEN" in os.environ:
    raise RuntimeError("the image is broken")


@task
def surroundings() -> list[object]:
    print("the key is", os.environ["KEY"])
    try:
        parent = Path("/proc/1/environ").read_text()
    except PermissionError:
        parent = ""
    has_token = "FLOW_WORKER_TOKEN" in parent + " ".join(os.environ)
    return [os.getuid(), os.access(".", os.W_OK), has_token, os.path.exists("pyproject.toml"), os.environ["OWN"], os.environ["SENT"]]


@task
def exists(path: str) -> bool:
    return os.path.exists(path)


@task
def hold(name: str) -> str:
    print("holding", name)
    while not Path(os.environ["TMPDIR"], name).exists():
        time.sleep(0.02)
    return name
