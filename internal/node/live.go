package node

import (
	"context"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/node/controller"
	"github.com/elasticcode/flow/internal/node/host"
	"github.com/elasticcode/flow/messages"
)

// kindPresence is a one-way messages.Presence between servers.
const kindPresence = cluster.FirstFreeKind + 41

// webSocketMemory is the memory that a node must have for each WebSocket. One takes about a quarter of that.
const webSocketMemory = 128 << 10

// maxWebSockets returns the limit of the pages' WebSockets. By default, they get half as many files as other
// connections.
func (n *Node) maxWebSockets() int {
	if n.config.MaxWebSockets > 0 {
		return n.config.MaxWebSockets
	}
	limit := n.boundary.Conns / 2
	if memory := host.OfferedMemory(n.config); memory > 0 {
		limit = int(min(int64(limit), memory/webSocketMemory))
	}
	return limit
}

// serveVisits serves the requests of other servers about this one's visits. The API must exist.
func (n *Node) serveVisits() {
	n.peers.Handle(controller.KindVisitServer, func(context.Context, messages.NodeID, []byte) ([]byte, error) {
		return []byte(n.api.VisitServer()), nil
	})
	n.peers.Handle(kindPresence, func(_ context.Context, _ messages.NodeID, body []byte) ([]byte, error) {
		m := new(messages.Presence)
		if err := messages.Decode(body, m); err != nil {
			return nil, err
		}
		n.api.ReceivePresence(m)
		return nil, nil
	})
}

func (n *Node) sendPresence(to messages.NodeID, m *messages.Presence) {
	if body, err := messages.Encode(m); err == nil {
		_ = n.peers.Send(to, kindPresence, body) // the hub repeats it every second
	}
}
