package partitiontest

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/state/value"
	"github.com/elasticcode/flow/messages"
)

// BlobSize is the size of the blobs that BlobOf returns.
const BlobSize = 1 << 20

// BlobOf returns a blob whose hash depends on its name.
func BlobOf(name string) messages.Blob {
	return messages.Blob{Hash: messages.ReferenceTo([]byte(name)).Hash, Size: BlobSize, Name: name}
}

// StoreBlobs reserves and seals blobs. The first of the nodes is their producer, and the others are
// their holders.
func StoreBlobs(apply func(proto.Message) *messages.Reply, refs []messages.Reference, nodes ...string) {
	if len(nodes) == 0 {
		nodes = []string{"a", "a"}
	}
	for batch := range slices.Chunk(messages.Distinct(refs), messages.MaxBlobBatch) {
		put := new(messages.PutBlobs)
		for _, r := range batch {
			put.Blobs = append(put.Blobs, &messages.BlobRecord{Hash: r.Hash[:], Size: r.Size, Producer: nodes[0], Pending: &messages.BlobPlacement{Holders: nodes[1:]}})
		}
		pending := slices.DeleteFunc(slices.Clone(apply(put).GetBlobs().GetRecords()), func(b *messages.BlobRecord) bool { return b.Pending == nil })
		if len(pending) > 0 {
			apply(&messages.SealBlobs{Blobs: pending})
		}
	}
}

// Blob stores a blob as StoreBlobs does, and returns its stored handle.
func (w *World) Blob(name string, nodes ...string) string {
	handle := BlobOf(name).Stored()
	StoreBlobs(func(m proto.Message) *messages.Reply { return w.Do(m).Reply }, messages.BlobsIn(handle), nodes...)
	return string(handle)
}

// BlobRecord returns a blob's record, or nil.
func (w *World) BlobRecord(name string) *messages.BlobRecord {
	return value.LoadBlob(w.State, BlobOf(name).Hash)
}

// WantBlobs checks which blobs a call or an upload names.
func (w *World) WantBlobs(call string, names ...string) {
	w.T.Helper()
	var want []messages.Reference
	for _, name := range names {
		want = append(want, BlobOf(name).Reference())
	}
	named, err := partition.CallBlobs(w.State, ID(call), nil, w.Now)
	if got := messages.UnpackBlobs(named.GetBlobs()); err != nil || !slices.Equal(got, messages.Distinct(want)) {
		w.T.Errorf("call %s names %d blobs (%v), want %v", call, len(got), err, names)
	}
}

// ValueKeys returns the number of keys of large values and blobs, except for the ticket counter.
func (w *World) ValueKeys() int { return w.Kept("B/") - w.Kept("B/n") }
