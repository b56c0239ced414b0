"""Runs a `go build -v` command, and prints a count instead of the name of each compiled package."""

import re
import subprocess
import sys
import time

INTERVAL = 10  # seconds between reports, so a quick build prints none
PACKAGE = re.compile(rb"[\w./~+-]+\n")


def main(command: list[str]) -> int:
    compiled = 0
    started = reported = time.monotonic()
    with subprocess.Popen(command, stderr=subprocess.PIPE) as build:
        for line in build.stderr or ():
            if not PACKAGE.fullmatch(line):
                sys.stderr.buffer.write(line)
                sys.stderr.flush()
                continue
            compiled += 1
            if time.monotonic() - reported >= INTERVAL:
                reported = time.monotonic()
                name = line.decode().strip()
                print(f"compiling package {compiled} after {reported - started:.0f} s: {name}", file=sys.stderr)
    return build.returncode


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except FileNotFoundError:
        sys.exit(f"{sys.argv[1]} was not found; install Go, and add it to PATH")
    except KeyboardInterrupt:
        sys.exit(130)
