package controller

import (
	"context"
	"log/slog"
	"sync/atomic"

	"github.com/elasticcode/flow/cluster/gossip"
)

// DiskCondition is the state of this node's disk.
type DiskCondition struct {
	Full, low, stalled atomic.Bool
	Changed            chan struct{}
}

// DiskReporter gossips whether the disk is full, low on space or stalled.
type DiskReporter struct {
	Gossip *gossip.Membership
	Disk   *DiskCondition
	Log    *slog.Logger
}

// Run announces the disk's condition. It is separate from HealthMonitor, which can wait for the disk.
func (r *DiskReporter) Run(ctx context.Context) {
	for {
		select {
		case <-r.Disk.Changed:
		case <-ctx.Done():
			return
		}
		if err := r.Gossip.SetDisk(gossip.Disk{Full: r.Disk.Full.Load(), Low: r.Disk.low.Load(), Stalled: r.Disk.stalled.Load()}); err != nil {
			r.Log.Warn("cannot gossip the condition of the disk", "error", err)
		}
	}
}
