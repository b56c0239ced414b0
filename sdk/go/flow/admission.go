package flow

import (
	"context"
	"runtime"
	"runtime/metrics"
	"time"
)

const (
	// maxPending is far more than a node sends before it waits for calls to start.
	maxPending = 2048
	// admitInterval is how often a worker whose CPUs are busy checks them again.
	admitInterval = time.Millisecond
)

// admit starts the calls of a pooled worker in order, each when a CPU is free. The node recalls a
// call that waits too long, so that another node can run it.
func (r *runner) admit(ctx context.Context) {
	goroutines := []metrics.Sample{{Name: "/sched/goroutines/running:goroutines"}, {Name: "/sched/goroutines/runnable:goroutines"}}
	for {
		select {
		case <-ctx.Done():
			return
		case f := <-r.pending:
			for yielded := false; r.isComputing(goroutines) && ctx.Err() == nil; yielded = true {
				if yielded {
					r.link.Flush()
					time.Sleep(admitInterval)
				} else {
					runtime.Gosched() // enough for calls that are short, or about to wait
				}
			}
			if r.start(f); len(r.pending) == 0 {
				r.link.Flush()
			}
		}
	}
}

// isComputing reports whether the running calls keep every CPU busy. Before Go 1.26, it never does.
func (r *runner) isComputing(goroutines []metrics.Sample) bool {
	r.mu.Lock()
	running := len(r.attempts)
	r.mu.Unlock()
	cpus := runtime.GOMAXPROCS(0)
	if running < cpus { // the program's own goroutines must not keep all calls from starting
		return false
	}
	metrics.Read(goroutines)
	busy := -1 // without this goroutine
	for _, sample := range goroutines {
		if sample.Value.Kind() == metrics.KindUint64 {
			busy += int(sample.Value.Uint64())
		}
	}
	return busy >= cpus
}
