"""What a function reports on a real node, in Python and Node.js: log records, progress and retry counts."""

import json
import shutil
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))

from deployment import Deployment

from elasticcode import RemoteError, Socket

PYTHON = """import os, time
from elasticcode import this_call

def logs(crash=False):
    import logging  # after the worker has started
    logging.basicConfig(level=logging.DEBUG, format="%(message)s")
    log = logging.getLogger("shop")
    log.debug("détail")
    print("plain")
    log.warning("two\\nlines", extra={"order": 7, "token": os.environ["TOKEN"]})
    if crash:
        os._exit(1)

def reports(until):
    this_call().progress(1, 3, "rendering", data={"page": 1})
    while not os.path.exists(until):
        time.sleep(0.01)
    this_call().progress(3, 3, "sent with " + os.environ["TOKEN"], data=[os.environ["TOKEN"]])

def numbers():
    this_call().progress(1, 2, "replaced")
    this_call().progress(7, 10)

def too_large():
    this_call().progress(1, 2, "x" * 4096, data=1)
"""

CONCURRENT = """import asyncio, logging, os
from elasticcode import this_call

logging.basicConfig(level=logging.DEBUG, format="%(message)s")
log = logging.getLogger("shop")

async def logs(crash=False):
    log.debug("détail")
    print("plain")
    log.warning("two\\nlines", extra={"order": 7, "token": os.environ["TOKEN"]})

async def reports(until):
    this_call().progress(1, 3, "rendering", data={"page": 1})
    while not os.path.exists(until):
        await asyncio.sleep(0.01)
    this_call().progress(3, 3, "sent with " + os.environ["TOKEN"], data=[os.environ["TOKEN"]])

async def numbers():
    this_call().progress(1, 2, "replaced")
    this_call().progress(7, 10)

async def too_large():
    this_call().progress(1, 2, "x" * 4096, data=1)
"""

NODE = """const fs = require('node:fs');
const { thisCall } = require('elasticcode');

exports.logs = (crash = false) => {
  console.debug('détail');
  process.stdout.write('plain\\n');
  console.warn('two\\nlines%c', { order: 7, token: process.env.TOKEN });
};
exports.reports = async (until) => {
  thisCall().progress(1, 3, 'rendering', { page: 1 });
  while (!fs.existsSync(until)) await new Promise((resolve) => setTimeout(resolve, 10));
  thisCall().progress(3, 3, 'sent with ' + process.env.TOKEN, [process.env.TOKEN]);
};
exports.numbers = () => {
  thisCall().progress(1, 2, 'replaced');
  thisCall().progress(7, 10);
};
exports.too_large = () => thisCall().progress(1, 2, 'x'.repeat(4096), 1);
exports.counts = () => {
  const { attempt, retries, crashes, lost, maxRetries } = thisCall();
  if (attempt === 1) process.kill(process.pid, 'SIGKILL');
  if (retries < maxRetries) throw new Error('again');
  return [attempt, retries, crashes, lost, maxRetries];
};
"""


class Reporting(Deployment):
    def deploy(self, file, code, *flags):
        self.commit({file: code})
        self.module = file.partition(".")[0]
        self.flowcli("add", "secret", self.module, input="a-secret-value")
        self.flowcli("spawn", "-g", ".", "-m", self.module, "--secret", "TOKEN=" + self.module, *flags)

    def socket(self, function):
        return Socket(f"{self.module}.{function}")

    def check_logs(self, logger):
        call = self.socket("logs").enqueue()
        call.get()
        text = "détail\nplain\ntwo\nlines\n"
        self.assertEqual((call.logs(), self.flowcli("task", "logs", call.id), self.json("ls", "call", call.id)["log"]), (text,) * 3)
        for follow in ((), ("--follow",)):
            self.assertRegex(self.flowcli("task", "logs", call.id, "--level", "warn", "--times", *follow), r"\A\d{4}-\S+\.\d{3}Z two\nlines\n\Z")
            entries = [json.loads(line) for line in self.flowcli("task", "logs", call.id, "--json", *follow).splitlines()]
            self.assertEqual([(e.pop("call"), e.pop("attempt"), bool(e.pop("time", None))) for e in entries], [(call.id, 1, marked) for marked in (True, False, True)])
            warning = {"level": "WARNING", **logger, "text": "two\nlines", "fields": {"order": 7, "token": "***"}}
            self.assertEqual(entries, [{"level": "DEBUG", **logger, "text": "détail"}, {"text": "plain"}, warning])

    def check_progress(self):
        latch = self.latch()
        call = self.socket("reports").enqueue(latch.path)
        self.until(lambda: call.progress == (1, 3))
        progress = call.progress
        self.assertEqual((progress.message, progress.data), ("rendering", {"page": 1}))
        self.assertEqual(self.json("ls", "call", call.id)["progress"], {"done": 1, "total": 3, "message": "rendering", "data": {"page": 1}})
        self.assertIn('1 of 3 done: rendering\n{"page":1}', self.flowcli("ls", "call", call.id))
        latch.open()
        call.get()
        self.assertEqual((call.progress, call.progress.message, call.progress.data), ((3, 3), "sent with ***", None))
        call = self.socket("numbers").enqueue()
        call.get()
        self.assertEqual((call.progress, call.progress.message), ((1, 1), ""))
        self.assertRaisesRegex(Exception, r"too large: 4097 bytes \(limit 4096\)", self.socket("too_large"))

    def test_python(self):
        self.deploy("plain.py", PYTHON)
        self.check_logs({"logger": "shop"})
        self.check_progress()
        crashed = self.socket("logs").enqueue(True)
        self.assertRaises(RemoteError, crashed.get)
        self.assertEqual(self.flowcli("task", "logs", crashed.id, "--attempt", "1", "--level", "warning"), "two\nlines\n")
        self.assertIn("debug, info, warning", self.flowcli("task", "logs", crashed.id, "--level", "loud", fails=True))

    def test_concurrent_python(self):
        self.deploy("together.py", CONCURRENT, "--call-cpus", "0.1")
        self.check_logs({"logger": "shop"})
        self.check_progress()

    @unittest.skipUnless(shutil.which("node"), "SKIPPED: Node.js is not installed")
    def test_nodejs(self):
        self.deploy("script.js", NODE, "--retries", "2", "--retrydelay", "1ms")
        self.check_logs({})
        self.check_progress()
        self.assertEqual(self.socket("counts")(), [4, 2, 1, 0, 2])


if __name__ == "__main__":
    unittest.main()
