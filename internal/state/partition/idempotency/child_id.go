package idempotency

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/messages"
)

// A child's ID derives from its parent's. A key can be used again once its call is forgotten, but the
// children of that call can be retained for longer.

// ReasonIDInUse is the failure of a child that cannot get another ID.
const ReasonIDInUse = "the call's ID belongs to an earlier run with the same idempotency key; use a new key"

// resendWindow is how long a known ID counts as a duplicate, which a recovered partition can send. A key
// is remembered for twice as long, which allows for a late delivery of the first message.
const resendWindow = apply.Remembered / 2

// Reusable reports whether an earlier call can have had the same ID. It is false below LevelDirectSteps,
// because older nodes do not handle that case.
func Reusable(ctx *apply.Context, id messages.CallID) bool {
	_, timed := id.Milliseconds()
	return !timed && !id.IsZero() && ctx.Partition.Level >= messages.LevelDirectSteps
}

// NextID returns the ID to try if id is in use.
func NextID(id messages.CallID) messages.CallID {
	return messages.ChildID(id, nil, nil, 0, id.Partition())
}

// UnusedID returns the ID for a new child, which is id unless this partition already knows that.
func UnusedID(ctx *apply.Context, parent, id messages.CallID) messages.CallID {
	if ctx.Partition.Level < messages.LevelDirectSteps || id.Partition() != ctx.Group {
		return id
	}
	for KnownChild(ctx, parent, id) {
		id = NextID(id)
	}
	return id
}

// UnusedIfReused is UnusedID for an ID that only a reused key can repeat. It saves the lookup for other keys.
func UnusedIfReused(ctx *apply.Context, parent, id messages.CallID) messages.CallID {
	if !Reusable(ctx, parent) {
		return id
	}
	return UnusedID(ctx, parent, id)
}

// AnswerKey returns the ID by which the receiver deduplicates an answer. It includes the sender's day of
// arrival, which differs between two uses of a key.
func AnswerKey(ctx *apply.Context, sender *call.Record, id messages.CallID) messages.CallID {
	if !Reusable(ctx, sender.ID()) {
		return id
	}
	return messages.ChildID(id, nil, nil, uint32(sender.Received/apply.Remembered.Microseconds()), id.Partition())
}

// KnownChild is Known for a new child of a call in this partition. A forgotten key that contains a time
// is refused, so its children need no lookup among the remembered IDs.
func KnownChild(ctx *apply.Context, parent, id messages.CallID) bool {
	if _, timed := parent.Milliseconds(); timed && ctx.Partition.Level >= messages.LevelDirectSteps {
		_, stored := call.Known(ctx.Tx, id)
		return stored
	}
	return Known(ctx, id)
}

// ReplacementID returns an unused ID for a message whose own ID is known, or false if it is a duplicate.
// If the parent is in another partition, its key may have been reused, or the partition may have resent
// the message long after a recovery. Only the user can tell, so that message must become a dead letter.
func ReplacementID(ctx *apply.Context, parent, id messages.CallID) (messages.CallID, bool) {
	if !mayBeOfEarlierRun(ctx, parent, id) {
		return id, false
	}
	return UnusedID(ctx, parent, id), true
}

// mayBeOfEarlierRun reports whether a known ID can belong to an earlier use of its parent's key.
func mayBeOfEarlierRun(ctx *apply.Context, parent, id messages.CallID) bool {
	if !Reusable(ctx, parent) {
		return false
	}
	var received int64
	if place, ok := call.Find(ctx.Tx, id); ok {
		received = call.At(ctx.Tx, place).Received
	} else if a, ok := ctx.FindArrival(id); ok {
		received = a.Received
	} else {
		return true // the time at which a dropped call arrived is unknown
	}
	return ctx.Gaps().Due(received, resendWindow.Microseconds()) <= ctx.Now
}

// IsForeign reports whether the call with a known ID belongs to an earlier run, or will never report its
// end for the given step.
func IsForeign(ctx *apply.Context, id messages.CallID, step *messages.Step) bool {
	if step == nil || ctx.Partition.Level < messages.LevelDirectSteps {
		return false
	}
	place, stored := call.Find(ctx.Tx, id)
	if !stored {
		return true
	}
	rec := call.At(ctx.Tx, place)
	if step.Request == 0 {
		return rec.Step.GetWorkflow() != step.Workflow
	}
	return stateindex.Of(rec.State) != stateindex.Open || rec.Step.GetRequest() != step.Request ||
		mayBeOfEarlierRun(ctx, messages.CallIDFrom(rec.Flowparent), id)
}
