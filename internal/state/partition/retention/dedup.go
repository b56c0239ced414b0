package retention

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/dedup"
	"github.com/elasticcode/flow/internal/state/partition/state/gap"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// Remembered returns the deduplication record for count IDs starting at first.
func Remembered(ctx *apply.Context, first messages.CallID, count int) (call.Dropped, bool) {
	if ctx.Partition.Remembered == 0 {
		return call.Dropped{}, false // fast path: every call checks, and most calls outlive the deduplication window
	}
	return dedup.FindAny(ctx.Tx, first, count)
}

// remember retains the IDs of dropped calls until the deduplication window ends.
func remember(ctx *apply.Context, d call.Dropped, scope messages.KeyScope, tie repairTie) {
	if call.IsErased(d.Content) {
		d.Ended = ctx.Now // so that reads can report the erasure of an old call too
	}
	until := d.Ended + apply.Remembered.Microseconds() + tie.extra
	e := dedup.Entry{ID: d.First, Until: until, Repaired: tie.original}
	if tie.extra > 0 && ctx.Partition.Level >= messages.LevelDirectSteps {
		e.Ended, e.Age = d.Ended, until-d.Ended
	}
	if ForgetTimer(ctx.Gaps(), until).At <= ctx.Now && mayForget(ctx, d.First, d.Ended) && !tie.original && !originalMayExist(ctx, e) {
		ctx.Partition.Forgot(d.First, d.Ended)
		return
	}
	if ctx.Partition.Level >= messages.LevelKeyScopes {
		d.Scope = scope
	}
	dedup.Keep(ctx.Tx, d, until)
	if e.Repaired || e.Age > 0 {
		e.Postpone(ctx.Tx, until)
	}
	ctx.Partition.Remembered++
	forgetAt(ctx, until)
}

// originalMayExist reports whether a rerun's original can still be stored. ForgetTimer counts only the
// gaps of the last window, but earlier gaps have also kept the original.
func originalMayExist(ctx *apply.Context, e dedup.Entry) bool {
	return e.Age > 0 && ctx.Gaps().Due(e.Ended, e.Age) > ctx.Now
}

// forgetAt schedules the next cleanup of IDs, unless one is due sooner.
func forgetAt(ctx *apply.Context, at int64) {
	p := &ctx.Partition
	if p.Forget != 0 {
		if p.Forget <= at {
			return
		}
		timer.Drop(ctx.Tx, ForgetTimer(ctx.Gaps(), p.Forget))
	}
	p.Forget = at
	ctx.SetTimer(ForgetTimer(ctx.Gaps(), at))
}

// ForgetTimer returns the timer for the cleanup of IDs, the first of which is stored with the time
// until. The timer is later by the gaps since that ID's call ended.
func ForgetTimer(gaps gap.List, until int64) timer.Timer {
	window := apply.Remembered.Microseconds()
	return timer.Timer{At: gaps.Due(until-window, window), Kind: timer.Forget}
}

// mayForget reports whether an ID can be forgotten without locking out new keys. Forgetting an ID
// makes the partition reject all unknown keys that were created before it. A key that was created
// while the clock was ahead therefore stays until the clock is well past it.
func mayForget(ctx *apply.Context, id messages.CallID, ended int64) bool {
	made, timed := id.Milliseconds()
	return !timed || ctx.Partition.Level < messages.LevelClockGaps || min(made*1000, ended) <= ctx.Wall-apply.Remembered.Microseconds()/2
}

// Forget handles up to budget remembered IDs that are due, and returns their number.
func Forget(ctx *apply.Context, budget int) int {
	window := apply.Remembered.Microseconds()
	due, next := dedup.Due(ctx.Tx, ctx.Partition.Forget, budget, func(until int64) bool { return ForgetTimer(ctx.Gaps(), until).At <= ctx.Now })
	ctx.Partition.Forget = 0
	if next != 0 {
		forgetAt(ctx, next)
	}
	for _, e := range due {
		if !mayForget(ctx, e.ID, e.Until-window) || originalMayExist(ctx, e) || e.Repaired && LatestRepair(ctx.Tx, e.ID) != e.ID {
			e.Postpone(ctx.Tx, ctx.Now+window)
			forgetAt(ctx, ctx.Now+window)
			continue
		}
		ctx.Partition.Forgot(e.ID, e.Until-window)
		e.Forget(ctx.Tx)
		ctx.Partition.Remembered--
	}
	return max(1, len(due))
}
