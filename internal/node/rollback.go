package node

import (
	"context"

	"github.com/elasticcode/flow/cluster/rollback"
	"github.com/elasticcode/flow/internal/node/shutdown"
	"github.com/elasticcode/flow/messages"
)

// startRollbackGuard connects the disk rollback protocol to this node's replicas and peers.
func (n *Node) startRollbackGuard(c *shutdown.Closers) (err error) {
	n.rollback, err = rollback.Start(n.stopping, rollback.Config{
		Self: n.place.Directory.Identity(), Directory: n.place.Directory, Restored: n.config.Restored, Peers: n.peers, Logger: n.log,
		Replicas: n.replicas.Positions, Stored: n.storedGroups, NameOf: n.members.NameOf, Go: n.tasks.Go, Detected: n.model.Announce,
		Alive: func(id messages.NodeID) bool { return n.members.Alive()[id] },
		Current: func(id messages.GroupID) bool {
			rep := n.replicas.Get(id)
			return rep != nil && rep.Current()
		},
	})
	if err == nil {
		n.members.Rollback = n.rollback
		c.Add("peer records", func(context.Context) error { n.rollback.Save(); return nil })
	}
	return err
}

func (n *Node) storedGroups() (groups []messages.GroupID, err error) {
	stored, err := n.store.Groups()
	for _, r := range stored {
		groups = append(groups, r.ID)
	}
	return groups, err
}
