// Package storedmap stores the maps of actors.
//
// Store keys, where ID is a keyed.ID:
//
//	A/h/ ID                          Head
//	A/g/ generation(8)               Staged
//	A/e/ generation(8) map(1) key    an entry's value; map is an index in Head.Maps, and package mapkey encodes key
package storedmap

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/mapkey"
)

const (
	heads   = "A/h/"
	entries = "A/e/"
)

// Head describes the maps of an actor. Only an actor with state has one.
type Head struct {
	Generation uint64 // unique in the partition, so that a new actor never has the entries of a deleted one
	Maps       []*messages.MapInfo
	Readers    []Reader
	Undo       uint64 // the number of the undo log's item.Stream; 0 without readers
}

// Load returns the head of an actor's maps, or nil if it has none.
func Load(view kv.View, id keyed.ID) *Head {
	value, ok := view.Get(id.StoreKey(heads))
	if !ok {
		return nil
	}
	return decode(value)
}

func decode(value []byte) *Head {
	r := codec.Reader{What: "maps of an actor", Rest: value}
	h := &Head{Generation: r.Uint(), Undo: r.Uint()}
	for range r.Uint() {
		h.Maps = append(h.Maps, &messages.MapInfo{Name: r.Text(), Entries: r.Int(), Size: r.Int()})
	}
	for r.More() {
		h.Readers = append(h.Readers, Reader{r.Uint(), r.Uint()})
	}
	return h
}

// Save writes the head.
func (h *Head) Save(tx kv.Tx, id keyed.ID) { tx.Set(id.StoreKey(heads), h.encode()) }

func (h *Head) encode() []byte {
	b := binary.AppendUvarint(binary.AppendUvarint(nil, h.Generation), h.Undo)
	b = binary.AppendUvarint(b, uint64(len(h.Maps)))
	for _, m := range h.Maps {
		b = binary.AppendVarint(binary.AppendVarint(codec.Text(b, m.Name), m.Entries), m.Size)
	}
	for _, r := range h.Readers {
		b = binary.AppendUvarint(binary.AppendUvarint(b, r.Seq), r.Offset)
	}
	return b
}

// Delete removes an actor's head, which makes its entries unreachable.
func Delete(tx kv.Tx, id keyed.ID) { tx.Delete(id.StoreKey(heads)) }

// Info returns the maps of a head, which may be nil.
func (h *Head) Info() []*messages.MapInfo {
	if h == nil {
		return nil
	}
	return h.Maps
}

// Index returns the index of a map, or -1. The head may be nil.
func (h *Head) Index(name string) int {
	return slices.IndexFunc(h.Info(), func(m *messages.MapInfo) bool { return m.Name == name })
}

func generationKey(generation uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte(entries), generation)
}

func (h *Head) entryKey(index int, key string) []byte {
	return append(append(generationKey(h.Generation), byte(index)), key...)
}

// keyAt is the position of the map's key in the store key of an entry.
const keyAt = len(entries) + 8 + 1

// Write applies validated writes to the version that tag names. The caller saves the head.
func (h *Head) Write(tx kv.Tx, tag string, all []*messages.MapWrites) {
	undo := codec.Text(nil, tag)
	for _, writes := range all {
		index := h.Index(writes.Map)
		if index < 0 {
			index, h.Maps = len(h.Maps), append(h.Maps, &messages.MapInfo{Name: writes.Map})
		}
		m := h.Maps[index]
		for _, e := range writes.Entries {
			key, size, _ := mapkey.Encode(e.Key)
			at := h.entryKey(index, string(key))
			old, existed := tx.Get(at)
			if h.Undo != 0 && len(undo) <= maxUndoBytes { // a larger record is dropped anyway
				undo = codec.Text(codec.Text(append(undo, byte(index)), string(key)), string(old))
			}
			if existed {
				m.Entries, m.Size = m.Entries-1, m.Size-int64(size+len(old))
			}
			if e.Value != "" {
				m.Entries, m.Size = m.Entries+1, m.Size+int64(size+len(e.Value))
				tx.Set(at, []byte(e.Value))
			} else if existed {
				tx.Delete(at)
			}
		}
	}
	h.appendUndo(tx, undo)
}

// Purge deletes up to limit entries of a generation, from a store key on. It returns their number, and
// the store key from which to continue, or nil.
func Purge(tx kv.Tx, generation uint64, from []byte, limit int) (deleted int, next []byte) {
	prefix := generationKey(generation)
	if len(from) == 0 {
		from = prefix
	}
	var keys [][]byte
	size := 0
	for key, value := range tx.Scan(from, kv.PrefixEnd(prefix)) {
		if len(keys) == limit || size >= messages.MaxSome {
			next = bytes.Clone(key)
			break
		}
		keys, size = append(keys, bytes.Clone(key)), size+len(value)
	}
	for _, key := range keys {
		tx.Delete(key)
	}
	return len(keys), next
}

// Heads yields the heads of all actors. It is for checks.
func Heads(view kv.View) iter.Seq2[keyed.ID, *Head] {
	return func(yield func(keyed.ID, *Head) bool) {
		for key, value := range view.Scan([]byte(heads), kv.PrefixEnd([]byte(heads))) {
			if id, _ := keyed.ReadID(key[len(heads):]); !yield(id, decode(value)) {
				return
			}
		}
	}
}

// Census counts the stored entries by generation and map. It is for checks.
func Census(view kv.View) map[uint64]map[int]int64 {
	counts := map[uint64]map[int]int64{}
	for key := range view.Scan([]byte(entries), kv.PrefixEnd([]byte(entries))) {
		generation := binary.BigEndian.Uint64(key[len(entries):])
		if counts[generation] == nil {
			counts[generation] = map[int]int64{}
		}
		counts[generation][int(key[keyAt-1])]++
	}
	return counts
}
