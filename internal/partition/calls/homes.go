package calls

import (
	"github.com/cespare/xxhash/v2"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/partition/apply"
	"github.com/elasticcode/flow/internal/partition/state/actor"
	"github.com/elasticcode/flow/internal/partition/state/call"
	"github.com/elasticcode/flow/internal/partition/state/keyed"
	"github.com/elasticcode/flow/internal/partition/state/processor"
	"github.com/elasticcode/flow/internal/partition/state/slot"
	"github.com/elasticcode/flow/messages"
)

// An actor with a slow constructor has a home, which is the slot that probably has its instance. The
// home gets the actor's calls even beyond its window, and releases those that have waited too long.

// maxHomeAttempts limits how often a read-only call returns to the home for a newer state.
const maxHomeAttempts = 5

// recordLoadTime stores how long the constructor of a method's class took, in milliseconds.
func recordLoadTime(ctx *apply.Context, rec *call.Record, millis int64) {
	if millis <= 0 || !rec.Kind.Method() || ctx.Partition.Level < messages.LevelHomes {
		return
	}
	if millis = min(millis, messages.MaxHomeWait.Milliseconds()); millis <= messages.SlowLoad.Milliseconds() {
		millis = 0
	}
	if class, ok := actor.LoadClass(ctx.Tx, rec.Scope); ok && class.LoadTime != millis {
		class.LoadTime = millis
		class.Save(ctx.Tx)
	}
}

// homeWait returns the milliseconds that a call may wait at its actor's home, or 0 if it does not go
// there. A durable method always creates its own instance.
func homeWait(view kv.View, rec *call.Record) int64 {
	if rec.Kind.Method() && !rec.Kind.Durable() && !rec.LeftHome && rec.After == "" {
		if class, ok := actor.LoadClass(view, rec.Scope); ok {
			return class.LoadTime
		}
	}
	return 0
}

// homeOf returns the home of a call's actor, or nil if that slot cannot take the call.
func homeOf(ctx *apply.Context, p *processor.Processor, rec *call.Record, state actor.State) *slot.Slot {
	if rec.Tries+rec.Crashes+rec.Lost > 0 {
		return nil // the instance is gone, and the slot may be at fault
	}
	index := uint16(state.Affinity - 1)
	name, ok := slot.Named(ctx.Tx, p.ID, index)
	if !ok { // the actor has no state, a user has edited it, or its slot is gone
		index = p.Credits.ByHash(xxhash.Sum64String(rec.MailboxKey))
		name, _ = slot.Named(ctx.Tx, p.ID, index)
	}
	l, ok := ctx.Slot(name)
	if !ok || l.Beat || l.Window == 0 || l.Commit != p.Config.Commit || len(l.Leases) >= messages.MaxWindow || len(l.Leases) == 0 && p.Credits.AtLimit() {
		return nil
	}
	return l
}

// releasedByHome decides whether a call that its slot has released returns to its actor's home.
func releasedByHome(ctx *apply.Context, rec *call.Record, outdated bool) {
	switch {
	case homeWait(ctx.Tx, rec) == 0:
	case outdated && rec.Attempt < maxHomeAttempts:
		closeChain(ctx, keyed.Of(rec.Call)) // otherwise the instance would always be ahead of the stored state
	default:
		rec.LeftHome = true
	}
}
