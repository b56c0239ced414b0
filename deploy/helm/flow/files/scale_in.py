"""Raises the deletion cost of busy worker pods, so that a Deployment removes its idle pods first."""

from __future__ import annotations

import http.client
import os
import re
import socket
import time
from concurrent.futures import ThreadPoolExecutor

import kube

COST = "controller.kubernetes.io/pod-deletion-cost"
# Worker processes in these states have a call.
WITH_CALLS = re.compile(rb'^flow_workers_by_state\{state="(?:busy|lending|waiting)"\} (\S+)$', re.M)
# Worker nodes are not trusted, so a response is limited in seconds and in bytes.
TIMEOUT = 3
MAX_RESPONSE = 1 << 20


def read_metrics(host: str, port: int) -> bytes:
    """Return a node's whole response, including the header. http.client has no overall timeout."""
    deadline = time.monotonic() + TIMEOUT
    response = b""
    with socket.create_connection((host, port), TIMEOUT) as connection:
        connection.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
        while time.monotonic() < deadline and len(response) < MAX_RESPONSE:
            if not (chunk := connection.recv(1 << 16)):
                break
            response += chunk
    return response


def is_busy(host: str, port: int) -> bool | None:
    """Report whether a worker node has a call. Return None if that is unknown."""
    try:
        counts = WITH_CALLS.findall(read_metrics(host, port))
    except OSError:
        return None
    return any(count != b"0" for count in counts) if counts else None


def mark(pod: kube.Object) -> None:
    metadata, host = pod["metadata"], pod["status"].get("podIP")
    if not host or "deletionTimestamp" in metadata:
        return
    busy = is_busy(host, int(os.environ["METRICS_PORT"]))
    # A count of calls would change more often, and each change is a write to the cluster.
    cost = "1" if busy else "0"
    if busy is None or cost == metadata.get("annotations", {}).get(COST, "0"):
        return
    patch = {"metadata": {"annotations": {COST: cost}}}
    try:
        kube.request("PATCH", "api/v1", f"pods/{metadata['name']}", patch)
    except kube.RequestError as error:
        if error.status != http.client.NOT_FOUND:
            raise


def step() -> str:
    pods = kube.pods(f"flow/pool in ({os.environ['POOLS']})")
    with ThreadPoolExecutor(32) as threads:
        marking = [threads.submit(mark, pod) for pod in pods]
    for future in marking:
        future.result()
    return f"watching {len(pods)} worker pods"


if __name__ == "__main__":
    kube.repeat(step, int(os.environ["INTERVAL"]))
