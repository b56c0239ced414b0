package calls

import (
	"bytes"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/messages"
)

// answerKnownArrival replies to a key that belongs to an arrival.
func answerKnownArrival(ctx *apply.Context, a *messages.Arrival, content []byte) (*messages.Reply, *messages.Error) {
	id := messages.CallIDFrom(a.Id)
	if !bytes.Equal(a.Content, content) {
		return nil, otherContent(id)
	}
	return ctx.Unchanged(apply.Enqueued(id, ctx.StateOfArrival(a), true)), nil
}

// AnswerRepeated replies to a known key, which belongs to a call, an arrival or a dropped call.
func AnswerRepeated(ctx *apply.Context, id messages.CallID, scope messages.KeyScope, content []byte) (reply *messages.Reply, refusal *messages.Error, known bool) {
	return answerInScope(ctx, id, scope, func() (*messages.Reply, *messages.Error, bool) { return AnswerKnownID(ctx, id, content) })
}

// AnswerKnownID is AnswerRepeated for an ID that cannot belong to another scope.
func AnswerKnownID(ctx *apply.Context, id messages.CallID, content []byte) (reply *messages.Reply, refusal *messages.Error, known bool) {
	if ctx.IsNew(id) {
		return nil, nil, false
	}
	if place, ok := call.Known(ctx.Tx, id); ok {
		if reply, refusal = answerKnownCall(ctx, id, place, content); refusal == nil {
			_, here := call.Find(ctx.Tx, id)
			reply.GetEnqueued().Dropped = !here
		}
		return reply, refusal, true
	}
	if a, ok := ctx.FindArrival(id); ok {
		reply, refusal = answerKnownArrival(ctx, a, content)
		return reply, refusal, true
	}
	if d, ok := retention.Remembered(ctx, id, 1); ok {
		reply, refusal = answerDropped(ctx, id, d, content)
		return reply, refusal, true
	}
	return nil, nil, false
}

// answerKnownCall replies to the key of a stored call or batch.
func answerKnownCall(ctx *apply.Context, id messages.CallID, place call.Place, content []byte) (*messages.Reply, *messages.Error) {
	rec := call.At(ctx.Tx, place)
	if rec.ID() != id || !sameContent(rec.Content, content) {
		return nil, otherContent(id)
	}
	return ctx.Unchanged(apply.Enqueued(id, rec.State, true)), nil
}

func otherContent(id messages.CallID) *messages.Error {
	return messages.Errorf(messages.Conflict, OpRun, id.String(), "the idempotency key was already used with other content").
		WithHint("use a different key")
}

// Known reports whether an ID belongs or belonged to a call or an arrival.
func Known(ctx *apply.Context, id messages.CallID) bool {
	if ctx.IsNew(id) {
		return false
	}
	if _, ok := call.Known(ctx.Tx, id); ok {
		return true
	}
	if _, ok := ctx.FindArrival(id); ok {
		return true
	}
	_, ok := retention.Remembered(ctx, id, 1)
	return ok
}

// answerDropped replies to a key whose call was dropped.
func answerDropped(ctx *apply.Context, id messages.CallID, d call.Dropped, content []byte) (*messages.Reply, *messages.Error) {
	if !sameContent(d.Content, content) {
		return nil, otherContent(id)
	}
	return ctx.Unchanged(EnqueuedAndDropped(id, d.State)), nil
}

// EnqueuedAndDropped returns the reply for a call of which only the ID is remembered.
func EnqueuedAndDropped(id messages.CallID, state messages.CallState) *messages.Reply {
	reply := apply.Enqueued(id, state, true)
	reply.GetEnqueued().Dropped = true
	return reply
}
