//go:build e2e

package chaos

import (
	"context"
	"testing"
	"time"
)

const callersInTests = 64

// TestKillsLoseNothing kills one node after the other, leaders included, under
// 64 callers, and at the end all three at once. With -short, it kills twice under 8 callers.
func TestKillsLoseNothing(t *testing.T) {
	for _, store := range Sized([]string{"wal"}, []string{"wal", "bolt"}) {
		t.Run(store, func(t *testing.T) {
			w, repository := started(t, 3, "--log-store", store)
			quickstart(t, w, repository)
			ctx, cancel := context.WithTimeout(context.Background(), 5*soon)
			defer cancel()

			labOn(t, w, repository).killDuringACall()
			ledger, end := driven(t, w, Sized(8, callersInTests))
			for kill := range Sized(2, 10) {
				victim := w.Nodes[kill%3]
				if kill%2 == 0 {
					victim = leaderOf(t, w)
				}
				ledger.AtFullSpeed(func() { awaitCalls(t, ledger, 100); victim.Kill() })
				before, began := ledger.Len(), time.Now()
				if err := Until(ctx, "calls to go on without "+victim.Name, func() bool { return ledger.Len() > before+Sized(20, 100) }); err != nil {
					t.Fatal(err)
				}
				resumed := time.Now()
				if err := victim.Start(); err != nil {
					t.Fatal(err)
				}
				if err := w.WaitReady(ctx, 1); err != nil {
					t.Fatal(err)
				}
				t.Logf("kill %d, %s: calls go on after %s, it is back %s after its start; the slowest call took %s", kill+1, victim.Name,
					resumed.Sub(began).Round(time.Millisecond), time.Since(resumed).Round(time.Millisecond), ledger.Slowest().Round(time.Millisecond))
			}
			end()
			t.Logf("%d calls through the kills", ledger.Len())
			if err := ledger.Check(ctx, "TEXT:"); err != nil {
				t.Fatal(err)
			}

			for _, n := range w.Nodes {
				go n.Kill()
			}
			if err := Until(ctx, "all three to be dead", func() bool {
				return w.Nodes[0].PID() == 0 && w.Nodes[1].PID() == 0 && w.Nodes[2].PID() == 0
			}); err != nil {
				t.Fatal(err)
			}
			if err := w.Start(); err != nil {
				t.Fatal(err)
			}
			if err := w.WaitReady(ctx, 1); err != nil {
				t.Fatal(err)
			}
			if err := ledger.Check(ctx, "TEXT:"); err != nil {
				t.Errorf("after all three were killed: %v", err)
			}
		})
	}
}

// killDuringACall kills and restarts the node that runs a call. The call must run again, and complete once.
func (l *lab) killDuringACall() {
	l.cli("spawn", "-g", l.code("held.py", WaitsForFile), "-m", "held")
	held := NewLatch(l.t, l.w)
	id := l.submit("held.until", held.Argument())
	held.AwaitStart()
	victim := l.node(l.call(id).GetNode())
	victim.Kill()
	start(l.t, victim)
	ready(l)
	held.Open()
	call, err := l.c.Result(l.t.Context(), id, soon)
	if call.GetState() != "finished" {
		l.t.Fatalf("the killed node's call did not run again: it is %s: %v", call.GetState(), err)
	}
	if ends := Ends(l.call(id)); ends != 1 || call.GetResult() == "1" {
		l.t.Errorf("the killed node's call started %s times, and completed %d times", call.GetResult(), ends)
	}
	l.cli("proc", "stop", "held")
}
