// Package dedup keeps the ids of calls that were dropped for as long as the
// same id, sent again, must not become another call.
package dedup

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// Keys:
//
//	R/i/ id(16)            count, state, scope(8) and run tags(8) if the state has their bits, content: the calls from id on
//	R/o/ until(8) id(16)   until when it is remembered; empty, or 1 if a repair has rerun the call
//	                       for a rerun: 0 or 1 as above, its end(8), and how long it is remembered(8)
const (
	ids   = "R/i/"
	order = "R/o/"
)

// IDIndex is the prefix of the remembered IDs.
const IDIndex = ids

// The bits of a state that announce optional fields.
const (
	scoped = 0x80
	tagged = 0x40
)

func idKey(id messages.CallID) []byte {
	return append(append(make([]byte, 0, len(ids)+len(id)), ids...), id[:]...)
}

func orderKey(until int64, id messages.CallID) []byte {
	return append(binary.BigEndian.AppendUint64([]byte(order), uint64(until)), id[:]...)
}

// Keep remembers calls until a time, microseconds.
func Keep(tx kv.Tx, d call.Dropped, until int64) {
	value := binary.AppendUvarint(nil, uint64(d.Count))
	state := len(value)
	value = append(value, byte(d.State))
	if d.Scope != 0 {
		value[state] |= scoped
		value = binary.BigEndian.AppendUint64(value, uint64(d.Scope))
	}
	if d.RunTags != 0 {
		value[state] |= tagged
		value = binary.BigEndian.AppendUint64(value, d.RunTags)
	}
	tx.Set(idKey(d.First), append(value, d.Content...))
	tx.Set(orderKey(until, d.First), []byte{})
}

// Find gives the dropped calls that an id belongs to.
func Find(view kv.View, id messages.CallID) (call.Dropped, bool) {
	if value, ok := view.Get(idKey(id)); ok {
		return read(id, value), true
	}
	if id.Index() == 0 { // no batch begins before it
		return call.Dropped{}, false
	}
	for k, value := range view.ScanBack(idKey(id.At(0)), idKey(id)) {
		d := read(messages.CallIDFrom(k[len(ids):]), value)
		return d, id.Index()-d.First.Index() < int(d.Count)
	}
	return call.Dropped{}, false
}

// FindAny gives the dropped calls that one of count ids from first on belongs to.
func FindAny(view kv.View, first messages.CallID, count int) (call.Dropped, bool) {
	if d, ok := Find(view, first); ok {
		return d, true
	}
	if count == 1 { // a scan cannot use the store's filters
		return call.Dropped{}, false
	}
	for k, value := range view.Scan(idKey(first), append(idKey(first.At(first.Index()+count-1)), 0)) {
		return read(messages.CallIDFrom(k[len(ids):]), value), true
	}
	return call.Dropped{}, false
}

func read(first messages.CallID, value []byte) call.Dropped {
	r := codec.Reader{What: "deduplication record", Rest: value}
	d := call.Dropped{First: first, Count: uint32(r.Uint())}
	state := r.Bytes(1)[0]
	if state&scoped != 0 {
		d.Scope = messages.KeyScope(r.Uint64())
	}
	if state&tagged != 0 {
		d.RunTags = r.Uint64()
	}
	d.State, d.Content = messages.CallState(state&^(scoped|tagged)), r.Rest
	return d
}

// Entry is a remembered ID with the time that Keep was given.
type Entry struct {
	ID       messages.CallID
	Until    int64
	Repaired bool // the ID leads to a rerun

	// A rerun is remembered for Age after Ended, not counting gaps. Both are 0 for other calls.
	Ended, Age int64
}

// Due returns up to limit of the first entries from a time on for which due is true. next is the
// time of the following entry, or 0 if there is none.
func Due(view kv.View, from int64, limit int, due func(until int64) bool) (some []Entry, next int64) {
	for k, value := range view.Scan(binary.BigEndian.AppendUint64([]byte(order), uint64(from)), kv.PrefixEnd([]byte(order))) {
		until := int64(binary.BigEndian.Uint64(k[len(order):]))
		if len(some) == limit || !due(until) {
			return some, until
		}
		e := Entry{ID: messages.CallIDFrom(k[len(order)+8:]), Until: until}
		r := codec.Reader{What: "deduplication record", Rest: value}
		if e.Repaired = r.More() && r.Flag(); r.More() {
			e.Ended, e.Age = int64(r.Uint64()), int64(r.Uint64())
		}
		some = append(some, e)
	}
	return some, 0
}

// Forget deletes an entry.
func (e Entry) Forget(tx kv.Tx) {
	tx.Delete(idKey(e.ID))
	tx.Delete(orderKey(e.Until, e.ID))
}

// Postpone gives an entry a later time.
func (e Entry) Postpone(tx kv.Tx, until int64) {
	tx.Delete(orderKey(e.Until, e.ID))
	value := []byte{}
	if e.Repaired || e.Age > 0 {
		value = codec.Flag(value, e.Repaired)
	}
	if e.Age > 0 {
		value = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(value, uint64(e.Ended)), uint64(e.Age))
	}
	tx.Set(orderKey(until, e.ID), value)
}

// Count gives how many entries are remembered, by id and by time.
func Count(view kv.View) (byID, byTime uint64) {
	for range view.Scan([]byte(ids), kv.PrefixEnd([]byte(ids))) {
		byID++
	}
	for range view.Scan([]byte(order), kv.PrefixEnd([]byte(order))) {
		byTime++
	}
	return byID, byTime
}
