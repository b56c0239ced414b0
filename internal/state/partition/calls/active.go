package calls

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/inbox"
	"github.com/elasticcode/flow/internal/state/partition/state/journal"
)

// Each turn and step reads the same few keys of its durable call, so they stay in cache.Active until the
// call ends.

// cacheNew caches that a durable call whose position was just assigned has no journal and no inbox.
func cacheNew(ctx *apply.Context, seq uint64) {
	journal.CacheAbsent(ctx.Tx, seq)
	inbox.Inbox(seq).CacheAbsent(ctx.Tx)
}

// evictEnded frees the cached keys of a durable call.
func evictEnded(ctx *apply.Context, rec *call.Record) {
	call.Evict(ctx.Tx, rec)
	journal.Evict(ctx.Tx, rec.Seq)
	inbox.Inbox(rec.Seq).Evict(ctx.Tx)
}
