package worker

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/elasticcode/flow/internal/worker/watchdog"
)

const (
	// The pause between two attempts to remove a container doubles from the first value to the second.
	firstRemovalPause = time.Second
	maxRemovalPause   = 30 * time.Second
	// lastRemovalLimit is how long a stopping node waits for its engine.
	lastRemovalLimit = 5 * time.Second
)

// removals removes containers in the background, because their engine may be down. The zero value is ready.
type removals struct {
	mu      sync.Mutex
	pending []watchdog.Record
	cancel  context.CancelFunc // nil unless the goroutine is running
	closed  bool
	running sync.WaitGroup
}

// add removes a record's container as soon as the engine allows it.
func (r *removals) add(record watchdog.Record, log *slog.Logger) {
	if !record.Exists() {
		return
	}
	if _, err := record.Read(); err != nil && record.Remove(context.Background()) == nil {
		return // the watchdog has removed the container
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.pending = append(r.pending, record); r.cancel == nil && !r.closed {
		var ctx context.Context
		ctx, r.cancel = context.WithCancel(context.Background())
		r.running.Go(func() { r.retry(ctx, log) })
	}
}

func (r *removals) retry(ctx context.Context, log *slog.Logger) {
	for pause := firstRemovalPause; ; pause = min(2*pause, maxRemovalPause) {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
		if err := r.tryAll(ctx); err != nil && pause == firstRemovalPause && ctx.Err() == nil {
			log.Warn("cannot remove a worker's container yet; retrying", "error", err)
		}
		if r.stopIfDone() {
			return
		}
	}
}

// tryAll tries each pending removal once, and returns the last error.
func (r *removals) tryAll(ctx context.Context) (failure error) {
	r.mu.Lock()
	records := r.pending
	r.pending = nil
	r.mu.Unlock()
	for _, record := range records {
		if err := record.Remove(ctx); err != nil {
			failure = err
			r.mu.Lock()
			r.pending = append(r.pending, record)
			r.mu.Unlock()
		}
	}
	return failure
}

func (r *removals) stopIfDone() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.pending) > 0 {
		return false
	}
	r.cancel()
	r.cancel = nil
	return true
}

// close makes a last attempt. The node's next start continues with the records that remain.
func (r *removals) close() error {
	r.mu.Lock()
	if r.closed = true; r.cancel != nil {
		r.cancel()
	}
	r.mu.Unlock()
	r.running.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), lastRemovalLimit)
	defer cancel()
	return r.tryAll(ctx)
}
