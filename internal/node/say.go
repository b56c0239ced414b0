package node

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/messages"
)

// sayGrace tells how long a stop may wait, and for what.
func (n *Node) sayGrace() {
	if !n.place.Used {
		return
	}
	calls := 0
	for _, r := range n.replicas.All() {
		if r.Partition == nil {
			continue
		}
		s := replica.State{Group: r.Group, Paused: &n.model.Paused}
		for _, session := range s.Sessions() {
			if strings.HasPrefix(session, string(n.self.Node)) {
				calls += len(s.Leases(session))
			}
		}
	}
	if calls == 0 {
		n.self.Printf("stopping; no calls are running")
		return
	}
	n.self.Printf("stopping with %d calls; running calls have up to %v to complete, and the others are queued again", calls, n.config.Grace)
}

// sayHandover tells which groups the node hands over.
func (n *Node) sayHandover() {
	var led []string
	for id, r := range n.replicas.All() {
		if r.IsLeader() {
			led = append(led, messages.GroupID.Name(id))
		}
	}
	if len(led) == 0 || !n.place.Used {
		return
	}
	slices.Sort(led)
	n.self.Printf("transferring the leadership of %s", strings.Join(led, ", "))
}
