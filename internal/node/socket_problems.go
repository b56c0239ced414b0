package node

import (
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/messages"
)

// socketProblems returns the retrying sockets of the partitions that this node leads.
func (n *Node) socketProblems() (all []*messages.SocketActivity) {
	for _, r := range n.replicas.all() {
		if r.partition == nil || !r.IsLeader() {
			continue
		}
		now := time.Now().Add(max(r.Ahead(), 0)).UnixMicro()
		_ = r.View(func(view kv.View, _ uint64) error { // an unreadable replica reports nothing
			all = append(all, partition.Problems(view, now)...)
			return nil
		})
	}
	return all
}
