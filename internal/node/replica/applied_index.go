package replica

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
)

// KindApplied requests the applied index of a replica. The request has a group and an incarnation. All
// three numbers have eight bytes.
const KindApplied = cluster.FirstFreeKind + 21

// AppliedAt returns the applied index of a replica on another node, or 0 if it is unknown.
func AppliedAt(ctx context.Context, peers *peer.Transport, node messages.NodeID, r raftstore.Replica) uint64 {
	request := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(r.ID)), r.Incarnation)
	response, err := peers.Request(ctx, node, KindApplied, request)
	if err != nil || len(response) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(response)
}

// ServeApplied handles KindApplied.
func (r *Set) ServeApplied(_ context.Context, _ messages.NodeID, request []byte) ([]byte, error) {
	if len(request) != 16 {
		return nil, fmt.Errorf("invalid request for an applied index: %d bytes (want 16)", len(request))
	}
	var applied uint64
	rep := r.Get(messages.GroupID(binary.BigEndian.Uint64(request)))
	if rep != nil && rep.Incarnation() == binary.BigEndian.Uint64(request[8:]) {
		applied = rep.Applied()
	}
	return binary.BigEndian.AppendUint64(nil, applied), nil
}
