package root

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/cmd/flowcli/cli/objects"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
	"github.com/elasticcode/flow/messages/tree"
)

// fakeWorkflows outlines a workflow as its ID and state, and returns the last call as the step at every
// path.
type fakeWorkflows struct {
	messagesconnect.UnimplementedWorkflowsHandler
	f *fake
}

func (w fakeWorkflows) Get(_ context.Context, r *connect.Request[messages.GetWorkflowRequest]) (*connect.Response[messages.WorkflowInfo], error) {
	call, err := w.f.call(r.Msg.Id)
	if err != nil {
		return nil, err
	}
	step := &messages.PartInfo{Path: r.Msg.Path, Call: w.f.calls[len(w.f.calls)-1].Id}
	return connect.NewResponse(&messages.WorkflowInfo{Call: call, Lines: []string{call.Id, call.State}, Parts: []*messages.PartInfo{step}}), nil
}

func (fakeWorkflows) Check(_ context.Context, r *connect.Request[messages.RunRequest]) (*connect.Response[messages.WorkflowInfo], error) {
	return connect.NewResponse(&messages.WorkflowInfo{Lines: []string{"checked with " + r.Msg.GetData()}}), nil
}

func (fakeWorkflows) GetQuestion(_ context.Context, r *connect.Request[messages.QuestionRequest]) (*connect.Response[messages.Question], error) {
	return connect.NewResponse(&messages.Question{Value: `"` + strings.Repeat(r.Msg.Path, 300) + `"`}), nil
}

func TestWorkflowShowPrintsEventInput(t *testing.T) {
	f := callsIn("running")
	id := f.calls[0].Id
	f.calls[0].Awaits = []*messages.Awaited{{Event: "a", Path: "1"}, {Event: "a", Path: "2"}}
	cut := func(path string) string {
		return "part " + path + ` asks about: "` + strings.Repeat(path, 199) + "… (--path shows all)\n"
	}
	s := newShell(t, f)
	wants(t, s.run("workflow", "show", id), 0, id+"\nrunning\n"+cut("1")+cut("2"))
	if r := s.run("workflow", "show", id, "--path", "2"); !strings.HasSuffix(r.out, `part 2 asks about: "`+strings.Repeat("2", 300)+"\"\n") || strings.Contains(r.out, "part 1") {
		t.Errorf("%+v", r)
	}
}

func TestWaitingWorkflowIsFoundByParentName(t *testing.T) {
	f := callsIn("running", "running", "running")
	f.calls[0].Socket = "top"
	for i, call := range f.calls[1:] {
		call.Flowparent, call.Parent = f.calls[i].Id, f.calls[i].Id
	}
	f.calls[2].IsWorkflow = true
	f.calls[2].Awaits = []*messages.Awaited{{Event: "approved", Path: "1"}}
	if r := newShell(t, f).run("workflow", "ls", "--waiting", "top"); !strings.Contains(r.out, ", within top") || !strings.Contains(r.out, f.calls[2].Id) {
		t.Errorf("%+v", r)
	}
}

func TestADryRunOnlyChecks(t *testing.T) {
	f := socketIn()
	wants(t, newShell(t, f).pipe("map: "+doThis, "workflow", "run", "-", "--dry-run", "--data", "[1]"), 0, "checked with [1]\n")
}

func TestUnusedWorkflowInputWarns(t *testing.T) {
	for document, want := range map[string]bool{"map: " + doThis: false, "{map: " + doThis + ", over: [test]}": true, "{map: " + doThis + ", over: [test], or_else: " + doThis + "}": false} {
		if r := newShell(t, socketIn()).pipe(document, "workflow", "run", "-", "--dry-run", "--data", "[1]"); r.code != 0 || strings.Contains(r.err, "the input is unused") != want {
			t.Errorf("%s: %+v", document, r)
		}
	}
}

func TestWorkflowLsSuggestsSocketCalls(t *testing.T) {
	if r := newShell(t, socketIn()).run("workflow", "ls", doThis); r.code != 0 || !strings.Contains(r.err, "flowcli ls calls --socket "+doThis) {
		t.Errorf("%+v", r)
	}
}

func TestAPathShowsWhatItsStepPrinted(t *testing.T) {
	f := callsIn("running", "finished")
	f.calls[1].Log = "cleaning b.csv\n"
	if r := newShell(t, f).run("workflow", "show", f.calls[0].Id, "--path", "1.7"); r.code != 0 || !strings.Contains(r.out, "cleaning b.csv") {
		t.Errorf("%+v", r)
	}
}

// Users only know the ID of the call.
func TestCallIDSelectsItsSavedWorkflow(t *testing.T) {
	f := callsIn("running", "running")
	f.calls[0].Workflow = f.calls[1].Id
	wants(t, newShell(t, f).run("workflow", "show", f.calls[0].Id), 0, f.calls[1].Id+"\nrunning\n")
}

func TestMembersOfAMapAreNotListedAsWorkflows(t *testing.T) {
	f := callsIn("failed", "finished", "finished", "finished")
	for _, call := range f.calls {
		call.IsWorkflow = true
	}
	f.calls[1].Flowparent, f.calls[1].Path = f.calls[0].Id, "0.7"
	f.calls[2].Flowparent = f.calls[0].Id // returned by a function
	s := newShell(t, f)
	wants(t, s.run("workflow", "ls", "-i"), 0, f.calls[3].Id+"\n"+f.calls[2].Id+"\n"+f.calls[0].Id+"\n")
	wants(t, s.run("workflow", "ls", "-i", "-r", "2", "-p", "2"), 0, f.calls[0].Id+"\n")
}

func TestWorkflowStartTimeIsReceiveTime(t *testing.T) {
	f := callsIn("failed")
	f.calls[0].IsWorkflow, f.calls[0].Started, f.calls[0].Received = true, 0, 1_000_000
	s := newShell(t, f)
	if r := s.run("workflow", "ls"); r.code != 0 || !strings.Contains(r.out, "1970-01-01 00:00:01") {
		t.Errorf("%+v", r)
	}
	wants(t, s.run("workflow", "ls", "-i"), 0, f.calls[0].Id+"\n")
	f.calls[0].Error = &messages.Failure{Type: "ValueError", Path: "1", Call: "0193a1b2-c3d4-7001-8f00-0123456789ab"}
	complains(t, s.run("task", "result", f.calls[0].Id), 1, "flowcli rerun "+f.calls[0].Id, "call show "+f.calls[0].Error.Call)
}

func TestWorkflowLogsPointToSteps(t *testing.T) {
	f := callsIn("failed")
	f.calls[0].IsWorkflow = true
	if r := newShell(t, f).run("task", "logs", f.calls[0].Id); r.code != 0 || !strings.Contains(r.err, "flowcli logs -t "+f.calls[0].Tracking) {
		t.Errorf("%+v", r)
	}
}

func TestAWorkflowTakesItsValueFromStdin(t *testing.T) {
	f := socketIn()
	s := newShell(t, f)
	file := filepath.Join(t.TempDir(), "each.yaml")
	if err := os.WriteFile(file, []byte("map: "+doThis), 0o600); err != nil {
		t.Fatal(err)
	}
	s.pipe(`["a", "b"]`+"\n", "workflow", "run", file, "--data", "-")
	if got := last[*messages.RunRequest](t, f).GetData(); got != `["a", "b"]` {
		t.Errorf("what came in is %q", got)
	}
	complains(t, s.run("workflow", "run", file, "--data", "-"), 2, "no input on stdin")
}

func TestWorkflowRunLines(t *testing.T) {
	f := socketIn()
	s, dir := newShell(t, f), t.TempDir()
	each, names, latin := filepath.Join(dir, "each.yaml"), filepath.Join(dir, "names.txt"), filepath.Join(dir, "latin.txt")
	for file, text := range map[string]string{each: "map: " + doThis, names: "\ufeffMüller\r\n Åse\r\n\r\n", latin: "Gerda\nM\xfcller\n"} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s.run("workflow", "run", each, "--lines", names)
	if got := last[*messages.RunRequest](t, f).GetData(); got != `["Müller"," Åse"]` {
		t.Errorf("what came in is %q", got)
	}
	s.pipe("a\n\ufeffb", "workflow", "run", each, "--lines", "-")
	if got := last[*messages.RunRequest](t, f).GetData(); got != `["a","b"]` {
		t.Errorf("from stdin came %q", got)
	}
	complains(t, s.pipe("a\x00\n\x00", "workflow", "run", each, "--lines", "-"), 2, "UTF-16 without")
	complains(t, s.run("workflow", "run", each, "--lines", latin), 2, `M\xfcller`, "iconv")
	complains(t, s.run("workflow", "run", each, "--lines", names, "--data", "1"), 2, "cannot be used with --data")
	complains(t, s.run("workflow", "run", each, "--lines", ""), 3, "no such file")
	complains(t, s.pipe("map: "+doThis, "workflow", "run", "-", "--lines", "-"), 2, "no input on stdin")
}

func TestSavedWorkflowRoundTrips(t *testing.T) {
	f := socketIn()
	f.add(&messages.Object{Name: "nightly", Kind: messages.Kind_KIND_PROCESSOR, Spec: &messages.Object_Processor{Processor: &messages.Processor{BuiltinEcho: true,
		Overrides: []*messages.Override{{Function: objects.SavedFunction, Code: `{"pipeline":["a",{"run":"b","args":["x: 1"]}],"name":"nightly"}`}}}}})
	s := newShell(t, f)
	shown := s.run("workflow", "show", "nightly")
	wants(t, shown, 0, "name: nightly\npipeline:\n  - run: a\n  - run: b\n    args:\n      - 'x: 1'\n")
	if again, err := tree.ReadYAML([]byte(shown.out)); err != nil || len(again.Parts) != 2 {
		t.Errorf("read again: %v, %v", again, err)
	}
	s.pipe("a\nb", "workflow", "run", "nightly", "--lines", "-")
	if got := last[*messages.RunRequest](t, f); got.Socket != "nightly" || len(got.Positional) != 1 || got.Positional[0] != `["a","b"]` {
		t.Errorf("it was run with %v", got)
	}
	complains(t, s.run("workflow", "show", "proc1"), 3, "no workflow has this ID or name", "ls workflows")
}
