package replica

import (
	"time"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/messages"
)

// SocketProblems returns the retrying sockets of the partitions that this node leads.
func (r *Set) SocketProblems() (all []*messages.SocketActivity) {
	for _, rep := range r.All() {
		if rep.Partition == nil || !rep.IsLeader() {
			continue
		}
		now := time.Now().Add(max(rep.Ahead(), 0)).UnixMicro()
		_ = rep.View(func(view kv.View, _ uint64) error { // an unreadable replica reports nothing
			all = append(all, partition.Problems(view, now)...)
			return nil
		})
	}
	return all
}
