package erasures

import (
	"context"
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

// live reads the partitions as they are now.
type live struct{ *Service }

// Frozen implements selection.Source.
func (live) Frozen() bool { return false }

// Query performs a linearizable read of a partition.
func (s live) Query(ctx context.Context, group messages.GroupID, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	return s.reads.Query(ctx, group, q)
}

// AwaitDelivery waits until a partition has delivered the messages that are in its outboxes now.
func (s live) AwaitDelivery(ctx context.Context, group messages.GroupID) error {
	return s.awaitSent(ctx, group, new(messages.ReleaseProgress))
}

// AwaitPostponed is like AwaitDelivery for only the messages that a partition has sent to itself.
func (s live) AwaitPostponed(ctx context.Context, group messages.GroupID) error {
	response, err := s.Query(ctx, group, &messages.QueryRequest{Query: &messages.QueryRequest_Release{Release: new(messages.ReleaseProgress)}})
	progress := response.GetRelease()
	if err != nil || int(group) >= len(progress.GetSent()) || progress.Sent[group] == 0 {
		return err
	}
	progress.Sent = append(make([]uint64, group), progress.Sent[group])
	return s.awaitSent(ctx, group, progress)
}

func (s live) awaitSent(ctx context.Context, group messages.GroupID, progress *messages.ReleaseProgress) error {
	ctx, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	for progress.Stage < erasure.Delivered {
		response, err := s.Query(ctx, group, &messages.QueryRequest{Query: &messages.QueryRequest_Release{Release: progress}})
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
