package storage

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
	"github.com/elasticcode/flow/sim/chaos/disk"
)

const (
	powerSenders = 4
	powerBatch   = 16
	powerLoad    = 5 * time.Second // at most: each sync of a traced process is read back
)

// PowerLoss lets calls be accepted, kills all nodes in the middle, drops what
// they had not synced, starts them again, and counts: each call that was accepted
// must finish. Figures that were bought by syncing less fail here.
func PowerLoss(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("power loss") {
		return nil
	}
	for _, n := range o.Nodes {
		err := losePower(ctx, o, filepath.Join(dir, fmt.Sprintf("power-%d", n)), n, r)
		if errors.Is(err, disk.ErrNotTraced) {
			report.Progress("power loss: not measured: %v", err)
			return nil
		}
		if err != nil {
			return fmt.Errorf("power loss of %d nodes: %w", n, err)
		}
	}
	return nil
}

func losePower(ctx context.Context, o harness.Options, dir string, n int, r *report.Report) error {
	w, err := harness.StartPrepared(ctx, o, dir, n, func(n *chaos.Node) { n.Disk = disk.NewImage(n.Data) })
	if err != nil {
		return err
	}
	defer w.Close()
	accepted := acceptUntilKilled(ctx, w, min(o.Each, powerLoad))
	syncs := 0
	for _, n := range w.Nodes {
		syncs += n.Disk.Syncs()
		if err := n.DropUnsynced(); err != nil {
			return err
		}
	}
	if err := w.Start(); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, harness.StartLimit)
	defer cancel()
	if err := w.WaitReady(limited, 0); err != nil {
		return err
	}
	lost, calls, err := missing(limited, w, accepted)
	r.AddResource(n, "power loss: calls accepted before", float64(calls), "")
	r.AddResource(n, "power loss: accepted calls lost", float64(lost), "")
	if err == nil && (lost > 0 || calls == 0 || syncs == 0) {
		err = fmt.Errorf("%d of %d accepted calls are lost, after %d syncs", lost, calls, syncs)
	}
	return err
}

// acceptUntilKilled sends batches until the nodes are killed, and gives those
// that were accepted.
func acceptUntilKilled(ctx context.Context, w *harness.Network, after time.Duration) (accepted []*messages.SubmitBatchResponse) {
	sending, stop := context.WithCancel(ctx)
	var mu sync.Mutex
	var all sync.WaitGroup
	data := make([]string, powerBatch)
	for i := range data {
		data[i] = harness.Payload
	}
	for i := range powerSenders {
		all.Go(func() {
			for sending.Err() == nil {
				b, err := w.Clients[i%len(w.Clients)].SubmitBatch(sending, &messages.SubmitBatchRequest{Socket: harness.SocketEcho, Data: data})
				if err != nil {
					continue // the power has gone; or it will be tried again
				}
				mu.Lock()
				accepted = append(accepted, b)
				mu.Unlock()
			}
		})
	}
	_ = harness.Pause(ctx, after)
	chaos.KillAll(w.Nodes)
	stop()
	all.Wait()
	return accepted
}

// missing waits for the end of each accepted call, and counts those that are not
// known any more, or gave something else than they had to.
func missing(ctx context.Context, w *harness.Network, accepted []*messages.SubmitBatchResponse) (lost, calls int, err error) {
	for _, b := range accepted {
		calls += int(b.GetCount())
		came := 0
		for call, err := range w.Clients[0].Results(ctx, b) {
			if ctx.Err() != nil {
				return lost, calls, fmt.Errorf("wait for calls that were accepted: %w", ctx.Err())
			}
			if err != nil {
				report.Progress("batch %s: %v", b.GetFirst(), err)
			} else if harness.CheckResult(harness.SocketEcho, call) == nil {
				came++
			}
		}
		lost += int(b.GetCount()) - came
	}
	return lost, calls, nil
}
