"""Runs shell functions and executables, with one process for each call."""

from __future__ import annotations

import errno
import os
import re
import select
import signal
import subprocess
import sys

from .bundled._values._tags import TEMPORARY
from .functions import Function
from .numerals import OUTPUT, dumps
from .results import BadResult, Verbatim
from .script_files import ScriptFiles

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

CLEANUP_GRACE = 1.5  # seconds for an interrupted program to exit, before the node kills the worker
LAST = 1000  # characters kept of a program's last line
NOT_FOUND = 127  # the exit status of env and shells for a missing program
CRLF = "the script's lines end with CRLF; save it with LF"

# The script's first argument is the no-op command, because many scripts end with "$@".
SOURCE = 'source "$1" : "${@:2}"; source "$2"; shift 2; "$@"'
# For a script that ends with a condition such as [[ $0 == "$BASH_SOURCE" ]] && main, which would exit under
# set -e.
SOURCE_OF_GUARDED = 'source "$1" : "${@:2}" || :; source "$2"; shift 2; "$@"'
HASH = re.compile(r"[0-9]+[eE][0-9]+")  # JSON for a number, but programs print exponents with a sign
OVERRIDES = "overrides.sh"  # in the worker's directory

# Variables that tell shells, loaders and common tools what to run or where to connect. A caller's argument must not.
RESERVED = re.compile(
    r"(BASH|LD_|FLOW_|PYTHON|PERL|RUBY|LUA_|GIT_(CONFIG|SSH|EX|ASKPASS|PROXY|SSL|TEMPLATE|TRACE)|SSH_ASKPASS|SSL_CERT|OPENSSL_|CURL_|XDG_|GLIBC_).*"
    r"|(?i:npm_config_.*|(https?|all|no|ftp)_proxy)|(NODE|TAR|_JAVA|JAVA_TOOL|JDK_JAVA)_OPTIONS|(|CD|CLASS|LOC|NLS|NODE_|GCONV_)PATH"
    r"|HOME|SHELL|SHELLOPTS|IFS|PS4|ZDOTDIR|TMPDIR|WGETRC|POSIXLY_CORRECT|TRACEPARENT",
    re.DOTALL,
)


class ExitStatus(Exception):
    """A program exited with a nonzero status."""

    __module__ = "builtins"  # show the name without a module


class Scripts:
    """The script functions or executables that the node's first frame specifies."""

    def __init__(self, hello: dict[str, Any]):
        self.name: str = hello["module"]
        self.shell, self.file, self.programs = hello["shell"], hello["file"], hello.get("programs") or {}
        self.max_result: int = hello["max_result"]
        self.fetched: str = hello.get("blobs", "")
        self.functions: dict[str, Function] = {}
        self.source, self.overrides = SOURCE, os.devnull
        if not self.programs:
            with open(self.file, encoding="utf-8", errors="replace") as script:
                text = script.read()
            self.source = SOURCE_OF_GUARDED if "&&" in text.rstrip().rpartition("\n")[2] else SOURCE
            if not re.search(r"\bexec\s+[\d{&]*\w*\}?[<>]", text):  # a script that redirects its own output needs the real one
                self.source = self.source.replace('"${@:2}"', '"${@:2}" >&2', 1)  # what the setup prints is not part of the result
        if hello.get("overrides"):
            self.overrides = os.path.abspath(OVERRIDES)
            with open(self.overrides, "w", encoding="utf-8") as texts:
                texts.write("".join(o["code"] + "\n" for o in hello["overrides"]))

    def find(self, name: str, in_context: bool = False) -> Function:
        if name not in self.functions:
            program = self.programs.get(name)
            # $0 is in the script's directory, for $(dirname "$0"). It differs from the script, which would
            # otherwise run its main part.
            argv = [program] if program else [self.shell, "-c", self.source, self.file + ":" + name, self.file, self.overrides, name]
            self.functions[name] = Function(name, lambda *words, **named: self.run(name, argv, words, named))
        return self.functions[name]

    def run(self, name: str, argv: list[str], values: tuple[Any, ...], named: dict[str, Any]) -> Any:
        check(values, named)
        files = ScriptFiles(self.fetched)
        try:
            output = self.execute(name, argv, files.to_paths(list(values)), {key: files.to_paths(value) for key, value in named.items()}, files)
        except BaseException:
            try:
                files.store_artifacts()
            except BadResult as error:  # the program's own error comes first
                print(error, file=sys.stderr)
            raise
        files.store_artifacts()
        value = value_of(output)
        result = Verbatim(files.encode(value, compact) if TEMPORARY.encode() in output else compact(value))
        files.keep_if_empty()
        return result

    def execute(self, name: str, argv: list[str], values: list[Any], named: dict[str, Any], files: ScriptFiles) -> bytes:
        """Runs a program, and returns its output."""
        environment = {**os.environ, "FLOW_OUT": files.out, "FLOW_ARTIFACTS": files.artifacts, "FLOW_ARGUMENTS": dumps([*values, named] if named else values)}
        environment.update((key, word(value)) for key, value in named.items())
        said = StderrRelay()
        try:
            process = subprocess.Popen(argv + [word(v) for v in values], env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        except OSError as error:
            if len(environment["FLOW_ARGUMENTS"]) > 100_000:  # Linux limits each string to 128 KiB
                raise ValueError("the arguments are too long for a command line; put the data in a file, and pass the file's name instead") from None
            raise OSError(error.errno, f"{name} cannot be started: {explain_exec_error(argv[0], error)}") from None
        try:  # immediately, since an interruption from here on must reach the program
            said.begin(process)
            output = process.stdout.read(self.max_result + 2)  # type: ignore[union-attr]
            if len(output) > self.max_result + 1:
                raise ValueError(f"the program's output is too large (limit {self.max_result} bytes)")
            status = process.wait()
        finally:
            end(process)
            said.end()
        if status:
            how = f"was killed by signal {-status}" if status < 0 else f"exited with status {status}"
            printed = output.decode("utf-8", "backslashreplace")
            sys.stderr.write(printed)  # not a result, and many scripts print errors to stdout
            last = said.last or printed.strip().rpartition("\n")[2][:LAST]
            if status == NOT_FOUND and name in self.programs and first_line(argv[0]).endswith(b"\r\n"):
                last = CRLF  # env looks for an interpreter whose name ends with CR, and prints a misleading error
            elif "\\r'" in last:  # how bash quotes a word that ends with CR
                last += " (a script has lines that end with CRLF; save it with LF)"
            raise ExitStatus(f"{name} {how}{last and ': ' + last}")
        return output


def check(values: tuple[Any, ...], named: dict[str, Any]) -> None:
    """Rejects arguments that cannot be passed on a command line or as variables."""
    for name in named:
        if not name or "=" in name or "\0" in name:
            raise ValueError(f"an argument cannot be named {name!r}: not a valid variable name")
        if name in os.environ or RESERVED.fullmatch(name) or sys.platform == "darwin" and name.startswith("DYLD_"):
            raise ValueError(f"an argument cannot be named {name}: that environment variable is reserved")
    if any(isinstance(value, str) and "\0" in value for value in (*values, *named.values())):
        raise ValueError("an argument contains a NUL character, which cannot be passed to a program: send it as base64")


def first_line(program: str) -> bytes:
    with open(program, "rb") as file:
        return file.readline(200)


def explain_exec_error(program: str, error: OSError) -> str:
    """Explains exec errors that are really about the program's first line."""
    if error.errno not in (errno.ENOENT, errno.ENOEXEC) or not os.path.isfile(program):
        return str(error.strerror)
    first = first_line(program)
    if first.startswith(b"\xef\xbb\xbf"):
        return "the file starts with a byte order mark; save it without one"
    if not first.startswith(b"#!"):
        return "the file is not an executable for this machine, and has no shebang line such as #!/bin/sh"
    if first.endswith(b"\r\n"):
        return CRLF
    return "the script's interpreter is missing: " + first[2:].decode(errors="replace").strip()


class StderrRelay:
    """Forwards a program's standard error as it arrives, and keeps the last line."""

    def __init__(self) -> None:
        from threading import Thread

        self.last = ""
        self.thread = Thread(target=self.read, daemon=True)

    def begin(self, process: subprocess.Popen[bytes]) -> None:
        self.lines: Any = process.stderr
        self.thread.start()

    def read(self) -> None:
        for line in self.lines:
            text = line.decode("utf-8", "backslashreplace")
            sys.stderr.write(text)
            self.last = text.strip()[:LAST] or self.last

    def end(self) -> None:
        if self.thread.is_alive():
            self.thread.join(0.2)  # a background process may hold the write end
        if self.thread.is_alive():
            pipe = select.poll()
            pipe.register(self.lines, select.POLLHUP)
            if pipe.poll(0):  # no writer is left (poll(2)), so the thread is only slow
                self.thread.join()


def end(process: subprocess.Popen[bytes]) -> None:
    """Stops a program whose call has timed out or was cancelled."""
    if process.poll() is None:
        process.send_signal(signal.SIGTERM)
        try:
            process.wait(CLEANUP_GRACE)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
    process.stdout.close()  # type: ignore[union-attr]


def word(value: Any) -> str:
    """Formats a command-line argument. Strings are unchanged, and other values become JSON."""
    return value if isinstance(value, str) else dumps(value)


def value_of(output: bytes) -> Any:
    """Returns a program's output as a value if it is JSON, or else as a string without the final newline."""
    text = output.decode("utf-8", "backslashreplace")
    if text.endswith("\n"):
        text = text[:-1]
    if not text:
        return None
    if HASH.fullmatch(text):
        return text
    try:
        return OUTPUT.decode(text)
    except ValueError:
        return text


def compact(value: Any) -> str:
    # A lone surrogate is not UTF-8, and backslashreplace writes its JSON escape.
    return dumps(value, ",", ":").encode("utf-8", "backslashreplace").decode()
