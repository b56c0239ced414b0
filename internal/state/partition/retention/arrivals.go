package retention

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/dead"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// ArrivalEnded records that an arrival ended without joining a call, and schedules it to be dropped
// after the retention period of failed calls.
func ArrivalEnded(ctx *apply.Context, a *messages.Arrival) {
	ctx.Effects = append(ctx.Effects, &messages.Ended{Call: gate.UnjoinedCall(a)})
	gate.PutEnded(ctx.Tx, a)
	ctx.Partition.Ended++
	if ctx.Partition.Ended > keepDeadCalls+maxExcess {
		clearAt(ctx, ctx.Now)
	} else {
		clearAt(ctx, ctx.Now+KeepDeadAge.Microseconds())
	}
}

// clearAt schedules the next cleanup of arrivals, unless one is due sooner.
func clearAt(ctx *apply.Context, at int64) {
	p := &ctx.Partition
	if p.Clear != 0 {
		if p.Clear <= at {
			return
		}
		timer.Drop(ctx.Tx, timer.Timer{At: p.Clear, Kind: timer.Clear})
	}
	p.Clear = at
	ctx.SetTimer(timer.Timer{At: at, Kind: timer.Clear})
}

// ClearArrivals drops up to budget ended arrivals that exceed the age or count limit, oldest first.
func ClearArrivals(ctx *apply.Context, budget int) (done int) {
	ctx.Partition.Clear = 0
	excess := max(0, int(ctx.Partition.Ended)-keepDeadCalls)
	dueAt := func(ended int64) int64 { return ctx.Gaps().Due(ended, KeepDeadAge.Microseconds()) }
	due, next := gate.Ended(ctx.Tx, func(ended int64) bool { return dueAt(ended) <= ctx.Now }, min(excess, budget), budget)
	for _, a := range due {
		gate.DropEnded(ctx.Tx, a)
		DropLetter(ctx, dead.Letter{At: a.Ended, Kind: dead.Arrival, Seq: a.Seq})
		dropArrival(ctx, a, gate.UnjoinedCall(a).State, a.Ended)
		ctx.Partition.Ended--
	}
	switch {
	case len(due) == budget:
		clearAt(ctx, ctx.Now)
	case next != 0:
		clearAt(ctx, dueAt(next))
	}
	return max(1, len(due))
}

// dropArrival deletes an ended arrival.
func dropArrival(ctx *apply.Context, a *messages.Arrival, state messages.CallState, ended int64) {
	gate.Drop(ctx.Tx, a)
	values.DropNames(ctx, gate.References(a))
	remember(ctx, call.Dropped{First: messages.CallIDFrom(a.Id), Count: 1, State: state, Content: a.Content, Ended: ended}, messages.ScopeOf(a.Socket, a.Owner), repairTie{})
}
