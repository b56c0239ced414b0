package queues

import (
	"encoding/json"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// copiesOf returns the copy of a publish for each of its sockets. A copy's ID names its shard.
func copiesOf(ctx *apply.Context, id messages.CallID, m *messages.Publish, takers []*messages.Binding) []*messages.Copy {
	copies, parent := make([]*messages.Copy, len(takers)), id.String()
	var field, actor, problem string // most methods name the same field
	for i, t := range takers {
		c := &messages.Copy{Socket: t.Socket, Name: t.Name}
		if t.Actor != "" {
			if t.Actor != field {
				field = t.Actor
				actor, problem = calls.ActorInMessage(ctx, m.Arguments, field)
			}
			if c.Problem = call.Said(problem); problem == "" {
				c.ActorId = new(actor)
			}
		}
		child := messages.DeriveCallID(parent, t.Socket, 0, messages.GroupID(t.Partition))
		if ctx.Partition.Level >= messages.Level080 && c.Problem == "" {
			child = shard.Move(child, ownerOf(ctx, t, child, argumentsOf(m, c)))
		}
		if class := plantedClass(ctx, c); class != nil {
			child = shard.Move(child, class.FormerOwner(c.GetActorId()))
		}
		c.Id, copies[i] = idempotency.UnusedIfReused(ctx, id, child).Bytes(), c
	}
	return copies
}

// ownerOf returns the shard to which this partition would send a direct call. A class's route is the one
// whose marker this partition has sent, so an actor receives its messages in order during a move.
func ownerOf(ctx *apply.Context, t *messages.Binding, id messages.CallID, args *messages.Arguments) messages.GroupID {
	if owner, ok := calls.OwnerOfCall(ctx, t.Socket, args); ok {
		return owner
	}
	if len(t.Owners) > 0 {
		return shard.ForKey(t.Owners, id)
	}
	return messages.GroupID(t.Partition)
}

// toLatestName returns a copy for the subscriber that has replaced its socket, or the same copy. The copies for the
// new name follow it in the same stream, so the order is kept.
func toLatestName(ctx *apply.Context, c *messages.Copy) *messages.Copy {
	if to := RenamedTo(ctx, c.Socket); to != nil {
		return &messages.Copy{Id: c.Id, Socket: to.Socket, Name: to.Name, ActorId: c.ActorId, Problem: c.Problem}
	}
	return c
}

// RenamedTo returns the latest socket of a subscriber that was renamed and pruned, or nil. The partition may not
// have its configuration yet.
func RenamedTo(ctx *apply.Context, id string) (latest *messages.Binding) {
	for k, ok := ctx.Socket(id); ok && k.Config.RenamedTo != nil; k, ok = ctx.Socket(latest.Socket) {
		latest = k.Config.RenamedTo
	}
	return latest
}

// plantedClass returns the class of a copy's actor if the bug DeliveryByOldRoute applies to it.
func plantedClass(ctx *apply.Context, c *messages.Copy) *move.Class {
	if !plant.On(plant.DeliveryByOldRoute) || c.ActorId == nil {
		return nil
	}
	if class := move.OfSocket(ctx.Tx, c.Socket); class != nil && !class.Settled() {
		return class
	}
	return nil
}

// argumentsOf returns the arguments of a copy. If a message names no actor, null stands for the ID, which a
// user can then edit.
func argumentsOf(m *messages.Publish, c *messages.Copy) *messages.Arguments {
	if c.ActorId == nil && c.Problem == "" {
		return m.GetArguments()
	}
	actor, err := json.Marshal(c.ActorId)
	if err != nil {
		apply.Fail("cannot encode an actor's ID: %v", err)
	}
	return &messages.Arguments{Positional: append([][]byte{actor}, m.GetArguments().GetPositional()...)}
}
