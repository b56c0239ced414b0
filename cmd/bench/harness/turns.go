package harness

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/elasticcode/flow/cmd/bench/report"
)

// turnTime is short enough that two loads see the same machine, and that a node keeps the workers of both.
const turnTime = 400 * time.Millisecond

// TurnLoad is a closed loop that takes turns with another on the same network.
type TurnLoad struct {
	What string
	Call func(ctx context.Context, caller int) error
	// Drain waits for the work that the calls have left. It counts toward the CPU time, and may be nil.
	Drain func(ctx context.Context) error
}

// Turns has the costs of two loads in each of their turns.
type Turns [][2]Costs

// Ratio returns the median ratio of the first load's measure to the second's.
func (t Turns) Ratio(measure func(Costs) float64) float64 {
	var ratios []float64
	for _, turn := range t {
		ratios = append(ratios, measure(turn[0])/measure(turn[1]))
	}
	return MedianOf(ratios)
}

// TakeTurns alternates between two loads until each has run for d, and reports the median turn of each.
// With -profiles, each load then runs for d again.
func (w *Network) TakeTurns(ctx context.Context, callers int, d time.Duration, loads [2]TurnLoad, r *report.Report) (Turns, error) {
	turns := make(Turns, 1+max(d/turnTime, 1))
	for turn := range turns {
		for i, l := range loads {
			c, err := w.CostsOf(ctx, func() (report.Figure, error) { return l.run(ctx, callers, turnTime) })
			if err != nil {
				return nil, fmt.Errorf("measure %s: %w", l.What, err)
			}
			turns[turn][i] = c
		}
	}
	turns = turns[1:] // the first is a warm-up
	for i, l := range loads {
		byRate := slices.SortedFunc(slices.Values(turns), func(a, b [2]Costs) int { return int(a[i].PerSec - b[i].PerSec) })
		median := byRate[len(byRate)/2][i]
		median.What = l.What
		r.Add(len(w.Nodes), median.Figure)
		r.AddResource(len(w.Nodes), l.What, 1000*median.Entries, "log entries for 1,000 calls")
		if w.Profiles.Dir == "" {
			continue
		}
		profiled := w.Profiles.Take(ctx, l.What, d)
		if _, err := l.run(ctx, callers, d); err != nil {
			return nil, err
		}
		if err := profiled(); err != nil {
			return nil, err
		}
	}
	return turns, nil
}

func (l TurnLoad) run(ctx context.Context, callers int, d time.Duration) (report.Figure, error) {
	f := ClosedLoop(ctx, callers, d, 1, l.Call)
	if l.Drain == nil {
		return f, nil
	}
	return f, l.Drain(ctx)
}
