package calls

import (
	"slices"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/plugs"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/seqrange"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/state/wait"
	"github.com/elasticcode/flow/internal/state/partition/state/workflow"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// Cancel ends a call, unless it has ended. Without force, a durable call that has started only
// receives the cancellation, and decides itself how to end.
func Cancel(ctx *apply.Context, place call.Place, reason string, force bool) *messages.Reply {
	rec := call.At(ctx.Tx, place)
	hasSteps := force && rec.Supervised() && wait.HasSteps(ctx.Tx, rec.Seq)
	if hasSteps { // a durable step outlives an earlier cancellation without force
		ctx.Later(func() { ForceSteps(ctx, rec.Seq, 0) })
	}
	if stateindex.Of(rec.State) != stateindex.Open {
		if call.Fill(ctx.Tx, rec); hasSteps {
			return CallReply(rec.Call)
		}
		return ctx.Unchanged(CallReply(rec.Call))
	}
	return CallReply(stop(ctx, place, rec, reason, force).Call)
}

// CancelID is like Cancel for a call of any partition. It does nothing if the call does not exist.
func CancelID(ctx *apply.Context, id messages.CallID, reason string, force bool) {
	if id.Partition() != ctx.Group {
		values.Mail(ctx, id.Partition(), &messages.Cancel{Call: id.Bytes(), Reason: reason, Force: force})
	} else if place, ok := call.Find(ctx.Tx, id); ok {
		Cancel(ctx, place, reason, force)
		ctx.Same = false // the call may have ended, but the command has made other changes
	}
}

// Stop is like Cancel for a call that the partition itself no longer needs.
func Stop(ctx *apply.Context, place call.Place, reason string) {
	if rec := call.At(ctx.Tx, place); stateindex.Of(rec.State) == stateindex.Open {
		stop(ctx, place, rec, reason, false)
	}
}

func stop(ctx *apply.Context, place call.Place, rec *call.Record, reason string, force bool) *call.Record {
	k := ctx.MustSocket(rec.Socket)
	if rec.Held == messages.Hold_HOLD_RELAYED { // it ends when its leader has stopped
		CancelID(ctx, messages.CallIDFrom(rec.Leader), reason, force)
		return rec
	}
	if rec.Kind.IsBatch() {
		return cancelBatch(ctx, rec, reason)
	}
	if rec.Resumes() && !force {
		ctx.Journals.Cancel(ctx, k, rec, reason)
		return call.At(ctx.Tx, place)
	}
	rec = withdraw(ctx, k, place, force && ctx.Partition.Level >= messages.LevelChildren)
	endCancelled(ctx, k, rec, reason)
	return rec
}

// CallReply returns a reply that contains a call.
func CallReply(c *messages.Call) *messages.Reply {
	return &messages.Reply{Result: &messages.Reply_Call{Call: &messages.CallReply{Call: c}}}
}

func endCancelled(ctx *apply.Context, k *socket.Socket, rec *call.Record, reason string) {
	rec.Note(ctx.Now, call.Cancelled, reason)
	Terminate(ctx, k, rec, messages.CallState_CANCELLED, plugs.Ending{})
}

// withdraw removes an open call from its mailbox or slot so that it can be ended. It also stops the
// call's steps, with force if that is set.
func withdraw(ctx *apply.Context, k *socket.Socket, place call.Place, force bool) *call.Record {
	rec, ok := ctx.Recent.Calls.Take(ctx.Tx, place.Seq)
	switch {
	case !ok:
		return withdrawFromBlock(ctx, k, place)
	case k.Stage == socket.Workflow: // must happen before the workflow learns of an ended step
		do := (*workflow.Engine).Stop
		if force {
			do = (*workflow.Engine).Force
		}
		ctx.Workflows = slices.Insert(ctx.Workflows, 0, apply.WorkflowEvent{Place: rec.Seq, Do: do})
	case rec.BatchSeq != 0:
		leaveBatch(ctx, rec)
	case rec.State == messages.CallState_RUNNING:
		abortAttempt(ctx, rec)
	case rec.Answered():
		ctx.Workflows = append(ctx.Workflows, apply.WorkflowEvent{Cancels: messages.CallIDFrom(rec.Workflow), Force: force})
	case rec.RetryAt != 0:
		timer.Drop(ctx.Tx, retryTimer(rec))
	case rec.Held != messages.Hold_HOLD_NONE:
		unhold(ctx, k, rec)
	default:
		unexpire(ctx, rec)
		unqueue(ctx, k, rec)
	}
	return rec
}

func withdrawFromBlock(ctx *apply.Context, k *socket.Socket, place call.Place) *call.Record {
	k.Box.Flush(ctx.Tx)
	e, ok := k.Box.Find(ctx.Tx, call.OpenBlock(ctx.Tx, place.Block).Priority(), place.Seq)
	if !ok {
		apply.Fail("call %d has no record and is not in a mailbox", place.Seq)
	}
	seqrange.Cut(ctx.Tx, stateindex.Socket(k.Number, stateindex.Open), e.Range, place.Seq)
	k.Box.Take(ctx.Tx, e, place.Seq)
	rec, _ := ctx.Recent.Calls.Block(ctx.Tx, e.Block).Call(ctx.Tx, place.Seq)
	return rec
}

// abortAttempt fences a running attempt and asks its slot to stop it. The credit is freed when the
// slot confirms.
func abortAttempt(ctx *apply.Context, rec *call.Record) {
	l, ok := ctx.Slot(slot.Name{Session: rec.Session, Slot: rec.Slot})
	if !ok {
		apply.Fail("call %s is running on a missing slot", rec.ID())
	}
	i := l.Find(rec.ID(), rec.Attempt)
	if i < 0 {
		apply.Fail("call %s is running on a slot that has no lease for it", rec.ID())
	}
	l.Leases[i].Aborting = !plant.On(plant.CancelUnfenced)
	rec.Aborting = true
	ctx.Effects = append(ctx.Effects, AbortEffect(l, l.Leases[i]))
}

// AbortEffect asks a slot to stop an attempt.
func AbortEffect(l *slot.Slot, lease slot.Lease) *messages.Abort {
	return &messages.Abort{Session: l.Session, Slot: l.Name.Slot, Call: lease.Call.Bytes(), Attempt: lease.Attempt}
}
