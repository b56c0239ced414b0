package controller

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/internal/node/membership"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// transferIfDrained transfers the leadership of a group away from a drained node. It considers only voters
// that are neither drained nor have a wrong clock, since those would pass the leadership back.
func (p *Planner) transferIfDrained(ctx context.Context, group messages.GroupID) error {
	works := func(id messages.NodeID) bool {
		works, _ := replica.Read(p.Model, func(v kv.View) bool { // without a model, no voter counts as working
			o, _ := model.Get(v, messages.Kind_KIND_NODE, string(id))
			return o.GetEnabled() && (id == p.Self.Node || o.Status == model.Up)
		})
		return works
	}
	rep := p.Replicas.Get(group)
	if rep == nil || works(p.Self.Node) {
		return nil
	}
	heirs := slices.DeleteFunc(FitHeirs(rep, p.Members), func(m raftstore.Member) bool { return !works(m.Node) })
	if len(heirs) == 0 {
		return nil
	}
	return rep.TransferLeadershipAmong(ctx, heirs)
}

// FitHeirs returns the voters of a group that have not announced that they must not lead.
func FitHeirs(rep *replica.Replica, members *membership.View) []raftstore.Member {
	unfit := members.Troubled(leadsNone)
	return slices.DeleteFunc(rep.Members(), func(m raftstore.Member) bool { return !m.Voter || unfit[m.Node] })
}
