package calls

import (
	"bytes"

	"github.com/elasticcode/flow/internal/state/partition/actordata"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/ratelimit"
	"github.com/elasticcode/flow/messages"
)

// EraseActor deletes an actor that no call is using, and leaves no record of its ID.
func EraseActor(ctx *apply.Context, id keyed.ID) {
	if actordata.DropVisits(ctx, id) > 0 || ctx.Partition.Level >= messages.Level080 && actor.Exists(ctx.Tx, id) {
		actor.RecordErasure(ctx.Tx, id, ctx.Now)
	}
	actordata.EraseFeed(ctx, id)
	DeleteActor(ctx, id, 0)
}

// EraseFromKey deletes what a call has left under its key. The key is one of the call's arguments, so
// an idle key also loses its rate limit's history.
func EraseFromKey(ctx *apply.Context, rec *call.Record) {
	id := keyed.Of(rec.Call)
	if id.IsActor() && ctx.ScopeRemoved(id.Scope) {
		actordata.EraseFeed(ctx, id)
	}
	if id.Scope == 0 || id.IsActor() {
		return
	}
	key := keyed.Load(ctx.Tx, id)
	if key.CachedUntil != 0 {
		if producer, _ := keyed.Cached(ctx.Tx, id); producer == rec.ID() || bytes.Equal(producer[:], rec.Leader) {
			dropCached(ctx, key)
		}
	}
	if key.Waiting+key.Permits == 0 {
		key.Pace, key.QuietAt = ratelimit.Limit{}, 0
	}
	settleKey(ctx, key)
}

// EraseCached deletes a key's cached result.
func EraseCached(ctx *apply.Context, id keyed.ID) {
	key := keyed.Load(ctx.Tx, id)
	dropCached(ctx, key)
	settleKey(ctx, key)
}
