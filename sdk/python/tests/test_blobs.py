"""Stored bytes, files, directories and artifacts, on a node and in testing.local."""

import asyncio
import os
import pickle
import tarfile
import tempfile
import time
import unittest
from pathlib import Path

from deployment import Deployment

# isort: split
import blob_functions

from elasticcode import Directory, File, Gone, Refused, RemoteError, Socket, TimeLimit, pipeline, testing, upload

DATA = os.urandom(100_000)
SCRIPT = """
same() { echo "$1"; }
size() { wc -c <"$data"; }
upper() { tr a-z A-Z <"$1" >"$FLOW_OUT/upper.txt"; printf '{"file": "%s", "version": 3.10, "other": "/tmp"}' "$FLOW_OUT/upper.txt"; }
tree() { cp -P "$1/a/0.txt" "$FLOW_OUT"; echo "$FLOW_OUT"; }
member() { echo "$1/a/0.txt"; }
edit() { sed -i s/a/X/ "$1"; echo "$1"; }
append() { [[ ! -L $1 ]] && printf ,c >>"$1" && echo "$1"; }
beside() { tr a X <"$1" >"$1.new"; echo "$1.new"; }
missing() { echo "$FLOW_OUT/missing"; }
count() { find "$FLOW_OUT" "$FLOW_ARTIFACTS" | wc -l; [[ -z $1 ]] || touch "$FLOW_OUT/$1" "$FLOW_ARTIFACTS/$1"; }
fail() { echo why >"$FLOW_ARTIFACTS/log.txt"; return 1; }
"""


def socket(name):
    return Socket("blob_functions." + name)


def contents(files):
    return {name: file.read_bytes() for name, file in files.items()}


class Shared:
    def folder(self):
        made = tempfile.TemporaryDirectory()
        self.addCleanup(made.cleanup)
        return Path(made.name)

    def file(self, data=b"a,b", name='Köln "1".csv'):
        path = self.folder() / name
        path.write_bytes(data)
        return File(path)

    def tree(self, count):
        root = self.folder()
        (root / "a").mkdir()
        for n in range(count):
            (root / f"a/{n}.txt").write_text(str(n))
        return Directory(root)

    def test_bytes_of_any_size_stay_bytes(self):
        values = [os.urandom(size) for size in (0, 32768, 32769, (1 << 20) - 1, 1 << 20, (2 << 20) + 1, *[30_000] * 6)]
        self.assertTrue(socket("echo")(values + values) == values + values)

    def test_every_way_to_send_a_call(self):
        echo = socket("echo")

        async def send():
            return [await echo.submit(DATA), await (await echo.aenqueue(DATA))]

        results = [echo(value=DATA), echo.submit(DATA).get(), echo.enqueue(DATA).get(), echo.options(retries=1)(DATA), pipeline([echo, echo]).run(DATA)]
        results += [*echo.stream([DATA, DATA]), *echo.map([DATA, DATA]).submit(), *asyncio.run(send())]
        self.assertEqual([result == DATA for result in results], [True] * 11)

    def test_a_key_identifies_a_call_by_its_content(self):
        echo = socket("echo").options(key="same")
        self.assertEqual(echo.enqueue(self.file()).id, echo.enqueue(self.file()).id)
        self.assertRaises(Refused, echo.enqueue, self.file(b"c,d"))

    def test_a_file_keeps_its_name_and_type(self):
        self.assertEqual(socket("describe")(self.file()), [True, False, "text/csv", 'Köln "1".csv', "a,b"])
        file, out = socket("echo")(self.file()), self.folder()
        self.assertEqual(file.save(out), out / 'Köln "1".csv')
        self.assertEqual([path.read_text() for path in (*out.iterdir(), Path(file), Path(pickle.loads(pickle.dumps(file))))], ["a,b"] * 3)
        self.assertEqual(socket("echo")(socket("create")(0)).read_bytes(), b"")

    def test_a_function_changes_only_its_own_copy_of_a_file(self):
        stored = upload(self.file())
        for how, want in ("replace", b"x,y"), ("append", b"a,b,c"), ("overwrite", b"x,y"), ("remove", b"a,b"), ("keep", b"a,b"):
            with self.subTest(how):
                file, *seen = socket("change")(stored, how)
                self.assertEqual([file.name, file.type, file.read_bytes()], [stored.name, "text/csv", want])
                self.assertEqual(seen, [want, len(want), want == b"a,b"])
        self.assertEqual(socket("change")(b"a,b", "append")[0], b"a,b,c")

    def test_an_archive_of_a_received_directory_has_the_content(self):
        with tarfile.open(socket("pack")(self.tree(1))) as archive:
            self.assertEqual(archive.extractfile("./a/0.txt").read(), b"0")

    def test_annotations_select_the_type_at_any_size(self):
        for data in b"abc", DATA:
            self.assertTrue(socket("annotated")(data, data, data=self.file(data)) == [data[-2:], True, data])

    def test_a_directory_with_more_files_than_one_upload(self):
        tree = self.tree(260)
        copy = socket("copy_tree")(tree).save(self.folder() / "new")
        self.assertEqual(contents(Directory(copy).files), {**contents(tree.files), "new.txt": b"0"})
        self.assertEqual(os.listdir(socket("echo")(self.tree(0))), [])

    def test_changes_to_a_received_directory_are_sent(self):
        tree, new = socket("change_tree")(self.tree(3))
        self.assertEqual(contents(tree.files), {"a/1.txt": b"0", "a/2.txt": b"2", "new.txt": b"new"})
        self.assertEqual(new, ["a/1.txt", "new.txt"])

    def test_an_upload_serves_many_calls(self):
        data, file, tree = upload(b"abc"), upload(self.file()), upload(self.tree(1))
        for _ in range(2):
            got = socket("echo")([data, file, tree])
            self.assertEqual([got[0], got[1].read_bytes(), contents(got[2].files)], [b"abc", b"a,b", {"a/0.txt": b"0"}])

    def test_concurrent_calls_keep_their_own_blobs(self):
        inputs = [(size, os.urandom(1_500_000)) for size in (1, 9 << 20, 2, (9 << 20) + 1)]
        for (size, data), call in zip(inputs, [socket("create_async").submit(*each) for each in inputs]):
            file, returned = call.get(120)
            self.assertTrue(file.read_bytes() == b"x" * size and returned == data == call.artifacts["data.bin"].read_bytes())

    def test_artifacts_survive_a_failure(self):
        for fails in False, True:
            call = socket("report").submit(fails)
            self.assertEqual(call.exception(60) is not None, fails)
            self.assertEqual(contents(call.artifacts), {"plot.png": b"png", "log.txt": b"xxx"})
            self.assertEqual(call.artifacts["plot.png"].type, "image/png")

    def test_functions_send_blobs_to_other_functions(self):
        for name in "nested", "workflow":
            received, made, data = socket(name)(self.file())
            self.assertEqual([received.read_bytes(), made.read_bytes(), len(data)], [b"a,b", b"xxxxx", 50_000])

    def test_an_actor_submits_and_returns_blobs(self):
        self.assertEqual([file.read_bytes() for file in socket("Box.forward")("a", self.file())], [b"a,b", b"xxxxx"])
        deadline = time.monotonic() + 60
        while socket("Box.get")("a") != [3, 50_000]:
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.02)

    def test_a_durable_function_only_passes_blobs_on(self):
        self.assertTrue(socket("relay").submit(DATA).get(60) == [True, DATA])
        call = socket("receive").enqueue()
        call.answer("value", self.file())
        self.assertEqual(call.get(60).read_bytes(), b"a,b")
        for how, verb in ("read", "read"), ("submit", "create"), ("return", "create"):
            self.assertRaisesRegex(RemoteError, f"durable function cannot {verb} a stored blob", socket("misuse").submit(how, DATA).get, 60)

    def test_mistakes_name_their_cause(self):
        self.assertRaisesRegex(RemoteError, "made.bin: No such file.*must exist", socket("vanish"))
        self.assertRaisesRegex(RemoteError, "invalid name 'a/b'", socket("artifacts"), ["a/b"])
        self.assertRaisesRegex(RemoteError, "too many artifacts", socket("artifacts"), list(map(str, range(101))))
        self.assertRaisesRegex(ValueError, "use Directory", File, self.folder())
        tree = self.tree(1)
        self.assertRaisesRegex(Refused, r"files.values\(\)", socket("echo").map, tree)
        (tree / "a/loop").symlink_to(tree)
        self.assertRaisesRegex(Refused, "symbolic link to one of its own parent directories", socket("echo"), tree)


class Local(Shared, unittest.TestCase):
    def run(self, result=None):
        with testing.local(blob_functions):
            return super().run(result)

    def test_a_directory_is_never_written_outside_its_root(self):
        root, handle = self.folder(), {"$flow.blob": upload(b"x").url, "type": "text/plain", "size": 1}
        for path in "../x", str(root / "x"), "a//b", "a\\b", "a/\0", "":
            self.assertRaisesRegex(ValueError, "invalid path", socket("echo")({"$flow.dir": {"good": handle, path: handle}}).save, root / "out")
        self.assertRaisesRegex(ValueError, "invalid name", socket("echo")({**handle, "name": "../x"}).save, f"{root}/out/")
        self.assertEqual(os.listdir(root), [])


class OnNode(Shared, Deployment):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        case = cls()
        case.setUp()
        case.commit({"blob_functions.py": Path(blob_functions.__file__).read_text(), "shell.sh": SCRIPT})
        case.flowcli("spawn", "-g", ".", "--module", "blob_functions", "-w", "4", "--call-cpus", "0.1")
        case.flowcli("spawn", "-g", ".", "--module", "shell", "--partition", "2")

    def test_async_functions_share_a_process(self):
        self.assertTrue(socket("is_concurrent")())

    def test_temporary_paths_are_removed_after_the_call(self):
        self.assertFalse(Path(socket("path_of")(self.file())).parents[1].exists())

    def test_a_damaged_file_is_not_saved(self):
        size = 3_000_017
        file = socket("echo")(self.file(b"a" * size))
        (stored,) = self.node.directory.glob("data/blobs/*/" + file._handle["$flow.blob"][-64:])
        before = stored.stat()
        stored.chmod(0o600)
        stored.write_bytes(b"b" + b"a" * (size - 1))
        os.utime(stored, ns=(before.st_atime_ns, before.st_mtime_ns))  # as after a bit flip on the disk
        out = self.folder()
        self.assertRaisesRegex(Gone, "is lost.*upload the same data again", file.save, out)  # the node discards its only copy
        self.assertEqual(list(out.iterdir()), [])

    def test_artifacts_survive_a_crash(self):
        for call in socket("report_and_stop").enqueue("crash"), socket("report_and_crash_async").enqueue():
            self.assertIsNotNone(call.exception(120))
            self.assertEqual(contents(call.artifacts), {"plot.png": b"png", "log.txt": b"xxx"})

    def test_artifacts_survive_a_cancellation(self):
        call = socket("report_and_stop").enqueue("wait")
        self.until(lambda: call.progress.done)
        call.cancel()
        self.until(lambda: call.artifacts)  # they are stored once the function has stopped
        self.assertEqual(contents(call.artifacts), {"plot.png": b"png", "log.txt": b"xxx"})

    def test_threads_store_artifacts(self):
        call = socket("artifacts_from_threads").submit()
        call.get(60)
        self.assertTrue(contents(call.artifacts) == {str(n): bytes([n]) * 3_000_000 for n in range(4)})

    def test_a_time_limit_interrupts_a_transfer(self):
        self.assertRaises(TimeLimit, socket("endless_artifacts"))

    def test_bash_receives_and_returns_paths(self):
        for data in b"abc", DATA:
            self.assertTrue(Socket("shell.same")([data]) == [data])
            self.assertEqual(Socket("shell.size")(data=data), len(data))
        result = Socket("shell.upper")(self.file())
        self.assertEqual({**result, "file": result["file"].read_bytes()}, {"file": b"A,B", "version": 3.1, "other": "/tmp"})
        self.assertEqual(contents(Socket("shell.tree")(self.tree(2)).files), {"0.txt": b"0"})
        self.assertEqual(Socket("shell.member")(self.tree(2)).read_bytes(), b"0")
        self.assertRaisesRegex(RemoteError, "cannot be sent.*No such file", Socket("shell.missing"))

    def test_bash_returns_what_is_at_the_path(self):
        for name in "edit", "beside":
            self.assertEqual(Socket("shell." + name)(self.file()).read_bytes(), b"X,b")

    def test_bash_changes_only_its_own_copy_of_a_file(self):
        stored = upload(self.file())
        self.assertEqual([Socket("shell.append")(stored).read_bytes() for _ in range(2)], [b"a,b,c"] * 2)

    def test_each_script_starts_with_empty_directories(self):
        self.assertEqual([Socket("shell.count")(name) for name in ("", "", "left", "", "")], [2] * 5)

    def test_a_failed_script_keeps_its_artifacts(self):
        call = Socket("shell.fail").submit()
        self.assertEqual((call.exception(60).type, contents(call.artifacts)), ("ExitStatus", {"log.txt": b"why\n"}))


if __name__ == "__main__":
    unittest.main()
