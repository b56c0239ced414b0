package values

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/messages"
)

// nameChunkBlobs makes a new chunk of a large value name its blobs. If the same value was dropped
// just before, the chunk may still name them.
func nameChunkBlobs(ctx *apply.Context, h value.Hash, index uint32, refs []messages.Reference) {
	if id := value.ChunkID(h, index); len(refs) > 0 && hasBlobs(ctx) && value.ChunkBlobs(ctx.Tx, id) == nil {
		value.SetChunkBlobs(ctx.Tx, id, refs)
		AddNames(ctx, refs)
	}
}

// releaseChunkBlobs releases the blobs of a dropped value. Each chunk gets a timer, which limits the
// work of one command.
func releaseChunkBlobs(ctx *apply.Context, h value.Hash) {
	for _, id := range value.ChunksWithBlobs(ctx.Tx, h[:]) {
		ctx.SetTimer(timer.Timer{At: ctx.Now, Kind: timer.DropChunkBlobs, Target: string(id)})
	}
}

// DropChunkBlobs releases the blobs of a chunk, unless the chunk was stored again. It returns the
// amount of work.
func DropChunkBlobs(ctx *apply.Context, t timer.Timer) int {
	id := []byte(t.Target)
	if v, ok := value.Load(ctx.Tx, value.Hash(id)); ok {
		if _, stored := v.Chunk(ctx.Tx, binary.BigEndian.Uint32(id[len(v.Hash):])); stored {
			return 1
		}
	}
	refs := value.ChunkBlobs(ctx.Tx, id)
	value.SetChunkBlobs(ctx.Tx, id, nil)
	DropNames(ctx, refs)
	return 1 + len(refs)
}

// BlobsOf returns the distinct blobs among references, including those inside large values.
func BlobsOf(view kv.View, refs []messages.Reference) (blobs []messages.Reference) {
	for _, r := range refs {
		if r.Blob {
			blobs = append(blobs, r)
			continue
		}
		for _, id := range value.ChunksWithBlobs(view, r.Hash[:]) {
			blobs = append(blobs, value.ChunkBlobs(view, id)...)
		}
	}
	return messages.Distinct(blobs)
}
