package durable

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
	"github.com/elasticcode/flow/internal/state/partition/state/match"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// Commands lists the commands for durable calls, and the answers that workflows also accept.
var Commands = []apply.Command{apply.Always(Orphan), apply.On(Rerun), apply.On(Rewind), apply.On(Repair), apply.On(Answer), apply.On(Ask), apply.On(AnswerSocket), apply.Always(Undelivered),
	apply.On(CopyAnswer), apply.Always(ProbeAnswers), apply.Always(AnswerReceived), apply.Always(BackfillShard), apply.Always(CopySources), apply.Always(SetHeir)}

// Journals implements apply.Journals.
type Journals struct{}

// settle writes a call's head and record, and wakes the call if it is suspended and has a turn to
// run.
func settle(ctx *apply.Context, k *socket.Socket, rec *call.Record, h *journal.Head) {
	// During an upgrade, a held step would only be held again.
	if rec.Stalled == "" && (!h.Upgrading || ctx.Partition.Level < messages.LevelJournalChecks) {
		retrySteps(ctx, h)
	}
	h.Save(ctx.Tx)
	ctx.Recent.Calls.Put(ctx.Tx, rec)
	if h.RewindWaits() {
		return
	}
	due := ctx.Now
	if h.Matching && awaitsProbe(ctx, k, rec, h) {
		due = 0 // no timer wakes the call
	}
	if h.Upgrading || !rec.Paused && rec.Stalled == "" && hasTurn(h, due) {
		calls.Wake(ctx, k, rec)
	}
}

// hasTurn reports whether a call has a reason to run.
func hasTurn(h *journal.Head, now int64) bool {
	return h.Pending() > 0 && !plant.On(plant.WakeLostDuringTurn) ||
		h.Turns == 0 || h.More || h.Next.Time != 0 || h.Deadline != 0 && h.Deadline <= now
}

// wake queues a suspended call for a turn, unless it is paused or stalled.
func wake(ctx *apply.Context, seq uint64) { wakeRecord(ctx, calls.Load(ctx, seq)) }

func wakeRecord(ctx *apply.Context, rec *call.Record) {
	if !rec.Paused && rec.Stalled == "" {
		calls.Wake(ctx, ctx.MustSocket(rec.Socket), rec)
	}
}

// DeadlineTimer returns the timer of a call that has a deadline.
func DeadlineTimer(h *journal.Head) timer.Timer {
	return timer.Timer{At: h.Deadline, Kind: timer.Deadline, Target: timer.Seq(h.Seq)}
}

// setDeadline moves a call's timer. A deadline that has passed needs none.
func setDeadline(ctx *apply.Context, h *journal.Head, at int64) {
	if at = max(at, 0); at == h.Deadline {
		return
	}
	if h.Deadline != 0 {
		timer.Drop(ctx.Tx, DeadlineTimer(h))
	}
	if h.Deadline = at; at > ctx.Now {
		ctx.SetTimer(DeadlineTimer(h))
	}
}

// Fire handles a timer of a durable call, and returns the amount of work that it did.
func Fire(ctx *apply.Context, t timer.Timer) int {
	switch t.Kind {
	case timer.StopChildren:
		return max(1, stopChildren(ctx, t.Number(), uint32(t.From())))
	case timer.CancelCut:
		return max(1, cancelCut(ctx, t.Number(), uint32(t.From())))
	case timer.FailAsks:
		return max(1, failAsks(ctx, inbox.Inbox(t.Number()), ctx.MaxWork()))
	case timer.Broadcast:
		continueBroadcast(ctx, uint32(t.Number()))
	case timer.SweepJournal:
		if h, ok := journal.Load(ctx.Tx, t.Number()); ok {
			sweep(ctx, h)
			h.Save(ctx.Tx)
		}
	case timer.DeliverMatch:
		return continueDelivery(ctx, match.Topic(t.Target))
	case timer.BackfillAnswers:
		continueBackfill(ctx, t)
	case timer.ProbeAgain:
		probeAgain(ctx, t.Number())
		return 1
	default:
		deadlinePassed(ctx, t.Number())
		return 1
	}
	return ctx.MaxWork()
}
