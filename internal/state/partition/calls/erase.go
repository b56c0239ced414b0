package calls

import (
	"bytes"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/state/actor"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/ratelimit"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/messages"
)

// EraseActor deletes an actor that no call is using, and leaves no record of its ID.
func EraseActor(ctx *apply.Context, id keyed.ID) {
	eraseFeed(ctx, id)
	deleteActor(ctx, id, 0)
}

// eraseFeed deletes an actor's notifications, and the records of its earlier deletions.
func eraseFeed(ctx *apply.Context, id keyed.ID) {
	feed := actor.LoadFeed(ctx.Tx, id)
	if feed.Created != 0 {
		dropStreamLater(ctx, feed.Stream())
		wakeWatchers(ctx, id)
	}
	if feed.Deleted != 0 {
		var own []timer.Timer
		name := string(id.StoreKey(""))
		for t := range timer.OfKinds(ctx.Tx, timer.ForgetDeletion) {
			if t.Target[8:] == name {
				own = append(own, t)
			}
		}
		for _, t := range own {
			timer.Drop(ctx.Tx, t)
		}
	}
	actor.Feed{}.Save(ctx.Tx, id)
}

// EraseFromKey deletes what a call has left under its key. The key is one of the call's arguments, so
// an idle key also loses its rate limit's history.
func EraseFromKey(ctx *apply.Context, rec *call.Record) {
	id := keyed.Of(rec.Call)
	if id.IsActor() && scopeRemoved(ctx, id.Scope) {
		eraseFeed(ctx, id)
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

// sameContent reports whether a request repeats a stored one. An erased call has no hash to compare.
func sameContent(stored, sent []byte) bool { return bytes.Equal(stored, sent) || call.IsErased(stored) }

// hasErasedContent reports whether sameContent accepts every request for an ID.
func hasErasedContent(ctx *apply.Context, id messages.CallID) bool {
	if place, ok := call.Known(ctx.Tx, id); ok {
		return place.Block != 0 && call.IsErased(call.At(ctx.Tx, place).Content)
	}
	d, _ := retention.Remembered(ctx, id, 1)
	return call.IsErased(d.Content)
}
