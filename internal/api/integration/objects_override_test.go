package integration

import (
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

func setCode(s *apitest.Server, task, code string, mixin bool) (*messages.ObjectResponse, error) {
	response, err := s.Objects.Update(s.Within(), connect.NewRequest(&messages.UpdateRequest{Kind: messages.Kind_KIND_TASK, Name: task, Fields: []string{"task.code", "task.mixin"},
		Object: &messages.Object{Spec: &messages.Object_Task{Task: &messages.Task{Code: code, Mixin: mixin}}}}))
	if err != nil {
		return nil, err
	}
	return response.Msg, nil
}

func TestCodeOfATaskIsPartOfTheCommit(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(0)
	const code = "def emit_one(one): return 1"
	r, err := setCode(s, "proc1.emit_one", code, false)
	if err != nil {
		t.Fatal(err)
	}
	commit := r.Object.GetProcessor().ResolvedCommit
	if messages.RepositoryCommit(commit) != s.Commit || commit == s.Commit {
		t.Errorf("the commit is %s", commit)
	}
	if task, err := get(s, messages.Kind_KIND_TASK, "proc1.emit_one"); err != nil || task.Object.GetTask().Code != code || task.Object.GetTask().Mixin {
		t.Errorf("the task is %v, %v", task, err)
	}
	if again, err := setCode(s, "proc1.emit_one", code, false); err != nil || again.Object.GetProcessor().ResolvedCommit != commit {
		t.Errorf("the same text is %v, %v", again, err)
	} else if o := again.Object.GetProcessor().Overrides[0]; o.Version != 2 {
		t.Errorf("set twice it is %v", o)
	}
	if _, err := setCode(s, "proc1.shout", "def shout(): return 2", true); err != nil {
		t.Fatal(err)
	}
	if task, err := get(s, messages.Kind_KIND_TASK, "proc1.shout"); err != nil || !task.Object.GetTask().Mixin {
		t.Errorf("the task that is mixed in is %v, %v", task, err)
	}
	for _, task := range []string{"proc1.shout", "proc1.emit_one"} {
		if r, err = setCode(s, task, "", false); err != nil {
			t.Fatal(err)
		}
	}
	if r.Object.GetProcessor().ResolvedCommit != s.Commit || len(r.Object.GetProcessor().Overrides) != 0 {
		t.Errorf("without the texts it is %v", r.Object)
	}
	if _, err := get(s, messages.Kind_KIND_TASK, "proc1.shout"); err == nil {
		t.Error("the task that was mixed in is still there")
	}
}

// TestCodeOfATaskLeavesTheCommitAsItIs: neither what the branch has got since, nor
// a commit that does not start, comes along with a function that is changed.
func TestCodeOfATaskLeavesTheCommitAsItIs(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(0)
	node, boot := s.Node()
	report := func(next, status string) {
		t.Helper()
		p, err := get(s, messages.Kind_KIND_PROCESSOR, "proc1")
		if err != nil {
			t.Fatal(err)
		}
		s.Must(messages.Meta, &messages.Report{Node: node, Boot: boot, Deployments: []*messages.DeploymentReport{{Processor: p.Object.Id, Commit: "c1", Status: model.Running,
			Running: 1, Epoch: p.Object.Version, NextCommit: next, NextStatus: status}}})
	}
	branch := func(commit string) { s.Mu.Lock(); s.Commit = commit; s.Mu.Unlock() }
	restart := func() {
		t.Helper()
		if _, err := s.Objects.Control(s.Within(), connect.NewRequest(&messages.ControlRequest{Processor: "proc1", Action: "restart"})); err != nil {
			t.Fatal(err)
		}
	}
	builtOn := func(want string) {
		t.Helper()
		r, err := setCode(s, "proc1.emit_one", "def emit_one(one): return 1", false)
		if err != nil {
			t.Fatal(err)
		}
		if got := messages.RepositoryCommit(r.Object.GetProcessor().ResolvedCommit); got != want {
			t.Errorf("the text was put on commit %s, want %s", got, want)
		}
		if r, err = setCode(s, "proc1.emit_one", "", false); err != nil || r.Object.GetProcessor().ResolvedCommit != want {
			t.Errorf("without it commit %s is to run (%v), want %s", r.Object.GetProcessor().ResolvedCommit, err, want)
		}
	}
	branch("c1")
	builtOn("c1") // none has run yet
	report("", "")
	branch("c2")
	builtOn("c1")
	restart()
	builtOn("c2") // it is about to run
	report("c2", model.Failed)
	builtOn("c1")
}

func TestCodeThatIsMixedInAndDoesNotStartCanBeTakenAway(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(0)
	node, boot := s.Node()
	p, err := get(s, messages.Kind_KIND_PROCESSOR, "proc1")
	if err != nil {
		t.Fatal(err)
	}
	s.Must(messages.Meta, &messages.Report{Node: node, Boot: boot, Deployments: []*messages.DeploymentReport{{Processor: p.Object.Id,
		Commit: p.Object.GetProcessor().ResolvedCommit, Status: model.Running, Running: 1, Epoch: p.Object.Version}}})
	if _, err := setCode(s, "proc1.shout", "def shout(x=nosuch): return x", true); err != nil {
		t.Fatal(err)
	}
	if _, err := get(s, messages.Kind_KIND_TASK, "proc1.shout"); err == nil {
		t.Fatalf("the task is there before its code has started")
	}
	if r, err := setCode(s, "proc1.shout", "", false); err != nil || len(r.Object.GetProcessor().Overrides) != 0 {
		t.Errorf("taken away it is %v, %v", r, err)
	}
}

func TestBadCodeOfATaskIsRefused(t *testing.T) {
	s := apitest.Serve(t)
	s.Quickstart(0)
	before, _ := get(s, messages.Kind_KIND_PROCESSOR, "proc1")
	for _, test := range []struct {
		task, code string
		mixin      bool
		says       string
	}{
		{"proc1.emit_one", "def other(", false, "line 1"}, {"proc1.emit_one", "", false, "no code override"},
		{"proc1.nothing", "def nothing(): pass", false, "no such task"}, {"nowhere.f", "def f(): pass", true, "no such processor"},
	} {
		if _, err := setCode(s, test.task, test.code, test.mixin); err == nil || !strings.Contains(err.Error(), test.says) {
			t.Errorf("%+v: %v", test, err)
		}
	}
	if after, _ := get(s, messages.Kind_KIND_PROCESSOR, "proc1"); after.Object.Version != before.Object.Version {
		t.Error("what was refused has changed the processor")
	}
}
