"""Runs Python with some arguments in a build's container, and stops it if the node dies.

Usage: python -c THIS LIFELINE FOLDER ARGUMENT...

The node locks the file LIFELINE until the build ends. FOLDER replaces a home directory that is not writable.
"""

import sys

sys.path[:] = [path for path in sys.path if path]  # the project's files must not replace the modules below

import fcntl  # noqa: E402
import os  # noqa: E402
import signal  # noqa: E402
import subprocess  # noqa: E402
import threading  # noqa: E402


def exit_with_node(lifeline: int, build: int) -> None:
    fcntl.flock(lifeline, fcntl.LOCK_SH)
    os.killpg(build, signal.SIGKILL)


def main(lifeline: str, folder: str, *arguments: str) -> int:
    home = os.environ.get("HOME", "")
    if not os.access(home, os.W_OK):
        os.environ["HOME"] = folder
        if home and os.path.isdir(os.path.join(home, ".local")):
            os.environ.setdefault("PYTHONUSERBASE", os.path.join(home, ".local"))
    lock = os.open(lifeline, os.O_RDONLY)
    build = subprocess.Popen([sys.executable, *arguments], start_new_session=True)
    threading.Thread(target=exit_with_node, args=(lock, build.pid), daemon=True).start()
    code = build.wait()
    return code if code >= 0 else 128 - code


sys.exit(main(*sys.argv[1:]))
