package partition

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/calls"
	"github.com/elasticcode/flow/internal/state/partition/limits"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/slots"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/workflows"
)

// finish completes an accepted command. It leases the calls that are ready and removes deleted
// objects that are now empty.
func finish(ctx *apply.Context) {
	if ctx.Same {
		return
	}
	advance(ctx)
	if ctx.HasOverdue() { // a Tick could come after the next lease
		ctx.FlushCoalesced()
		fireDue(ctx, timer.Deadlines)
		advance(ctx)
	}
	retention.SweepAfterEnds(ctx)
	for more := true; more; more = removeEmpty(ctx) || resumeDeferred(ctx) {
		for ctx.UpdateExemptions(); len(ctx.Ready) > 0; ctx.UpdateExemptions() {
			p := ctx.Ready[0]
			ctx.Ready = slices.Delete(ctx.Ready, 0, 1)
			calls.Dispatch(ctx, p)
		}
	}
	limits.SendMail(ctx)
	for _, i := range ctx.Processors.Touched {
		slots.Balance(ctx, i.Value)
		if p := i.Value; p.Config == nil && p.Sockets == 0 {
			p.Delete(ctx.Tx)
			ctx.Processors.Drop(p.ID)
		}
	}
	ctx.Sockets.Keep()
	ctx.Processors.Keep()
	ctx.Slots.Keep()
	ctx.Limits.Keep()
	ctx.LimitKeys.Keep()
	ctx.Changed = true
}

// advance continues workflows and runs deferred work, until neither has anything left.
func advance(ctx *apply.Context) {
	for more := true; more; more = ctx.RunLater() {
		workflows.Advance(ctx)
	}
}

// resumeDeferred runs the work that was deferred during dispatch, and reports whether there was any.
func resumeDeferred(ctx *apply.Context) bool {
	if !ctx.RunLater() {
		return false
	}
	advance(ctx)
	return true
}
