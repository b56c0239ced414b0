"""Runs the uv command in the arguments with pip's settings, which uv does not read.

It fails if pip has a setting that it cannot pass on. The settings are passed as environment variables,
because they can contain passwords and command lines are public.
"""

from __future__ import annotations

import configparser
import os
import re
import sys

# pip's settings, each with uv's variable and the separator of its values.
VARIABLES = {
    "index-url": ("UV_DEFAULT_INDEX", " "),
    "extra-index-url": ("UV_INDEX", " "),
    "find-links": ("UV_FIND_LINKS", ","),
    "trusted-host": ("UV_INSECURE_HOST", " "),
    "retries": ("UV_HTTP_RETRIES", " "),
}
# These do not affect which packages are installed.
IGNORED = {
    "break-system-packages",
    "cache-dir",
    "config-file",
    "disable-pip-version-check",
    "no-color",
    "no-input",
    "no-python-version-warning",
    "no-warn-script-location",
    "progress-bar",
    "quiet",
    "require-virtualenv",
    "root-user-action",
    "user",
    "verbose",
}


def config_files() -> list[str]:
    """Returns pip's configuration files, the most important last: https://pip.pypa.io/en/stable/topics/configuration/."""
    named = os.environ.get("PIP_CONFIG_FILE", "")
    if named == os.devnull:
        return []
    system = [*(folder + "/pip" for folder in (os.environ.get("XDG_CONFIG_DIRS") or "/etc/xdg").split(":")), "/etc"]
    user = ["~/.pip", (os.environ.get("XDG_CONFIG_HOME") or "~/.config") + "/pip"]
    if sys.platform == "darwin":
        system.append("/Library/Application Support/pip")
        user.append("~/Library/Application Support/pip")
    folders = system if os.path.exists(named) else system + user
    return [os.path.expanduser(folder + "/pip.conf") for folder in folders] + [named]


def pip_settings() -> dict[str, str]:
    parser = configparser.RawConfigParser()
    parser.read(config_files())
    found = [item for section in ("global", "install") if parser.has_section(section) for item in parser.items(section)]
    found += [(name[4:], value) for name, value in os.environ.items() if name.startswith("PIP_")]
    return {name.lower().replace("_", "-").lstrip("-"): value for name, value in found if value}


def requirements(command: list[str]) -> str:
    """Returns the text of the command's requirements and constraints."""
    texts = []
    for flag, path in zip(command, command[1:]):
        if flag in ("-r", "-c"):
            with open(path, encoding="utf-8", errors="replace") as file:
                texts.append(file.read())
    return "\n".join(texts)


def unsupported(what: str) -> None:
    sys.exit("uv is not used, because of " + what)


def main() -> None:
    command, env = sys.argv[1:], dict(os.environ)
    settings, listed = pip_settings(), requirements(command)
    if re.search(r"^\s*(-r|-c|--requirement|--constraint)", listed, re.M):  # the node has expanded all local files
        unsupported("a remote requirements file")
    if re.search(r"^\s*(-i|--index-url)", listed, re.M):  # pip prefers the file's index, and uv would prefer the variable
        settings.pop("index-url", None)
    for name in ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"):
        if env.get(name):
            settings.setdefault("cert", env[name])
    for name, value in settings.items():
        on = value.lower() in ("1", "true", "yes", "on", "y", "t")
        if name in VARIABLES:
            env.setdefault(VARIABLES[name][0], VARIABLES[name][1].join(value.split()))
        elif name in ("timeout", "default-timeout"):
            env.setdefault("UV_HTTP_TIMEOUT", value.partition(".")[0])
        elif name == "cert":
            env["SSL_CERT_DIR" if os.path.isdir(value) else "SSL_CERT_FILE"] = value
        elif name == "proxy":
            env.update(HTTP_PROXY=value, HTTPS_PROXY=value)
        elif name == "no-cache-dir":  # pip ignores its value
            env["UV_NO_CACHE"] = "1"
        elif name == "no-index":
            command += ["--no-index"] if on else []
        elif name not in IGNORED:
            unsupported("pip's setting " + name)
    env.setdefault("UV_SYSTEM_CERTS", "1")
    os.execve(command[0], command, env)


if __name__ == "__main__":
    main()
