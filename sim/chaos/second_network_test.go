//go:build e2e

package chaos

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// awaitParked waits until a server gives a reason for not being ready.
func awaitParked(t *testing.T, n *Node, reason string) {
	t.Helper()
	eventually(t, n.Name+" to park", func() bool {
		report, ready := n.Ready()
		return !ready && strings.Contains(strings.Join(report.Missing, " "), reason)
	})
}

// awaitForeign waits until a server reports the given server of another network.
func awaitForeign(t *testing.T, at *Node, foundBy string, parked bool) {
	t.Helper()
	eventually(t, at.Name+" to report another network", func() bool {
		return slices.ContainsFunc(networkOf(t, at).ForeignServers, func(f *messages.ForeignServer) bool { return f.FoundBy == foundBy && f.Parked == parked })
	})
}

func TestFirstServerWithAnEmptyDiskParksUntilItIsRepaired(t *testing.T) {
	w, _ := started(t, 3)
	first, other := w.Nodes[0], w.Nodes[1]
	network := networkOf(t, other).NetworkId
	emptied := func(name string) {
		first.Kill()
		succeeds(t, first.Wipe())
		first.Name = name
		start(t, first)
	}

	// A new node that only has the address continues to serve.
	emptied("unrelated")
	awaitForeign(t, other, "member", false)
	eventually(t, "the new node to be ready", func() bool { _, ready := first.Ready(); return ready })
	awaitForeign(t, first, "knock", false)

	emptied("n1")
	awaitParked(t, first, "created a second network")
	first.Kill()
	start(t, first)
	awaitParked(t, first, "created a second network")
	awaitForeign(t, other, "member", true)
	if out := try(t, w, other.Address(), "", "doctor"); out.Code == 0 || !strings.Contains(out.Stdout, "second network") {
		t.Errorf("doctor exits with %d:\n%s", out.Code, out.Stdout)
	}

	rest := &Network{Bin: w.Bin, Dir: w.Dir, Nodes: w.Nodes[1:]}
	steps := runbook(t, "trouble.md#Second network", "/var/lib/flow", first.Data)
	invite := strings.Fields(typeIn(t, rest, steps[0]))
	typeIn(t, rest, strings.Replace(steps[1], "INVITE", invite[slices.IndexFunc(invite, func(word string) bool { return strings.HasPrefix(word, "flow1") })], 1))
	awaitReady(t, w, 1)
	if got := networkOf(t, first).NetworkId; got != network {
		t.Errorf("the server is in network %s, want %s", got, network)
	}
	if _, err := os.Stat(filepath.Join(first.Data, "foreign")); err != nil {
		t.Errorf("the second network's files were not kept: %v", err)
	}
}
