package canary

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
)

func outcomes(newFailures, newCalls, oldFailures, oldCalls uint64) *messages.CanaryFunction {
	return &messages.CanaryFunction{Function: "f", NewFailures: newFailures, NewCalls: newCalls, OldFailures: oldFailures, OldCalls: oldCalls}
}

func TestFisherMatchesExactValues(t *testing.T) {
	for _, c := range []struct {
		f    *messages.CanaryFunction
		want float64
	}{
		{outcomes(4, 4, 0, 4), 1.0 / 70},
		{outcomes(3, 4, 1, 4), 17.0 / 70},
		{outcomes(4, 4, 0, 36), 1.0 / 91390},
		{outcomes(9, 10, 3, 14), 3731.0 / 2704156},
	} {
		if got := fisher(failed(c.f)); math.Abs(got/c.want-1) > 1e-9 {
			t.Errorf("%v: p = %g, want %g", c.f, got, c.want)
		}
	}
}

func TestVerdict(t *testing.T) {
	started := time.UnixMicro(1_000_000)
	for name, c := range map[string]struct {
		f       *messages.CanaryFunction
		elapsed time.Duration
		lock    string
		want    string
	}{
		"three failures can be chance":      {outcomes(3, 3, 0, 27), time.Hour, "", "wait"},
		"four cannot":                       {outcomes(4, 4, 0, 36), 0, "", "reject"},
		"a lock does not prevent rejection": {outcomes(4, 4, 0, 36), 0, "sale", "reject"},
		"a certain but small rise":          {outcomes(140_000, 1e6, 900_000, 9e6), time.Minute, "", "promote"},
		"both commits always fail":          {outcomes(50, 50, 450, 450), time.Minute, "", "wait"},
		"too early":                         {outcomes(0, 50, 0, 450), time.Minute - 1, "", "wait"},
		"too few calls":                     {outcomes(0, 49, 0, 450), time.Hour, "", "wait"},
		"locked":                            {outcomes(0, 50, 0, 450), time.Hour, "sale", "wait"},
	} {
		o := &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{
			Canary: "10%,1m", Lock: c.lock, CanaryRun: &messages.CanaryRun{Id: 7, Started: started.UnixMicro()}}}}
		counts := &messages.CanaryCounts{Id: 7, Functions: []*messages.CanaryFunction{c.f}, Pinned: 3}
		got, verdict := "promote", Decide(o, counts, started.Add(c.elapsed))
		if verdict == nil {
			got = "wait"
		} else if strings.HasSuffix(verdict.Rejection, "pinned to the rejected commit: 3") {
			got = "reject"
		}
		if got != c.want {
			t.Errorf("%s: %s (%v), want %s", name, got, verdict, c.want)
		}
		if counts.Id = 6; Decide(o, counts, started.Add(c.elapsed)) != nil {
			t.Errorf("%s: the counts of an earlier canary led to a verdict", name)
		}
	}
}

// The test is repeated after every 20 calls, as it is by the leader.
func TestHealthyCommitsAreRarelyRejected(t *testing.T) {
	rng, rejected := rand.New(rand.NewPCG(1, 2)), 0
	for trial := range 1000 {
		f, rate := outcomes(0, 0, 0, 0), []float64{0.001, 0.01, 0.05, 0.3}[trial%4]
		for call := 1; call <= 6000; call++ {
			calls, failures := &f.OldCalls, &f.OldFailures
			if rng.IntN(10) == 0 {
				calls, failures = &f.NewCalls, &f.NewFailures
			}
			if *calls++; rng.Float64() < rate {
				*failures++
			}
			if call%20 == 0 && isWorse(f) {
				rejected++
				break
			}
		}
	}
	if rejected > 2 {
		t.Errorf("%d of 1000 healthy commits were rejected", rejected)
	}
}

// Another function has enough successful calls, which must not hide a faulty one.
func TestPromotionNeedsEvidenceFromEachCalledFunction(t *testing.T) {
	type function = messages.CanaryFunction
	for name, c := range map[string]struct {
		f    *function
		busy uint32
		want string
	}{
		"fails while old calls wait":   {&function{NewStarted: 69, NewCalls: 69, NewFailures: 69, OldStarted: 81}, 0, "reject"},
		"the same below level 11":      {outcomes(69, 69, 0, 0), 0, "wait"},
		"failed in its only call":      {outcomes(1, 1, 0, 9), 0, "wait"},
		"never ends":                   {&function{NewStarted: 1, OldStarted: 9, OldCalls: 9}, 0, "wait"},
		"often does not end":           {&function{NewStarted: 50, NewCalls: 40, OldStarted: 450, OldCalls: 448}, 0, "wait"},
		"hangs in half of the slots":   {&function{NewStarted: 900, NewCalls: 898, Hanging: 2}, 4, "wait"},
		"hangs in most of the slots":   {&function{NewStarted: 3, Hanging: 3}, 4, "reject"},
		"hangs beside a free slot":     {&function{NewStarted: 3, Hanging: 3}, 0, "wait"},
		"waits on both commits":        {&function{NewStarted: 50, OldStarted: 450}, 0, "promote"},
		"always fails on both commits": {outcomes(50, 50, 450, 450), 0, "promote"},
		"has calls in flight":          {&function{NewStarted: 51, NewCalls: 50, OldStarted: 453, OldCalls: 450}, 4, "promote"},
	} {
		o := &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Canary: "10%,1m", CanaryRun: &messages.CanaryRun{Id: 7}}}}
		later := time.Unix(3600, 0)
		got, verdict := "promote", Decide(o, &messages.CanaryCounts{Id: 7, BusySlots: c.busy, Functions: []*function{outcomes(0, 50, 0, 450), c.f}}, later)
		if verdict == nil {
			got = "wait"
		} else if verdict.Rejection != "" {
			got = "reject"
		}
		if got != c.want {
			t.Errorf("%s: %s (%v), want %s", name, got, verdict, c.want)
		}
		if Decide(o, &messages.CanaryCounts{Id: 7}, later) != nil {
			t.Error("a canary without calls got a verdict")
		}
	}
}
