package root

import (
	"os"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
)

// "last" must skip calls that were triggered by it, and calls of other users.
func TestLastSelectsUsersLatestCall(t *testing.T) {
	f := callsIn("finished", "finished", "finished", "finished", "finished")
	s := newShell(t, f)
	for i, c := range f.calls {
		c.Owner, c.Received = "joe", int64(i)
	}
	f.calls[0].IsWorkflow, f.calls[0].Socket, f.calls[0].Attempts = true, "nightly", 0
	f.calls[0].Arguments.Positional[0] = []byte(`"a"`)
	one := `1`
	f.calls[1].Result = &one
	f.calls[2].Workflow = f.calls[0].Id
	f.calls[2].Owner = "somebody"
	again := fakeCall("nightly", 9)
	again.Owner, again.Parent, again.IsWorkflow, again.Received = "joe", f.calls[0].Id, true, 9
	f.calls[3].Flowparent = f.calls[0].Id
	f.calls[4].Plug = "p"
	wants(t, s.run("task", "result", "last"), 0, "1\n")
	wants(t, s.run("ls", "call", "last", "-o", "json"), 0, s.run("ls", "call", f.calls[1].Id, "-o", "json").out)
	if r := s.run("-o", "json", "workflow", "show", "last"); r.out == "" || r.out != s.run("-o", "json", "workflow", "show", f.calls[0].Id).out || r.out != s.run("-o", "json", "workflow", "show", "nightly").out {
		t.Errorf("the last workflow: %+v", r)
	}
	f.calls = append(f.calls, again)
	again.Arguments, again.Attempts = f.calls[0].Arguments, 0
	if r := s.run("-o", "json", "workflow", "show", "last"); !strings.Contains(r.out, again.Id) {
		t.Errorf("after a rerun, the last workflow: %+v", r)
	}
	complains(t, s.run("task", "result", "lost"), 2, "not a valid call ID", "flowcli task result lost -s SOCKET")
	for _, c := range f.calls {
		c.Owner = "somebody"
	}
	complains(t, s.run("task", "result", "last"), 3, "flowcli ls calls")
}

// A retry has the failed call as its parent, as does a call that the failed function submitted.
func TestLastSelectsARetry(t *testing.T) {
	f := callsIn("failed", "finished", "finished")
	for i, c := range f.calls {
		c.Owner, c.Received = "joe", int64(i)
	}
	failed, retry, child := f.calls[0], f.calls[1], f.calls[2]
	retry.Id, retry.Parent, child.Parent = messages.DeriveCallID(failed.Id, "redrive", 1, 2).String(), failed.Id, failed.Id
	s := newShell(t, f)
	wants(t, s.run("task", "result", "last"), 0, *retry.Result+"\n")
}

// Map members and on_error handlers are newer workflows, and must be skipped.
func TestLastSkipsChildWorkflows(t *testing.T) {
	f := callsIn("failed", "finished", "finished")
	for i, c := range f.calls {
		c.Owner, c.Received, c.IsWorkflow, c.Socket = "joe", int64(i), true, "nightly"
	}
	sent, member, onError := f.calls[0], f.calls[1], f.calls[2]
	id, _ := messages.ParseCallID(sent.Id)
	member.Flowparent = sent.Id
	onError.Id, onError.Parent, onError.Socket = messages.StepID(id, 0, 0, id.Partition()).String(), sent.Id, "nightly on_error"
	s := newShell(t, f)
	for _, name := range []string{"last", "nightly"} {
		if r := s.run("workflow", "show", name); !strings.HasPrefix(r.out, sent.Id) {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

// Only committed modules count.
func TestSpawnInfersOnlyModule(t *testing.T) {
	top, _, s := shellIn(t)
	commit := func(name string) {
		t.Helper()
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		for _, args := range [][]string{{"init", "--quiet"}, {"add", name}, {"-c", "user.name=a", "-c", "user.email=a@b.c", "commit", "--quiet", "-m", name}} {
			if _, err := worktree.Git(t.Context(), top, args...); err != nil {
				t.Fatal(err)
			}
		}
	}
	commit("hello.py")
	if err := os.WriteFile("later.py", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	wants(t, s.run("spawn", "-g", "."), 0, "hello.greet\n")
	commit("other.py")
	complains(t, s.run("spawn", "-g", "."), 2, "found several modules", "-m: hello, other")
}

func TestCallSelectsItsRunOnlyForReads(t *testing.T) {
	f := callsIn("finished", "finished")
	first, again := f.calls[0], f.calls[1]
	first.Tracking, again.Tracking, again.Owner = first.Id, first.Id, "joe"
	s := newShell(t, f)
	for line, want := range map[string]string{"task logs -t " + again.Id: first.Id, "task logs -t last": first.Id,
		"ls calls -t " + again.Id: first.Id, "ls calls -t last": first.Id, "task cancel -t " + again.Id: again.Id} {
		if r := s.run(strings.Fields(line)...); last[*messages.ListCallsRequest](t, f).Tracking != want {
			t.Errorf("%s: %+v", line, r)
		}
	}
}
