package retention

import (
	"time"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// MinAgeForBytes is how long a finished call is safe from its socket's byte limit, so that its
// caller can download the result.
const MinAgeForBytes = 10 * time.Minute

// CountBytes counts a call that has just finished toward its socket's byte limit. A blob counts once
// for each call that names it. The caller writes the record.
func CountBytes(ctx *apply.Context, k *socket.Socket, rec *call.Record, result, output []byte) {
	if ctx.Partition.Level < messages.LevelBlobs {
		return
	}
	rec.RetainedBytes = rec.Size + messages.ValueSize(result) + messages.ValueSize(output)
	if rec.Large || rec.HasArtifacts || rec.Appended {
		refs := append(call.Arguments(ctx.Tx, rec).References(), messages.References(result, output, call.Artifacts(ctx.Tx, rec))...)
		refs = append(refs, values.Held(ctx.Tx, value.ItemsOwner(rec.Seq), nil)...)
		for _, r := range values.BlobsOf(ctx.Tx, refs) {
			rec.RetainedBytes += r.Size
		}
	}
	before := k.RetainedBytes
	k.RetainedBytes += rec.RetainedBytes
	if overBytes(k, k.RetainedBytes) && !overBytes(k, before) { // from here on, each sweep schedules the next
		SweepAt(ctx, k, ctx.Now)
	}
}

func overBytes(k *socket.Socket, retained uint64) bool {
	limit := k.Config.GetRetention().GetBytes()
	return limit > 0 && retained > uint64(limit)
}

// maxAge returns the age at which a call is dropped while its socket retains the given bytes.
func (b Bound) maxAge(k *socket.Socket, retained uint64) int64 {
	if b.State == messages.CallState_FINISHED && overBytes(k, retained) {
		return min(b.Age, MinAgeForBytes.Microseconds())
	}
	return b.Age
}
