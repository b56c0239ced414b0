"""Detects the I/O of code that must have no side effects. It is not a sandbox, because it cannot see into C libraries.

See _scope for the rules on imports.
"""

from __future__ import annotations

import os
import sys
import tempfile
import threading
import traceback
from typing import Any, Callable

from .._values._tags import TEMPORARY
from ._loggers import is_logger

# What code does when it raises each audit event: https://docs.python.org/3/library/audit_events.html
AUDITED = {
    **dict.fromkeys(("socket.connect", "socket.sendto", "socket.getaddrinfo", "sqlite3.connect"), "open a connection"),
    **dict.fromkeys(("subprocess.Popen", "os.system", "os.posix_spawn", "os.fork", "os.exec"), "start a process"),
    **dict.fromkeys(("open", "os.remove", "os.rename", "os.mkdir", "os.rmdir", "os.truncate"), "write files"),
}
_GUARDED = {
    **AUDITED,
    **dict.fromkeys(("socket.sendmsg", "socket.gethostbyname"), "open a connection"),
    **dict.fromkeys(("os.forkpty", "os.spawn"), "start a process"),
    **dict.fromkeys(("os.kill", "os.killpg"), "signal a process"),
    **dict.fromkeys(("shutil.rmtree", "os.link", "os.symlink", "os.chmod", "os.chown", "os.utime"), "write files"),
}
_TWO_PATHS = ("os.rename", "os.link", "os.symlink")
_LIBRARIES = (os.path.dirname(os.__file__) + os.sep, os.path.dirname(os.path.dirname(os.path.abspath(__file__))) + os.sep, "<frozen ")


class Guard:
    """While `active` is true, it calls stop(reason) before the process does I/O.

    It ignores the threads that exist already, except for the current one. It allows the files of temp_dir(), and
    connections to `address`, a URL.
    """

    def __init__(self, stop: Callable[[str], object], address: str = "") -> None:
        self.active, self._stop = False, stop
        host, _, port = address.rpartition("/")[2].partition(":")
        self._address = (host, int(port or 0))
        self._others = set(threading.enumerate()) - {threading.current_thread()}
        tempfile.gettempdir()  # its first call writes a file
        sys.addaudithook(self._audit)

    def _audit(self, event: str, args: tuple[Any, ...]) -> None:
        if not self.active or event not in _GUARDED or self._is_harmless(event, args) or threading.current_thread() in self._others:
            return
        line = ""
        for frame, number in traceback.walk_stack(sys._getframe(1)):
            module, path = frame.f_globals.get("__name__", "").partition(".")[0], frame.f_code.co_filename
            if module in ("importlib", "_frozen_importlib") or is_logger(frame):
                return  # an import happens once, and logs are not a result
            if module == "shutil" and "rmtree" in frame.f_code.co_name and event != "shutil.rmtree" and not line:
                return  # that function's own event has the whole path
            if not line and not path.startswith(_LIBRARIES) and "-packages" not in path:
                line = f"{os.path.basename(path)}:{number}: "
        self._stop(f"{line}the code tried to {_GUARDED[event]}")

    def _is_harmless(self, event: str, args: tuple[Any, ...]) -> bool:
        if event == "socket.connect":
            return bool(args[1] == self._address)
        if event == "socket.getaddrinfo":
            return args[:2] == self._address
        if event == "sqlite3.connect":
            return bool(args[0] == ":memory:")
        if event == "open" and (isinstance(args[0], int) or not args[2] & (os.O_WRONLY | os.O_RDWR | os.O_CREAT)):
            return True
        if event == "os.mkdir" and os.path.isdir(args[0]):
            return True
        return _GUARDED[event] == "write files" and all(map(_is_temporary, args[: 2 if event in _TWO_PATHS else 1]))


def _is_temporary(path: Any) -> bool:
    if isinstance(path, int):  # the file was checked when it was opened
        return True
    text = os.path.abspath(os.fsdecode(path))
    return text == os.devnull or os.sep + TEMPORARY in text
