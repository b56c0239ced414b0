package partition

import (
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/partition/state/actor"
	"github.com/elasticcode/flow/internal/partition/state/item"
	"github.com/elasticcode/flow/internal/partition/state/keyed"
	"github.com/elasticcode/flow/internal/partition/state/slot"
	"github.com/elasticcode/flow/internal/partition/state/value"
	"github.com/elasticcode/flow/messages"
)

// heldBlobs checks the holdings against the handles in states, snapshots, checkpoints and items. It
// returns one reference for each holding.
func (c *check) heldBlobs() (refs []messages.Reference) {
	stored, found := map[value.Holding]uint64{}, map[value.Holding]uint64{}
	for h := range value.Holdings(c.view, "", nil) {
		c.that(c.partition.Level >= messages.LevelStateBlobs, "blob %x has a holding below its feature level", h.Blob.Hash)
		stored[value.Holding{Owner: h.Owner, Blob: h.Blob}] = h.Handles
		refs = append(refs, h.Blob)
	}
	count := func(owner value.Owner, handles []messages.Reference) {
		for _, r := range handles {
			found[value.Holding{Owner: owner, Blob: r}]++
		}
	}
	_, withState, _ := actor.Census(c.view)
	for _, id := range withState {
		count(value.StateOwner(actor.StateID(0, id)), actor.Blobs(c.view, id))
	}
	for seq, state := range actor.Snapshots(c.view) {
		rec := c.calls[seq]
		leased := rec != nil && slices.ContainsFunc(c.slots, func(l *slot.Slot) bool { return l.Find(rec.ID(), rec.Attempt) >= 0 })
		if c.that(leased, "call %d has a snapshot of an actor's state, but no lease", seq); leased {
			count(value.StateOwner(actor.StateID(0, keyed.Of(rec.Call))), messages.BlobsIn(state.JSON))
		}
	}
	for _, seq := range slices.Compact(slices.Sorted(slices.Values(item.Owners(c.view)))) {
		count(value.ItemsOwner(seq), messages.BlobsIn(item.Checkpoint(c.view, seq)))
		stream := item.Load(c.view, seq)
		for one := range stream.From(c.view, stream.First) {
			count(value.ItemsOwner(seq), messages.BlobsIn(one))
		}
	}
	c.that(maps.Equal(stored, found), "%d holdings of blobs are stored, but a recount found %d, or other numbers of handles", len(stored), len(found))
	return refs
}
