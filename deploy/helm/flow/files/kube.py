"""Requests to the Kubernetes API, with the token of the pod's service account."""

from __future__ import annotations

import http.client
import json
import os
import ssl
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

Object = dict[str, Any]


class RequestError(Exception):
    """The API rejected a request, or could not be reached."""

    def __init__(self, message: str, status: int = 0) -> None:
        super().__init__(message)
        self.status = status


def request(method: str, group: str, path: str, body: Object | None = None) -> Object:
    """Send a request for a path in the pod's namespace. A group is "api/v1" or "apis/NAME/v1"."""
    credentials = Path(os.environ["CREDENTIALS"])
    url = f"/{group}/namespaces/{os.environ['NAMESPACE']}/{path}"
    connection = http.client.HTTPSConnection(
        os.environ["KUBERNETES_SERVICE_HOST"],
        int(os.environ["KUBERNETES_SERVICE_PORT"]),
        timeout=30,
        context=ssl.create_default_context(cafile=credentials / "ca.crt"),
    )
    headers = {
        # Kubernetes replaces the token before it expires, so each request reads the file.
        "Authorization": "Bearer " + (credentials / "token").read_text().strip(),
        "Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json",
    }
    try:
        connection.request(method, url, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        text = response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        raise RequestError(f"{method} {url}: {error}") from error
    finally:
        connection.close()
    if response.status >= 300:
        raise RequestError(f"{method} {url}: {text.strip()}", response.status)
    result: Object = json.loads(text)
    return result


def select(group: str, resource: str, selector: str) -> list[Object]:
    """Return the objects that match a label selector."""
    query = urlencode({"labelSelector": selector})
    return request("GET", group, f"{resource}?{query}")["items"] or []


def pods(selector: str) -> list[Object]:
    """Return the release's pods that match a label selector."""
    release = os.environ["RELEASE"]
    return select("api/v1", "pods", f"app.kubernetes.io/instance={release},{selector}")


def repeat(step: Callable[[], str | None], interval: float) -> None:
    """Call step until it returns None. Print each status or error that differs from the last."""
    last = None
    while True:
        try:
            status = step()
        except RequestError as error:
            status = str(error)
        if status is None:
            return
        if status != last:
            print(status)
        last = status
        time.sleep(interval)
