package node

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

// diskRoom judges whether a disk is short of room.
type diskRoom struct {
	reserve uint64
	short   bool
}

// look takes in how much is free. A disk that was short has room again when a
// quarter more than the reserve is free: what is told of it goes to the model,
// which is not to follow each block.
func (d *diskRoom) look(free uint64) (short bool) {
	limit := d.reserve
	if d.short {
		limit += d.reserve / 4
	}
	d.short = free < limit
	return d.short
}

// heedDisk looks at the disk, and says whether it is short.
func (n *Node) heedDisk(d *diskRoom) bool {
	before := d.short
	now := d.look(n.boundary.free()) || n.disk.full.Load()
	d.short = now
	switch {
	case now && !before:
		n.log.Warn("disk space is low; a group rejects new calls if most of its voters are low on space", "event", "disk_low", "reserve", d.reserve, "remedy", "free up space on the disk of "+n.place.path)
	case before && !now:
		n.log.Info("disk space is sufficient again", "event", "disk_recovered")
	}
	return now
}

const (
	reclaimPause   = 2 * time.Second  // between two checks for space to reclaim, at least
	reclaimTimeout = 30 * time.Second // of one round; a backup can pin deleted data for longer
)

// reclaimDisk frees the space of dropped records and old log entries while the disk is nearly full.
// It starts at twice the reserve, because truncating a log first needs space for the state.
func (n *Node) reclaimDisk(ctx context.Context) {
	for pause := reclaimPause; ; {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
		began := time.Now()
		if n.boundary.free() < 2*n.boundary.reserve() {
			n.reclaimOnce(ctx)
		}
		pause = min(max(reclaimPause, 2*time.Since(began)), reclaimTimeout) // leave most of the disk's time to calls
	}
}

// reclaimOnce returns when ctx ends, even if a flush is waiting for space. Closing the store ends that flush.
func (n *Node) reclaimOnce(ctx context.Context) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		round, cancel := context.WithTimeout(ctx, reclaimTimeout)
		defer cancel()
		if err := n.store.Reclaim(round); err != nil && round.Err() == nil {
			n.log.Warn("cannot reclaim disk space", "error", err)
		}
	}()
	select {
	case <-done:
	case <-ctx.Done():
	}
}

// trouble is what the others are told to be wrong with this node.
func trouble(diskShort bool, others ...string) string {
	if diskShort {
		others = append([]string{"the node is low on disk space"}, others...)
	}
	return strings.Join(slices.DeleteFunc(others, func(s string) bool { return s == "" }), "; ")
}

// troubled are the living nodes whose trouble has these words.
func (n *Node) troubled(words string) map[messages.NodeID]bool {
	all := map[messages.NodeID]bool{}
	for _, m := range n.gossip.Members() {
		if m.Alive && strings.Contains(m.Info.GetTrouble(), words) {
			all[messages.NodeID(m.Info.GetId())] = true
		}
	}
	return all
}

// roomAt says whether another node lives, and whether it told that its disk is
// short.
func (n *Node) roomAt(id messages.NodeID) (lives, short bool) {
	for _, m := range n.gossip.Members() {
		if m.Info.GetId() == string(id) {
			return m.Alive, m.Info.GetDiskShort()
		}
	}
	return false, false
}
