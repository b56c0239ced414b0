package raftstore

import (
	"time"

	"github.com/elasticcode/flow/messages"
)

// logCopy logs that a snapshot is being sent. The caller calls installed once the peer has installed
// it. Raft logs the failures.
func (g *Group) logCopy(to messages.NodeID, bytes int64) (installed func()) {
	logger, began := g.logger.With("peer", g.store.parts.Name(to), "bytes", bytes), time.Now()
	logger.Info("copying the state to a server that cannot catch up from the log", "event", "copy_started")
	return func() {
		logger.Info("the server has installed the copy", "event", "copy_finished", "took", time.Since(began).Round(time.Millisecond))
	}
}
