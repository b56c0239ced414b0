package calls

import (
	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/processor"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/storedmap"
	"github.com/elasticcode/flow/messages"
)

// With run_ahead, several calls of an actor hold permits, and form a chain on one slot. Only the first
// receives the stored state. mayCommit alone makes their results those of a serial run.

// maxChainedAttempts limits the attempts that a call can waste in chains. It then runs alone.
const maxChainedAttempts = 3

// canChain reports whether a call's next attempt may belong to a chain.
func canChain(ctx *apply.Context, p *processor.Processor, k *socket.Socket, rec *call.Record) bool {
	const method = messages.FunctionKind_FUNCTION_METHOD
	if !k.Config.RunAhead || ctx.Partition.Level < messages.LevelRunAhead || rec.Kind != method || k.Config.Kind != method {
		return false
	}
	if rec.Reminder || rec.Tries+rec.Crashes+rec.Lost+rec.Snoozes+rec.Stalls > 0 || rec.Attempt >= maxChainedAttempts {
		return false
	}
	pinned := rec.Step.GetCommit() // other code runs in another worker
	return (pinned == "" || pinned == p.Config.Commit) && codeOf(ctx.Tx, p, k, rec) == nil && p.MissingMethod(k.Config.Function) == nil
}

// joinChain prepares a call for the permit of a key that is not blocked. It returns false if the call
// must wait, because it cannot follow the actor's running calls. The caller settles the key.
func joinChain(ctx *apply.Context, p *processor.Processor, k *socket.Socket, key *keyed.Key, rec *call.Record) bool {
	if !key.IsActor() {
		return true
	}
	chains := canChain(ctx, p, k, rec)
	if key.Permits == 0 {
		if rec.RunAhead = chains && len(actor.Blobs(ctx.Tx, key.ID)) == 0 && storedmap.Load(ctx.Tx, key.ID) == nil; rec.RunAhead {
			key.Chain.Stage = keyed.ChainOpen
		}
		return true
	}
	last := call.At(ctx.Tx, call.Place{Seq: key.Holders[len(key.Holders)-1]})
	l, running := ctx.Slot(slot.Name{Session: last.Session, Slot: last.Slot})
	if !chains || !running || l.Processor != p.ID || last.Commit != l.Commit {
		key.Chain.Stage = keyed.ChainClosed
		return false
	}
	if !p.Credits.Accepts(l.Index, k.Config.Alone) {
		key.Chain.Stage = keyed.ChainFull
		return false
	}
	rec.RunAhead, rec.After, rec.Affinity = true, messages.StateTag(last.ID(), last.Attempt), uint32(l.Index)+1
	return true
}

// mayCommit reports whether an attempt that ran ahead would have had the same outcome in a serial run.
func mayCommit(ctx *apply.Context, rec *call.Record, c *messages.Changes) bool {
	id := keyed.Of(rec.Call)
	if c == nil || c.Base == nil || !keyed.Load(ctx.Tx, id).IsOldest(rec.Seq) {
		return false
	}
	return *c.Base == actor.Tag(ctx.Tx, id) || plant.On(plant.BaseUnchecked)
}

// breakChain voids the attempts that follow a call which must run again. It reports whether the call
// is alone, and can keep its permit.
func breakChain(ctx *apply.Context, rec *call.Record) (alone bool) {
	key := keyed.Load(ctx.Tx, keyed.Of(rec.Call))
	key.BreakChain(rec.Seq)
	settleKey(ctx, key)
	return key.Permits == 1 && key.IsOldest(rec.Seq)
}

// leaveChain prepares a call of a chain for being queued. Unless the call is alone, it returns its
// permit, so that it starts in its original order and only after the whole chain has stopped.
func leaveChain(ctx *apply.Context, rec *call.Record) {
	if rec.After = ""; breakChain(ctx, rec) {
		rec.RunAhead = false
	} else {
		releasePermit(ctx, rec, nil)
	}
}

// closeChain lets an actor's chain end.
func closeChain(ctx *apply.Context, id keyed.ID) {
	if key := keyed.Load(ctx.Tx, id); key.Chain.Stage != keyed.ChainClosed {
		key.Chain.Stage = keyed.ChainClosed
		settleKey(ctx, key)
	}
}
