// Package seqrange keeps sets of calls by their place in the order of arrival, as
// runs of neighbours: a batch of 4,096 calls is one entry, not 4,096.
package seqrange

import (
	"encoding/binary"
	"iter"

	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/partition/state/codec"
)

// Range is the calls First to Last. Block is 0 for a call with a record of its
// own; otherwise the calls have none yet, and Block is the block they are in.
//
// An entry's key ends with Last and its value holds First: calls are taken from
// the front of a range, which so rewrites one value and leaves no tombstone.
//
// Invariant: the ranges below one prefix do not overlap, so that their order by
// Last is the order of their calls. A range with Block 0 that is kept holds one call.
type Range struct{ First, Last, Block uint64 }

// One is the range of a single call that has a record.
func One(seq uint64) Range { return Range{First: seq, Last: seq} }

// Len is the number of calls.
func (s Range) Len() uint64 { return s.Last - s.First + 1 }

// Key is where the range that ends with last stands below a prefix.
func Key(prefix []byte, last uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, len(prefix)+8), prefix...), last)
}

// Put adds a range, or gives the range that ends where this one does a new front.
func Put(tx kv.Tx, prefix []byte, s Range) {
	var value []byte
	if s.Block != 0 {
		value = binary.BigEndian.AppendUint64(make([]byte, 0, 16), s.First)
		value = binary.BigEndian.AppendUint64(value, s.Block)
	}
	tx.Set(Key(prefix, s.Last), value)
}

// Drop takes away the range of a single call.
func Drop(tx kv.Tx, prefix []byte, seq uint64) { tx.Delete(Key(prefix, seq)) }

// Cut takes one call out of a range that is in the set, which may leave two.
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

// Find gives the range that holds a call.
func Find(view kv.View, prefix []byte, seq uint64) (Range, bool) {
	for s := range Ascend(view, prefix, seq) {
		return s, s.First <= seq
	}
	return Range{}, false
}

// Ascend gives the ranges that end at from or later, in order. The first may
// begin before it.
func Ascend(view kv.View, prefix []byte, from uint64) iter.Seq[Range] {
	return func(yield func(Range) bool) {
		for k, v := range view.Scan(Key(prefix, from), kv.PrefixEnd(prefix)) {
			if !yield(Read(k, v)) {
				return
			}
		}
	}
}

// Descend gives the ranges that begin at from or earlier, last first, the first
// one cut off behind from.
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

// Read is the range that an entry holds.
func Read(key, value []byte) Range {
	last := binary.BigEndian.Uint64(key[len(key)-8:])
	if len(value) == 0 {
		return One(last)
	}
	r := codec.Reader{What: "range of calls", Rest: value}
	return Range{First: r.Uint64(), Last: last, Block: r.Uint64()}
}
