//go:build e2e

package chaos

import (
	"bytes"
	"context"
	"math/rand/v2"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"
)

// starve lets a node run only a small part of the time, as on an overloaded machine. One pause in
// twenty is longer than the watchdog's limit.
func starve(ctx context.Context, n *Node, random *rand.Rand) {
	for ctx.Err() == nil {
		pause := time.Duration(random.Int64N(int64(600 * time.Millisecond)))
		if random.IntN(20) == 0 {
			pause += 6 * time.Second
		}
		n.Signal(syscall.SIGSTOP)
		time.Sleep(pause)
		n.Signal(syscall.SIGCONT)
		time.Sleep(100 * time.Millisecond)
	}
}

func TestStarvedServersAreNeitherRepairedNorRestarted(t *testing.T) {
	Long(t)
	t.Setenv("FLOW_TEST_SCRUB_DELAY", "1s")
	w, repository := started(t, 3)
	l := labOn(t, w, repository)
	l.processor("busy")
	socket := l.socket("busy", "do_this")

	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	var starving sync.WaitGroup
	defer starving.Wait()
	defer cancel()
	for i, n := range w.Nodes {
		starving.Go(func() { starve(ctx, n, rand.New(rand.NewPCG(1, uint64(i)))) })
	}
	var ids []string
	for ctx.Err() == nil {
		ids = append(ids, l.submit(socket, `"x"`))
	}
	starving.Wait()
	for _, id := range ids {
		l.ended(id, "finished")
	}

	for _, n := range w.Nodes {
		log, err := os.ReadFile(n.LogFile())
		succeeds(t, err)
		count := func(event string) int { return bytes.Count(log, []byte("event="+event)) }
		t.Logf("node %s won %d elections during %d calls", n.Name, count("leader_changed"), len(ids))
		for _, event := range []string{"damage_found", "doubt_started", "repair_started"} {
			if count(event) > 0 {
				t.Errorf("node %s has logged %s", n.Name, event)
			}
		}
		// Both followers can be paused for that long, but a loop would restart a group again and again.
		if restarts := count("leader_stuck"); restarts > 1 {
			t.Errorf("the watchdog restarted the replicas of node %s %d times", n.Name, restarts)
		}
	}
}
