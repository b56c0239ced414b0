package calls

import (
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/slot"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/messages"
)

// SetTags commits the tags that an attempt has set. A step's tags go to its durable call. The caller
// writes rec.
func SetTags(ctx *apply.Context, rec *call.Record, changes []string) {
	if len(changes) == 0 || ctx.Partition.Level < messages.LevelRunTags {
		return
	}
	if !rec.Kind.IsStep() {
		tags.Set(ctx.Tx, ctx.Now, rec, changes)
	} else if place, ok := call.Find(ctx.Tx, messages.CallIDFrom(rec.Parent)); ok {
		parent := Load(ctx, place.Seq)
		tags.Set(ctx.Tx, ctx.Now, parent, changes)
		ctx.Recent.Calls.Put(ctx.Tx, parent)
	}
}

// setAbortedTags commits the tags of an attempt whose call was cancelled, and has already ended.
func setAbortedTags(ctx *apply.Context, lease slot.Lease, changes []string) {
	if lease.Aborting && len(changes) > 0 {
		rec := Load(ctx, lease.Seq)
		SetTags(ctx, rec, changes)
		ctx.Recent.Calls.Put(ctx.Tx, rec)
	}
}
