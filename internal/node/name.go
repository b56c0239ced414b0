package node

import (
	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// name is what the node is called.
func (n *Node) name() string { return *n.called.Load() }

// heedName has the node go by the name that the network gave it, if nobody chose one:
// another node had its own.
func (n *Node) heedName() {
	if n.config.Name != "" {
		return
	}
	given, err := see(n, func(v kv.View) string {
		if !n.isUp(v) {
			return ""
		}
		o, _ := model.Get(v, messages.Kind_KIND_NODE, string(n.self.Node))
		return o.GetName()
	})
	before := n.name()
	if err != nil || given == "" || given == before {
		return
	}
	n.called.Store(&given)
	n.say("renamed, because a node named %s already exists", before)
	if err := n.place.directory.SetName(given); err != nil {
		n.log.Warn("cannot save the node's name", "name", given, "error", err)
	}
	if err := n.gossip.SetName(given); err != nil {
		n.log.Warn("cannot gossip the node's name", "name", given, "error", err)
	}
}

// nameTaken says that the network does not take this node in, since another living one has
// the name that was chosen for it: without the reason its operator would wait for ever.
func nameTaken(name string, self messages.NodeID, members []gossip.Member) string {
	for _, m := range members {
		if m.Alive && m.Info.GetName() == name && m.Info.GetId() != string(self) {
			return "the network rejected this node: the name " + name + " is taken by node " + m.Info.GetId() + ", which is up; start this one with another --name"
		}
	}
	return ""
}

// sayRefused tells whoever started the node when its name keeps it from its network, and
// gives what there is to be said now; before is what was said last.
func (n *Node) sayRefused(before string) string {
	if n.config.Name == "" {
		return ""
	}
	if up, err := see(n, n.isUp); err == nil && up {
		return ""
	}
	why := nameTaken(n.name(), n.self.Node, n.gossip.Members())
	if why != "" && why != before {
		n.say("%s", why)
	}
	return why
}
