// Package value keeps large values: their texts in chunks, under the hash of the
// whole, and how often each is named. What names one (a call's arguments, its
// result, a message at a gate or on its way to another partition) holds a
// reference; a value that nothing names goes after a time.
package value

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// Keys:
//
//	B/v/ hash(32)              size, chunks that are there, names, expires, since, released, keep until, uploader
//	B/c/ hash(32) index(4)     a chunk of a value without since: from before LevelBlake3
//	B/d/ since(8) hash(32) index(4)  a chunk
//	B/o/ to(4) seq(8) hash(32) a message in the outbox names the value: size(8); for a blob, the key ends with a 1
const (
	values = "B/v/"
	chunks = "B/c/"
	later  = "B/d/"
	sent   = "B/o/"
)

// Hash names a value in this partition.
type Hash [32]byte

// Value is what is known of a value, its text aside.
type Value struct {
	Hash    Hash
	Size    uint64
	Have    uint32 // chunks that are there. Invariant: those of the keys
	Names   uint64 // references to it. Invariant: 0 unless it is whole
	Expires int64  // microseconds; 0 exactly while it is named
	// Since is how many calls had come when the first chunk did, and one. New chunks so lie behind all
	// that are stored, and the store does not write those again each time when it puts tables together.
	Since uint64

	// The fields below are set from LevelReleasedValues on.

	// Released is set once the value has lost its last reference, until it gets another.
	Released bool
	// KeepUntil is the earliest time at which the value may be deleted after its release, in microseconds.
	KeepUntil int64

	// Uploader is the ID of the join token whose node uploaded the value, until the value gets its first
	// reference. It is set from LevelRestrictedPools on.
	Uploader string
}

// Reference names the value.
func (v *Value) Reference() messages.Reference { return messages.Reference{Hash: v.Hash, Size: v.Size} }

// Whole says whether all chunks are there.
func (v *Value) Whole() bool { return v.Have == v.Reference().Chunks() }

func valueKey(h Hash) []byte {
	return append(append(make([]byte, 0, len(values)+len(h)), values...), h[:]...)
}

func (v *Value) chunkKey(index uint32) []byte {
	b := make([]byte, 0, len(later)+8+len(v.Hash)+4)
	if v.Since == 0 {
		b = append(b, chunks...)
	} else {
		b = binary.BigEndian.AppendUint64(append(b, later...), v.Since)
	}
	return binary.BigEndian.AppendUint32(append(b, v.Hash[:]...), index)
}

// Load reads what is known of a value.
func Load(view kv.View, h Hash) (*Value, bool) {
	text, ok := view.Get(valueKey(h))
	if !ok {
		return nil, false
	}
	return read(h, text), true
}

func read(h Hash, text []byte) *Value {
	r := codec.Reader{What: "large value", Rest: text}
	v := &Value{Hash: h, Size: r.Uint(), Have: uint32(r.Uint()), Names: r.Uint(), Expires: int64(r.Uint())}
	if len(r.Rest) > 0 {
		v.Since = r.Uint()
	}
	if len(r.Rest) > 0 {
		v.Released, v.KeepUntil = r.Flag(), int64(r.Uint())
	}
	if len(r.Rest) > 0 {
		v.Uploader = r.Text()
	}
	return v
}

// Save writes it.
func (v *Value) Save(tx kv.Tx) {
	b := binary.AppendUvarint(make([]byte, 0, 32), v.Size)
	b = binary.AppendUvarint(b, uint64(v.Have))
	b = binary.AppendUvarint(b, v.Names)
	b = binary.AppendUvarint(b, uint64(v.Expires))
	extended := v.Released || v.KeepUntil > 0 || v.Uploader != ""
	if v.Since > 0 || extended {
		b = binary.AppendUvarint(b, v.Since)
	}
	if extended {
		b = binary.AppendUvarint(codec.Flag(b, v.Released), uint64(v.KeepUntil))
	}
	if v.Uploader != "" {
		b = codec.Text(b, v.Uploader)
	}
	tx.Set(valueKey(v.Hash), b)
}

// Put adds a chunk, and says whether it was missing. The caller saves the value.
func (v *Value) Put(tx kv.Tx, index uint32, data []byte) (missing bool) {
	key := v.chunkKey(index)
	if _, ok := tx.Get(key); ok {
		return false
	}
	tx.Set(key, data)
	v.Have++
	return true
}

// Delete takes the value and its chunks away.
func (v *Value) Delete(tx kv.Tx) {
	for i := range v.Reference().Chunks() {
		tx.Delete(v.chunkKey(i))
	}
	tx.Delete(valueKey(v.Hash))
}

// Chunk gives a part of the text. It belongs to the view.
func (v *Value) Chunk(view kv.View, index uint32) ([]byte, bool) { return view.Get(v.chunkKey(index)) }

// All gives what is known of every value.
func All(view kv.View) (all []*Value) {
	for k, text := range view.Scan([]byte(values), kv.PrefixEnd([]byte(values))) {
		all = append(all, read(Hash(k[len(values):]), text))
	}
	return all
}

// Chunks counts all chunks that are there.
func Chunks(view kv.View) (n uint64) {
	for range view.Scan([]byte(chunks), kv.PrefixEnd([]byte(later))) {
		n++
	}
	return n
}
