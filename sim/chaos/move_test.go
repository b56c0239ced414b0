//go:build e2e

package chaos

import (
	"strings"
	"testing"
)

// The test runs the runbook on a single-node network. A second node takes over all data, and the
// first is removed.
func TestMoveToAnotherMachine(t *testing.T) {
	w, repository := started(t, 1, "--cpus", "1")
	quickstart(t, w, repository)
	first := w.Nodes[0]
	id := strings.TrimSpace(cli(t, w, first.Address(), "", "task", "run", "-s", doSomething, "-d", "before", "--no-wait"))
	second, err := w.Add("second", "--cpus", "1")
	if err != nil {
		t.Fatal(err)
	}
	start(t, second)
	eventually(t, "the second to follow all groups", func() bool {
		for _, g := range networkOf(t, first).GetGroups() {
			if len(g.Nonvoters) != 1 {
				return false
			}
		}
		return true
	})
	at := w
	for _, command := range runbook(t, "nodes.md#Move without downtime") {
		if strings.Contains(command, "delete") {
			if err := first.Stop(); err != nil {
				t.Fatal(err)
			}
			at = &Network{Bin: w.Bin, Dir: w.Dir, Nodes: w.Nodes[1:]}
			eventually(t, "the first to be missed", func() bool { return nodeNamed(networkOf(t, second), first.Name).GetStatus() != "up" })
		}
		out := typeIn(t, at, strings.ReplaceAll(command, " old", " "+first.Name))
		if strings.Contains(command, "drain") && !strings.Contains(out, "it may be stopped") {
			t.Fatalf("it may not be stopped")
		}
	}
	if out := cli(t, w, second.Address(), "", "task", "result", id); out != "TEXT:before\n" {
		t.Errorf("a call of before gives %q", out)
	}
	if out := cli(t, w, second.Address(), "", "run", doSomething, "after"); out != "TEXT:after\n" {
		t.Errorf("a call after it gives %q", out)
	}
}
