package node

import (
	"context"

	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/rollback"
	"github.com/elasticcode/flow/messages"
)

// startRollbackGuard connects the disk rollback protocol to this node's replicas and peers.
func (n *Node) startRollbackGuard(c *closers) (err error) {
	n.rollback, err = rollback.Start(n.stopping, rollback.Config{
		Self: n.self, Directory: n.place.directory, Restored: n.config.Restored, Peers: n.peers, Logger: n.log,
		Replicas: n.replicaPositions, Stored: n.storedGroups, NameOf: n.nameOf, Go: n.tasks.Go, Detected: n.changes.announce,
		Alive: func(id messages.NodeID) bool { return n.alive()[id] },
		Current: func(id messages.GroupID) bool {
			rep := n.replicas.get(id)
			return rep != nil && rep.Current()
		},
	})
	if err == nil {
		c.add("peer records", func(context.Context) error { n.rollback.Save(); return nil })
	}
	return err
}

func (n *Node) replicaPositions() map[messages.GroupID]rollback.Replica {
	all := map[messages.GroupID]rollback.Replica{}
	for id, rep := range n.replicas.all() {
		all[id] = rollback.Replica{End: identity.End{Incarnation: rep.Incarnation(), Index: rep.Reached()}, Voters: rep.voterIDs()}
	}
	return all
}

func (n *Node) storedGroups() (groups []messages.GroupID, err error) {
	stored, err := n.store.Groups()
	for _, r := range stored {
		groups = append(groups, r.ID)
	}
	return groups, err
}

func (r *replica) voterIDs() (voters []messages.NodeID) {
	for _, m := range r.Members() {
		if m.Voter {
			voters = append(voters, m.Node)
		}
	}
	return voters
}

// rolledBackNodes returns the nodes that report a disk rollback.
func (n *Node) rolledBackNodes() map[messages.NodeID]bool {
	all := n.troubled(rollback.Marker)
	all[n.self.Node] = all[n.self.Node] || n.rollback.Trouble() != ""
	return all
}
