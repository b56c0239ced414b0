package storage

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

const (
	keptCalls  = 1000        // finished calls that are left in the end
	stillLimit = time.Minute // in which some call must end, or be dropped
)

// Finished lets many calls of a socket end, measures restarts with them, then
// calls of another socket in the partition, one at a time: while nothing else
// goes on, and while all but a few of those that ended are dropped.
func Finished(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("finished") {
		return nil
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "finished"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	socket, err := w.NeighbourSocket(ctx)
	if err != nil {
		return err
	}
	h := harness.StoredCalls{Socket: socket, State: "finished", Calls: 0, Description: "finished"}
	tries, err := h.Count(ctx, w)
	if err != nil {
		return err
	}
	h.Calls = tries + int64(o.Buffered/harness.BatchSize*harness.BatchSize)
	if err := keep(ctx, w, socket, h.Calls); err != nil {
		return err
	}
	begin := time.Now()
	if err := fill(ctx, w, socket, "accepted while running, batches of 256", o.Buffered, r); err != nil {
		return err
	}
	if err := awaitCount(ctx, w, h, func(n int64) bool { return n == h.Calls }); err != nil {
		return err
	}
	r.AddResource(1, "calls run per second, until "+h.String(), float64(h.Calls)/time.Since(begin).Seconds(), "")
	if err := harness.MeasureRestarts(ctx, w, h.String(), h.Intact, r); err != nil {
		return err
	}
	alone, err := harness.SequentialEcho(ctx, w, o.Each)
	if err != nil {
		return err
	}
	alone.What = "echo, with many finished calls"
	r.Add(1, alone)
	return dropped(ctx, w, o, h, r)
}

// dropped sets how many finished calls are kept, and measures calls beside what
// that sets off.
func dropped(ctx context.Context, w *harness.Network, o harness.Options, h harness.StoredCalls, r *report.Report) error {
	begin := time.Now()
	if err := keep(ctx, w, h.Socket, keptCalls); err != nil {
		return err
	}
	beside, err := harness.Unary(ctx, w, harness.SocketEcho, 1, o.Each)
	if err != nil {
		return err
	}
	left, err := h.Count(ctx, w)
	if err != nil {
		return err
	}
	beside.What = fmt.Sprintf("echo, while deleting %d finished calls", h.Calls-left)
	r.Add(1, beside)
	if err := awaitCount(ctx, w, h, func(n int64) bool { return n <= keptCalls }); err != nil {
		return err
	}
	r.AddResource(1, fmt.Sprintf("until %d were deleted", h.Calls-keptCalls), time.Since(begin).Seconds(), "s")
	return nil
}

// keep sets how many finished calls a socket keeps.
func keep(ctx context.Context, w *harness.Network, socket string, calls int64) error {
	_, err := w.Clients[0].Update(ctx, &messages.UpdateRequest{Kind: messages.Kind_KIND_SOCKET, Name: socket, Fields: []string{"socket.keep_calls"},
		Object: &messages.Object{Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{KeepCalls: calls}}}})
	if err != nil {
		return fmt.Errorf("retain %d calls: %w", calls, err)
	}
	return nil
}

// awaitCount waits until there are as many calls as wanted, as long as their number changes.
func awaitCount(ctx context.Context, w *harness.Network, h harness.StoredCalls, enough func(int64) bool) error {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	last, since := int64(-1), time.Now()
	for {
		n, err := h.Count(ctx, w)
		switch {
		case err == nil && enough(n):
			return nil
		case err == nil && n != last:
			last, since = n, time.Now()
		case time.Since(since) > stillLimit:
			return fmt.Errorf("%d calls have been %s for %v: %v", last, h.State, stillLimit, err)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
