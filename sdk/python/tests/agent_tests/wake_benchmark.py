"""Prints the CPU seconds to wake the guide's chat, and to wake the chat of release a032240c, which has one long journal.

`bench -only 'agent chat'` runs it. Its argument is the number of earlier messages.
"""

import runpy
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[4]
sys.path[:0] = [str(ROOT / "sdk/python"), str(ROOT / "examples/support")]

from local import Journaled  # noqa: E402

from elasticcode import Socket, testing  # noqa: E402
from elasticcode._testing import _turns  # noqa: E402


def wake(program: Path, messages: int) -> float:
    module = runpy.run_path(str(program))
    with mock.patch.object(_turns, "CheckedExecution", Journaled), testing.local({"chat": module["chat"]}) as here:
        chat = Socket("chat").submit()
        for _ in range(messages):
            chat.ask("message", "hello").get()
        call, start = here._scheduler.calls[chat.id], time.process_time()
        with here._scheduler.answering():
            call.execution = here._scheduler.unlocked(call, call.execution.restarted)
        assert chat.ask("message", "hello").get() == "What is the number of your order?"
        return time.process_time() - start


with tempfile.TemporaryDirectory() as directory:
    released = Path(directory, "support.py")
    released.write_bytes(subprocess.check_output(["git", "show", "a032240c:examples/support/support.py"], cwd=ROOT))
    print(*(wake(program, int(sys.argv[1])) for program in (ROOT / "examples/support/support.py", released)))
