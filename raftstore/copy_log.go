package raftstore

import (
	"maps"
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
)

// A copy of the state is useless unless the log still continues from it afterwards. Its sender therefore
// keeps the log beyond the usual limit, until the receiver has caught up or makes no more progress.

// copyStall is how long the log is kept for a member that has installed a copy, but applies nothing.
const copyStall = time.Minute

// copies tracks the members that are receiving a copy from this replica, or catching up after one.
type copies struct {
	mu sync.Mutex
	to map[messages.NodeID]*copyProgress
}

type copyProgress struct {
	index    uint64    // the member needs the log from here on
	advanced time.Time // zero during the transfer, which has its own deadlines
}

// begin tracks a copy of the state at an index.
func (c *copies) begin(node messages.NodeID, index uint64) (end func(installed bool)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.to == nil {
		c.to = map[messages.NodeID]*copyProgress{}
	}
	p := &copyProgress{index: index}
	c.to[node] = p
	return func(installed bool) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if p.advanced = time.Now(); !installed && c.to[node] == p {
			delete(c.to, node)
		}
	}
}

func (c *copies) any() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.to) > 0
}

// keep lowers the first index that the log would usually keep to what the copies need. applied has the
// positions of all other members.
func (c *copies) keep(usual uint64, applied map[messages.NodeID]uint64) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.to, func(node messages.NodeID, p *copyProgress) bool {
		index, member := applied[node]
		if p.advanced.IsZero() || !member {
			return !member
		}
		if index > p.index {
			p.index, p.advanced = index, time.Now()
		}
		return p.index >= usual || time.Since(p.advanced) > copyStall
	})
	for _, p := range c.to {
		usual = min(usual, p.index)
	}
	return usual
}

// copyCapacity returns how many more bytes of log the replica can keep for a copy. The log is truncated
// only after a snapshot, so the margin lets it grow until then without reaching the disk's reserve.
func (g *Group) copyCapacity() uint64 {
	capacity := uint64(max(0, maxCopyLogBytes()-directoryBytes(g.dir)))
	if free := g.store.parts.Free; free != nil {
		margin := g.store.config.ReserveBytes + 2*uint64(g.store.config.SnapshotBytes*max(1, g.store.groups.Load()))
		capacity = min(capacity, max(free(), margin)-margin)
	}
	return capacity
}

// trackCopy logs that a snapshot is being sent, and keeps the log for it. Raft logs the failures.
func (g *Group) trackCopy(to messages.NodeID, index uint64) (end func(bytes int64, installed bool)) {
	logger, began, release := g.logger.With("peer", g.store.parts.Name(to)), time.Now(), g.copies.begin(to, index)
	logger.Info("copying the state to a server that cannot catch up from the log", "bytes", g.stateBytes(), "event", "copy_started")
	return func(bytes int64, installed bool) {
		if release(installed); installed {
			logger.Info("the server has installed the copy", "bytes", bytes, "event", "copy_finished", "took", time.Since(began).Round(time.Millisecond))
		}
	}
}
