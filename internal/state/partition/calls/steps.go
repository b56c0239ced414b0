package calls

import (
	"bytes"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/overload"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/messages"
)

// This file schedules the steps of durable functions. Package durable creates them.

// PeekParent is like ParentOfStep, but the caller must neither change nor keep the results.
func PeekParent(ctx *apply.Context, step *call.Record) (*call.Record, *journal.Head, bool) {
	if ctx.Recent.Uncached {
		return journal.ParentOfStep(ctx.Tx, step)
	}
	h, ok := openRound(ctx.Tx, step)
	if !ok {
		return nil, nil, false
	}
	parent, ok := ctx.Recent.Calls.Peek(ctx.Tx, h.Seq)
	if !ok {
		apply.Fail("call %d has no record", h.Seq)
	}
	return parent, h, true
}

// openRound returns the read-only head of a step's parent, unless the step's round is over.
func openRound(view kv.View, step *call.Record) (*journal.Head, bool) {
	place, ok := call.Find(view, messages.CallIDFrom(step.Parent))
	if !ok {
		return nil, false
	}
	h, ok := journal.Peek(view, place.Seq)
	return h, ok && !h.Over && h.Number == step.Step.Round
}

// StartStep leases a new step without queueing it, and reports whether it did. It leaves the step to
// Dispatch if another call could use the credit, or if anything could still prevent the start.
func StartStep(ctx *apply.Context, k *socket.Socket, rec *call.Record) bool {
	if !k.Config.Kind.IsStep() || ctx.Partition.Level < messages.LevelDirectSteps {
		return false
	}
	p := ctx.Processor(k.Config.Processor)
	rec.Kind = k.Config.Kind // the version depends on it
	if !overload.TakesAtOnce(ctx, k, p) || len(p.Limits.Ready) > 0 || LimitName(k, rec) != "" || queueVersion(ctx.Tx, p, k, rec) != "" ||
		ctx.Cancels || ctx.Leased >= ctx.MaxLeases() || ctx.HasOverdue() {
		return false
	}
	classify(ctx, k, rec)
	lease(ctx, p, k, rec, new(messages.Arguments))
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	return true
}

// rebalanceTurns is how often a function that runs one step after another can move to a slot with less work.
const rebalanceTurns = 16

// staysWithParent reports whether a new step waits for its parent's slot as a turn does, because another slot would
// have to replay the parent. Concurrent steps spread out instead.
func staysWithParent(ctx *apply.Context, parent *journal.Head) bool {
	return ctx.Partition.Level >= messages.Level080 && parent.Open == 1 && parent.Turns%rebalanceTurns != 0
}

// stepSlot returns the index plus 1 of the preferred slot for a step. That is the slot of the parent's last
// turn. If that slot is busy, it is an idle slot of the same node, which may share the parent's process.
func stepSlot(view kv.View, p *processor.Processor, parent *call.Record, alone bool) (affinity uint32) {
	own := uint16(parent.Affinity - 1)
	if leases, open := p.Credits.Load(own); open && (leases == 0 || p.Credits.IsWide(own)) {
		return parent.Affinity
	}
	home, _ := slot.Named(view, p.ID, own)
	for _, index := range p.Credits.Idle(maxLocalSlots, alone) {
		if name, _ := slot.Named(view, p.ID, index); name.Session == home.Session {
			return uint32(index) + 1
		}
	}
	return parent.Affinity
}

// stepsFirst returns the socket of a durable function's steps if one of them should start before a new
// call, or else nil. A call that claims its turns is never woken, so without this rule nothing would
// limit the number of open calls.
func stepsFirst(ctx *apply.Context, k *socket.Socket) *socket.Socket {
	if k.Config.Kind.Durable() && k.Streak < maxStreak && ctx.Partition.Level >= messages.LevelTurnClaims {
		if steps, ok := ctx.Socket(messages.StepSocket(k.ID)); ok && steps.Leasable() {
			return steps
		}
	}
	return nil
}

// TurnOffer returns the offer of a call's next turn, which will receive the given input.
func TurnOffer(ctx *apply.Context, p *processor.Processor, rec *call.Record, input uint32) *messages.TurnOffer {
	k := ctx.MustSocket(rec.Socket)
	retries, _ := Policy(p.Config, k, rec)
	return &messages.TurnOffer{Input: input, Time: ctx.Now, Timelimit: timeLimit(p, k, rec), MaxRetries: uint32(retries), Trace: messages.Follows(rec.Trace)}
}

// LeaseClaimed leases a suspended call to the slot that has claimed its planned turn. The lease replaces
// that of the step, so it needs no credit. The caller adds the turn to the start.
//
// The turn's outcome usually follows in the same command and replaces the record, so its write is postponed.
func LeaseClaimed(ctx *apply.Context, k *socket.Socket, rec *call.Record, l *slot.Slot) *messages.Start {
	unhold(ctx, k, rec)
	stateindex.Leave(ctx.Tx, k.Number, rec.Seq)
	ctx.Leave(k, messages.CallState_QUEUED, rec.Size)
	rec.TurnOffered, rec.Affinity, rec.Node = false, uint32(l.Index)+1, l.Node
	start := leaseTo(ctx, ctx.Processor(l.Processor), k, rec, ctx.Recent.Calls.Arguments(ctx.Tx, rec), l)
	ctx.Recent.Calls.Postpone(rec)
	return start
}

// replacesPostponed reports whether an outcome is the ordinary end of the turn that was just claimed. Any other
// outcome could read that call's stored record.
func replacesPostponed(ctx *apply.Context, c *messages.Complete) bool {
	rec := ctx.Recent.Calls.Postponed()
	if rec == nil || ctx.Recent.Uncached || ctx.Partition.Level < messages.Level080 {
		return false
	}
	return (c.Outcome == messages.Outcome_OK || c.Outcome == messages.Outcome_SUSPENDED) &&
		bytes.Equal(c.Call, rec.Id) && c.Attempt == rec.Attempt && c.Session == rec.Session && c.Slot == rec.Slot
}

// HoldStalled holds a call that is RUNNING without a lease, and writes its record.
func HoldStalled(ctx *apply.Context, k *socket.Socket, rec *call.Record) {
	ctx.Leave(k, rec.State, rec.Size)
	rec.State, rec.Session, rec.Slot, rec.Started = messages.CallState_QUEUED, "", "", 0
	stateindex.Wait(ctx.Tx, k.Number, rec.Seq)
	ctx.Enter(k, rec.State, rec.Size)
	hold(ctx, k, rec, messages.Hold_HOLD_STALLED)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
}

// ReleaseStep queues a step that is held because its parent has stalled. It does nothing to any other call.
func ReleaseStep(ctx *apply.Context, seq uint64) {
	rec := Load(ctx, seq)
	if rec.Held != messages.Hold_HOLD_STALLED || IsStalled(rec) {
		return
	}
	k := ctx.MustSocket(rec.Socket)
	unhold(ctx, k, rec)
	rec.Note(ctx.Now, call.Resumed, "")
	enterMailbox(ctx, k, rec)
	ctx.Settle(k)
}
