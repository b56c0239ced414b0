package harness

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
)

// StoredCalls is what a node has in its state while it is restarted.
type StoredCalls struct {
	Socket, State string
	Calls         int64
	Description   string // in words
}

func (h StoredCalls) String() string { return fmt.Sprintf("%d calls %s", h.Calls, h.Description) }

// Count gives how many of the calls are there.
func (h StoredCalls) Count(ctx context.Context, w *Network) (int64, error) {
	list, err := w.Clients[0].ListCalls(ctx, &messages.ListCallsRequest{Socket: h.Socket, States: []string{h.State}, Rows: 1})
	return list.GetTotal(), err
}

// Intact says whether all of them are there.
func (h StoredCalls) Intact(ctx context.Context, w *Network) error {
	if n, err := h.Count(ctx, w); err != nil || n != h.Calls {
		return fmt.Errorf("%d calls are %s, want %d: %v", n, h.State, h.Calls, err)
	}
	return nil
}

// MeasureRestarts ends and starts a node that has something in its state, in both ways:
// first the one that finds the most in the log, for what is killed has not put its
// state onto the disk.
func MeasureRestarts(ctx context.Context, w *Network, has string, intact func(context.Context, *Network) error, r *report.Report) error {
	for _, s := range []struct {
		how    string
		signal syscall.Signal
	}{{"SIGKILL", syscall.SIGKILL}, {"SIGTERM", syscall.SIGTERM}} {
		if err := restart(ctx, w, s.how, s.signal, has, intact, r); err != nil {
			return fmt.Errorf("restart after %s: %w", s.how, err)
		}
	}
	return medianStart(ctx, w.Nodes[0], has, r)
}

// restart ends the node, starts it, and measures until it is ready and until it
// has run a call.
func restart(ctx context.Context, w *Network, how string, signal syscall.Signal, has string, intact func(context.Context, *Network) error, r *report.Report) error {
	node := w.Nodes[0]
	if signal == syscall.SIGKILL {
		node.Kill()
	} else if err := node.Stop(); err != nil {
		return err
	}
	begin := time.Now()
	limited, cancel := context.WithTimeout(ctx, StartLimit)
	defer cancel()
	if err := startUntilReady(limited, node); err != nil {
		return err
	}
	r.AddResource(1, fmt.Sprintf("%s to ready, %s", how, has), time.Since(begin).Seconds(), "s")
	if err := w.Call(limited, w.Clients[0], SocketEcho); err != nil {
		return err
	}
	r.AddResource(1, fmt.Sprintf("%s to the first call run, %s", how, has), time.Since(begin).Seconds(), "s")
	r.AddResource(1, fmt.Sprintf("CPU time from %s to the first call run, %s", how, has), w.CPUTime().Seconds(), "s")
	if err := intact(limited, w); err != nil {
		return err
	}
	return AddMemory(node, 1, fmt.Sprintf("memory after the restart (%s), %s", how, has), r)
}
