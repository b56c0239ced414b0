"""Writes the zone of this pod's machine to a file.

The EndpointSlices of a Service list each pod's zone. Reading the Node instead would need a
ClusterRole, which many users cannot create.
"""

from __future__ import annotations

import os
from pathlib import Path

import kube


def write_zone() -> str | None:
    service = os.environ["SERVICE"]
    selector = f"kubernetes.io/service-name={service}"
    for found in kube.select("apis/discovery.k8s.io/v1", "endpointslices", selector):
        for endpoint in found.get("endpoints") or []:
            is_this_pod = endpoint.get("targetRef", {}).get("uid") == os.environ["POD_UID"]
            if is_this_pod and endpoint.get("zone"):
                Path(os.environ["ZONE_FILE"]).write_text(endpoint["zone"] + "\n")
                return None
    return f"waiting for the Service {service} to list this pod with a zone"


if __name__ == "__main__":
    kube.repeat(write_zone, 1)
