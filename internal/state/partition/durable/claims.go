package durable

import (
	"bytes"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// A call that waits for one step offers its next turn to that step's slot. The slot starts the turn
// when the step succeeds, and the step's Complete claims the lease. The turn's own Complete is an
// ordinary one, and usually follows in the same command. It is stale if the claim was refused.

// maxClaimAge limits how much older than its lease a claimed turn's time can be, in microseconds.
const maxClaimAge = 250_000

// reservesTurn reports whether a turn that was just committed reserves the next attempt number.
func reservesTurn(ctx *apply.Context, rec *call.Record, h *journal.Head, c *messages.Changes) bool {
	return ctx.Partition.Level >= messages.LevelTurnClaims && !rec.ClaimRefused && !rec.Kind.Method() &&
		len(c.Requests) == 1 && c.Requests[0].Kind == messages.RequestKind_REQUEST_STEP && isQuiet(ctx, rec, h)
}

// isReserved reports whether a call's next attempt number is reserved for a step's current attempt.
// Only the first attempt qualifies, so at most one worker can use the number.
func isReserved(parent, step *call.Record) bool {
	return parent.TurnOffered && step.Attempt == 1 && parent.Attempt == step.Step.Closure.Tag
}

// isQuiet reports whether the next turn would receive only the outcome of the only open child.
func isQuiet(ctx *apply.Context, rec *call.Record, h *journal.Head) bool {
	return h.Open == 1 && !hasTurn(h, ctx.Now) && !h.Matching && !h.Upgrading && !rec.Paused && rec.Stalled == "" &&
		h.Entries() < messages.MaxJournalEntries/2 && h.Size < messages.MaxJournalBytes/2 && // far from ShouldContinue
		inbox.Of(rec.Call).Unread(ctx.Tx) == 0
}

// SettleOffer leases a claimed turn, or frees the reserved attempt number if the slot has not used it.
func (Journals) SettleOffer(ctx *apply.Context, l *slot.Slot, step *call.Record, c *messages.Complete) (leased bool) {
	h, ok := headOf(ctx, messages.CallIDFrom(step.Parent))
	if !ok || h.Over || h.Number != step.Step.Round || c.Claim == 0 && (h.Open != 1 || h.Next.Time != 0) {
		return false
	}
	rec := calls.Load(ctx, h.Seq)
	k, reserved := ctx.MustSocket(rec.Socket), isReserved(rec, step)
	ignoresCancel := plant.On(plant.ClaimIgnoresCancel) && h.Cancel > h.Delivered
	switch {
	case c.Claim == 0:
		// Other outcomes can replace one that had a claim, for example if that one was rejected.
		if reserved && (c.Outcome == messages.Outcome_OK || c.Outcome == messages.Outcome_EXCEPTION || c.Outcome == messages.Outcome_TIMEOUT) {
			rec.TurnOffered = false
		}
	case reserved && (isNextTurn(ctx, rec, h, c) || ignoresCancel) && mayLease(ctx, k, h, l) && takeResult(ctx, step):
		if ignoresCancel {
			calls.Suspend(ctx, k, rec)
		}
		child, _ := h.Child(ctx.Tx, step.Step.Request)
		in := &messages.TurnInput{Time: c.Claim, Request: child.Request, State: step.State, Value: c.Result}
		if ctx.Partition.Level >= messages.LevelDirectSteps {
			in.Commit = step.Commit
		}
		h.AddInput(ctx.Tx, in)
		h.EndChild(ctx.Tx, child, false)
		h.Next = journal.Plan{Time: c.Claim, Through: h.Inputs, Claimed: true}
		h.Save(ctx.Tx)
		start := calls.LeaseClaimed(ctx, k, rec, l)
		addTurn(ctx.Tx, ctx.Partition.Level, h, start, []*messages.TurnInput{in}, true)
		return true
	default:
		rec.ClaimRefused = true // each refusal costs a replay
	}
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	return false
}

// isNextTurn reports whether a claimed turn has the inputs that the partition would give it, and a valid time.
func isNextTurn(ctx *apply.Context, rec *call.Record, h *journal.Head, c *messages.Complete) bool {
	return rec.Held == messages.Hold_HOLD_SUSPENDED && isQuiet(ctx, rec, h) && len(messages.References(c.Result)) == 0 &&
		c.Claim >= max(h.Time, ctx.Now-maxClaimAge) && c.Claim <= ctx.Now
}

// mayLease reports whether a slot can run a call's turn now. Rate limits do not count turns.
func mayLease(ctx *apply.Context, k *socket.Socket, h *journal.Head, l *slot.Slot) bool {
	config := ctx.Processor(l.Processor).Config
	return !ctx.Partition.DiskHold && k.MayLease(true) && k.Config.Processor == l.Processor && config.GetStatus() == processor.Running &&
		l.Window > 0 && l.Commit == h.Pin && config.Commit == h.Pin && ctx.Processor(l.Processor).Credits.Suits(l.Index, k.Config.Alone)
}

// takeResult removes the event that would deliver a step's result to its parent at the end of the
// command. It reports false if the step has not just finished.
func takeResult(ctx *apply.Context, step *call.Record) bool {
	last := len(ctx.Workflows) - 1
	if step.State != messages.CallState_FINISHED || last < 0 || !bytes.Equal(ctx.Workflows[last].Ended.GetCall(), step.Id) {
		return false
	}
	ctx.Workflows = ctx.Workflows[:last]
	return true
}

// wakeTime returns when the deadline of the planned turn wakes the call. A claimed turn's time precedes
// its lease, which must not shorten a sleep. A timer of the previous turn keeps its time.
func wakeTime(ctx *apply.Context, rec *call.Record, h *journal.Head, deadline int64) int64 {
	switch delay := h.Deadline - deadline; {
	case deadline <= 0 || delay == 0 || ctx.Partition.Level < messages.LevelTurnClaims:
	case delay > 0 && delay <= maxClaimAge && h.Turns > 0 && h.Decisions(ctx.Tx, h.Turns).Deadline == deadline:
		return h.Deadline
	case h.Next.Claimed:
		return max(deadline, deadline+min(rec.Started-h.Next.Time, maxClaimAge)) // the sum can overflow
	}
	return deadline
}

// OfferedCommit returns the commit of an attempt that a slot can still claim with a step that it holds.
func OfferedCommit(view kv.View, l *slot.Slot, id messages.CallID, attempt uint32) (commit string, offered bool) {
	place, ok := call.Find(view, id)
	if !ok {
		return "", false
	}
	h, ok := journal.Load(view, place.Seq)
	if !ok || h.Over || h.Tag+1 != attempt || !call.At(view, place).TurnOffered {
		return "", false
	}
	step, open := h.Child(view, h.Requests)
	return h.Pin, open && l.Find(step.ID, 1) >= 0
}
