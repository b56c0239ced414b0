package status

import (
	"context"
	"slices"
	"sync"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/node/membership"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// addBlockedNodes reports the nodes that take part in gossip, but are not up because their peer
// port cannot be reached. A node that has never been reached is not in the model, so it is added to
// the list of nodes as down.
func (rp *Reporter) addBlockedNodes(ctx context.Context, info *messages.NetworkInfo) {
	find := func(id string) int {
		return slices.IndexFunc(info.Nodes, func(o *messages.Object) bool { return o.Id == id })
	}
	var waiting []*messages.NodeInfo
	for _, m := range rp.Gossip.Members() {
		if i := find(m.Info.GetId()); m.Alive && m.NetworkID == info.NetworkId && m.Info.GetId() != string(rp.Self.Node) && (i < 0 || info.Nodes[i].Status != model.Up) {
			waiting = append(waiting, m.Info)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, membership.StatusTimeout)
	defer cancel()
	errs := make([]error, len(waiting))
	var probing sync.WaitGroup
	for i, m := range waiting {
		probing.Go(func() { errs[i] = rp.Peers.Probe(ctx, messages.NodeID(m.Id), m.PeerAddress) })
	}
	probing.Wait()
	for i, m := range waiting {
		if errs[i] == nil {
			continue
		}
		if at := find(m.Id); at >= 0 {
			info.Unreachable = append(info.Unreachable, info.Nodes[at].Name)
		} else if !rp.Removed(messages.NodeID(m.Id)) && membership.NameTaken(m.Name, messages.NodeID(m.Id), rp.Gossip.Members()) == "" {
			info.Unreachable = append(info.Unreachable, m.Name)
			info.Nodes = append(info.Nodes, blockedNode(m))
		}
	}
}

func blockedNode(m *messages.NodeInfo) *messages.Object {
	return &messages.Object{
		Id: m.Id, Name: m.Name, Kind: messages.Kind_KIND_NODE, Enabled: true, Status: model.Down, RequestedStatus: model.Up, Message: cluster.UnreachableReason(m.PeerAddress),
		Spec: &messages.Object_Node{Node: &messages.Node{
			Hostname: m.Hostname, Cpus: m.Cpus, Boot: m.Boot, Version: m.Version, FeatureLevel: m.FeatureLevel,
			ApiAddress: m.ApiAddress, PeerAddress: m.PeerAddress, GossipAddress: m.GossipAddress,
		}},
	}
}
