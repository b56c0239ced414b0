"""Uploads and downloads against servers that fail on request."""

import asyncio
import io
import json
import os
import queue
import sys
import tempfile
import threading
import tracemalloc
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode import File, Full, Gone, Refused, Result, Socket, flush, upload  # noqa: E402
from elasticcode._background import _mux  # noqa: E402
from elasticcode._durable import _replay  # noqa: E402
from elasticcode._transport import _client, _meter  # noqa: E402
from elasticcode._values import _codec  # noqa: E402

DATA = os.urandom(3 << 20)
ID = "00000000-0000-7000-8000-000000000000"
HANDLE = {"$flow.blob": f"/flow.v1.Blobs/{ID}/{'0' * 64}", "type": "application/octet-stream", "size": len(DATA)}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def respond(self, status, body, headers=(), cut=None):
        self.send_response(status)
        for name, value in (("Content-Length", len(body)), *headers):
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body[:cut])
        self.close_connection = cut is not None or status >= 400

    def json(self, value, status=200):
        self.respond(status, json.dumps(value).encode())

    def fault(self):
        """Waits for the gate, and returns the next fault. It sends the response for a fault that is an error's kind."""
        case = self.server.case
        case.arrived.set()
        assert case.gate.wait(60)
        fault = case.faults.pop(0) if case.faults else ""
        if fault.isupper():
            self.json({"code": "unknown", "message": fault, "details": [{"debug": {"kind": fault}}]}, 400)
        return fault

    def do_GET(self):
        first, last = map(int, self.headers["Range"][6:].split("-"))
        self.server.case.log.put((self.server.number, first, last))
        if not (fault := self.fault()).isupper():
            self.respond(206, memoryview(DATA)[first : last + 1], [("Content-Range", f"bytes {first}-{last}/{len(DATA)}")], 1000 if fault else None)

    def do_DELETE(self):
        self.server.case.log.put("delete")
        self.json({})

    def do_POST(self):
        case, size = self.server.case, int(self.headers["Content-Length"])
        if "Blobs" not in self.path:
            request = json.loads(self.rfile.read(size))
            calls = [item["run"] for item in request["items"]] if "items" in request else [request]
            for call in calls:
                case.log.put(json.loads(call.get("data", "null")))
            self.json({"id": ID, "results": [{"id": ID}] * len(calls), "state": "finished", "result": json.dumps(case.result)})
        elif self.fault():
            self.close_connection = True
        else:
            for left in range(size, 0, -65536):
                last = self.rfile.read(min(left, 65536))
            case.log.put((self.server.number, size, last[-1]))
            self.json({**HANDLE, "size": size})


class Transfers(unittest.TestCase):
    def setUp(self):
        self.log, self.faults, self.result = queue.Queue(), [], None
        self.arrived, self.gate = threading.Event(), threading.Event()
        self.gate.set()
        addresses = []
        for number in range(2):
            server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
            server.case, server.number, server.handle_error = self, number, lambda *_: None
            threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
            self.addCleanup(server.server_close)
            self.addCleanup(server.shutdown)
            addresses.append(f"127.0.0.1:{server.server_port}")
        network = _client.Network(",".join(addresses), anonymous=True)
        self.addCleanup(network.close)
        self.addCleanup(_client.use, _client.use(network))
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.path = Path(folder.name, "file")

    def tearDown(self):
        deleted = threading.Event()
        _mux.current().call_back(deleted.set)  # uploads are deleted on the callback thread
        self.assertTrue(deleted.wait(60))

    def requests(self, count):
        return [self.log.get(timeout=60) for _ in range(count)]

    def completed(self, result):
        self.result, call = result, Result(ID)
        call.exception()
        self.requests(1)
        return call

    def test_an_upload_is_retried_on_another_node_and_deleted_after_the_call(self):
        socket = Socket("a.b")
        self.faults = ["cut"]
        for send in socket.run, socket.enqueue, socket.submit, lambda data: asyncio.run(socket.aenqueue(data)):
            send(DATA)
            self.assertEqual(self.requests(3), [(1, len(DATA), DATA[-1]), [HANDLE], "delete"])

    def test_an_early_rejection_is_reported(self):
        async def submit():
            await Socket("a.b").submit(DATA)

        self.faults = ["EXHAUSTED"] * 2
        self.assertRaises(Full, upload, DATA * 10)
        with self.assertLogs("elasticcode"):
            self.assertRaises(Full, asyncio.run, submit())
            flush()

    def test_submit_in_a_coroutine_returns_immediately_and_keeps_order_and_content(self):
        async def submit():
            data = bytearray(30 << 20)
            Socket("a.b").submit(data)
            Socket("a.b").submit(2)
            data[-1] = 1
            self.gate.set()

        self.gate.clear()
        asyncio.run(submit())
        self.assertEqual([each for each in self.requests(4) if each != "delete"], [(0, 30 << 20, 0), [{**HANDLE, "size": 30 << 20}], [2]])

    def test_the_event_loop_runs_during_transfers(self):
        async def during(transfer):
            self.gate.clear()
            self.arrived.clear()
            task = asyncio.ensure_future(transfer)
            await asyncio.to_thread(self.arrived.wait)
            self.gate.set()
            return await task

        self.assertTrue(asyncio.run(during(self.completed(HANDLE))) == DATA)
        asyncio.run(during(Socket("a.b").aenqueue(DATA)))
        self.assertEqual(self.requests(4)[-1], "delete")

    def test_a_file_is_streamed(self):
        self.path.touch()
        os.truncate(self.path, 64 << 20)
        tracemalloc.start()
        self.addCleanup(tracemalloc.stop)
        self.assertEqual(upload(File(self.path)).size, 64 << 20)
        self.assertLess(tracemalloc.get_traced_memory()[1], 8 << 20)

    def test_a_file_that_shrinks_is_not_sent(self):
        self.path.write_bytes(DATA)
        with mock.patch.object(_meter.Meter, "add", lambda *_: os.truncate(self.path, 0)):
            self.assertRaisesRegex(Refused, "was changed", upload, File(self.path))

    def test_a_file_that_is_replaced_by_a_longer_one_is_not_sent(self):
        self.path.write_text("old")
        content, new = _codec.Content(path=str(self.path)), self.path.with_name("new")
        new.write_text("longer")
        new.replace(self.path)
        self.assertRaisesRegex(ValueError, "was changed", list, content.chunks())

    def test_a_download_resumes_on_another_node(self):
        self.faults = ["cut", "cut"]
        self.assertTrue(self.completed(HANDLE).get() == DATA)
        self.assertEqual([request[:2] for request in self.requests(3)], [(0, 0), (1, 1000), (0, 2000)])

    def test_a_file_is_downloaded_only_as_far_as_it_is_read(self):
        with self.completed({**HANDLE, "name": "a"}).get().open() as stream:
            stream.seek(1 << 20)
            self.assertEqual(stream.read(3), DATA[1 << 20 :][:3])
            self.assertEqual(self.requests(1), [(0, 1 << 20, (1 << 20) + (256 << 10) - 1)])
            stream.seek(1)
            self.assertTrue(stream.read() == DATA[1:])

    def test_a_failed_save_keeps_the_old_file(self):
        self.path.write_text("old")
        self.faults = ["cut", "GONE"]
        self.assertRaises(Gone, self.completed({**HANDLE, "name": "a"}).get().save, self.path)
        self.assertEqual([path.read_text() for path in self.path.parent.iterdir()], ["old"])

    def test_progress_appears_only_on_a_terminal(self):
        for terminal in False, True:
            with mock.patch.object(_meter, "_DELAY", 0), mock.patch("sys.stderr", io.StringIO()) as stderr:
                stderr.isatty = lambda terminal=terminal: terminal
                upload(DATA).load()
            self.assertEqual("\r" in stderr.getvalue(), terminal)
        self.assertRegex(stderr.getvalue(), r"(?s)Uploading \[#+ +\] 1.0 of 3.1 MB.*Downloading.*\r +\r")

    def test_request_digests_ignore_the_call_in_a_handle(self):
        text = json.dumps([HANDLE], separators=(",", ":"))
        self.assertEqual(_replay._canonical(text), _replay._canonical(text.replace("7000", "7001")))
        self.assertNotEqual(_replay._canonical(text), _replay._canonical(text.replace("0" * 64, "1" * 64)))


if __name__ == "__main__":
    unittest.main()
