//go:build e2e

package sim

import (
	"testing"
	"time"
)

func TestStalledCallsSurviveKilledServers(t *testing.T) {
	if testing.Short() {
		t.Skip("`make long` runs it")
	}
	t.Parallel()
	flow := StatefulFlow()
	flow.Stateful, flow.Outages = 4, true
	r := simulate(t, guest(t), Options{Seed: 1, Nodes: 3, Flow: flow, For: Settle + 15*time.Second, Callers: 1, Script: []Event{
		{At: 2 * time.Second, Kind: faultKill, Node: 1, For: time.Second},
		{At: 6 * time.Second, Kind: faultKill, Node: 0, For: time.Second},
		{At: 10 * time.Second, Kind: faultKill, Node: 2, For: time.Second},
	}})
	if !begins("remedied ")(r.History) {
		t.Error("no call has stalled")
	}
}
