package keyed

import (
	"encoding/binary"
	"iter"
	"math"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

// Entry is a call that waits for a permit.
type Entry struct {
	Seq      uint64
	Socket   uint32 // the methods of a class are different sockets
	Priority int32
}

// Before reports whether e starts before other.
func (e Entry) Before(other Entry) bool {
	return e.Priority > other.Priority || e.Priority == other.Priority && e.Seq < other.Seq
}

func (k *Key) entryKey(priority int32, seq uint64) []byte {
	rank := uint32(int64(math.MaxInt32) - int64(priority))
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(k.StoreKey(queues), rank), seq)
}

// Push adds a waiting call. The first one is stored in the key's record, so a key with one waiting
// call needs no other store key.
func (k *Key) Push(tx kv.Tx, e Entry) {
	if k.Waiting++; k.Waiting == 1 {
		k.Next = e
		return
	}
	if e.Before(k.Next) {
		e, k.Next = k.Next, e
	}
	tx.Set(k.entryKey(e.Priority, e.Seq), binary.BigEndian.AppendUint32(nil, e.Socket))
}

// Remove deletes a waiting call.
func (k *Key) Remove(tx kv.Tx, e Entry) {
	if k.Waiting == 0 {
		codec.Fail("call %d leaves key %q, which has no waiting call", e.Seq, k.Name)
	}
	if k.Waiting--; k.Pending == e.Seq {
		k.Pending = 0
	}
	switch {
	case k.Waiting == 0:
		k.Next = Entry{}
		return
	case e.Seq == k.Next.Seq:
		k.Next = k.second(tx)
		e = k.Next
	}
	tx.Delete(k.entryKey(e.Priority, e.Seq))
}

func (k *Key) second(view kv.View) Entry {
	e := Entry{Seq: k.Next.Seq + 1, Priority: k.Next.Priority}
	if value, ok := view.Get(k.entryKey(e.Priority, e.Seq)); ok { // much cheaper than a scan
		e.Socket = binary.BigEndian.Uint32(value)
		return e
	}
	for e := range k.behindNext(view) {
		return e
	}
	codec.Fail("key %q counts %d waiting calls but has none", k.Name, k.Waiting)
	return e
}

// behindNext starts at Next, because the entries before it are tombstones.
func (k *Key) behindNext(view kv.View) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		for key, value := range view.Scan(k.entryKey(k.Next.Priority, k.Next.Seq), kv.PrefixEnd(k.StoreKey(queues))) {
			key = key[len(key)-12:]
			priority := int32(int64(math.MaxInt32) - int64(binary.BigEndian.Uint32(key)))
			if !yield(Entry{binary.BigEndian.Uint64(key[4:]), binary.BigEndian.Uint32(value), priority}) {
				return
			}
		}
	}
}

// Entries returns the waiting calls in order.
func (k *Key) Entries(view kv.View) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		if k.Waiting > 0 && yield(k.Next) && k.Waiting > 1 {
			k.behindNext(view)(yield)
		}
	}
}
