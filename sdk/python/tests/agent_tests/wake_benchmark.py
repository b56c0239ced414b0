"""Prints the CPU seconds to wake the guide's chat, and to wake the chat of release a032240c, which has one long journal.

`bench -only 'agent chat'` runs it. Its argument is the number of earlier messages.
"""

import runpy
import sys
import time
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[4]
sys.path[:0] = [str(ROOT / "sdk/python"), str(ROOT / "examples/support")]

from local import Journaled  # noqa: E402

from elasticcode import Socket, testing  # noqa: E402
from elasticcode._testing import _turns  # noqa: E402


def wake(checkout: Path, messages: int) -> float:
    module = runpy.run_path(str(checkout / "examples/support/support.py"))
    with mock.patch.object(_turns, "CheckedExecution", Journaled), testing.local({"chat": module["chat"]}) as here:
        chat = Socket("chat").submit()
        for _ in range(messages):
            chat.ask("message", "hello").get()
        call, start = here._scheduler.calls[chat.id], time.process_time()
        with here._scheduler.answering():
            call.execution = here._scheduler.unlocked(call, call.execution.restarted)
        assert chat.ask("message", "hello").get() == "What is the number of your order?"
        return time.process_time() - start


print(*(wake(checkout, int(sys.argv[1])) for checkout in (ROOT, ROOT / "bin/env/release")))
