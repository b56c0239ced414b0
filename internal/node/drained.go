package node

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// relieve hands over a group that this node leads, if the node is drained and a voter may lead. Two drained
// nodes would otherwise pass it back and forth, and so would one with a node whose clock is wrong.
func (n *Node) relieve(ctx context.Context, group messages.GroupID) error {
	works := func(id messages.NodeID) bool {
		works, _ := see(n, func(v kv.View) bool { // without a model no voter is known to work
			o, _ := model.Get(v, messages.Kind_KIND_NODE, string(id))
			return o.GetEnabled() && (id == n.self.Node || o.Status == model.Up)
		})
		return works
	}
	rep := n.replicas.get(group)
	if rep == nil || works(n.self.Node) {
		return nil
	}
	unfit := n.troubled(leadsNone)
	heirs := slices.DeleteFunc(rep.Members(), func(m raftstore.Member) bool { return !m.Voter || !works(m.Node) || unfit[m.Node] })
	if len(heirs) == 0 {
		return nil
	}
	return rep.TransferLeadershipAmong(ctx, heirs)
}
