package value

import (
	"encoding/binary"
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// Keys:
//
//	B/b/ hash(32)           a BlobRecord
//	B/h/ hash(32) index(4)  the blobs that a chunk of a large value names, packed
//	B/l/ id                 a backup's lease: since(8) until(8)
//	B/n                     the version of the placements
//	B/u/ id(16)             an upload, as its SetUpload
const (
	blobs       = "B/b/"
	chunkBlobs  = "B/h/"
	leases      = "B/l/"
	blobVersion = "B/n"
	uploads     = "B/u/"
)

func keyOf(prefix string, id []byte) []byte { return append([]byte(prefix), id...) }

func store(tx kv.Tx, key []byte, m proto.Message) {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		panic(err) // the strings come from decoded commands, so they are valid
	}
	tx.Set(key, data)
}

func decode[M proto.Message](data []byte, m M) M {
	if err := proto.Unmarshal(data, m); err != nil {
		panic(err) // the state is damaged
	}
	return m
}

// LoadBlob returns a blob's record, or nil.
func LoadBlob(view kv.View, h Hash) *messages.BlobRecord {
	data, ok := view.Get(keyOf(blobs, h[:]))
	if !ok {
		return nil
	}
	return decode(data, new(messages.BlobRecord))
}

// SaveBlob writes a blob's record.
func SaveBlob(tx kv.Tx, b *messages.BlobRecord) { store(tx, keyOf(blobs, b.Hash), b) }

// DeleteBlob deletes a blob's record.
func DeleteBlob(tx kv.Tx, b *messages.BlobRecord) { tx.Delete(keyOf(blobs, b.Hash)) }

// Blobs yields the records whose hashes follow the given one, in order.
func Blobs(view kv.View, after []byte) iter.Seq[*messages.BlobRecord] {
	return func(yield func(*messages.BlobRecord) bool) {
		for _, data := range view.Scan(append(keyOf(blobs, after), 0), kv.PrefixEnd([]byte(blobs))) {
			if !yield(decode(data, new(messages.BlobRecord))) {
				return
			}
		}
	}
}

// BlobVersion returns the last result of NextBlobVersion, or 0 if the partition never had a blob.
func BlobVersion(view kv.View) uint64 {
	if data, ok := view.Get([]byte(blobVersion)); ok {
		return binary.BigEndian.Uint64(data)
	}
	return 0
}

// NextBlobVersion records that a placement has changed, and returns a new number. The number is at
// least the current time, so a partition that was restored to an earlier state repeats none.
func NextBlobVersion(tx kv.Tx, now int64) uint64 {
	next := max(BlobVersion(tx)+1, uint64(now))
	tx.Set([]byte(blobVersion), binary.BigEndian.AppendUint64(nil, next))
	return next
}

// ChunkID identifies a chunk of a large value.
func ChunkID(h Hash, index uint32) []byte { return binary.BigEndian.AppendUint32(h[:], index) }

// ChunkBlobs returns the blobs that a chunk names.
func ChunkBlobs(view kv.View, chunk []byte) []messages.Reference {
	packed, _ := view.Get(keyOf(chunkBlobs, chunk))
	return messages.UnpackBlobs(packed)
}

// SetChunkBlobs stores the blobs that a chunk names. An empty list deletes the entry.
func SetChunkBlobs(tx kv.Tx, chunk []byte, refs []messages.Reference) {
	if len(refs) == 0 {
		tx.Delete(keyOf(chunkBlobs, chunk))
		return
	}
	tx.Set(keyOf(chunkBlobs, chunk), messages.PackBlobs(refs))
}

// ChunksWithBlobs returns the IDs of a value's chunks that name blobs. A nil hash selects all values.
func ChunksWithBlobs(view kv.View, hash []byte) (chunks [][]byte) {
	prefix := keyOf(chunkBlobs, hash)
	for key := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
		chunks = append(chunks, slices.Clone(key[len(chunkBlobs):]))
	}
	return chunks
}

// LoadUpload returns an upload, or nil.
func LoadUpload(view kv.View, id []byte) *messages.SetUpload {
	data, ok := view.Get(keyOf(uploads, id))
	if !ok {
		return nil
	}
	return decode(data, new(messages.SetUpload))
}

// SaveUpload writes an upload.
func SaveUpload(tx kv.Tx, u *messages.SetUpload) { store(tx, keyOf(uploads, u.Id), u) }

// DeleteUpload deletes an upload.
func DeleteUpload(tx kv.Tx, id []byte) { tx.Delete(keyOf(uploads, id)) }

// Uploads returns all uploads.
func Uploads(view kv.View) (all []*messages.SetUpload) {
	for _, data := range view.Scan([]byte(uploads), kv.PrefixEnd([]byte(uploads))) {
		all = append(all, decode(data, new(messages.SetUpload)))
	}
	return all
}

// Lease keeps the blobs that are released from Since on, and ends at Until. Both are in microseconds.
type Lease struct {
	ID           string
	Since, Until int64
}

// Save writes the lease.
func (l Lease) Save(tx kv.Tx) {
	tx.Set([]byte(leases+l.ID), binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(l.Since)), uint64(l.Until)))
}

// Delete deletes the lease.
func (l Lease) Delete(tx kv.Tx) { tx.Delete([]byte(leases + l.ID)) }

// Leases returns all leases, including expired ones.
func Leases(view kv.View) (all []Lease) {
	for key, data := range view.Scan([]byte(leases), kv.PrefixEnd([]byte(leases))) {
		all = append(all, Lease{string(key[len(leases):]), int64(binary.BigEndian.Uint64(data)), int64(binary.BigEndian.Uint64(data[8:]))})
	}
	return all
}
