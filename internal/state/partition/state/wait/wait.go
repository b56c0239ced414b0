// Package wait indexes the calls that a call waits for, apart from the children in a journal.
package wait

import (
	"encoding/binary"
	"math"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// Keys. owner is the position of a supervised call, and numbers are big-endian:
//
//	W/s/ owner(8) part(4) member(4)  the ID of a step that has not reported its end
//	W/n/ owner(8)                    the number of these steps
//	W/b/ parent(16) call(16)         an open call that blocks its parent, which can be in any partition
const (
	steps    = "W/s/"
	counts   = "W/n/"
	blockers = "W/b/"
)

// Step is a step of a workflow, or the workflow that a call returned. The latter has part and member 0.
type Step struct {
	Owner        uint64
	Part, Member uint32
	ID           messages.CallID
}

// Position orders the steps of one owner.
func (s Step) Position() uint64 { return uint64(s.Part)<<32 | uint64(s.Member) }

func ownerKey(prefix string, owner uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, len(prefix)+16), prefix...), owner)
}

func stepKey(owner, position uint64) []byte {
	return binary.BigEndian.AppendUint64(ownerKey(steps, owner), position)
}

// AddStep records a step that has started. The next round of a loop replaces the previous one.
func AddStep(tx kv.Tx, s Step) {
	key := stepKey(s.Owner, s.Position())
	if _, replaces := tx.Get(key); !replaces {
		setCount(tx, s.Owner, Count(tx, s.Owner)+1)
	}
	tx.Set(key, s.ID.Bytes())
}

// RemoveStep forgets a step, and reports whether it was its owner's last. It ignores an unknown step.
func RemoveStep(tx kv.Tx, s Step) (last bool) {
	key := stepKey(s.Owner, s.Position())
	if _, ok := tx.Get(key); !ok {
		return false
	}
	tx.Delete(key)
	n := Count(tx, s.Owner)
	if n == 0 {
		codec.Fail("the steps of call %d are not counted", s.Owner)
	}
	setCount(tx, s.Owner, n-1)
	return n == 1
}

// Count returns the number of a call's steps.
func Count(view kv.View, owner uint64) uint64 {
	value, _ := view.Get(ownerKey(counts, owner))
	n, _ := binary.Uvarint(value)
	return n
}

func setCount(tx kv.Tx, owner, n uint64) {
	if n == 0 {
		tx.Delete(ownerKey(counts, owner))
	} else {
		tx.Set(ownerKey(counts, owner), binary.AppendUvarint(nil, n))
	}
}

// HasSteps reports whether a call has a step that has not reported its end.
func HasSteps(view kv.View, owner uint64) bool { return Count(view, owner) > 0 }

// Steps returns up to limit steps of a call, from a position on.
func Steps(view kv.View, owner, from uint64, limit int) []Step {
	if !HasSteps(view, owner) {
		return nil
	}
	return scanSteps(view, stepKey(owner, from), ownerKey(steps, owner+1), limit)
}

// AllSteps returns the steps of all calls. It is for invariant checks and recovery.
func AllSteps(view kv.View) []Step {
	return scanSteps(view, []byte(steps), kv.PrefixEnd([]byte(steps)), math.MaxInt)
}

func scanSteps(view kv.View, from, to []byte, limit int) (all []Step) {
	for k, value := range view.Scan(from, to) {
		k = k[len(steps):]
		s := Step{Owner: binary.BigEndian.Uint64(k), Part: binary.BigEndian.Uint32(k[8:]), Member: binary.BigEndian.Uint32(k[12:]), ID: messages.CallIDFrom(value)}
		if all = append(all, s); len(all) == limit {
			break
		}
	}
	return all
}

func blockersKey(parent messages.CallID) []byte { return append([]byte(blockers), parent[:]...) }

// Block records that a parent's function blocks until a call completes.
func Block(tx kv.Tx, parent, id messages.CallID) {
	tx.Set(append(blockersKey(parent), id[:]...), nil)
}

// Unblock undoes Block.
func Unblock(tx kv.Tx, parent, id messages.CallID) { tx.Delete(append(blockersKey(parent), id[:]...)) }

// Blockers returns up to limit calls that block a parent.
func Blockers(view kv.View, parent messages.CallID, limit int) []messages.CallID {
	return scanBlockers(view, blockersKey(parent), limit)
}

// AllBlockers returns the calls that block any parent. It is for invariant checks.
func AllBlockers(view kv.View) []messages.CallID {
	return scanBlockers(view, []byte(blockers), math.MaxInt)
}

func scanBlockers(view kv.View, prefix []byte, limit int) (ids []messages.CallID) {
	for k := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
		if ids = append(ids, messages.CallIDFrom(k[len(blockers)+16:])); len(ids) == limit {
			break
		}
	}
	return ids
}
