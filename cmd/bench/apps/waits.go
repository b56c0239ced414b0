package apps

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"

	"golang.org/x/sync/errgroup"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
)

const (
	waitingCalls   = 10_000 // the program's concurrency
	waitingSeconds = 15
)

// WaitingCalls measures 10,000 Go tasks that wait concurrently on one node.
func WaitingCalls(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("concurrent waits") {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "waits"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	b := goBench{w, filepath.Join(w.Dir, "project"), r}
	if err := b.deploy(ctx, "cmd/bench/testdata/waits", []string{"--name=waits"}); err != nil {
		return err
	}
	if _, err := b.wait(ctx, 1, 0); err != nil { // starts the worker
		return err
	}
	node, workers := b.CPUTime(), b.WorkersCPU()
	atOnce, err := b.wait(ctx, waitingCalls, waitingSeconds)
	if err != nil {
		return err
	}
	r.AddResource(1, "waiting Go tasks at once", float64(atOnce), "calls")
	r.AddResource(1, "CPU time of the node for them", (b.CPUTime() - node).Seconds(), "s")
	r.AddResource(1, "CPU time of the worker for them", (b.WorkersCPU() - workers).Seconds(), "s")
	_, err = b.memory(ctx, "waits")
	return err
}

// wait runs calls that wait, and returns the most that ran at once.
func (b goBench) wait(ctx context.Context, calls, seconds int) (atOnce int, err error) {
	group, ctx := errgroup.WithContext(ctx)
	running := make([]int, calls)
	for i := range running {
		group.Go(func() error {
			call, err := b.Clients[0].Run(ctx, "waits.wait", seconds)
			if err != nil {
				return err
			}
			if running[i], err = strconv.Atoi(call.GetResult()); err != nil {
				return fmt.Errorf("call %s is %s: %v", call.GetId(), call.GetState(), call.GetError())
			}
			return nil
		})
	}
	err = group.Wait()
	return slices.Max(running), err
}
