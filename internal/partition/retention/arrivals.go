package retention

import (
	"github.com/elasticcode/flow/internal/partition/apply"
	"github.com/elasticcode/flow/internal/partition/state/call"
	"github.com/elasticcode/flow/internal/partition/state/dead"
	"github.com/elasticcode/flow/internal/partition/state/gate"
	"github.com/elasticcode/flow/internal/partition/state/timer"
	"github.com/elasticcode/flow/internal/partition/values"
	"github.com/elasticcode/flow/messages"
)

// ArrivalEnded tells of an arrival that waits no more and is part of no call, and sees
// to it that it is dropped when it has been kept for as long as a dead call.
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

// clearAt sets when arrivals are dropped next, if that is not sooner.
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

// ClearArrivals drops up to budget arrivals that have been kept for long enough,
// or are too many; the first to end goes first.
func ClearArrivals(ctx *apply.Context, budget int) (done int) {
	ctx.Partition.Clear = 0
	excess := max(0, int(ctx.Partition.Ended)-keepDeadCalls)
	due, next := gate.Ended(ctx.Tx, ctx.Now-KeepDeadAge.Microseconds(), min(excess, budget), budget)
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
		clearAt(ctx, next+KeepDeadAge.Microseconds())
	}
	return max(1, len(due))
}

// dropArrival takes away an arrival that waits no more.
func dropArrival(ctx *apply.Context, a *messages.Arrival, state messages.CallState, ended int64) {
	gate.Drop(ctx.Tx, a)
	values.DropNames(ctx, gate.References(a))
	remember(ctx, call.Dropped{First: messages.CallIDFrom(a.Id), Count: 1, State: state, Content: a.Content, Ended: ended}, messages.ScopeOf(a.Socket, a.Owner))
}
