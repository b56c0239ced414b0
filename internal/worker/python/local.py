"""Runs code on the user's machine for flowcli. Its argument is a file with the first frame to a worker.

It is runner.py with these differences: functions use the terminal, hooks run only with the user's consent, and without
consent the process exits as soon as the code attempts I/O.
"""

from __future__ import annotations

import contextlib
import importlib.util
import io
import json
import os
import struct
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
if sys.path[:1] != [HERE]:  # as with PYTHONSAFEPATH
    sys.path.insert(0, HERE)

from flow_runner import local_code  # noqa: E402
from flow_runner.apps import App  # noqa: E402
from flow_runner.bundled._durable._side_effects import Guard  # noqa: E402
from flow_runner.pipe import ANSWERS, MISS, READY, REQUESTS, write_all  # noqa: E402

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

SIDE_EFFECT = 71  # an exit status


def runner_class() -> type:
    """Returns the runner for local calls. runner.py needs Unix, and its name must not hide a module of the user."""
    spec: Any = importlib.util.spec_from_file_location("flow_runner.main", os.path.join(HERE, "runner.py"))
    main = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(main)
    from flow_runner.lending import TURN
    from flow_runner.probes import Probes

    for fd in (REQUESTS, ANSWERS, TURN):
        os.set_inheritable(fd, False)

    class LocalRunner(main.Runner):  # type: ignore
        def load(self) -> None:
            self.options = self.hello["local"]
            sys.stdout, sys.stderr = self.state.stdout, self.state.stderr = sys.__stdout__, sys.__stderr__
            code = local_code.load(self.hello)
            self.module = Probes(code, self.results)
            if self.options.get("consent") and isinstance(code, App):
                code.start(self.state.wait)
                self.exits: Any = code.exits
            elif self.options.get("consent") and "root" in self.hello and "elasticcode._lifecycle" in sys.modules:
                self.exits = code.start(self.state.wait)
            self.state.note()
            self.guard = Guard(self.stop, os.environ["FLOW_API"])
            self.guard.active = not self.options.get("consent")

        def stop(self, reason: str) -> None:
            """Exits, because code could catch an exception and continue."""
            self.guard.active = False
            with open(self.options["stopped"], "w", encoding="utf-8") as file:
                file.write(reason)
            local_code.exit_now(SIDE_EFFECT)

        def run_turn(self, attempt: Any, log: Any) -> Any:
            answer = super().run_turn(attempt, log)
            # The `finally` blocks of a suspended call must not run during another one. A step has no answer yet.
            if answer is not None and answer[0] != MISS:
                with contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
                    self.turns.EXECUTIONS.clear()
            return answer

        def failed(self, function: Any, error: BaseException) -> Any:
            answer = super().failed(function, error)  # it removes the runner's frames
            if self.options.get("debug") and error.__traceback__ is not None and not self.name.startswith("?"):
                guarded, self.guard.active = self.guard.active, False
                debug(error)
                self.guard.active = guarded
            return answer

    return LocalRunner


def debug(error: BaseException) -> None:
    import pdb

    local_code.print_failure(error)
    debugger = pdb.Pdb(nosigint=True)
    debugger.reset()
    debugger.interaction(None, error.__traceback__)


def main() -> None:
    with open(sys.argv.pop(1), encoding="utf-8") as file:
        hello = json.load(file)
    os.environ.update(hello.pop("variables", {}))
    try:
        if hello["local"].get("load_only"):
            local_code.load(hello)
            local_code.exit_now(0)
        runner = runner_class()(hello)
        runner.load()
    except BaseException as error:
        local_code.print_failure(error)
        local_code.exit_now(local_code.IMPORT_FAILED)
    write_all(ANSWERS, struct.pack(">IB", 1, READY))
    runner.serve()
    if runner.exits is not None:
        runner.waits = False
        runner.exits.close()
    local_code.exit_now(0)


if __name__ == "__main__":
    main()
