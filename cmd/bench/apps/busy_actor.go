package apps

import (
	"cmp"
	"context"
	"path/filepath"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const busyActorCallers = 64

// BusyActor compares a trivial method of one actor without run_ahead with a small submitted task. It runs only
// on request.
func BusyActor(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Requests("one busy actor") {
		return nil
	}
	w, err := startStateful(ctx, o, filepath.Join(dir, "busy-actor"))
	if err != nil {
		return err
	}
	defer w.Close()
	methods := harness.TurnLoad{What: "methods of one actor", Call: callOneActor(w)}
	submits := harness.TurnLoad{What: "small submits",
		Call: func(ctx context.Context, _ int) error {
			_, err := w.Clients[0].Submit(ctx, &messages.RunRequest{Socket: socketSame, Data: new("0")})
			return err
		},
		Drain: func(ctx context.Context) error {
			return awaitCount(ctx, "calls are unfinished", 0, func() (int64, error) { return unfinished(ctx, w) })
		}}
	turns, err := w.TakeTurns(ctx, cmp.Or(o.InFlight, busyActorCallers), o.Each, [2]harness.TurnLoad{methods, submits}, r)
	if err != nil {
		return err
	}
	r.AddResource(1, "CPU time of the node and its workers for a method of one actor (target 4)", turns.Ratio(harness.Costs.TotalCPU), "small submits")
	r.AddResource(1, "elapsed time for a method of one actor", turns.Ratio(func(c harness.Costs) float64 { return 1 / c.PerSec }), "small submits")
	return nil
}

func callOneActor(w *harness.Network) func(context.Context, int) error {
	return func(ctx context.Context, _ int) error {
		return finishes(ctx, w, &messages.RunRequest{Socket: socketCounter}, 0)
	}
}
