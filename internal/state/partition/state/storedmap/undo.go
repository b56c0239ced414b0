package storedmap

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/item"
	"github.com/elasticcode/flow/messages/mapkey"
)

// A read-only call must see one version of an actor while other methods commit. So while such calls
// have a lease, each change of the actor's tag appends a record to an undo log. A record has the tag
// that was replaced, and then the map, the key and the previous value of each write.

// maxUndoBytes limits an undo log. A reader whose version is dropped from it must restart.
const maxUndoBytes = 4 << 20

// Reader is a read-only call that has a lease.
type Reader struct {
	Seq    uint64
	Offset uint64 // the end of the undo log when the call was leased
}

func (h *Head) appendUndo(tx kv.Tx, record []byte) {
	if h.Undo != 0 {
		log := item.Load(tx, h.Undo)
		log.AppendUpTo(tx, [][]byte{record}, maxUndoBytes)
		log.Save(tx)
	}
}

// ReaderIndex returns the index of a call in Readers, or -1. The head may be nil.
func (h *Head) ReaderIndex(seq uint64) int {
	if h == nil {
		return -1
	}
	return slices.IndexFunc(h.Readers, func(r Reader) bool { return r.Seq == seq })
}

// Replaced returns the values that the entries of an interval had at a tag, if they have changed since.
// They are indexed by encoded key, and empty for entries that did not exist. It reports false if the
// call seq cannot read that version.
func (h *Head) Replaced(view kv.View, seq uint64, tag, name string, in mapkey.Interval) (old map[string]string, found bool) {
	reader := h.ReaderIndex(seq)
	if reader < 0 {
		return nil, false
	}
	old = map[string]string{}
	log, index := item.Load(view, h.Undo), h.Index(name)
	for record := range log.From(view, max(log.First, h.Readers[reader].Offset)) {
		r := codec.Reader{What: "undo record", Rest: record}
		found = string(r.Bytes(r.Uint())) == tag || found
		for found && r.More() {
			of, key, value := int(r.Bytes(1)[0]), r.Bytes(r.Uint()), r.Bytes(r.Uint())
			if _, has := old[string(key)]; !has && of == index && in.Contains(key) {
				old[string(key)] = string(value)
			}
		}
	}
	return old, found
}
