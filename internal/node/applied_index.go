package node

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// kindApplied requests the applied index of a replica. The request has a group and an incarnation. All
// three numbers have eight bytes.
const kindApplied = cluster.FirstFreeKind + 21

// appliedAt returns the applied index of a replica on another node, or 0 if it is unknown.
func (n *Node) appliedAt(ctx context.Context, node messages.NodeID, r raftstore.Replica) uint64 {
	request := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(r.ID)), r.Incarnation)
	response, err := n.peers.Request(ctx, node, kindApplied, request)
	if err != nil || len(response) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(response)
}

func (n *Node) serveApplied(_ context.Context, _ messages.NodeID, request []byte) ([]byte, error) {
	if len(request) != 16 {
		return nil, fmt.Errorf("invalid request for an applied index: %d bytes (want 16)", len(request))
	}
	var applied uint64
	rep := n.replicas.get(messages.GroupID(binary.BigEndian.Uint64(request)))
	if rep != nil && rep.Incarnation() == binary.BigEndian.Uint64(request[8:]) {
		applied = rep.Applied()
	}
	return binary.BigEndian.AppendUint64(nil, applied), nil
}
