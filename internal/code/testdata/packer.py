"""A fake of the build tools that repositories use, for offline tests.

Like each real tool, it packs the directory named after the project, or what setup.py and setup.cfg list. It also
rejects the same projects, with the same messages.
"""

import ast
import configparser
import os
import re
import subprocess
import sys
import zipfile

told = {}


def setup(**arguments):
    told.update(arguments)


def find_packages(where="."):
    return [n for n in os.listdir(where) if os.path.exists(os.path.join(where, n, "__init__.py"))]


def described():
    """Returns the name, version and requirements, and the packages to pack by parent directory."""
    about = {"name": "", "version": "", "requires": []}
    root = "src" if os.path.isdir("src") and not os.path.exists("Cargo.toml") else "."
    if os.path.exists("setup.py"):
        exec(compile(open("setup.py").read(), "setup.py", "exec"), {"__name__": "__main__"})
        about.update(name=told.get("name", ""), version=told.get("version", ""), requires=told.get("install_requires", []))
    if os.path.exists("setup.cfg"):
        config = configparser.ConfigParser()
        config.read("setup.cfg")
        about.update(name=config["metadata"]["name"], version=config["metadata"]["version"], requires=config["options"]["install_requires"].split())
    if os.path.exists("pyproject.toml") and not about["name"]:
        text = open("pyproject.toml").read()
        about["name"] = re.search(r'^name = "(.*)"', text, re.M).group(1)
        fixed, listed = re.search(r'^version = "(.*)"', text, re.M), re.search(r"^dependencies = (\[.*\])", text, re.M)
        about["version"] = fixed.group(1) if fixed else subprocess.run(["git", "describe", "--tags"], stdout=subprocess.PIPE, check=True).stdout.decode().strip()
        about["requires"] = ast.literal_eval(listed.group(1)) if listed else re.findall(r'^(\w+) = "\*"$', text, re.M)
    folders = find_packages(root)
    if "setuptools" in __name__ and not os.path.exists("setup.py") and len(folders) > 1:
        sys.exit("error: Multiple top-level packages discovered in a flat-layout: %s." % folders)
    if "setuptools" not in __name__ and about["name"] not in folders:
        sys.exit("ValueError: Unable to determine which files to ship inside the wheel")
    return about, root, folders


def build_wheel(directory, config_settings=None, metadata_directory=None):
    about, root, folders = described()
    name = "%s-%s" % (about["name"], about["version"])
    with zipfile.ZipFile(os.path.join(directory, name + "-py3-none-any.whl"), "w") as wheel:
        for folder in folders:
            for file in os.listdir(os.path.join(root, folder)):
                if file.endswith(".py"):  # data files are omitted by default
                    wheel.write(os.path.join(root, folder, file), folder + "/" + file)
        if "maturin" in __name__ and os.path.exists("Cargo.toml"):  # the Rust compiler's output
            wheel.writestr(about["name"] + "/native.py", "answer = 42\n")
        needs = "".join("Requires-Dist: %s\n" % r for r in about["requires"])
        wheel.writestr(name + ".dist-info/METADATA", "Metadata-Version: 2.1\nName: %s\nVersion: %s\n%s" % (about["name"], about["version"], needs))
        wheel.writestr(name + ".dist-info/WHEEL", "Wheel-Version: 1.0\nGenerator: test\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
        wheel.writestr(name + ".dist-info/RECORD", "")
    return name + "-py3-none-any.whl"


__legacy__ = sys.modules[__name__]


def make(directory):
    """Writes a wheel for each tool, containing this file."""
    text = open(__file__).read()
    for name, module in (("setuptools", "setuptools/build_meta"), ("wheel", "wheel/none"), ("hatchling", "hatchling/build"), ("flit_core", "flit_core/buildapi"),
                         ("poetry_core", "poetry/core/masonry/api"), ("pdm_backend", "pdm/backend"), ("uv_build", "uv_build"), ("maturin", "maturin")):
        with zipfile.ZipFile("%s/%s-99.0-py3-none-any.whl" % (directory, name), "w") as wheel:
            wheel.writestr(module + ".py", text)
            if name == "setuptools":
                wheel.writestr("setuptools/__init__.py", "from .build_meta import find_packages, setup\n")
            wheel.writestr(name + "-99.0.dist-info/METADATA", "Metadata-Version: 2.1\nName: %s\nVersion: 99.0\n" % name)
            wheel.writestr(name + "-99.0.dist-info/WHEEL", "Wheel-Version: 1.0\nGenerator: test\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
            wheel.writestr(name + "-99.0.dist-info/RECORD", "")


if __name__ == "__main__":
    make(sys.argv[1])
