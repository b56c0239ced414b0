package erasures

import (
	"context"
	"iter"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/erasure"
	"github.com/elasticcode/flow/messages"
)

// An erasure can take long, so each of its reads and commands has its own timeout.

const pollInterval = 20 * time.Millisecond

func (s *Service) model(ctx context.Context, read func(kv.View) error) error {
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	return s.reads.Latest(ctx, nil, func(view kv.View, _ uint64) error { return read(view) })
}

func (s *Service) propose(ctx context.Context, group messages.GroupID, command proto.Message) (*messages.Reply, error) {
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	reply, _, err := s.cluster.Propose(ctx, group, command)
	return reply, rpc.Refusal(reply, err)
}

// query performs a linearizable read of a partition.
func (s *Service) query(ctx context.Context, group messages.GroupID, q *messages.QueryRequest) (_ *messages.QueryResponse, err error) {
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	q.Group = uint32(group)
	if q.Index, err = s.reads.Index(ctx, group, nil); err != nil {
		return nil, err
	}
	return s.cluster.Query(ctx, q)
}

// scan passes every page of a query in some partitions to visit.
func (s *Service) scan(ctx context.Context, groups []messages.GroupID, q *messages.ErasableQuery, visit func(messages.GroupID, *messages.ErasablePage) error) error {
	for _, group := range groups {
		for more := true; more; more = len(q.From) > 0 {
			response, err := s.query(ctx, group, &messages.QueryRequest{Query: &messages.QueryRequest_Erasable{Erasable: proto.CloneOf(q)}})
			if err != nil {
				return err
			}
			if err := visit(group, response.Erasable); err != nil {
				return err
			}
			q.From = response.Erasable.Next
		}
	}
	return nil
}

// awaitDelivery waits until a partition has delivered the messages that are in its outboxes now.
func (s *Service) awaitDelivery(ctx context.Context, group messages.GroupID) error {
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	for progress := new(messages.ReleaseProgress); progress.Stage < erasure.Delivered; {
		response, err := s.query(ctx, group, &messages.QueryRequest{Query: &messages.QueryRequest_Release{Release: progress}})
		if err != nil {
			return err
		}
		if response.Release.Stage == progress.Stage {
			wake.After(ctx, pollInterval)
		}
		progress = response.Release
	}
	return nil
}

// byPartition yields IDs in chunks of at most size that belong to one partition.
func byPartition(ids []messages.CallID, size int) iter.Seq2[messages.GroupID, [][]byte] {
	return func(yield func(messages.GroupID, [][]byte) bool) {
		var groups [messages.MaxPartitions + 1][][]byte
		for _, id := range ids {
			groups[id.Partition()] = append(groups[id.Partition()], id.Bytes())
		}
		for group, all := range groups {
			for chunk := range slices.Chunk(all, size) {
				if !yield(messages.GroupID(group), chunk) {
					return
				}
			}
		}
	}
}
