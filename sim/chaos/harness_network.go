//go:build e2e

package chaos

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// StartNetwork returns a running network of n nodes and the URL of an example repository.
func StartNetwork(t testing.TB, n int, flags ...string) (*Network, string) {
	t.Helper()
	return StartNetworkFrom(t, Bin(t), n, flags...)
}

// StartNetworkFrom is like StartNetwork, with the binaries in another directory.
func StartNetworkFrom(t testing.TB, bin string, n int, flags ...string) (*Network, string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), Soon)
	defer cancel()
	dir := t.TempDir()
	repository, err := MakeRepository(ctx, "../../examples/processors", filepath.Join(dir, "repository"))
	if err != nil {
		t.Fatal(err)
	}
	w, err := New(bin, dir, n, flags...)
	if err != nil {
		t.Fatal(err)
	}
	serves(ctx, t, w)
	return w, repository
}

// serves starts a network, waits until it is ready, and stops it when the test ends.
func serves(ctx context.Context, t testing.TB, w *Network) {
	t.Helper()
	t.Cleanup(func() {
		w.Close()
		if t.Failed() {
			ShowLogs(t, w)
		}
	})
	if err := w.Start(); err != nil {
		t.Fatal(err)
	}
	if err := w.WaitReady(ctx, tolerated(len(w.Nodes))); err != nil {
		t.Fatal(err)
	}
}

// tolerated returns how many node failures a healthy network of n nodes survives.
func tolerated(n int) int {
	if n >= 3 {
		return 1
	}
	return 0
}

// StartNodes starts nodes without waiting for them.
func StartNodes(t *testing.T, nodes ...*Node) {
	t.Helper()
	for _, n := range nodes {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
}

// ShowLogs adds the end of each node's log to the test's log.
func ShowLogs(t testing.TB, w *Network) {
	for _, n := range w.Nodes {
		log, _ := os.ReadFile(n.LogFile())
		lines := strings.Split(string(log), "\n")
		t.Logf("last of %s:\n%s", n.LogFile(), strings.Join(lines[max(0, len(lines)-40):], "\n"))
	}
}

// NetworkOf returns one node's view of the network.
func NetworkOf(t *testing.T, node *Node) *messages.NetworkInfo {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), Soon)
	defer cancel()
	c, err := client.New(client.Options{Addresses: []string{node.Address()}, Patience: Soon})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	info, err := c.Network(ctx)
	if err != nil {
		t.Fatal(err)
	}
	return info
}

// LeaderOf returns the node that leads the most groups.
func LeaderOf(t testing.TB, w *Network) *Node {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), Soon)
	defer cancel()
	c, err := client.New(client.Options{Addresses: w.Addresses(), Patience: Soon})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	leads := map[string]int{}
	info, err := c.Network(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, g := range info.GetGroups() {
		leads[g.GetLeader()]++
	}
	best := w.Nodes[0]
	for _, n := range w.Nodes {
		if leads[n.Name] > leads[best.Name] {
			best = n
		}
	}
	return best
}

// ResidentBytes returns the size of a process's resident memory.
func ResidentBytes(t *testing.T, pid int) int64 {
	t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(status)) {
		if rest, ok := strings.CutPrefix(line, "VmRSS:"); ok {
			kib, err := strconv.ParseInt(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(rest), "kB")), 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			return kib << 10
		}
	}
	t.Fatalf("process %d: no VmRSS", pid)
	return 0
}
