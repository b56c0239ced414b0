package apps

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

// ActorWrites measures how much a node writes to files for calls to random actors, which compactions
// rewrite repeatedly. It runs only on request.
func ActorWrites(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	const what, calls, actors = "actor writes", 90_000, 1_000_000
	if !o.Requests(what) {
		return nil
	}
	var written []float64
	run := func(ctx context.Context, b harness.Build) (report.Figure, error) {
		return rateOf(calls, func() error {
			before, err := fileWrites(ctx, b.Network)
			if err != nil {
				return err
			}
			if err := harness.Parallel(durableInFlight, calls, func(i int) error {
				_, err := order(ctx, b.Network, i, newOrder(socketBuy, orderSize, actors))
				return err
			}); err != nil {
				return err
			}
			after, err := fileWrites(ctx, b.Network)
			written = append(written, float64(after-before)/(calls*orderSize))
			return err
		})
	}
	deploy := func(w *harness.Network) error { return deployOrders(ctx, w, calls) }
	if err := harness.CompareBuilds(ctx, o, filepath.Join(dir, "writes"), 1, deploy, []harness.BuildLoad{{What: what, Rounds: 1, Run: run}}, r); err != nil {
		return err
	}
	r.AddResource(1, what, written[0], "bytes for each byte of arguments")
	if len(written) > 1 {
		r.AddRatio("bytes written / baseline", written[0], written[1])
	}
	return nil
}

// fileWrites returns the bytes that the first node has written, less those that its workers and this
// program have read. Linux's write_bytes would count up to 128 KiB for a small append to the log.
func fileWrites(ctx context.Context, w *harness.Network) (int64, error) {
	readers := map[int]bool{os.Getpid(): true}
	for worker, err := range w.Clients[0].All(ctx, messages.Kind_KIND_WORKER, "processor=orders") {
		if err != nil {
			return 0, err
		}
		readers[int(worker.GetWorker().GetProcess())] = true
	}
	_, written, err := processIO(w.Nodes[0].PID())
	for pid := range readers {
		read, _, _ := processIO(pid) // a slot may have no process
		written -= read
	}
	return written, err
}

func processIO(pid int) (read, written int64, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	if err == nil {
		_, err = fmt.Sscanf(string(text), "rchar: %d\nwchar: %d", &read, &written)
	}
	return read, written, err
}
