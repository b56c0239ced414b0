package checkers

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

// The test is the walk of stateful calls, with a provider that is often unavailable.
func TestSnoozesStallsAndDeadlinesKeepTheirGuarantees(t *testing.T) {
	episodes := uint64(statefulEpisodes)
	if testing.Short() {
		episodes /= 25
	}
	counts := map[string]int{}
	for seed := *firstSeed; seed < *firstSeed+episodes; seed++ {
		sockets := standin.Sockets()
		if seed%3 == 0 {
			sockets = standin.LimitedSockets()
		}
		w := newWalk(t, seed, counts, sockets)
		for _, p := range w.sides {
			w.do(p, &messages.ConfigureLimits{Processor: p.processor, Limits: []*messages.DeclaredLimit{standin.Limit()}})
		}
		w.outages = true
		ended := w.run()
		for _, v := range w.judge() {
			t.Fatalf("seed %d: %s", seed, v)
		}
		if !ended {
			t.Fatalf("seed %d: the calls have not ended after %d steps", seed, maxWalkSteps)
		}
		for _, p := range w.sides {
			for _, c := range recordsOf(p.state) {
				w.count("snooze", c.Snoozes > 0)
				w.count("stalled step", c.Stalls > 0 && c.Kind.IsStep())
				w.count("stalled method", c.Stalls > 0 && c.Kind.Method())
				w.count("resolution", c.ResolveKey != "")
				w.count("overdue durable call", c.Overdue && c.Kind.Durable())
				w.count("expiry", c.State == messages.CallState_EXPIRED)
			}
		}
	}
	t.Logf("%d episodes: %v", episodes, counts)
	for _, what := range []string{"snooze", "stalled step", "stalled method", "resolution", "overdue durable call", "expiry"} {
		if counts[what] == 0 {
			t.Errorf("no episode had a %s", what)
		}
	}
}

func (w *statefulWalk) nextScenario() []standin.Action {
	if w.batches {
		return standin.BatchScenario(w.rng)
	}
	if w.outages {
		return standin.OutageScenario(w.rng)
	}
	return standin.Scenario(w.rng)
}

// remedy returns an operator's command for a stalled call.
func (w *statefulWalk) remedy(c *messages.Call) proto.Message {
	switch {
	case c.Kind.Durable():
		return &messages.Steer{Workflow: c.Id}
	case w.rng.IntN(3) == 0:
		return &messages.Resolution{Call: c.Id, Key: "key"}
	}
	return &messages.RetryNow{Call: c.Id, Stalled: true}
}
