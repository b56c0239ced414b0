package calls

import (
	"slices"
	"time"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/messages"
)

// A node that cannot prepare a call's commit returns the call, which then tries the processor's other
// nodes. That uses none of its retries.

// unpreparedPause is how long such a call waits if the other nodes cannot take it yet.
const unpreparedPause = time.Second

// tryOtherNode queues a call again if another node may be able to prepare its commit, and reports
// whether it did. Otherwise the caller applies the outcome.
func tryOtherNode(ctx *apply.Context, k *socket.Socket, rec *call.Record, c *messages.Complete) bool {
	if !c.Unprepared && len(rec.UnpreparedOn) == 0 || ctx.Partition.Level < messages.LevelStoredCode {
		return false
	}
	first := c.Unprepared && !slices.Contains(rec.UnpreparedOn, rec.Node)
	if first {
		rec.UnpreparedOn = append(rec.UnpreparedOn, rec.Node)
	}
	returned := c.Unprepared || c.Outcome == messages.Outcome_RELEASED && c.Started == 0
	if !returned || wasInterrupted(rec) || len(untriedSlots(ctx, ctx.Processor(k.Config.Processor), rec)) == 0 {
		rec.UnpreparedOn = nil
		return false
	}
	if note := c.GetFailure().GetMessage(); first || rec.Expires != 0 { // a pause would remove the deadline
		if !first {
			rec.UnpreparedOn = nil
		}
		release(ctx, k, rec, note)
	} else { // the same slot would get the call again immediately
		rec.Note(ctx.Now, call.Released, note)
		retryAfter(ctx, k, rec, unpreparedPause.Microseconds())
	}
	return true
}

// untriedSlots returns the slots of the nodes that have not failed to prepare a call's commit.
func untriedSlots(ctx *apply.Context, p *processor.Processor, rec *call.Record) []*slot.Slot {
	return slices.DeleteFunc(ctx.SlotsOf(p), func(l *slot.Slot) bool {
		return l.Beat || l.Commit != p.Config.GetCommit() || slices.Contains(rec.UnpreparedOn, l.Node)
	})
}

// untriedSlot returns the least loaded of those slots, or nil if none can take the call. It may exceed
// the slot's window, because the only free credits can be on the nodes that have failed.
func untriedSlot(ctx *apply.Context, p *processor.Processor, rec *call.Record, alone bool) (best *slot.Slot) {
	for _, l := range untriedSlots(ctx, p, rec) {
		open := l.Window > 0 && p.Credits.AcceptsExtra(l.Index, len(l.Leases), alone)
		if open && (best == nil || len(l.Leases) < len(best.Leases)) {
			best = l
		}
	}
	return best
}
