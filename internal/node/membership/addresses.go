package membership

import (
	"slices"

	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// Seeds are gossip addresses of nodes to join: those that were named, or the
// others of this machine; and those that this node has met.
func (mv *View) Seeds() []string {
	out := append(mv.Config.JoinAddresses(), *mv.Addresses.Load()...)
	if len(mv.Config.Join) > 0 || mv.Config.Data != "" {
		return out
	}
	others, err := mv.Place.Seat.Others()
	if err != nil {
		mv.Log.Warn("cannot list the other nodes on this machine", "error", err)
	}
	for _, o := range others {
		out = append(out, o.Gossip)
	}
	return out
}

// SaveAddresses keeps where the nodes of the model are: a node that is started again must
// find the others also when those that it was once told to join are gone. Its
// model cannot tell then: it is as of long ago until the others are found.
func (mv *View) SaveAddresses() {
	current, err := replica.Read(mv.Model, mv.Self.IsUp)
	if err != nil || !current {
		return
	}
	servers, err := replica.Read(mv.Model, model.Servers)
	if err != nil {
		return
	}
	var met []string
	for _, o := range servers {
		if o.Id != string(mv.Self.Node) {
			met = append(met, o.GetNode().GetGossipAddress())
		}
	}
	if before := mv.Addresses.Load(); slices.Equal(*before, met) {
		return
	}
	mv.Addresses.Store(&met)
	mv.Gossip.Seek()
	if err := mv.Place.Directory.SetPeers(met); err != nil {
		mv.Log.Warn("cannot save the addresses of other nodes", "error", err)
	}
}

// Resolve gives the peer address of a node that lives.
func (mv *View) Resolve(id messages.NodeID) (string, bool) {
	if id.IsWorker() { // it may still be finishing calls while it is down
		o := mv.Model.NodeObject(id)
		return o.GetNode().GetPeerAddress(), o != nil
	}
	for _, m := range mv.Gossip.Members() {
		if m.Alive && m.Info.GetId() == string(id) {
			return m.Info.GetPeerAddress(), true
		}
	}
	return "", false
}

// Holders are the nodes with replicas of a group, as far as this node knows;
// for a group that it knows nothing of, all that live.
func (mv *View) Holders(group messages.GroupID) []messages.NodeID {
	if due, err := mv.Model.Placements(); err == nil {
		for _, p := range due {
			if p.GetGroup() == uint32(group) {
				var out []messages.NodeID
				for _, r := range p.GetReplicas() {
					out = append(out, messages.NodeID(r.GetNode()))
				}
				return out
			}
		}
	}
	var out []messages.NodeID
	for _, m := range mv.Gossip.Members() {
		if m.Alive {
			out = append(out, messages.NodeID(m.Info.GetId()))
		}
	}
	return out
}
