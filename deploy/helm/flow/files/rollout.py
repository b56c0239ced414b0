"""Restarts the outdated servers of several StatefulSets, one at a time."""

from __future__ import annotations

import os

import kube


def wanted_revisions() -> dict[str, str] | None:
    """Return the revision that each pod should have, or None until Kubernetes has computed them."""
    revisions = {}
    for name in os.environ["SETS"].split(","):
        found = kube.request("GET", "apis/apps/v1", f"statefulsets/{name}")
        metadata, status = found["metadata"], found["status"]
        # The annotation also stops the Job of an earlier upgrade, if that is still running.
        if metadata.get("annotations", {}).get("flow/rollout") != os.environ["ROLLOUT"]:
            return None
        if status.get("observedGeneration") != metadata["generation"]:
            return None
        for ordinal in range(found["spec"]["replicas"]):
            revisions[f"{name}-{ordinal}"] = status["updateRevision"]
    return revisions


def is_ready(pod: kube.Object) -> bool:
    conditions = pod["status"].get("conditions", [])
    return any(c["type"] == "Ready" and c["status"] == "True" for c in conditions)


def next_to_restart(outdated: set[str], ready: set[str], unready: set[str]) -> str | None:
    # While a restarted server is starting, no other may stop. If no server is ready, there is no
    # quorum to protect, and the update may be what repairs the servers.
    if unready - outdated and ready:
        return None
    return min(outdated & unready or outdated, default=None)


def restart(pod: kube.Object, revision: str) -> None:
    # A StatefulSet creates the pods below its partition from its current revision. Lowering the
    # partition instead would change a field that Helm owns, and make the next upgrade conflict.
    metadata = pod["metadata"]
    status = f"statefulsets/{metadata['labels']['flow/set']}/status"
    kube.request("PATCH", "apis/apps/v1", status, {"status": {"currentRevision": revision}})
    same_pod = {"preconditions": {"uid": metadata["uid"]}}
    kube.request("DELETE", "api/v1", f"pods/{metadata['name']}", same_pod)


def step() -> str | None:
    revisions = wanted_revisions()
    if revisions is None:
        return "waiting for the StatefulSets to be updated"
    pods = {
        pod["metadata"]["name"]: pod
        for pod in kube.pods("app.kubernetes.io/component=server")
        if pod["metadata"]["name"] in revisions and "deletionTimestamp" not in pod["metadata"]
    }
    outdated = {name for name, pod in pods.items() if pod["metadata"]["labels"]["controller-revision-hash"] != revisions[name]}
    ready = {name for name, pod in pods.items() if is_ready(pod)}
    unready = set(revisions) - ready
    if name := next_to_restart(outdated, ready, unready):
        restart(pods[name], revisions[name])
        return f"restarting {name}"
    return f"waiting for {', '.join(sorted(unready))} to be ready" if unready else None


if __name__ == "__main__":
    kube.repeat(step, 1)
    print("all servers are up to date and ready")
