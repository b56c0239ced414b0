package partitiontest

import (
	"bytes"
	"strings"

	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// Put sends all chunks of a value and returns its reference.
func (w *World) Put(text []byte) []byte {
	w.T.Helper()
	r := messages.ReferenceTo(text)
	for i := range r.Chunks() {
		if reply := w.Do(ChunkOf(text, i)).Reply.GetChunkPut(); reply.Whole != (i == r.Chunks()-1) {
			w.T.Fatalf("after chunk %d the value is whole: %v", i, reply.Whole)
		}
	}
	return r.Value()
}

func LargeText(name string) []byte {
	return []byte(`"` + name + strings.Repeat("x", 3*messages.ChunkBytes) + `"`)
}

func (w *World) HasValue(text []byte) bool {
	r := messages.ReferenceTo(text)
	return bytes.Equal(bytes.Join(values.Chunks(w.State, r.Hash[:], 0, r.Chunks()), nil), text)
}

func ChunkOf(text []byte, index uint32) *messages.PutChunk {
	return Chunk(messages.ReferenceTo(text), text, index)
}

func Chunk(r messages.Reference, text []byte, index uint32) *messages.PutChunk {
	from, to := r.Chunk(index)
	return &messages.PutChunk{Hash: r.Hash[:], Size: r.Size, Index: index, Data: text[from:to], Blobs: messages.PackBlobs(messages.ChunkBlobs(text[:from], text[from:to]))}
}
