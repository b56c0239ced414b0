"""Adds the file that `docker load` needs to an OCI layout: docker_manifest.py DIRECTORY NAME

Docker's classic image store ignores index.json, and reads manifest.json instead.
"""

import json
import sys
from pathlib import Path


def blob(digest: str) -> str:
    return "blobs/" + digest.replace(":", "/")


def main(layout: Path, name: str) -> None:
    index = json.loads((layout / "index.json").read_text())
    (entry,) = (m for m in index["manifests"] if m.get("annotations", {}).get("org.opencontainers.image.ref.name") == name)
    image = json.loads((layout / blob(entry["digest"])).read_text())
    layers = [blob(layer["digest"]) for layer in image["layers"]]
    manifest = [{"Config": blob(image["config"]["digest"]), "RepoTags": [f"{name}:latest"], "Layers": layers}]
    (layout / "manifest.json").write_text(json.dumps(manifest))
    # The containerd store reads the name from this annotation.
    entry["annotations"]["io.containerd.image.name"] = f"docker.io/library/{name}:latest"
    (layout / "index.json").write_text(json.dumps(index))


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2])
