package node

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/messages"
)

// diskCondition is the state of this node's disk.
type diskCondition struct {
	full, stalled atomic.Bool
	changed       chan struct{}
}

// watchDisk reacts to a stalled or full disk until the node stops.
func (n *Node) watchDisk() {
	for _, run := range []func(context.Context){n.watchStalls, n.watchSpace, n.gossipDisk} {
		n.tasks.Go(func() { run(n.stopping) })
	}
}

// gossipDisk announces the disk's condition. It is separate from measure, which can wait for the disk.
func (n *Node) gossipDisk(ctx context.Context) {
	for {
		select {
		case <-n.disk.changed:
		case <-ctx.Done():
			return
		}
		if err := n.gossip.SetDisk(n.disk.full.Load(), n.disk.stalled.Load()); err != nil {
			n.log.Warn("cannot gossip the condition of the disk", "error", err)
		}
	}
}

// isDiskFull reports whether a server's disk is full.
func (n *Node) isDiskFull(id messages.NodeID) bool {
	if id == n.self.Node {
		return n.disk.full.Load()
	}
	return slices.ContainsFunc(n.gossip.Members(), func(m gossip.Member) bool {
		return m.Info.GetId() == string(id) && m.Info.GetDiskFull()
	})
}

// stalledDisks returns the names of the nodes whose last gossip reported a stall. That includes a node
// that has exited because of it.
func stalledDisks(nodes []*messages.Object, members []gossip.Member) (names []string) {
	for _, o := range nodes {
		if slices.ContainsFunc(members, func(m gossip.Member) bool { return m.Info.GetDiskStalled() && m.Info.GetId() == o.Id }) {
			names = append(names, o.Name)
		}
	}
	return names
}
