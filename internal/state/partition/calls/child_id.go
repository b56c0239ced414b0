package calls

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

// UnusedID returns the ID for a new child, which is id unless this partition already knows that.
func UnusedID(ctx *apply.Context, parent *call.Record, id messages.CallID) messages.CallID {
	if ctx.Partition.Level < messages.LevelDirectSteps || id.Partition() != ctx.Group {
		return id
	}
	for KnownChild(ctx, parent.ID(), id) {
		id = messages.ChildID(id, nil, nil, 0, ctx.Group)
	}
	return id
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

// DeadLetterID returns an unused ID for a plain method's call, if its own ID belongs to a call from before
// the deduplication window. The method's key may have been reused since, or a restored partition may have
// resent the call. Only the user can tell, so the call must neither run nor be dropped.
func DeadLetterID(ctx *apply.Context, m *messages.SendCall) (id messages.CallID, ok bool) {
	if _, timed := messages.CallIDFrom(m.Call.Parent).Milliseconds(); timed || m.Step != nil || ctx.Partition.Level < messages.LevelDirectSteps {
		return id, false
	}
	id = messages.CallIDFrom(m.Call.Id)
	place, stored := call.Find(ctx.Tx, id)
	if !stored || ctx.Gaps().Due(call.At(ctx.Tx, place).Received, apply.Remembered.Microseconds()) > ctx.Now {
		return id, false
	}
	for Known(ctx, id) {
		id = messages.ChildID(id, nil, nil, 0, ctx.Group)
	}
	return id, true
}

// IsForeign reports whether the call with a known ID will never report its end for the given step.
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
	return stateindex.Of(rec.State) != stateindex.Open || rec.Step.GetRequest() != step.Request
}
