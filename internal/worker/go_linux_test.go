package worker

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/elasticcode/flow/messages"
)

var buildGoWorker = sync.OnceValues(func() (string, error) {
	program := filepath.Join(template.config.Dir, "go-worker")
	build := exec.Command("go", "build", "-C", "testdata/go", "-buildvcs=false", "-ldflags=-s -w", "-o", program)
	build.Stderr = os.Stderr
	return program, build.Run()
})

func goWorker(t *testing.T) string {
	t.Helper()
	program, err := buildGoWorker()
	if err != nil {
		t.Fatal(err)
	}
	return program
}

func startGo(t *testing.T) *subject {
	t.Helper()
	s := startIn(t, launcher(t, Limits{}), messages.Environment{Language: messages.Go, Interpreter: goWorker(t), Dir: t.TempDir(), Variables: map[string]string{"SECRET": "a=b\nc"}})
	expect[Ready](s)
	return s
}

func TestGoReplaysRandomPrograms(t *testing.T) {
	t.Parallel()
	checkRandomPrograms(t, startGo(t))
}

func TestGoHasItsVariablesBeforeMain(t *testing.T) {
	t.Parallel()
	if got := string(startGo(t).call("secret").Result); got != `"a=b\nc"` {
		t.Errorf("got %s", got)
	}
}

func TestGoCrashesAfterAPanicInAGoroutine(t *testing.T) {
	t.Parallel()
	s := startGo(t)
	s.send("dies")
	expect[Begun](s)
	if e := expect[Exited](s); !strings.Contains(string(e.Log), "last words") || !strings.Contains(e.Tail, "panic: in a goroutine") {
		t.Errorf("log %q, tail %q", e.Log, e.Tail)
	}
}

func TestGoEvictsWithoutRequestsOrLeaks(t *testing.T) {
	t.Parallel()
	cached, evicted := 4096, 10_000
	if testing.Short() {
		evicted = 500
	}
	s := startGo(t)
	var first *journal
	for i := range cached + evicted {
		j := newJournal(s, "waits")
		if done := j.turn(); done.Outcome != messages.Outcome_SUSPENDED || len(done.Changes.Requests) > 0 {
			t.Fatalf("call %d: %v %v", i, done.Outcome, done.Changes)
		}
		if i == 0 {
			first = j
		}
	}
	if got := string(s.call("evictions", fmt.Sprint(cached)).Result); got != fmt.Sprintf("[%d,0]", evicted) {
		t.Errorf("the deferred calls that ran, and the functions that continued: %s", got)
	}
	first.now = first.turns[0].Deadline
	if done := first.turn(); first.misses != 1 || len(done.Changes.GetRequests()) != 1 {
		t.Errorf("an evicted call had %d misses, and ended with %v", first.misses, done.Changes)
	}
}
