package calls

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/batches"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/limit"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/messages"
)

// keepsLease reports whether a slot that asks to restart an attempt may do so under the same lease.
// Otherwise the call is released, so that its next lease passes its rate limits and pauses.
func keepsLease(ctx *apply.Context, lease slot.Lease, c *messages.Complete) bool {
	if !c.Restart || c.Outcome != messages.Outcome_RELEASED || ctx.Partition.Level < messages.Level070 || lease.Aborting {
		return false
	}
	rec := call.At(ctx.Tx, call.Place{Seq: lease.Seq})
	return !wasInterrupted(rec) && !isRatedOrPaused(ctx, rec)
}

// isRatedOrPaused reports whether a rate limit or a pause applies to each start of a running call.
// A shard must assume that of a limit that its home counts.
func isRatedOrPaused(ctx *apply.Context, rec *call.Record) bool {
	k := batches.FunctionSocket(ctx, ctx.MustSocket(rec.Socket))
	p := ctx.Processor(k.Config.Processor)
	if k.Paused() || p.Config.GetStatus() == "paused" || !k.Limit.None() || !p.Limit.None() {
		return true
	}
	if id := keyed.Of(rec.Call); rec.Permit && !keyed.Load(ctx.Tx, id).RateLimit(rulesOf(ctx, id)).None() {
		return true
	}
	if !rec.HasLimitPlace() {
		return false
	}
	l := ctx.Limit(p.ID, rec.SharedLimit)
	return l != nil && (l.IsAway() || ratesOrPauses(&l.Usage, l.Total) || ratesOrPauses(&ctx.LimitKey(l, rec.LimitKey).Usage, l.PerKey))
}

func ratesOrPauses(u *limit.Usage, declared limit.Rules) bool {
	cause, _ := u.Blocked(declared)
	rules := u.Rules(declared)
	return cause == messages.LimitPaused || rules.Rate != "" || rules.CostRate != ""
}
