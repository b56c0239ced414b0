package node

import (
	"context"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/messages"
)

const (
	holdTimeout  = time.Second // of one proposal; the next check repeats it
	ballastRetry = time.Minute
)

// watchSpace begins and ends the disk holds of the partitions that this node leads, and maintains
// the ballast.
func (n *Node) watchSpace(ctx context.Context) {
	space, members := n.place.space, n.gossip.Subscribe()
	var retryAt time.Time
	for {
		free := n.boundary.free()
		full := space.Check(free)
		if time.Now().After(retryAt) {
			if err := space.EnsureBallast(free); err != nil {
				n.log.Warn("cannot reserve space for recovering from a full disk", "error", err)
				retryAt = time.Now().Add(ballastRetry)
			}
		}
		if n.disk.full.Swap(full) != full {
			wake.Up(n.disk.changed)
		}
		for _, rep := range n.replicas.all() {
			if rep.partition != nil && (full || rep.IsLeader()) {
				n.updateHold(ctx, rep)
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

func (n *Node) updateHold(ctx context.Context, rep *replica) {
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
		n.place.space.ReleaseBallast() // without a hold, new data would only use it up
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
		n.log.Debug("cannot change the disk hold", "group", group, "error", err)
	case due:
		n.log.Error("disk full: no call starts until space is free", "event", "disk_hold_started", "group", group, "servers", strings.Join(voters, ","))
	default:
		n.log.Info("calls start again", "event", "disk_hold_ended", "group", group)
	}
}
