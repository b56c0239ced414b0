package root

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
)

func TestRunFailsWhenNoNodeResponds(t *testing.T) {
	f := socketIn()
	s := newShell(t, f)
	f.stop()
	complains(t, s.run("run", doThis, "1"), 5, "no node responded")
}

func TestJSONLinesHints(t *testing.T) {
	s := newShell(t, socketIn())
	complains(t, s.run("run", doThis, "--json-lines", "a.jsonl"), 0, "no calls were sent", "< FILE")

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	// Ctrl-C arrives after the first line is sent and before its response.
	in := io.MultiReader(strings.NewReader("1234\n"), interruptedStdin{interrupt, t.Context().Done()})
	held := make(chan struct{})
	defer close(held)
	s.fake.answer = func(*messages.RunRequest) (*messages.CallInfo, error) {
		<-held
		return fakeCall(doThis, 1), nil
	}
	complains(t, s.runWith(ctx, in, "run", doThis, "--json-lines"), 130, "calls that were already sent continue")
}

func TestHintsNameLocalFiles(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	if err := os.WriteFile("order.yaml", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	f := callsIn("failed")
	f.calls[0].Error = &messages.Failure{Type: "FileNotFoundError", Message: "[Errno 2] No such file or directory: 'order.yaml'"}
	s := newShell(t, f)
	complains(t, s.run("workflow", "run", "order.yml"), 3, "did you mean order.yaml?")
	complains(t, s.run("workflow", "run", "order"), 3, "did you mean order.yaml?")
	complains(t, s.run("task", "result", f.calls[0].Id), 1, filepath.Join(dir, "order.yaml"))
}

func TestScheduleWarnsAboutIneffectiveChange(t *testing.T) {
	f := socketIn()
	k := f.objects[len(f.objects)-1].GetSocket()
	k.SchedulePaused, k.Cron, k.ScheduleType = true, "@daily", "CRON"
	r := newShell(t, f).run("update", "socket", doThis, "--scheduled", "--interval", "5m")
	if !strings.Contains(r.err, "flowcli schedule resume "+doThis) || !strings.Contains(r.err, "--schedule-type INTERVAL") {
		t.Errorf("%+v", r)
	}
}

func TestErrorsSuggestIntendedInput(t *testing.T) {
	s := newShell(t, socketIn())
	complains(t, s.run("add", "plug", "-s", "a", "-t", "b"), 2, "missing name", "-n NAME")
	complains(t, s.run("task", "wait"), 2, "flowcli task result")
}

func TestSpawnWarnsAboutUndeployedCode(t *testing.T) {
	top, f, s := shellIn(t)
	for _, name := range []string{"hello.py", "disk.sh"} {
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, args := range [][]string{{"init", "--quiet"}, {"add", "."}, {"-c", "user.name=a", "-c", "user.email=a@b.c", "commit", "--quiet", "-m", "a"}} {
		if _, err := worktree.Git(t.Context(), top, args...); err != nil {
			t.Fatal(err)
		}
	}
	if r := s.run("spawn", "-g", "."); !strings.Contains(r.err, "select it with -m: disk") {
		t.Errorf("%+v", r)
	}
	p, err := f.find(messages.Kind_KIND_PROCESSOR, "hello")
	if err != nil {
		t.Fatal(err)
	}
	p.GetProcessor().Overrides = []*messages.Override{{Function: "greet", Code: "def greet(): pass"}}
	if r := s.run("spawn", "-n", "hello"); !strings.Contains(r.err, "flowcli task code hello.greet --remove") {
		t.Errorf("%+v", r)
	}
}
