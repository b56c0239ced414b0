package node

import (
	"slices"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/elasticcode/flow/messages"
)

// A server without a replica does not see elections, so any replica may be the leader.
func TestKeepAlivesOfAServerWithoutAReplicaReachAllReplicas(t *testing.T) {
	const partition = messages.GroupID(1)
	w := readyWorld(t, 4)
	var reached sync.Map
	for _, n := range w.nodes {
		_, err := n.system.Actors.Root.SpawnNamed(actor.PropsFromFunc(func(c actor.Context) {
			if _, ok := c.Message().(*messages.KeepAlive); ok {
				reached.Store(n.self.Node, true)
			}
		}), "listener")
		if err != nil {
			t.Fatal(err)
		}
	}
	w.until("a keep-alive to reach three replicas", func() bool {
		i := slices.IndexFunc(w.nodes, func(n *Node) bool { return n.replicas.Get(partition) == nil })
		if i < 0 {
			return false
		}
		sender := w.nodes[i]
		to, _ := sender.keepAliveAddress(partition)
		sender.system.Tell(actor.NewPID(string(to), "listener"), &messages.KeepAlive{})
		holders := sender.members.Holders(partition)
		return len(holders) == 3 && !slices.ContainsFunc(holders, func(id messages.NodeID) bool { _, ok := reached.Load(id); return !ok })
	})
}
