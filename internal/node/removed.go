package node

import (
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// removed says whether the model has removed a node for good. Where there is no
// model, or none any more, others know: peers ask as soon as they can connect, which
// is before anything else of this node is open, and nobody hears why there is none.
func (n *Node) removed(id messages.NodeID) bool {
	if n.stopping.Err() != nil {
		return false
	}
	meta := n.replicas.Get(messages.Meta)
	if meta == nil {
		return false
	}
	var gone bool
	err := meta.View(func(v kv.View, _ uint64) error { gone = model.Removed(v, id); return nil })
	return err == nil && gone
}

// endRemoved ends this node when another one says that it was removed. Its own
// model cannot tell: it hears nothing any more of the groups that it was in.
func (n *Node) endRemoved(by messages.NodeID) {
	n.fail(messages.Errorf(messages.Denied, "join network", n.self.Network(), "this node (%s) cannot rejoin the network, because it was "+model.RemovedText+" (reported by node %s)", n.self.Name(), n.members.NameOf(by)).
		WithHint("to join again, erase the data directory %s, or start the node with a different one", n.place.Path))
}
