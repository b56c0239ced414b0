package apps

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

// expressionSteps is the length of the measured pipelines. It is long enough that the steps, and not
// the workflow around them, dominate the cost.
const expressionSteps = 10

// ExpressionLoads compares steps that compute their argument with plain steps. The target is at most
// 240% of a plain step's CPU time, both for one workflow at a time and under load.
func ExpressionLoads(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("expressions") {
		return nil
	}
	w, err := startStateful(ctx, o, filepath.Join(dir, "expressions"))
	if err != nil {
		return err
	}
	defer w.Close()
	loads := [2]struct{ what, step string }{
		{"plain steps", fmt.Sprintf("%q", socketSame)},
		{"steps with an expression", fmt.Sprintf(`{"run": %q, "with": {"value": "prev + input"}}`, socketSame)},
	}
	for _, inFlight := range []int{1, durableInFlight} {
		var rates, cpu [2]float64
		for i, l := range loads {
			workflow := `{"pipeline": [` + strings.Repeat(l.step+",", expressionSteps-1) + l.step + `]}`
			call := func(ctx context.Context, _ int) error {
				return finishes(ctx, w, &messages.RunRequest{Workflow: workflow}, 1)
			}
			harness.ClosedLoop(ctx, inFlight, o.Each/5, 1, call) // warm up
			profiled := w.Profiles.Take(ctx, fmt.Sprintf("%s, %d in flight", l.what, inFlight), o.Each)
			c, err := w.CostsOf(ctx, func() (report.Figure, error) { return harness.ClosedLoop(ctx, inFlight, o.Each, 1, call), nil })
			if err := errors.Join(err, profiled()); err != nil {
				return fmt.Errorf("measure %s: %w", l.what, err)
			}
			c.What = fmt.Sprintf("pipelines of %d %s", expressionSteps, l.what)
			rates[i], cpu[i] = c.PerSec, c.TotalCPU()
			r.Add(1, c.Figure)
			r.AddResource(1, c.Name(), c.Entries, "log entries each")
		}
		what := fmt.Sprintf("a step with an expression / a plain step, %d in flight", inFlight)
		r.AddRatio("time of "+what, rates[0], rates[1])
		r.AddRatio("CPU of "+what, cpu[1], cpu[0])
	}
	return nil
}
