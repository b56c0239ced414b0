package letters

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

// withSuccessors sends a redrive, and sends it again for the letters whose sockets were deleted and
// created again.
func (s *Service) withSuccessors(ctx context.Context, op string, ids [][]byte, send func(ids [][]byte, successor string) (*messages.Replies, error)) (*messages.Replies, error) {
	all, err := send(ids, "")
	if err != nil {
		return nil, err
	}
	positions := map[string][]int{} // by successor
	for i, reply := range all.GetReplies() {
		if reply.GetError().GetKind() != messages.ErrorKind_NOT_FOUND {
			continue
		}
		old, _, err := s.calls.Stored(ctx, &messages.CallQuery{Id: ids[i]}, nil)
		if errors.Is(err, messages.NotFound) || errors.Is(err, messages.Gone) || old.GetSocket() == messages.WorkflowSocket {
			continue // the first reply already says what is missing
		} else if err != nil {
			reply.Error = rpc.InfoOf(ctx, err)
			continue
		}
		if successor, err := s.calls.Successor(ctx, op, old); err != nil {
			reply.Error = rpc.InfoOf(ctx, err)
		} else if successor != "" {
			positions[successor] = append(positions[successor], i)
		}
	}
	for _, successor := range slices.Sorted(maps.Keys(positions)) {
		var some [][]byte
		for _, i := range positions[successor] {
			some = append(some, ids[i])
		}
		again, err := send(some, successor)
		if err != nil {
			return nil, err
		}
		for n, reply := range again.GetReplies() {
			all.Replies[positions[successor][n]] = reply
		}
	}
	return all, nil
}
