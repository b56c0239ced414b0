// Package seqrange stores sets of call positions as ranges, so that a batch of 4,096 calls is one
// entry.
package seqrange

import (
	"encoding/binary"
	"iter"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

// Range is the calls from First to Last. Block is 0 for a call with its own record. Otherwise the
// calls have no records yet, and Block is the block that contains them.
//
// An entry's key ends with Last and its value holds First. Calls are taken from the front of a
// range, which rewrites one value and leaves no tombstone.
//
// Invariant: ranges with the same prefix do not overlap, so ordering them by Last orders their
// calls. A stored range with Block 0 holds one call.
type Range struct{ First, Last, Block uint64 }

// One returns the range of a single call that has a record.
func One(seq uint64) Range { return Range{First: seq, Last: seq} }

// Len returns the number of calls.
func (s Range) Len() uint64 { return s.Last - s.First + 1 }

// Key returns the key, under a prefix, of the range that ends at last.
func Key(prefix []byte, last uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, len(prefix)+8), prefix...), last)
}

// Put adds a range, or replaces the range with the same end.
func Put(tx kv.Tx, prefix []byte, s Range) {
	var value []byte
	if s.Block != 0 {
		value = binary.BigEndian.AppendUint64(make([]byte, 0, 16), s.First)
		value = binary.BigEndian.AppendUint64(value, s.Block)
	}
	tx.Set(Key(prefix, s.Last), value)
}

// Drop deletes the range of a single call.
func Drop(tx kv.Tx, prefix []byte, seq uint64) { tx.Delete(Key(prefix, seq)) }

// Cut removes one call from a stored range, which may split it in two.
func Cut(tx kv.Tx, prefix []byte, s Range, seq uint64) {
	if seq == s.Last {
		tx.Delete(Key(prefix, s.Last))
	} else {
		Put(tx, prefix, Range{seq + 1, s.Last, s.Block})
	}
	if seq > s.First {
		Put(tx, prefix, Range{s.First, seq - 1, s.Block})
	}
}

// Find returns the range that holds a call.
func Find(view kv.View, prefix []byte, seq uint64) (Range, bool) {
	for s := range Ascend(view, prefix, seq) {
		return s, s.First <= seq
	}
	return Range{}, false
}

// Ascend returns the ranges that end at or after from, in order. The first may start before from.
func Ascend(view kv.View, prefix []byte, from uint64) iter.Seq[Range] {
	return func(yield func(Range) bool) {
		for k, v := range view.Scan(Key(prefix, from), kv.PrefixEnd(prefix)) {
			if !yield(Read(k, v)) {
				return
			}
		}
	}
}

// Descend returns the ranges that start at or before from, in reverse order. The first is truncated
// at from.
func Descend(view kv.View, prefix []byte, from uint64) iter.Seq[Range] {
	return func(yield func(Range) bool) {
		if s, ok := Find(view, prefix, from); ok {
			s.Last = from
			if !yield(s) {
				return
			}
		}
		for k, v := range view.ScanBack(prefix, Key(prefix, from)) {
			if !yield(Read(k, v)) {
				return
			}
		}
	}
}

// Read decodes the range of an entry.
func Read(key, value []byte) Range {
	last := binary.BigEndian.Uint64(key[len(key)-8:])
	if len(value) == 0 {
		return One(last)
	}
	r := codec.Reader{What: "range of calls", Rest: value}
	return Range{First: r.Uint64(), Last: last, Block: r.Uint64()}
}
