"""Builds the wheels with the standard library alone, so that pip needs no index for them (PEP 517, PEP 427)."""

from __future__ import annotations

import base64
import hashlib
import io
import re
import tarfile
import zipfile
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent.parent
NAME = "elasticcode"


def _fields(project: Path) -> dict[str, str]:
    """Reads the few fields that are needed by name, since Python 3.9 has no TOML parser."""
    return dict(re.findall(r'^([a-z-]+) = "(.*)"$', (project / "pyproject.toml").read_text("utf-8"), re.M))


def _extras(project: Path) -> str:
    """Returns the metadata for the optional dependencies. Each extra has one requirement, with a minimum version."""
    extras = re.findall(r'^([a-z-]+) = \["([a-z-]+>=.*)"\]$', (project / "pyproject.toml").read_text("utf-8"), re.M)
    return "".join(f'Provides-Extra: {name}\nRequires-Dist: {requirement}; extra == "{name}"\n' for name, requirement in extras)


class Distribution:
    """The PEP 517 hooks for the project in a directory, which ships some of the packages next to this backend."""

    def __init__(self, project: Path, packages: list[str]) -> None:
        self.project, self.packages, fields = project, packages, _fields(project)
        version = _fields(HERE).get("version") or re.findall(r"^Version: (.*)$", (HERE / "PKG-INFO").read_text("utf-8"), re.M)[0]
        self.name = fields["name"].replace("-", "_")
        self.stem = f"{self.name}-{version}"
        self.info = {
            "METADATA": f"Metadata-Version: 2.1\nName: {fields['name']}\nVersion: {version}\nSummary: {fields['description']}\nRequires-Python: {fields['requires-python']}\n",
            "WHEEL": "Wheel-Version: 1.0\nGenerator: backend\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
        }
        if self.name == NAME:
            self.info["METADATA"] += _extras(project)
            self.info["entry_points.txt"] = f"[pytest11]\n{NAME} = {fields[NAME]}\n\n[kombu.serializers]\n{NAME}-url = {fields[NAME + '-url']}\n"
        else:
            self.info["METADATA"] += f"Requires-Dist: {NAME}=={version}\n"

    def build_wheel(self, wheel_directory: str, config_settings: dict[str, Any] | None = None, metadata_directory: str | None = None) -> str:
        return self._write(wheel_directory, _sources(self.packages))

    def build_editable(self, wheel_directory: str, config_settings: dict[str, Any] | None = None, metadata_directory: str | None = None) -> str:
        return self._write(wheel_directory, {f"__editable__.{self.name}.pth": f"{HERE}\n".encode()})

    def build_sdist(self, sdist_directory: str, config_settings: dict[str, Any] | None = None) -> str:
        files = {f.name: f.read_bytes() for f in (self.project / "pyproject.toml", *self.project.glob("*.py"))}
        files.update({"PKG-INFO": self.info["METADATA"].encode(), **_sources(["build", *self.packages])})
        sdist = f"{self.stem}.tar.gz"
        with tarfile.open(Path(sdist_directory) / sdist, "w:gz") as t:
            for name, data in files.items():
                entry = tarfile.TarInfo(f"{self.stem}/{name}")
                entry.size = len(data)
                t.addfile(entry, io.BytesIO(data))
        return sdist

    def _write(self, directory: str, files: dict[str, bytes]) -> str:
        """Writes a reproducible wheel."""
        files.update({f"{self.stem}.dist-info/{name}": text.encode() for name, text in self.info.items()})
        record = f"{self.stem}.dist-info/RECORD"
        lines = []
        for name, data in files.items():
            digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
            lines.append(f"{name},sha256={digest},{len(data)}\n")
        files[record] = "".join([*lines, record + ",,\n"]).encode()
        wheel = f"{self.stem}-py3-none-any.whl"
        with zipfile.ZipFile(Path(directory) / wheel, "w", zipfile.ZIP_DEFLATED) as z:
            for name, data in files.items():
                z.writestr(zipfile.ZipInfo(name, (1980, 1, 1, 0, 0, 0)), data, zipfile.ZIP_DEFLATED)
        return wheel


def _sources(folders: list[str]) -> dict[str, bytes]:
    """Reads the files of folders. A name can also be a single module's file."""
    found = sorted(f for folder in folders for f in (HERE / folder, *(HERE / folder).rglob("*")) if f.suffix == ".py" or f.name == "py.typed")
    return {f.relative_to(HERE).as_posix(): f.read_bytes() for f in found}


# pyfi has no __init__.py of its own: repositories have packages below that name, too.
# It ships here as well as in elasticcode-pyfi, for programs that install elasticcode alone.
_OWN = Distribution(HERE, [NAME, "pyfi", "_elasticcode_kombu.py"])
build_wheel, build_editable, build_sdist = _OWN.build_wheel, _OWN.build_editable, _OWN.build_sdist
