package raftstore

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/elasticcode/flow/internal/conc/wake"
)

// Suspend stops the replica's raft until resume is closed, and does not wait for the disk. To the other
// replicas, this looks like a restart. It does nothing while raft is starting or stopping, so the caller
// must repeat it.
func (g *Group) Suspend(resume <-chan struct{}) {
	select {
	case g.suspend <- resume:
	default:
	}
}

// Suspended reports whether Suspend has stopped raft, and raft has not started again.
func (g *Group) Suspended() bool { return g.suspended.Load() }

// boundFuture fails when its raft stops. Raft never resolves some futures then, and each would
// permanently count toward MaxInFlight.
type boundFuture struct {
	raft.ApplyFuture // nil if no raft was running
	stop             <-chan struct{}
}

func (f boundFuture) Error() error {
	if f.ApplyFuture == nil {
		return raft.ErrNotLeader
	}
	return settle(context.Background(), f.ApplyFuture, f.stop)
}

// apply proposes an entry to the raft that is running.
func (g *Group) apply(data []byte) raft.ApplyFuture {
	t := g.transport.Load()
	if t == nil {
		return boundFuture{}
	}
	wake.Up(g.watchdog.work)
	return boundFuture{g.raft.Load().Apply(data, 0), t.lent.closed}
}
