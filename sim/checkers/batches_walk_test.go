package checkers

import (
	"testing"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

// The test is the walk of stateful calls, with functions that take batches.
func TestEachMemberOfABatchGetsItsOwnOutcome(t *testing.T) {
	episodes := uint64(statefulEpisodes)
	if testing.Short() {
		episodes /= 25
	}
	counts := map[string]int{}
	for seed := *firstSeed; seed < *firstSeed+episodes; seed++ {
		w := newWalk(t, seed, counts, standin.BatchSockets())
		w.batches = true
		ended := w.run()
		for _, v := range w.judge() {
			t.Fatalf("seed %d: %s", seed, v)
		}
		if !ended {
			t.Fatalf("seed %d: the calls have not ended after %d steps", seed, maxWalkSteps)
		}
		for _, p := range w.sides {
			for _, c := range recordsOf(p.state) {
				w.count("full batch", len(c.Parents) == 4)
				w.count("failed batch", c.Kind.IsBatch() && c.State == messages.CallState_FAILED)
				w.count("retried member", c.Tries > 0 && c.Kind.IsBatchMember() && c.State == messages.CallState_FINISHED)
				w.count("cancelled member", len(c.Batch) > 0 && c.State == messages.CallState_CANCELLED)
			}
		}
	}
	t.Logf("%d episodes: %v", episodes, counts)
	for _, what := range []string{"full batch", "failed batch", "retried member", "cancelled member"} {
		if counts[what] == 0 {
			t.Errorf("no episode had a %s", what)
		}
	}
}
