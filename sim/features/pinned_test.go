//go:build e2e

package features

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// A workflow keeps its code while a new commit serves other calls. A rerun uses the current code,
// or optionally the original.
func TestWorkflowKeepsItsOriginalCode(t *testing.T) {
	l := newLab(t, 2, "--cpus", "2")
	release := func(n int) {
		l.Commit(l.Repository, "changing.py", fmt.Sprintf("def which(before=None):\n    return [before, %d]\n", n))
		l.CLI("spawn", "-g", l.Repository, "-m", "changing", "-n", "c", "-w", "2")
	}
	release(1)
	file := l.file(`pipeline: [{run: changing.which}, {event: go}, {map: {pipeline: [changing.which, changing.which]}, over: [a, b, c]}, {event: on}, {run: changing.which, input: false, args: [z]}]`)
	send := func() string { return strings.TrimSpace(l.CLI("workflow", "run", file, "--no-wait")) }
	first := send()
	l.awaits(first, "go")

	release(2)
	second := send()
	l.awaits(second, "go")
	l.WantResult("changing.which", "0", "[0,2]")
	for _, id := range []string{first, second} {
		l.CLI("workflow", "answer", id, "go")
	}
	l.awaits(first, "on")
	l.awaits(second, "on")

	release(3)
	began := time.Now()
	for id, want := range map[string]string{first: `["z",1]`, second: `["z",2]`} {
		l.CLI("workflow", "answer", id, "on")
		if got := l.Ended(id, "finished").GetResult(); got != want {
			t.Errorf("it gives %s, and should give %s", got, want)
		}
	}
	t.Logf("two steps of two codes that were replaced took %s", time.Since(began).Round(time.Millisecond))
	l.WantResult("changing.which", "0", "[0,3]")
	for want, flags := range map[string][]string{`["z",3]`: nil, `["z",1]`: {"--same-code"}} {
		got := strings.TrimSpace(l.CLI(append([]string{"workflow", "rerun", first, "--from", "4", "--wait"}, flags...)...))
		if got != want {
			t.Errorf("a rerun with %v gives %s, and should give %s", flags, got, want)
		}
	}
}
