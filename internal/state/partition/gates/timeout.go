package gates

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/gate"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// A gate's timeout counts from each message's arrival, even if the timeout was configured later.

// Deadline returns when an arrival times out, or 0 for never.
func Deadline(k *socket.Socket, a *messages.Arrival) int64 {
	if k.Config.GateTimeout <= 0 {
		return 0
	}
	return a.Received + apply.Micros(k.Config.GateTimeout)
}

// TimeoutTimer returns the timer for an arrival's timeout.
func TimeoutTimer(a *messages.Arrival) timer.Timer {
	return timer.Timer{At: a.Expires, Kind: timer.Leave, Target: timer.Seq(a.Seq)}
}

// setTimeout applies the gate's current timeout to an arrival. The caller saves the arrival.
func setTimeout(ctx *apply.Context, k *socket.Socket, a *messages.Arrival) {
	if a.Expires != 0 {
		timer.Drop(ctx.Tx, TimeoutTimer(a))
	}
	if a.Expires = Deadline(k, a); a.Expires != 0 {
		ctx.SetTimer(TimeoutTimer(a))
	}
}

// ChangeTimeout applies a changed timeout to up to budget waiting arrivals, starting at a position,
// and sets a timer to continue. It returns the number updated.
func ChangeTimeout(ctx *apply.Context, k *socket.Socket, from uint64, budget int) int {
	seqs := k.Gate.From(ctx.Tx, k.Number, from, budget)
	for _, seq := range seqs {
		if a := gate.Get(ctx.Tx, seq); a.Expires != Deadline(k, a) {
			setTimeout(ctx, k, a)
			gate.Save(ctx.Tx, a)
		}
	}
	if len(seqs) == budget {
		ctx.SetTimer(timer.RetimeFrom(ctx.Now, k.Number, seqs[len(seqs)-1]+1))
	}
	return max(1, len(seqs))
}

// Expire turns an arrival that has timed out into a dead letter. A placeholder and its partners time out
// together.
func Expire(ctx *apply.Context, seq uint64) {
	a := gate.Get(ctx.Tx, seq)
	k := ctx.MustSocket(a.Socket)
	if until := Deadline(k, a); until == 0 || until > ctx.Now { // the timeout was raised, and ChangeTimeout has not reached this arrival yet
		setTimeout(ctx, k, a)
		gate.Save(ctx.Tx, a)
		return
	}
	if isForItems(a) {
		discard(ctx, k, a, "timed out at the gate of socket "+k.Config.Name)
		resume(ctx, k)
		return
	}
	if set := stalledSet(ctx.Tx, k, a); set != nil {
		dropSet(ctx, k, set, "timed out")
		resume(ctx, k)
		return
	}
	_, missing := k.Gate.Match(ctx.Tx, k.Number, gate.Inputs(k.Config), a)
	if stall := Stall(ctx.Tx, k); stall != nil && len(missing) == 0 {
		discard(ctx, k, a, "timed out at the gate of socket "+k.Config.Name+", because "+cause(stall.Placeholder))
		ctx.Settle(k)
		return
	}
	k.Gate.Take(ctx.Tx, k.Number, a)
	reviewRuns(ctx, k, a)
	makeDeadLetter(ctx, a, storedtext.GateTimeout.At(ctx.Partition.Level, k.Config.Name, apply.DurationText(ctx.Now-a.Received), gate.Shown(missing)))
	ctx.Settle(k)
}
