//go:build e2e

package sim

import (
	"strings"
	"testing"
	"time"
)

// The actors of one processor run ahead, and one account has a stored map. Each server is paused once,
// so every leader is.
func TestReadsAreLinearizableDespiteFaults(t *testing.T) {
	if testing.Short() {
		t.Skip("`make long` runs it")
	}
	t.Parallel()
	for _, concurrency := range []int{0, 4} {
		flow := StatefulFlow()
		if flow.Stateful, flow.Readers = 1, 2; concurrency > 0 {
			flow = widened(flow, concurrency)
		}
		r := simulate(t, guest(t), Options{Seed: 1, Nodes: 3, Workers: 1, Flow: flow, For: Settle + 24*time.Second, Callers: 1, Script: []Event{
			{At: 2 * time.Second, Kind: faultPause, Node: 0, For: 2 * time.Second},
			{At: 6 * time.Second, Kind: faultPause, Node: 1, For: 2 * time.Second},
			{At: 10 * time.Second, Kind: faultPause, Node: 2, For: 2 * time.Second},
			{At: 14 * time.Second, Kind: faultPartition, Node: 0, For: 3 * time.Second},
			{At: 19 * time.Second, Kind: faultKill, Node: 1, For: time.Second},
		}})
		unstored := 0
		for _, e := range r.History {
			if strings.HasPrefix(e.Line, "viewed ") && strings.Contains(e.Line, " false ") {
				unstored++
			}
		}
		if t.Logf("concurrency %d: %d reads ran without the log", concurrency, unstored); unstored < 20 {
			t.Error("that is too few")
		}
	}
}
