package calls

import (
	"context"
	"errors"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/messages"
)

// A relayed call has only its outcome. Everything else is stored with its leader, which runs in another shard.
// A leader is relayed in turn if its actor moves again. This file always returns the last one.

// relayPause is the delay between two reads of a leader that has not reached its shard.
const relayPause = 20 * time.Millisecond

// FollowRelay is like ParseID, but returns the leader of a relayed call if that is stored.
func (s *Service) FollowRelay(ctx context.Context, op, text string) (messages.CallID, error) {
	id, err := s.ParseID(ctx, op, text)
	if err != nil {
		return id, err
	}
	leader, _, err := s.leaderOf(ctx, id)
	return leader, rpc.Annotate(ctx, err, op, "call "+text)
}

// AwaitLeader is like FollowRelay, but waits for a leader that has not reached its shard yet.
func (s *Service) AwaitLeader(ctx context.Context, op, text string) (messages.CallID, error) {
	id, err := s.ParseID(ctx, op, text)
	if err != nil {
		return id, err
	}
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	for {
		leader, pending, err := s.leaderOf(bounded, id)
		if err != nil || !pending {
			return leader, rpc.Annotate(ctx, err, op, "call "+text)
		}
		select {
		case <-time.After(relayPause):
		case <-bounded.Done():
			return id, messages.Errorf(messages.Unavailable, op, "call "+text, "the call has not reached its shard yet").WithHint("try again")
		}
	}
}

// leaderOf returns the stored leader of a relayed call, and otherwise id. pending is true if the leader is yet to
// be created. It asks no partition unless the network has shards.
func (s *Service) leaderOf(ctx context.Context, id messages.CallID) (_ messages.CallID, pending bool, err error) {
	var sharded bool
	if err := s.reads.View(ctx, func(view kv.View, _ uint64) error { sharded = model.HasShards(view); return nil }); err != nil || !sharded {
		return id, false, err
	}
	call, err := s.storedOrNil(ctx, id)
	for {
		leader := messages.CallIDFrom(call.GetLeader())
		if leader.IsZero() || leader.Partition() == id.Partition() {
			return id, false, err
		}
		follower := call
		if call, err = s.storedOrNil(ctx, leader); call == nil {
			return id, !terminal(follower.State), err
		}
		id = leader
	}
}

func (s *Service) storedOrNil(ctx context.Context, id messages.CallID) (*messages.Call, error) {
	call, _, err := s.Stored(ctx, &messages.CallQuery{Id: id.Bytes()}, nil)
	if errors.Is(err, messages.NotFound) || errors.Is(err, messages.Gone) {
		return nil, nil
	}
	return call, err
}

// addRelayed adds what only its leader knows to a relayed call: progress, items, artifacts, awaited events and the
// workflow that it has returned.
func (s *Service) addRelayed(ctx context.Context, info *messages.CallInfo, m *messages.GetCallRequest) {
	id, _ := messages.ParseCallID(info.Id)
	leader, err := messages.ParseCallID(info.Leader)
	if err != nil || leader.Partition() == id.Partition() {
		return
	}
	if leader, _, err = s.leaderOf(ctx, leader); err != nil {
		return
	}
	running, err := s.Latest(ctx, &messages.CallQuery{Id: leader.Bytes()}, nil)
	if err != nil || m.Inner && s.withInner(ctx, running) != nil { // the call is still worth showing
		return
	}
	if m.Progress {
		s.addProgress(ctx, leader, running)
	}
	info.Progress, info.Awaits, info.Items, info.Artifacts = running.Progress, running.Awaits, running.Items, running.Artifacts
	info.Workflow = running.Workflow
}

// explainRelayed returns the explanation of a relayed call's leader, or nil if the call is not relayed or its leader
// cannot be read. The call's own explanation then names that leader.
func (s *Service) explainRelayed(ctx context.Context, id messages.CallID, why *messages.Explanation) *messages.Explanation {
	leader, err := messages.ParseCallID(why.Behind)
	if err != nil || why.Cause != partition.Follower || leader.Partition() == id.Partition() {
		return nil
	}
	response, err := s.Explain(ctx, connect.NewRequest(&messages.ExplainRequest{Id: why.Behind}))
	if err != nil {
		return nil
	}
	response.Msg.Id = why.Id
	response.Msg.Text += "; it runs in another shard, as call " + why.Behind
	return response.Msg
}
