package sources

import (
	"cmp"
	"errors"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/gates"
	"github.com/elasticcode/flow/internal/state/partition/idempotency"
	"github.com/elasticcode/flow/internal/state/partition/queues"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/queue"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/stable"
)

// outcome is what became of a message.
type outcome int

const (
	called outcome = iota
	deadLetter
	duplicate
)

func outcomeOf(valid bool) outcome {
	if valid {
		return called
	}
	return deadLetter
}

// idOf returns the ID of an item's first call.
func idOf(item *messages.IngestItem) messages.CallID {
	switch {
	case item.Batch != nil:
		return messages.CallIDFrom(item.Batch.First)
	case item.Publish != nil:
		return messages.CallIDFrom(item.Publish.Id)
	}
	return messages.CallIDFrom(item.Call.GetId())
}

// target returns an item's socket or queue, or nil if it accepts no calls.
func target(ctx *apply.Context, item *messages.IngestItem) *socket.Socket {
	k, ok := ctx.Socket(cmp.Or(item.Batch.GetSocket(), item.Publish.GetQueue(), item.Call.GetSocket()))
	if ok && (item.Publish == nil && k.Stage == socket.Open || item.Publish != nil && queue.Load(ctx.Tx, k.ID) != nil) {
		return k
	}
	return nil
}

const targetGone = "the target was deleted"

// store creates the calls or dead letters of an item, and reports the outcome of each message.
func store(ctx *apply.Context, item *messages.IngestItem, report func(outcome)) {
	k := target(ctx, item)
	letter := cmp.Or(messages.CallIDFrom(item.Letter), idOf(item))
	switch {
	case idempotency.Known(ctx, letter), len(item.Former) > 0 && ctx.Partition.Level >= messages.LevelBrokers && idempotency.Known(ctx, messages.CallIDFrom(item.Former)):
		report(duplicate)
	case item.Batch != nil && k != nil && forwardStale(ctx, k, item, idOf(item)):
		for range item.Batch.Arguments {
			report(called)
		}
	case item.Batch != nil && k != nil:
		calls.IngestBatch(ctx, k, item.Batch, func(valid bool) { report(outcomeOf(valid)) })
	case item.Batch != nil:
		for i, args := range item.Batch.Arguments {
			one := &messages.Enqueue{Socket: item.Batch.Socket, Owner: item.Batch.Owner, Arguments: args}
			report(reject(ctx, &messages.IngestItem{Call: one, Name: item.Name, Origin: item.Origin}, letter.At(i), targetGone))
		}
	case item.Invalid != "":
		report(reject(ctx, item, letter, item.Invalid))
	case k == nil:
		report(reject(ctx, item, letter, targetGone))
	case item.Publish != nil:
		report(publish(ctx, item, letter))
	default:
		report(enqueue(ctx, item, letter))
	}
}

func enqueue(ctx *apply.Context, item *messages.IngestItem, letter messages.CallID) outcome {
	original := idOf(item)
	k, id, _, refusal := calls.Admit(ctx, item.Call)
	if refusal != nil && messages.FollowRedirect(item.Call, refusal) {
		k, id, _, refusal = calls.Admit(ctx, item.Call)
	}
	if refusal != nil && shard.IsStale(refusal) {
		to := ctx.MustSocket(item.Call.Socket)
		if forwardStale(ctx, to, item, original) {
			return called
		}
		route, _, _ := calls.RouteOf(ctx.Tx, to)
		item.Call.Route = shard.Version(route)
		k, id, _, refusal = calls.Admit(ctx, item.Call)
	}
	switch {
	case refusal == nil && k == nil:
		return duplicate
	case refusal == nil:
		return outcomeOf(calls.IngestCall(ctx, k, id, item.Call))
	case errors.Is(refusal, messages.Conflict) && idempotency.HasOtherRunTags(ctx, id, item.Call.RunTags):
		return reject(ctx, item, letter, idempotency.ReasonOtherRunTags)
	case errors.Is(refusal, messages.Conflict):
		return reject(ctx, item, letter, "the idempotency key was already used with other arguments")
	}
	return reject(ctx, item, letter, "the idempotency key is too old to check for duplicates") // the reader has checked the size
}

func publish(ctx *apply.Context, item *messages.IngestItem, letter messages.CallID) outcome {
	if _, refusal := queues.PublishPastLimits(ctx, item.Publish); refusal != nil {
		return reject(ctx, item, letter, stable.Sprintf("queue %s cannot route the message with the key %q", item.Name, item.Publish.RoutingKey))
	}
	return called
}

// reject creates a dead letter from an item with one message.
func reject(ctx *apply.Context, item *messages.IngestItem, id messages.CallID, reason string) outcome {
	c, p := item.Call, item.Publish
	gates.NewDeadLetter(ctx, &messages.Arrival{
		Id: id.Bytes(), Tracking: id.Bytes(), Name: item.Name, Socket: cmp.Or(c.GetSocket(), p.GetQueue()), Owner: cmp.Or(c.GetOwner(), p.GetOwner()),
		Arguments: cmp.Or(c.GetArguments(), p.GetArguments(), &messages.Arguments{}), Priority: c.GetPriority(), RoutingKey: p.GetRoutingKey(), RunTags: c.GetRunTags(),
	}, item.Origin+": "+reason)
	return deadLetter
}

// RowLetter returns the newest dead letter for a messages.RowLetterID as a call, or nil.
func RowLetter(view kv.View, id messages.CallID) *messages.Call {
	if a, ok := gate.Newest(view, id); ok && a.State == messages.ArrivalState_ARRIVAL_DEAD {
		return gate.UnjoinedCall(a)
	}
	return nil
}
