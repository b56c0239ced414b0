package controller

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/node/host"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

const (
	holdTimeout  = time.Second // of one proposal; the next check repeats it
	ballastRetry = time.Minute
)

// SpaceWatcher stops calls from starting while disks are full, and actors from moving to disks that are low on space.
type SpaceWatcher struct {
	Place    *host.Place
	Boundary host.Boundary
	Replicas *replica.Set
	Gossip   *gossip.Membership
	Disk     *DiskCondition
	Log      *slog.Logger
}

// Run begins and ends the disk holds of the partitions that this node leads, and maintains
// the ballast.
func (w *SpaceWatcher) Run(ctx context.Context) {
	space, members := w.Place.Space, w.Gossip.Subscribe()
	var retryAt time.Time
	for {
		free := w.Boundary.Free()
		full := space.Check(free)
		if time.Now().After(retryAt) {
			if err := space.EnsureBallast(free); err != nil {
				w.Log.Warn("cannot reserve space for recovering from a full disk", "error", err)
				retryAt = time.Now().Add(ballastRetry)
			}
		}
		if wasFull, wasLow := w.Disk.Full.Swap(full), w.Disk.low.Swap(space.IsLow()); wasFull != full || wasLow != space.IsLow() {
			wake.Up(w.Disk.Changed)
		}
		for _, rep := range w.Replicas.All() {
			if rep.Partition != nil && (full || rep.IsLeader()) {
				w.updateHold(ctx, rep)
				w.updateLowSpace(ctx, rep)
			}
		}
		select {
		case <-time.After(space.Interval(free)):
		case <-members:
		case <-ctx.Done():
			return
		}
	}
}

func (w *SpaceWatcher) updateHold(ctx context.Context, rep *replica.Replica) {
	var on, supported bool
	_ = rep.View(func(view kv.View, _ uint64) error { // an unreadable replica is skipped
		on, supported = partition.DiskHold(view)
		return nil
	})
	if !supported {
		return
	}
	voters := rep.FullVoters()
	due := len(voters) > 0
	if due {
		w.Place.Space.ReleaseBallast() // without a hold, new data would only use it up
	}
	if due == on || !rep.IsLeader() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, holdTimeout)
	defer cancel()
	c, err := messages.NewCommand(&messages.SetDiskHold{On: due})
	if err == nil {
		_, _, err = rep.Propose(ctx, c)
	}
	switch group := rep.ID().Name(); {
	case err != nil:
		w.Log.Debug("cannot change the disk hold", "group", group, "error", err)
	case due:
		w.Log.Error("disk full: no call starts until space is free", "event", "disk_hold_started", "group", group, "servers", strings.Join(voters, ","))
	default:
		w.Log.Info("calls start again", "event", "disk_hold_ended", "group", group)
	}
}

// updateLowSpace records in a partition that this node leads whether moves to it must wait.
func (w *SpaceWatcher) updateLowSpace(ctx context.Context, rep *replica.Replica) {
	var on, supported bool
	_ = rep.View(func(view kv.View, _ uint64) error { // an unreadable replica is skipped
		on, supported = partition.LowSpace(view, rep.ID())
		return nil
	})
	if !supported || !rep.IsLeader() || w.hasLowReplica(rep) == on {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, holdTimeout)
	defer cancel()
	c, err := messages.NewCommand(&messages.SetLowSpace{Partition: uint32(rep.ID()), On: !on})
	if err == nil {
		_, _, err = rep.Propose(ctx, c)
	}
	if err != nil {
		w.Log.Debug("cannot record whether disk space is low", "group", rep.ID().Name(), "error", err)
	}
}

// hasLowReplica reports whether a live server that stores a partition is low on space.
func (w *SpaceWatcher) hasLowReplica(rep *replica.Replica) bool {
	return w.Disk.low.Load() || slices.ContainsFunc(w.Gossip.Members(), func(server gossip.Member) bool {
		isServer := func(m raftstore.Member) bool { return string(m.Node) == server.Info.GetId() }
		return server.Alive && server.Info.GetDiskLow() && slices.ContainsFunc(rep.Members(), isServer)
	})
}
