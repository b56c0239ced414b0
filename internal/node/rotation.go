package node

import (
	"context"
	"path/filepath"

	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/cluster/rotation"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// newRotator connects secret rotation to this node's keys, peers and gossip.
func (n *Node) newRotator() *rotation.Rotator {
	return rotation.New(rotation.Config{
		Self: n.self.Node, Dir: n.place.Path, SecretFiles: n.config.SecretFiles(n.place.Path),
		Identity: n.identity, Keys: n.keys, Now: n.boundary.Now, Logger: n.log, Members: n.rotationMembers,
		// The peers and gossip start later.
		Request: func(ctx context.Context, to messages.NodeID, kind peer.Kind, body []byte) ([]byte, error) {
			return n.peers.Request(ctx, to, kind, body)
		},
		Gossip: func() (rotation.Keyring, error) {
			if given, err := n.config.GossipKey(); given != nil || err != nil {
				return nil, err
			}
			return n.gossip, nil
		},
	})
}

func (n *Node) rotationMembers() (members []rotation.Member, err error) {
	nodes, err := replica.Read(n.model, model.Servers)
	alive := n.members.Alive()
	for _, o := range nodes {
		id := messages.NodeID(o.Id)
		members = append(members, rotation.Member{ID: id, Name: o.Name, Alive: alive[id]})
	}
	return members, err
}

// rotate replaces the network's secret and announces it.
func (n *Node) rotate(ctx context.Context) (*messages.RotateResponse, error) {
	response, err := n.rotator.Rotate(ctx)
	n.model.Announce() // the views of worker nodes tell them to join again
	if err == nil {
		n.self.Printf("rotated the network secret")
	}
	return response, err
}

// rotationStep applies a step of a rotation that another node coordinates.
func (n *Node) rotationStep(ctx context.Context, from messages.NodeID, body []byte) ([]byte, error) {
	defer n.model.Announce() // the views of worker nodes tell them to join again
	return n.rotator.Handle(ctx, from, body)
}

// dataFile returns the path of a file in the data directory.
func (n *Node) dataFile(file string) string { return filepath.Join(n.place.Path, file) }

// refreshSecret fetches the network's current secret with an invitation. If that fails, the node
// keeps its secret: the invitation may be an old one that is still in its flags.
func (n *Node) refreshSecret(invite trust.Invite, kept *trust.Secret) (*trust.Secret, error) {
	secret, err := invite.Join(n.stopping)
	if err != nil {
		n.self.Printf("continuing with the stored network secret: %v", err)
		return kept, nil
	}
	keys, err := trust.OpenKeys(n.dataFile(trust.KeysFile), kept)
	if err == nil {
		err = keys.Use(secret) // values encrypted with the previous secret stay readable
	}
	if err != nil {
		return nil, err
	}
	n.self.Printf("the network secret was rotated while this node was down; fetched the new one")
	return secret, n.config.SecretFiles(n.place.Path).Replace(secret)
}
