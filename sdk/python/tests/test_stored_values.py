"""A deployment does not misread stored states or queued arguments. sdk/conformance/test_changes.py has generated changes."""

import unittest

from deployment import Deployment

from elasticcode import Actor, Socket

PYTHON = """from enum import Enum
from elasticcode import actor, readonly, task
Action = Enum("Action", "FIRST KEEP ARCHIVE")
@actor
class Account:
    balance: int = 0
    # EXTRA
    def pay(self, n: int): self.balance += n
    @readonly
    def show(self): return self.balance
@task
def tidy(action: Action): return action.name
"""
GO = """package main
import ("context"; "strings"; "github.com/elasticcode/flow/sdk/go/flow")
type Action int
const (None Action = iota; FIRST; KEEP; ARCHIVE)
var names = strings.Split("None; FIRST; KEEP; ARCHIVE", "; ")
type Account struct {
    Cents int `json:"balance"`
    // EXTRA
}
func main() {
    flow.Main(
        flow.HandleMethod("bank.Account.pay", func(a *Account, _ *flow.Tx, n int) (flow.None, error) { a.Cents += n; return flow.None{}, nil }),
        flow.HandleMethod("bank.Account.show", func(a *Account, _ *flow.Tx, _ flow.None) (int, error) { return a.Cents, nil }, flow.ReadOnly()),
        flow.HandleTask("bank.tidy", func(_ context.Context, action Action) (string, error) { return names[action], nil }),
    )
}
"""


class AnyLanguage:
    file, code, table, extra, shifted = "", "", {}, ("", ""), ("", "")
    moved_member = "DELETE as 2, which now means KEEP"  # an error names only the first one

    def deploy(self, code, *flags, fails=False):
        self.commit({self.file: code, "count.txt": str(self.count), **self.table})
        self.count += 1
        return self.flowcli("spawn", *flags, fails=fails)

    def setUp(self):
        super().setUp()
        self.count = 0
        self.deploy(self.code)
        self.addCleanup(self.remove)
        self.ada, self.bob = Actor("bank.Account", "ada"), Actor("bank.Account", "bob")

    def remove(self):
        self.flowcli("delete", "processor", "bank", "--force")
        self.until(lambda: "bank" not in self.flowcli("ls", "processors"))

    def await_stall(self, call, reason):
        self.until(lambda: self.history(call, "stalled") or call.done())
        self.assertRegex(self.history(call, "stalled")[0]["note"], reason)

    def test_a_rename_is_refused_once_an_actor_has_the_field(self):
        self.deploy(self.code.replace("balance", "credit"))
        self.ada.pay(100)
        self.deploy(self.code.replace("balance", "credit").replace(*self.extra))
        self.assertRegex(self.deploy(self.code, fails=True), r'(?s)credit was removed.*balance is new.*"ada".*setting names.*--accept-changes')
        self.assertEqual(self.ada.show(), 100)
        self.deploy(self.code, "--accept-changes")
        self.bob.pay(5)
        self.assertEqual((self.ada.show(), self.bob.show()), (0, 5))

        self.flowcli("rollback", "bank")
        self.assertEqual(self.ada.show(), 100)
        self.await_stall(call := self.bob.show.submit(), "changed_type.*balance was removed")
        self.flowcli("spawn", "-n", "bank", "--accept-changes")
        self.assertEqual(call.get(), 0)

    def test_a_shifted_enum_is_refused_while_a_queued_call_has_an_affected_member(self):
        self.flowcli("socket", "pause", "bank.tidy")
        first = Socket("bank.tidy").submit(1)
        self.deploy(self.code.replace(*self.shifted))
        later = Socket("bank.tidy").submit(2)
        self.assertRegex(self.deploy(self.code, fails=True), f"{self.moved_member}.*{later.id}")
        self.flowcli("rollback", "bank")  # it ends the refused update
        self.flowcli("socket", "resume", "bank.tidy")
        self.assertEqual((first.get(), later.get()), ("FIRST", "DELETE"))

    def test_a_rollback_stalls_the_calls_that_it_would_misread(self):
        self.deploy(self.code.replace(*self.shifted))
        self.flowcli("socket", "pause", "bank.tidy")
        affected, other = Socket("bank.tidy").submit(2), Socket("bank.tidy").submit(1)
        self.flowcli("rollback", "bank")
        self.flowcli("socket", "resume", "bank.tidy")
        self.assertEqual((other.get(), Socket("bank.tidy")(2)), ("FIRST", "KEEP"))
        self.await_stall(affected, self.moved_member)
        self.deploy(self.code.replace(*self.shifted), "--commit=")
        self.assertEqual(affected.get(), "DELETE")

    def test_a_paused_processor_runs_no_call_on_refused_code(self):
        self.ada.pay(100)
        self.flowcli("proc", "pause", "bank")
        call = self.ada.show.submit()
        self.assertIn("balance was removed", self.deploy(self.code.replace("balance", "credit"), fails=True))
        self.deploy(self.code)
        self.assertEqual(call.get(), 100)


class InAPythonModule(AnyLanguage, Deployment):
    file, code, extra, shifted = "bank.py", PYTHON, ("# EXTRA", "note: str = ''"), ("FIRST", "FIRST DELETE")
    table = {"pyproject.toml": '[tool.elasticcode]\nmodule = "bank"\nedition = 3\n'}


class InAPythonApp(InAPythonModule):
    table = {"pyproject.toml": '[tool.elasticcode]\napp = "bank"\nedition = 3\n'}


class InGo(AnyLanguage, Deployment):
    file, code, extra, shifted = "main.go", GO, ("// EXTRA", "Note string"), ("FIRST;", "FIRST; DELETE;")
    moved_member = "ARCHIVE as 4, but ARCHIVE is now 3"

    def deploy(self, code, *flags, fails=False):
        if not self.count:
            self.commit({"go.mod": "module bank\n\ngo 1.24\n"})
            self.flowcli("sdk", "go", ".")
        return super().deploy(code, "--gitrepo=.", "--app=.", "--name=bank", *flags, fails=fails)


if __name__ == "__main__":
    unittest.main()
