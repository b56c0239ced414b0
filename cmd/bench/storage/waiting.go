package storage

import (
	"context"
	"fmt"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	socketHeld  = "bench.held"
	settleAfter = 10 * time.Second // for what the state store does behind the calls
)

// Waiting fills a mailbox whose processor is paused, on networks of each size, and
// measures one node's memory and restarts with it.
func Waiting(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("buffered") {
		return nil
	}
	for _, nodes := range o.Nodes {
		if err := buffered(ctx, o, filepath.Join(dir, fmt.Sprintf("buffered-%d", nodes)), nodes, r); err != nil {
			return err
		}
	}
	return nil
}

func buffered(ctx context.Context, o harness.Options, dir string, nodes int, r *report.Report) error {
	w, err := harness.StartNetwork(ctx, o, dir, nodes)
	if err != nil {
		return err
	}
	defer w.Close()
	if err := w.MakeSocket(ctx, socketHeld, "echo", &messages.Processor{BuiltinEcho: true, Concurrency: 1}); err != nil {
		return fmt.Errorf("create socket %s: %w", socketHeld, err)
	}
	if _, err := w.Clients[0].Control(ctx, socketHeld, "stop"); err != nil {
		return err
	}
	if err := fill(ctx, w, socketHeld, "accepted only, batches of 256", o.Buffered, r); err != nil || nodes > 1 {
		return err
	}
	if err := harness.Pause(ctx, min(settleAfter, 2*o.Each)); err != nil {
		return err
	}
	node := w.Nodes[0]
	if err := harness.AddMemory(node, 1, fmt.Sprintf("memory with %d calls buffered", o.Buffered), r); err != nil {
		return err
	}
	h := harness.StoredCalls{Socket: socketHeld, State: "queued", Calls: int64(o.Buffered / harness.BatchSize * harness.BatchSize), Description: "buffered"}
	return harness.MeasureRestarts(ctx, w, h.String(), h.Intact, r)
}

// fill is also a load: calls that are accepted.
func fill(ctx context.Context, w *harness.Network, socket, what string, calls int, r *report.Report) error {
	harness.Corpus() // generate it before the clock starts
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var sent atomic.Int64
	f := harness.ClosedLoop(ctx, harness.Fillers, time.Hour, harness.BatchSize, func(ctx context.Context, _ int) error {
		if sent.Add(harness.BatchSize) > int64(calls) {
			cancel()
			return ctx.Err()
		}
		_, err := w.Clients[0].SubmitBatch(context.WithoutCancel(ctx), &messages.SubmitBatchRequest{Socket: socket, Data: harness.UniqueBatch(harness.BatchSize)})
		return err
	})
	f.What = what
	r.Add(len(w.Nodes), f)
	if want := int64(calls / harness.BatchSize * harness.BatchSize); f.Done != want {
		return fmt.Errorf("fill the mailbox: %d calls accepted, want %d", f.Done, want)
	}
	return nil
}
