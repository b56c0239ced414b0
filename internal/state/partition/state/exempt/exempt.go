// Package exempt stores which runs are exempt from backpressure. A full target grants exemptions to
// its sources, which may be in other partitions, so each side keeps its own copy.
package exempt

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// Keys:
//
//	E/g/ target(4) length source-id run(16)  the target has granted the exemption
//	E/r/ source(4) length target-id run(16)  the source has received it
//	E/p/ source(4) run(16)                   the run is pending: seq(8) at which the search resumes
const (
	granted  = "E/g/"
	received = "E/r/"
	pending  = "E/p/"
)

// Set is a stored set of runs.
type Set struct{ prefix []byte }

func setOf(kind string, socket uint32) Set {
	return Set{binary.BigEndian.AppendUint32([]byte(kind), socket)}
}

// Granted returns the runs that a target has exempted at one of its sources.
func Granted(target uint32, source string) Set {
	return Set{codec.Text(setOf(granted, target).prefix, source)}
}

// Received returns the runs that one of its targets has exempted at a source.
func Received(source uint32, target string) Set {
	return Set{codec.Text(setOf(received, source).prefix, target)}
}

func (s Set) key(run messages.CallID) []byte {
	return append(append(make([]byte, 0, len(s.prefix)+len(run)), s.prefix...), run[:]...)
}

// Has reports whether the set contains a run.
func (s Set) Has(view kv.View, run messages.CallID) bool {
	_, ok := view.Get(s.key(run))
	return ok
}

// Put adds a run to the set, or removes it.
func (s Set) Put(tx kv.Tx, run messages.CallID, member bool) {
	if member {
		tx.Set(s.key(run), []byte{})
	} else {
		tx.Delete(s.key(run))
	}
}

// Runs returns the members in order.
func (s Set) Runs(view kv.View) []messages.CallID {
	return s.scan(view, s.prefix, kv.PrefixEnd(s.prefix))
}

// Between returns the members from first to last, inclusive.
func (s Set) Between(view kv.View, first, last messages.CallID) []messages.CallID {
	return s.scan(view, s.key(first), append(s.key(last), 0))
}

func (s Set) scan(view kv.View, from, to []byte) (runs []messages.CallID) {
	for key := range view.Scan(from, to) {
		runs = append(runs, messages.CallIDFrom(key[len(s.prefix):]))
	}
	return runs
}

// Cursor returns the position at which the search for a pending run's calls resumes. An exempt run is
// pending while the source's mailbox may hold a call of it.
func Cursor(view kv.View, source uint32, run messages.CallID) (seq uint64, isPending bool) {
	value, ok := view.Get(setOf(pending, source).key(run))
	if !ok {
		return 0, false
	}
	return binary.BigEndian.Uint64(value), true
}

// SetCursor marks a run as pending.
func SetCursor(tx kv.Tx, source uint32, run messages.CallID, seq uint64) {
	tx.Set(setOf(pending, source).key(run), binary.BigEndian.AppendUint64(nil, seq))
}

// DropCursor marks a run as not pending.
func DropCursor(tx kv.Tx, source uint32, run messages.CallID) {
	tx.Delete(setOf(pending, source).key(run))
}

// FirstPending returns a source's first pending run and its cursor. There must be one.
func FirstPending(view kv.View, source uint32) (run messages.CallID, seq uint64) {
	prefix := setOf(pending, source).prefix
	for key, value := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
		return messages.CallIDFrom(key[len(prefix):]), binary.BigEndian.Uint64(value)
	}
	codec.Fail("socket %d counts pending runs and has none", source)
	return run, 0
}

// Count returns the number of keys that this package stores.
func Count(view kv.View) (n int) {
	for range view.Scan([]byte("E/"), kv.PrefixEnd([]byte("E/"))) {
		n++
	}
	return n
}
