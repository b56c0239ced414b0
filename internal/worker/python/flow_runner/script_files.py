"""Converts between blobs and the paths that shell functions and executables use."""

from __future__ import annotations

import json
import os
from contextlib import suppress

import flow_runner

from .bundled._values._tags import BLOB, DIRECTORY
from .results import BadResult

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable


class ScriptFiles:
    """The files of one call. The modules for blobs are slow to import, so each method imports them only if needed."""

    spare = ""  # the unused root of the previous call; renaming it is faster than removing and creating three directories

    def __init__(self, fetched: str):
        self.fetched, self.outputs = fetched, flow_runner.current_outputs()
        self.root: str = self.outputs.directory()
        self.out, self.artifacts = os.path.join(self.root, "out"), os.path.join(self.root, "artifacts")
        self.inputs: dict[str, Any] = {}  # Files and Directories by path
        self.stamps: dict[str, object] = {}  # of the Files, to detect those that the script has replaced
        with suppress(OSError):
            os.rename(ScriptFiles.spare, self.root)
        if not self.is_empty():  # it is missing, or a background process has written to it
            self.outputs.remove_directory()
            with suppress(OSError):  # a script that writes no files must also run on a full disk
                for path in (self.root, self.out, self.artifacts):
                    os.mkdir(path)

    def is_empty(self) -> bool:
        try:
            return not (self.inputs or os.listdir(self.out) or os.listdir(self.artifacts))
        except OSError:
            return False

    def to_paths(self, value: Any) -> Any:
        """Replaces the blobs and directories in an argument with their paths."""
        if type(value) is dict and (BLOB in value or DIRECTORY in value):
            from .bundled._values._codec import revive_tag
            from .bundled._values._files import stamp
            from .inputs import Fetched

            received = revive_tag(value, Fetched(self.fetched), "File")
            if received is not value:
                members, path = getattr(received, "files", None), os.fspath(received)
                files = {path: received} if members is None else {os.path.join(path, name): file for name, file in members.items()}
                self.inputs.update({path: received, **files})
                self.stamps.update((each, stamp(each)) for each in files)
                return path
        return map_members(value, self.to_paths)

    def encode(self, value: Any, dumps: Callable[[Any], str]) -> str:
        """Returns a result as JSON. Paths in the call's temporary directory become blobs and directories."""
        from .bundled._values._codec import Encoder
        from .bundled._values._files import Directory, File, stamp

        encoder = Encoder()

        def to_tags(value: Any) -> Any:
            if type(value) is not str or not value.startswith(self.root):
                return map_members(value, to_tags)
            path = os.path.normpath(value)
            exists = path.startswith(self.root + "/") and os.path.exists(path)
            replaced = exists and path in self.stamps and self.stamps[path] != stamp(path)
            if path in self.inputs and not replaced:
                return encoder.tag(self.inputs[path])
            if exists or (path + "/").startswith(self.out + "/"):
                return encoder.tag(Directory(path) if os.path.isdir(path) else File(path))
            return value

        try:
            text = dumps(to_tags(value))
            return encoder.resolve(text, self.outputs.store(encoder.contents)) if encoder.contents else text
        except (OSError, ValueError) as error:
            raise BadResult(f"result cannot be sent: {error}") from None

    def store_artifacts(self) -> None:
        """Stores the files in $FLOW_ARTIFACTS. A slash in a file's relative path becomes an underscore in its name."""
        if not os.path.isdir(self.artifacts) or not os.listdir(self.artifacts):
            return
        from .bundled._values._codec import Encoder
        from .bundled._values._files import Directory

        try:
            for path, file in Directory(self.artifacts).files.items():
                encoder, name = Encoder(), path.replace("/", "_")
                text = json.dumps(encoder.artifact(name, file, self.outputs.artifacts))
                self.outputs.artifacts[name] = json.loads(encoder.resolve(text, self.outputs.store(encoder.contents)))
        except (OSError, ValueError) as error:
            raise BadResult(f"cannot store the artifacts: {error}") from None

    def keep_if_empty(self) -> None:
        """Leaves unused directories for the next call. Otherwise Outputs.close() removes them."""
        if self.is_empty():
            ScriptFiles.spare, self.outputs.path = self.root, ""


def map_members(value: Any, convert: Callable[[Any], Any]) -> Any:
    if type(value) is dict:
        return dict(zip(value, map(convert, value.values())))
    return list(map(convert, value)) if type(value) is list else value
