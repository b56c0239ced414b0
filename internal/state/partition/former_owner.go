package partition

import (
	"errors"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// FormerOwner reports whether this shard has accepted a key under an earlier route. It applies the probe to
// a state that it discards, so its answer follows the same rules as that to a repeated call.
func FormerOwner(view kv.View, group messages.GroupID, q *messages.FormerOwnerQuery, now int64) (*messages.FormerOwnerAnswer, error) {
	ctx := newContext(kv.NewOverlay(view), group, now, &apply.Recent{Uncached: true})
	k, ok := ctx.Socket(q.Socket)
	if !ok {
		return &messages.FormerOwnerAnswer{}, nil
	}
	route, switched, latestKey := calls.RouteOf(view, k)
	if version := shard.Version(route); version < q.Route || version == q.Route && !switched {
		return &messages.FormerOwnerAnswer{}, nil
	}
	probe, err := messages.Command{Type: messages.CommandType(q.Probe.GetType()), Body: q.Probe.GetCommand()}.Decode()
	if err != nil {
		return nil, err
	}
	switch m := probe.(type) {
	case *messages.Enqueue:
		m.Socket, m.Route = q.Socket, shard.DuplicatesOnly
	case *messages.StartWorkflow:
		m.Anchor, m.Call = q.Socket, &messages.Enqueue{Id: m.Call.GetId(), Owner: m.Call.GetOwner(), Route: shard.DuplicatesOnly}
	default:
		return nil, messages.Errorf(messages.Invalid, "look up a key of", k.String(), "internal error: %T has no idempotency key", probe)
	}
	r, err := applyItem(ctx, probe)
	if err != nil {
		return nil, err
	}
	refusal := r.Reply.GetError().Err()
	return &messages.FormerOwnerAnswer{
		Switched: true, LatestKey: latestKey,
		Known: refusal == nil || errors.Is(refusal, messages.Conflict), TooOld: errors.Is(refusal, messages.Invalid),
	}, nil
}
