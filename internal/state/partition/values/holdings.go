package values

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/messages"
)

// Exchange counts the handles that an owner gains and loses. An owner has one reference to each blob
// of which it has any handles.
func Exchange(ctx *apply.Context, owner value.Owner, gained, lost []messages.Reference) {
	if slices.Equal(gained, lost) {
		return
	}
	for _, r := range gained {
		h := value.LoadHolding(ctx.Tx, owner, r)
		if h.Handles++; h.Handles == 1 {
			nameBlob(ctx, r)
		}
		h.Save(ctx.Tx)
	}
	for _, r := range lost {
		h := value.LoadHolding(ctx.Tx, owner, r)
		if h.Handles == 0 {
			apply.Fail("blob %x has no handle to release", r.Hash)
		}
		if h.Handles--; h.Handles == 0 {
			releaseBlob(ctx, r)
		}
		h.Save(ctx.Tx)
	}
}

// Held returns the distinct blobs of an owner. If hash is not empty, it returns at most that blob.
func Held(view kv.View, owner value.Owner, hash []byte) (blobs []messages.Reference) {
	for h := range value.Holdings(view, owner, hash) {
		blobs = append(blobs, h.Blob)
	}
	return blobs
}
