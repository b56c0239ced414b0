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
	"github.com/elasticcode/flow/messages"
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
	network, ids, running := b.Clients[0], make([]string, calls), make([]int, calls)
	err = forEach(ctx, calls, func(ctx context.Context, i int) error {
		data := strconv.Itoa(seconds)
		accepted, err := network.Submit(ctx, &messages.RunRequest{Socket: "waits.wait", Data: &data})
		ids[i] = accepted.GetId()
		return err
	})
	if err != nil {
		return 0, err
	}
	err = forEach(ctx, calls, func(ctx context.Context, i int) error {
		call, err := network.Result(ctx, ids[i], harness.StartLimit)
		if err != nil {
			return err
		}
		if running[i], err = strconv.Atoi(call.GetResult()); err != nil {
			return fmt.Errorf("call %s is %s: %v", call.GetId(), call.GetState(), call.GetError())
		}
		return nil
	})
	return slices.Max(running), err
}

// forEach makes n requests, with fewer in flight than a node accepts.
func forEach(ctx context.Context, n int, request func(ctx context.Context, i int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(durableInFlight)
	for i := range n {
		group.Go(func() error { return request(ctx, i) })
	}
	return group.Wait()
}
