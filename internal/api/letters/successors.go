package letters

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

// successor is the socket or topic that now has the name of a letter's deleted one.
type successor struct {
	id             string
	topicPartition uint32 // 0 for a socket
}

// successorOf returns the zero value if a letter's target has no successor.
func (s *Service) successorOf(ctx context.Context, op string, old *messages.Call) (successor, error) {
	if old.GetError().GetType() != messages.FailureUnpublished {
		id, err := s.calls.Successor(ctx, op, old)
		return successor{id: id}, err
	}
	queue, err := s.sockets.FindLatestQueue(ctx, op, old.Name)
	if errors.Is(err, messages.NotFound) || err == nil && (!queue.IsTopic() || queue.Queue == old.Socket) {
		return successor{}, nil
	} else if err != nil {
		return successor{}, err
	}
	return successor{queue.Queue, uint32(queue.Partition)}, nil
}

// withSuccessors sends a redrive, and sends it again for the letters whose sockets or topics were deleted and
// created again.
func (s *Service) withSuccessors(ctx context.Context, op string, ids [][]byte, send func(ids [][]byte, to successor) (*messages.Replies, error)) (*messages.Replies, error) {
	all, err := send(ids, successor{})
	if err != nil {
		return nil, err
	}
	positions := map[successor][]int{}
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
		if to, err := s.successorOf(ctx, op, old); err != nil {
			reply.Error = rpc.InfoOf(ctx, err)
		} else if to.id != "" {
			positions[to] = append(positions[to], i)
		}
	}
	for _, to := range slices.SortedFunc(maps.Keys(positions), func(a, b successor) int { return cmp.Compare(a.id, b.id) }) {
		var some [][]byte
		for _, i := range positions[to] {
			some = append(some, ids[i])
		}
		again, err := send(some, to)
		if err != nil {
			return nil, err
		}
		for n, reply := range again.GetReplies() {
			all.Replies[positions[to][n]] = reply
		}
	}
	return all, nil
}
