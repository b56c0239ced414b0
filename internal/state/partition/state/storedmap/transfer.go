package storedmap

import (
	"bytes"
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/mapkey"
)

const staged = "A/g/"

// Staged is a generation that an import is filling. It belongs to no actor yet.
type Staged struct {
	*Head
	Actor   keyed.ID // the only actor that can get it
	Expires int64    // the time of its PurgeMaps timer
}

func stagedKey(generation uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte(staged), generation)
}

// LoadStaged returns a staged generation, if it exists.
func LoadStaged(view kv.View, generation uint64) (Staged, bool) {
	value, ok := view.Get(stagedKey(generation))
	if !ok {
		return Staged{}, false
	}
	id, rest := keyed.ReadID(value)
	r := codec.Reader{What: "imported maps", Rest: rest}
	expires := r.Int()
	return Staged{decode(r.Rest), id, expires}, true
}

// Save writes the staged generation.
func (s Staged) Save(tx kv.Tx) {
	tx.Set(stagedKey(s.Generation), append(binary.AppendVarint(s.Actor.StoreKey(""), s.Expires), s.encode()...))
}

// DeleteStaged removes the record of a staged generation if there is one, but not its entries.
func DeleteStaged(tx kv.Tx, generation uint64) {
	if _, ok := tx.Get(stagedKey(generation)); ok {
		tx.Delete(stagedKey(generation))
	}
}

// StagedGenerations returns all staged generations. It is for checks.
func StagedGenerations(view kv.View) (all []uint64) {
	for key := range view.Scan([]byte(staged), kv.PrefixEnd([]byte(staged))) {
		all = append(all, binary.BigEndian.Uint64(key[len(staged):]))
	}
	return all
}

// EntryOverhead is what an entry adds to the size of a page, besides its key and value.
const EntryOverhead = 16

// Entries returns the entries of all maps from a position on, until they exceed budget bytes. It also
// returns their size, and the next position, which is nil after the last entry.
func (h *Head) Entries(view kv.View, from []byte, budget int) (all []*messages.MapWrites, size int, next []byte) {
	prefix := generationKey(h.Generation)
	for key, value := range view.Scan(append(bytes.Clone(prefix), from...), kv.PrefixEnd(prefix)) {
		if size > budget {
			return all, size, bytes.Clone(key[len(prefix):])
		}
		if name := h.Maps[key[keyAt-1]].Name; len(all) == 0 || all[len(all)-1].Map != name {
			all = append(all, &messages.MapWrites{Map: name})
		}
		m, e := all[len(all)-1], &messages.MapEntry{Key: mapkey.Decode(key[keyAt:]), Value: string(value)}
		m.Entries, size = append(m.Entries, e), size+len(e.Key)+len(e.Value)+EntryOverhead
	}
	return all, size, nil
}
