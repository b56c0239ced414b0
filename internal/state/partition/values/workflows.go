package values

import (
	"crypto/sha256"
	"fmt"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/timer"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/messages"
)

// OfWorkflows implements workflow.Values with the partition's large values.
type OfWorkflows struct{ Ctx *apply.Context }

// Text returns the text of an inline or large value.
func (o OfWorkflows) Text(v []byte) []byte {
	r, apart := messages.ReadReference(v)
	if !apart {
		return v
	}
	large, text := o.load(r), make([]byte, 0, r.Size)
	for i := range r.Chunks() {
		text = o.appendChunk(text, large, r, i)
	}
	return text
}

// Chunk returns one chunk of the text of a large value.
func (o OfWorkflows) Chunk(r messages.Reference, index uint32) []byte {
	return o.appendChunk(make([]byte, 0, min(r.Size, messages.ChunkBytes)), o.load(r), r, index)
}

func (o OfWorkflows) load(r messages.Reference) *value.Value {
	large, ok := value.Load(o.Ctx.Tx, r.Hash)
	if !ok {
		apply.Fail("a workflow references missing value %x", r.Hash)
	}
	return large
}

func (o OfWorkflows) appendChunk(text []byte, large *value.Value, r messages.Reference, i uint32) []byte {
	chunk, ok := large.Chunk(o.Ctx.Tx, i)
	if !ok {
		apply.Fail("a workflow references value %x, but chunk %d is missing", r.Hash, i)
	}
	text, err := r.AppendChunk(text, chunk, i)
	if err != nil {
		apply.Fail("%v", err)
	}
	return text
}

// Fresh names a list by where and when it is joined. Uploaded values use a different hash function,
// so a client cannot forge this name.
func (o OfWorkflows) Fresh(place uint64, part uint32, size uint64) messages.Reference {
	return messages.Reference{Hash: sha256.Sum256(fmt.Appendln(nil, "list", o.Ctx.Group, o.Ctx.Now, place, part, size)), Size: size}
}

// Put appends the next chunk of an unreferenced value. It returns false if the earlier chunks were
// dropped.
func (o OfWorkflows) Put(r messages.Reference, index uint32, text []byte) bool {
	v, known := value.Load(o.Ctx.Tx, r.Hash)
	switch {
	case known:
		timer.Drop(o.Ctx.Tx, DropTimer(v))
	case index > 0:
		return false
	default:
		v = fresh(o.Ctx, r)
	}
	if v.Put(o.Ctx.Tx, index, text) {
		o.Ctx.Partition.Unnamed += uint64(len(text))
		var before []byte
		if index > 0 && !plant.On(plant.HandleSplitByChunk) {
			before, _ = v.Chunk(o.Ctx.Tx, index-1) // joined lists are not compressed
		}
		nameChunkBlobs(o.Ctx, r.Hash, index, messages.ChunkBlobs(before, text))
	}
	lapse(o.Ctx, v)
	return true
}

// Keep returns a reference instead of a text that is longer than most bytes.
func (o OfWorkflows) Keep(text []byte, most int) []byte {
	if _, large := messages.ReadReference(text); large || len(text) <= most {
		return text
	}
	r := messages.ReferenceAt(o.Ctx.Partition.Level, text)
	if !keep(o.Ctx, r, text) {
		return text
	}
	return r.Value()
}

// Name increments the reference counts of values. Unname decrements them.
func (o OfWorkflows) Name(refs []messages.Reference)   { AddNames(o.Ctx, refs) }
func (o OfWorkflows) Unname(refs []messages.Reference) { DropNames(o.Ctx, refs) }
