"""The harness's remedies for flaky tests: a private home directory, a latch, and a call's history."""

import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))

from deployment import WAITS_FOR_FILE, Deployment

from elasticcode import Socket

SHOWS_HOME = """import deployment, json, os
print(json.dumps([sorted(os.listdir(os.environ["HOME"] + folder)) for folder in ("", "/.config")] + [dict(os.environ)]))
"""


class Home(unittest.TestCase):
    def test_a_new_home_keeps_only_the_files_of_other_programs(self):
        with tempfile.TemporaryDirectory() as old:
            for name in ".cache", ".config/pip", ".config/elasticflow", ".local/share/elasticflow":
                Path(old, name).mkdir(parents=True)
            environment = {"PATH": old, "HOME": old, "XDG_CONFIG_HOME": old + "/.config", "XDG_DATA_HOME": old + "/.local/share"}
            printed = subprocess.check_output([sys.executable, "-Bc", SHOWS_HOME], cwd=Path(__file__).parent, env=environment)
        home, config, variables = json.loads(printed)
        self.assertEqual((home, config), ([".cache", ".config"], ["pip"]))
        self.assertEqual({name: value for name, value in variables.items() if name.startswith("XDG_")}, {"XDG_CACHE_HOME": old + "/.cache"})
        self.assertFalse(os.path.exists(variables["HOME"]))


class States(Deployment):
    def test_a_latch_holds_a_call_and_its_history_keeps_the_states(self):
        self.commit({"held.py": WAITS_FOR_FILE + "\ndef waited(path):\n    until(path)\n    return os.path.exists(path)\n"})
        self.flowcli("spawn", "-g", ".", "-m", "held")
        latch = self.latch()
        call = Socket("held.waited").enqueue(latch.path)
        latch.await_start()
        self.assertEqual((call.state, self.history(call, "postrun")), ("running", []))
        latch.open()
        self.assertIs(call.get(120), True)
        self.assertEqual([event["name"] for event in self.history(call, "received", "postrun")], ["received", "postrun"])


if __name__ == "__main__":
    unittest.main()
