//go:build e2e

package chaos

import (
	"strings"
	"testing"
)

// The test runs the runbook on the last of three nodes. The node keeps everything it received,
// accepts new members and reports what may be missing.
func TestMajorityLost(t *testing.T) {
	w, repository := started(t, 3)
	quickstart(t, w, repository)
	ledger, end := driven(t, w, 4)
	awaitCalls(t, ledger, Sized(50, 500))
	end() // all three nodes get the acknowledged calls shortly afterwards
	eventually(t, "all nodes to have all", func() bool { return sameEverywhere(t, w) })
	KillAll(w.Nodes[1:])
	left := &Network{Bin: w.Bin, Dir: w.Dir, Nodes: w.Nodes[:1]}
	if err := w.Nodes[0].Stop(); err != nil {
		t.Fatal(err)
	}
	for _, command := range runbook(t, "backup.md#Recover from one node") {
		command = strings.ReplaceAll(command, "/var/lib/flow", w.Nodes[0].Data)
		if strings.HasPrefix(command, "node --data") {
			start(t, w.Nodes[0])
			awaitReady(t, left, 0)
			continue
		}
		out := typeIn(t, left, command)
		if strings.Contains(command, "recover") && !strings.Contains(out, "1 of 3") {
			t.Errorf("it does not say that two voters are missing")
		}
	}
	if err := ledger.At(left).Check(t.Context(), "TEXT:"); err != nil {
		t.Error(err)
	}
	for _, n := range w.Nodes[1:] { // with their old data, they would form a quorum of the old network
		start(t, n)
		awaitParked(t, n, "replaced by flow-node recover")
	}
	KillAll(w.Nodes[1:])
	for _, n := range w.Nodes[1:] {
		if err := n.Wipe(); err != nil {
			t.Fatal(err)
		}
		start(t, n)
	}
	awaitReady(t, w, 1)
	if out := cli(t, w, w.Nodes[2].Address(), "", "run", doSomething, "after"); out != "TEXT:after\n" {
		t.Errorf("a call after it gave %q", out)
	}
}

// A quorum acknowledges calls while the first node is down, and is then killed. The first node's disk
// and one of the others form a quorum again, so a recovery from both must keep every call.
func TestRecoveryFromAQuorumOfDisksLosesNothing(t *testing.T) {
	w, repository := started(t, 3)
	quickstart(t, w, repository)
	stale, current := w.Nodes[0], w.Nodes[1]
	succeeds(t, stale.Stop())
	ledger, end := driven(t, w, 4)
	awaitCalls(t, ledger, Sized(50, 500))
	end()
	KillAll(w.Nodes)

	left := &Network{Bin: w.Bin, Dir: w.Dir, Nodes: []*Node{stale}}
	steps := runbook(t, "backup.md#Recover from several nodes", "/var/lib/flow", stale.Data, "/copy/of/b", current.Data)
	hasWords(t, typeAll(t, left, steps), "2 of 3")
	start(t, stale)
	awaitReady(t, left, 0)
	if !networkOf(t, stale).GetPaused() {
		t.Error("the recovered network is not paused")
	}
	typeIn(t, left, "flowcli network resume")
	succeeds(t, ledger.At(left).Check(t.Context(), "TEXT:"))
}

// sameEverywhere reports whether all nodes have applied the same entries.
func sameEverywhere(t *testing.T, w *Network) bool {
	t.Helper()
	applied := map[uint32]uint64{}
	for i, n := range w.Nodes {
		for _, g := range networkOf(t, n).GetGroups() {
			if i > 0 && applied[g.Group] != g.Applied {
				return false
			}
			applied[g.Group] = g.Applied
		}
	}
	return true
}
