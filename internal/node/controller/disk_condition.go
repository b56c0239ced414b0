package controller

import (
	"context"
	"log/slog"
	"sync/atomic"

	"github.com/elasticcode/flow/cluster/gossip"
)

// DiskCondition is the state of this node's disk.
type DiskCondition struct {
	Full, stalled atomic.Bool
	Changed       chan struct{}
}

// DiskReporter gossips whether the disk is full or stalled.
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
		if err := r.Gossip.SetDisk(r.Disk.Full.Load(), r.Disk.stalled.Load()); err != nil {
			r.Log.Warn("cannot gossip the condition of the disk", "error", err)
		}
	}
}
