//go:build e2e

package chaos

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// startedAlone starts n nodes at once that are told nothing, and gives how long
// they took to be ready.
func startedAlone(t *testing.T, n int) (*Network, time.Duration) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), soon)
	defer cancel()
	w, err := New(bin(t), t.TempDir(), n)
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range w.Nodes {
		node.Discover = true
	}
	t.Cleanup(w.Close)
	began := time.Now()
	if err := w.Start(); err == nil {
		err = w.WaitReady(ctx, tolerated(n))
	}
	if err != nil {
		showLogs(t, w)
		t.Fatal(err)
	}
	return w, time.Since(began)
}

// TestOneNodeIsReadyAtOnce: without flags it is a network of its own.
func TestOneNodeIsReadyAtOnce(t *testing.T) {
	eventually(t, "a start within a second", func() bool {
		w, took := startedAlone(t, 1)
		defer w.Close()
		delay := waitedForCPU(w.Nodes[0].PID())
		t.Logf("ready after %s, and waited for a CPU for %s", took.Round(time.Millisecond), delay.Round(time.Millisecond))
		return took-delay < time.Second
	})
}

// waitedForCPU returns how long the threads of a process have waited in the kernel's run queue.
func waitedForCPU(pid int) (total time.Duration) {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
	for _, file := range files {
		var running, waiting time.Duration
		text, _ := os.ReadFile(file) // a thread can exit
		if _, err := fmt.Sscan(string(text), &running, &waiting); err == nil {
			total += waiting
		}
	}
	return total
}

// TestNodesStartedAtOnceFormOneNetwork: three nodes without flags, ten times in `make long`.
func TestNodesStartedAtOnceFormOneNetwork(t *testing.T) {
	best, rounds := soon, 10
	if testing.Short() {
		rounds = 2
	}
	for range rounds {
		w, took := startedAlone(t, 3)
		best = min(best, took)
		t.Logf("ready after %s", took.Round(time.Millisecond))
		networks := map[string]int{}
		for _, node := range w.Nodes {
			networks[networkOf(t, node).GetNetworkId()]++
			eventually(t, node.Name+" to see three nodes that tolerate one loss", func() bool {
				info := networkOf(t, node)
				return len(info.GetNodes()) == 3 && info.GetLossesTolerated() == 1
			})
		}
		if len(networks) != 1 {
			t.Errorf("they are of different networks: %v", networks)
		}
		w.Close()
	}
	if !testing.Short() && best > 2500*time.Millisecond {
		t.Errorf("at best it took %s", best)
	}
}
