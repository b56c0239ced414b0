package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/knock"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// createKnocking connects package knock to this node.
func (n *Node) createKnocking() {
	var once sync.Once // knocks can arrive concurrently
	park := func(reason string) { once.Do(func() { n.park(reason) }) }
	n.door = &knock.Door{Network: n.self.Network, Name: n.self.Name, Log: n.log,
		Lone: func() bool {
			return !slices.ContainsFunc(n.gossip.Members(), func(m gossip.Member) bool {
				return m.NetworkID == n.self.Network() && m.Info.GetId() != string(n.self.Node)
			})
		},
		Prove: func(network, nonce string) string {
			if replaced, _ := replica.Read(n.model, model.RecoveredFrom); !slices.Contains(replaced, network) {
				return ""
			}
			return n.replacementProof(network, nonce)
		},
		Park: func(host string) {
			park(fmt.Sprintf("this server started with an empty data directory and created a second network, but a server at %s expects it to be its member %s (to keep the new network, restart with --restored)", host, n.self.Name()))
		}}
	n.knocker = &knock.Knocker{Network: n.self.Network, Dial: n.boundary.Network.Dial, Proof: n.replacementProof, Log: n.log,
		Targets: func() []knock.Target {
			return knock.Targets(n.self.Network(), *n.members.Addresses.Load(), n.config.JoinAddresses(), n.gossip.Members(), func() []*messages.Object {
				servers, _ := replica.Read(n.model, model.Servers) // without a model, the names are unknown
				return servers
			})
		},
		Replaced: func(address string) {
			if !n.config.Restored {
				park(fmt.Sprintf("this server's network was replaced by flow-node recover, and the new network runs at %s (to keep the old network, stop the new one and restart with --restored)", address))
			}
		}}
}

func (n *Node) replacementProof(network, nonce string) string {
	if n.identity == nil {
		return ""
	}
	return n.identity.Authority().Secret().ReplacementProof(network, nonce)
}

// knockFirst lets a server of a replaced network park before it opens its replicas or serves a request.
// It returns an error if the server must not continue.
func (n *Node) knockFirst() error {
	ctx, cancel := context.WithTimeout(n.stopping, knock.StartTimeout)
	defer cancel()
	n.knocker.Knock(ctx, true)
	if cause := context.Cause(n.stopping); !errors.Is(cause, n.stopping.Err()) {
		return cause
	}
	return nil
}

// mayHaveLostItsDisk reports whether a server that bootstraps a network can be the member of another one.
// Test nodes cannot, and neither can the local nodes without --data, which flowcli dev starts.
func mayHaveLostItsDisk(c config.Config) bool {
	return !c.Restored && !c.TestClock && (c.Data != "" || !config.IsLoopback(c.Bind))
}

// foreignServers returns the servers of other networks that this node is in contact with, one for each address.
func (n *Node) foreignServers() (all []*messages.ForeignServer) {
	former, _ := replica.Read(n.model, model.FormerNetworks) // without a model, there are none
	for _, f := range n.gossip.Foreign(former, knock.Memory) {
		all = append(all, &messages.ForeignServer{FoundBy: "former", Address: f.APIAddress, Node: f.Name})
	}
	for _, f := range slices.Concat(n.knocker.Foreign(), n.door.Foreign()) {
		switch i := slices.IndexFunc(all, func(known *messages.ForeignServer) bool { return known.Address == f.Address }); {
		case i < 0:
			all = append(all, f)
		case f.Parked: // it has left gossip since
			all[i] = f
		}
	}
	return all
}
