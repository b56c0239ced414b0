package checkers

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
)

const walkEstimate = 200

// The faults and the other checkers are those of TestStatefulCallsKeepTheirGuarantees.
func TestCostRatesHoldUnderFaults(t *testing.T) {
	episodes := uint64(statefulEpisodes)
	if testing.Short() {
		episodes /= 50
	}
	counts := map[string]int{}
	for seed := *firstSeed; seed < *firstSeed+episodes; seed++ {
		w, estimates := newWalk(t, seed, counts, nil), map[string]int64{}
		w.costs = true
		for _, s := range standin.LimitedSockets() {
			w.configure(s)
			if s.Limit != "" {
				estimates[s.Name] = walkEstimate
			}
		}
		limit := standin.Limit()
		limit.CostRate, limit.KeyCostRate = standin.CostRate, "500/s"
		for _, p := range w.sides {
			w.do(p, &messages.ConfigureLimits{Processor: p.processor, Limits: []*messages.DeclaredLimit{limit}})
		}
		ended := w.run()
		for _, p := range w.sides {
			if v := checkCosts(p.done, estimates, counts); v != nil {
				t.Fatalf("seed %d: %s", seed, v)
			}
		}
		for _, v := range w.judge() {
			t.Fatalf("seed %d: %s", seed, v)
		}
		if !ended {
			t.Fatalf("seed %d: the calls have not ended after %d steps", seed, maxWalkSteps)
		}
	}
	for _, what := range []string{"refund", "extra cost", "start at the end of a wait"} {
		if counts[what] == 0 {
			t.Errorf("no episode had a %s", what)
		}
	}
}

// addCosts gives the limited sockets an estimate, and most attempts a real cost of up to twice as much.
func (w *statefulWalk) addCosts(command proto.Message) {
	switch m := command.(type) {
	case *messages.ConfigureSocket:
		if m.SharedLimit != "" {
			m.Cost = walkEstimate
		}
	case *messages.CompleteBatch:
		for _, c := range m.Completes {
			w.addCosts(c)
		}
	case *messages.Complete:
		if m.Cost == nil && w.rng.IntN(4) > 0 {
			m.Cost = new(w.rng.Int64N(2 * walkEstimate))
		}
	}
}
