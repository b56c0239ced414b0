package apps

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	batchRounds   = 3
	batchInFlight = 400 // so that batches of 100 fill
)

// StoredBatches compares the CPU time of a batch's member with that of an unbatched call. It runs only on
// request.
func StoredBatches(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("stored batches") || o.Only.String() == "" {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "batches"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	if err := (goBench{w, filepath.Join(w.Dir, "project"), r}).deploy(ctx, "cmd/bench/testdata/batches", []string{"--name=batches"}); err != nil {
		return err
	}
	var ratios []float64
	var single, batched report.Figure
	for range 1 + batchRounds {
		single, batched = numberedCalls(ctx, o, w, "batches.single"), numberedCalls(ctx, o, w, "batches.hundred")
		if single.Failed+batched.Failed > 0 {
			return fmt.Errorf("calls failed: %s%s", single.Error, batched.Error)
		}
		ratios = append(ratios, batched.CPU/single.CPU)
	}
	r.Add(1, single)
	r.Add(1, batched)
	r.AddRatio("CPU time per call of the node and its workers, batch=100 / unbatched", harness.MedianOf(ratios[1:]), 1) // the first round warms up
	return nil
}

// numberedCalls keeps calls in flight, and checks that each returns its own number.
func numberedCalls(ctx context.Context, o harness.Options, w *harness.Network, socket string) report.Figure {
	before, profiled := w.CPUTime()+w.WorkersCPU(), w.Profiles.Take(ctx, socket, o.Each)
	f := harness.ClosedLoop(ctx, batchInFlight, o.Each, 1, func(ctx context.Context, caller int) error {
		data := strconv.Itoa(caller)
		call, err := w.Clients[0].Call(ctx, &messages.RunRequest{Socket: socket, Data: &data})
		if err == nil && call.GetResult() != data {
			err = fmt.Errorf("call %s is %s with %q, want %s: %v", call.GetId(), call.GetState(), call.GetResult(), data, call.GetError())
		}
		return err
	})
	f.What, f.CPU = socket, float64((w.CPUTime()+w.WorkersCPU()-before).Microseconds())/float64(max(f.Done, 1))
	if err := profiled(); err != nil {
		f.Failed, f.Error = f.Failed+1, err.Error()
	}
	return f
}
