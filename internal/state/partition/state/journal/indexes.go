package journal

import (
	"encoding/binary"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/cache"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// Waits returns the call's waits for events that have no answer, oldest first.
func (h *Head) Waits(view kv.View) []*messages.Awaited {
	if h.Awaits == 0 {
		return nil
	}
	value, _ := view.Get(key(awaits, h.Seq))
	return decode(value[4:], new(messages.Changes)).Awaits
}

// SetWaits replaces the waits that have no answer. It returns the large values of the previous
// questions. The caller counts those of the new ones.
func (h *Head) SetWaits(tx kv.Tx, waits []*messages.Awaited) (dropped []messages.Reference) {
	waits, dropped = h.setQuestions(tx, waits)
	if len(waits) > 0 {
		tx.Set(key(awaits, h.Seq), encode(binary.BigEndian.AppendUint32(nil, h.Socket), &messages.Changes{Awaits: waits}))
	} else if h.Awaits > 0 {
		tx.Delete(key(awaits, h.Seq))
	}
	h.Awaits = uint32(len(waits))
	return dropped
}

// Awaiting returns the positions of the calls that wait for an event, in order. sockets selects
// sockets by number, unless it is nil.
func Awaiting(view kv.View, sockets []uint32) []uint64 { return positions(view, awaits, sockets) }

// Stalled is like Awaiting for stalled calls.
func Stalled(view kv.View, sockets []uint32) []uint64 { return positions(view, stalled, sockets) }

// StalledFrom returns up to limit stalled calls, starting at a position.
func StalledFrom(view kv.View, from uint64, limit int) (seqs []uint64) {
	for k := range view.Scan(key(stalled, from), kv.PrefixEnd([]byte(stalled))) {
		if seqs = append(seqs, binary.BigEndian.Uint64(k[len(stalled):])); len(seqs) == limit {
			break
		}
	}
	return seqs
}

func positions(view kv.View, prefix string, sockets []uint32) (seqs []uint64) {
	for k, value := range scan(view, prefix) {
		if sockets == nil || slices.Contains(sockets, binary.BigEndian.Uint32(value)) {
			seqs = append(seqs, binary.BigEndian.Uint64(k[len(prefix):]))
		}
	}
	return seqs
}

// AddStalled indexes and counts a call of a socket that has stalled.
func AddStalled(tx kv.Tx, socket uint32, seq uint64) {
	tx.Set(key(stalled, seq), binary.BigEndian.AppendUint32(nil, socket))
	add(tx, stallCountKey(socket), 1)
	add(tx, stallCountKey(0), 1)
}

// RemoveStalled undoes AddStalled.
func RemoveStalled(tx kv.Tx, socket uint32, seq uint64) {
	tx.Delete(key(stalled, seq))
	add(tx, stallCountKey(socket), -1)
	add(tx, stallCountKey(0), -1)
}

// StalledCount returns the number of stalled calls of a socket, or of the partition for socket 0.
func StalledCount(view kv.View, socket uint32) int64 { return count(view, stallCountKey(socket)) }

func stallCountKey(socket uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte(stallCounts), socket)
}

func count(view kv.View, key []byte) int64 {
	value, _ := view.Get(key)
	n, _ := binary.Uvarint(value)
	return int64(n)
}

// add changes a counter and returns its new value. A counter of 0 has no key.
func add(tx kv.Tx, key []byte, delta int64) int64 {
	n := count(tx, key) + delta
	switch {
	case n < 0:
		codec.Fail("counter %q is negative", key)
	case n == 0:
		tx.Delete(key)
	default:
		cache.Write(tx, key, binary.AppendUvarint(nil, uint64(n)), nil)
	}
	return n
}
