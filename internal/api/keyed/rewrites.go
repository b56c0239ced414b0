package keyed

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/node/query/selection"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// Rewrite starts the calls that load some actors and store them again.
func (s *Actors) Rewrite(ctx context.Context, request *connect.Request[messages.RewriteActorsRequest]) (*connect.Response[messages.RewriteActorsResponse], error) {
	const op = "rewrite actors of"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	response, err := s.rewrite(bounded, op, request.Msg)
	return rpc.Respond(response, rpc.Annotate(ctx, err, op, "class "+request.Msg.Class))
}

func (s *Actors) rewrite(ctx context.Context, op string, m *messages.RewriteActorsRequest) (*messages.RewriteActorsResponse, error) {
	subject := "class " + m.Class
	if len(m.ActorIds) == 0 || len(m.ActorIds) > messages.MaxRewrites {
		return nil, messages.Errorf(messages.Invalid, op, subject, "the request has %d actor IDs (it needs 1 to %d)", len(m.ActorIds), messages.MaxRewrites)
	}
	for _, id := range m.ActorIds {
		if err := checkKey(op, subject, "actor ID", id); err != nil {
			return nil, err
		}
	}
	c, err := s.class(ctx, op, m.Class)
	if err != nil {
		return nil, err
	}
	command := &messages.RewriteActors{Processor: c.processor.Id, Class: c.name, ActorIds: m.ActorIds}
	err = s.reads.View(ctx, func(view kv.View, _ uint64) error {
		for _, id := range selection.FindClass(view, m.Class).Sockets {
			if o, ok := model.Get(view, messages.Kind_KIND_SOCKET, id); ok && o.Status != model.Deleting {
				command.Socket = id
				return nil
			}
		}
		return messages.Errorf(messages.Invalid, op, subject, "the class has no deployed method")
	})
	if err != nil {
		return nil, err
	}
	calls, err := s.startRewrites(ctx, op, c, command)
	if len(calls) == 0 {
		return nil, err
	}
	return &messages.RewriteActorsResponse{Calls: calls}, cmp.Or(err, s.record(ctx, command, &messages.RecordEdit{Kind: c.processor.Kind, Name: c.processor.Id, Field: "class " + c.name}))
}

// startRewrites returns the IDs of the calls in the order of the actors, or nil if none has started. It sends one
// command to each owner. During a move, it follows each actor separately.
func (s *Actors) startRewrites(ctx context.Context, op string, c class, all *messages.RewriteActors) (calls []string, _ error) {
	start := func(at messages.GroupID, positions ...int) error {
		command := &messages.RewriteActors{Processor: all.Processor, Class: all.Class, Socket: all.Socket}
		for _, i := range positions {
			command.ActorIds = append(command.ActorIds, all.ActorIds[i])
		}
		reply, _, err := s.cluster.Propose(ctx, at, command)
		for i, each := range reply.GetReplies().GetReplies() {
			if calls == nil {
				calls = make([]string, len(all.ActorIds))
			}
			calls[positions[i]] = messages.CallIDFrom(each.GetEnqueued().GetId()).String()
		}
		return rpc.Refusal(reply, err)
	}
	shards, byOwner := c.shards(), map[messages.GroupID][]int{}
	for i, id := range all.ActorIds {
		byOwner[shards.Owner(id)] = append(byOwner[shards.Owner(id)], i)
	}
	unsettled := shards.CheckSettled(ctx, s.query, op)
	for _, owner := range slices.Sorted(maps.Keys(byOwner)) {
		if unsettled == nil {
			err := start(owner, byOwner[owner]...)
			if err == nil {
				continue
			}
			if _, moved := shard.MovedTo(err); !moved && !shard.IsMoving(err) {
				return calls, err
			}
		}
		for _, i := range byOwner[owner] {
			if err := shards.EditActor(ctx, s.query, all.ActorIds[i], func(at messages.GroupID) error { return start(at, i) }); err != nil {
				return calls, err
			}
		}
	}
	return calls, nil
}
