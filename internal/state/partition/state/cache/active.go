package cache

import (
	"github.com/elasticcode/flow/internal/state/kv"
)

const (
	// MaxActiveBytes limits the estimated memory of an Active.
	MaxActiveBytes = 16 << 20

	maxActiveValue = 64 << 10
	entryBytes     = 512 // an entry, its key and the fixed part of a decoded value
)

// Active is a write-through cache for the keys that running calls use repeatedly. It is the transaction
// of all commands, so it sees every write, and writers need not know of it. Discard it if the state
// changes in any other way, or if its writes are not committed.
//
// The functions in this file work with any view, and cache nothing unless it is an Active.
type Active struct {
	kv.Tx
	entries map[string]*entry
	bytes   int
	lengths [256]uint64 // by first byte, the lengths of cached keys modulo 64; most other keys need no lookup
	scratch []byte
}

type entry struct {
	value   []byte
	exists  bool
	decoded any // nil, or what value decodes to
}

func (a *Active) find(key []byte) *entry {
	if len(key) == 0 || a.lengths[key[0]]&(1<<(len(key)%64)) == 0 {
		return nil
	}
	return a.entries[string(key)]
}

func (a *Active) remove(key []byte) {
	if e := a.find(key); e != nil {
		a.bytes -= entryBytes + cap(e.value)
		delete(a.entries, string(key))
	}
}

// store caches a key. e is its current entry, or nil.
func (a *Active) store(key []byte, e *entry, next entry) {
	if cap(next.value) > maxActiveValue {
		a.remove(key)
		return
	}
	if a.entries == nil || a.bytes+entryBytes+cap(next.value) > MaxActiveBytes {
		a.entries, a.bytes, e = map[string]*entry{}, 0, nil // running calls return with their next write
	}
	if e == nil {
		e = new(entry)
		a.entries[string(key)] = e
		a.lengths[key[0]] |= 1 << (len(key) % 64)
		a.bytes += entryBytes
	}
	a.bytes += cap(next.value) - cap(e.value)
	*e = next
}

// borrow copies a key into a reused buffer. The caller's key can then stay on its stack.
func (a *Active) borrow(key []byte) []byte {
	a.scratch = append(a.scratch[:0], key...)
	return a.scratch
}

// Get reads from the store unless the key is cached.
func (a *Active) Get(key []byte) ([]byte, bool) {
	if e := a.find(key); e != nil {
		return e.value, e.exists
	}
	return a.Tx.Get(key)
}

// Set writes to the store, and updates the key if it is cached.
func (a *Active) Set(key, value []byte) {
	a.Tx.Set(key, value)
	if e := a.find(key); e != nil {
		a.store(key, e, entry{value: value, exists: true})
	}
}

// Delete deletes a key from the store and the cache.
func (a *Active) Delete(key []byte) {
	a.Tx.Delete(key)
	a.remove(key)
}

// Write sets a key and caches it. decoded is nil, or what the value decodes to.
func Write(tx kv.Tx, key, value []byte, decoded any) {
	a, ok := tx.(*Active)
	if !ok {
		tx.Set(append([]byte(nil), key...), value)
		return
	}
	a.Tx.Set(a.borrow(key), value)
	a.store(key, a.find(key), entry{value, true, decoded})
}

// Read gets a key and caches it, or its absence. The value stays valid, and must not be changed.
func Read(view kv.View, key []byte) (value []byte, exists bool) {
	a, ok := view.(*Active)
	if !ok {
		value, exists = view.Get(append([]byte(nil), key...))
		return append([]byte(nil), value...), exists
	}
	if e := a.find(key); e != nil {
		return e.value, e.exists
	}
	value, exists = a.Tx.Get(a.borrow(key))
	value = append([]byte(nil), value...)
	a.store(key, nil, entry{value: value, exists: exists})
	return value, exists
}

// Absent caches a key that is certain not to exist.
func Absent(view kv.View, key []byte) {
	if a, ok := view.(*Active); ok {
		a.store(key, a.find(key), entry{})
	}
}

// Decoded returns what Write was given for a key's current value, or nil. It must not be changed.
func Decoded[T any](view kv.View, key []byte) (decoded *T) {
	if a, ok := view.(*Active); ok {
		if e := a.find(key); e != nil {
			decoded, _ = e.decoded.(*T)
		}
	}
	return decoded
}

// Decode returns what a key's value decodes to, or nil if the key does not exist. It caches the result, which must
// not be changed.
func Decode[T any](view kv.View, key []byte, decode func(value []byte) *T) *T {
	if decoded := Decoded[T](view, key); decoded != nil {
		return decoded
	}
	value, exists := Read(view, key)
	if !exists {
		return nil
	}
	decoded := decode(value)
	if a, ok := view.(*Active); ok {
		a.store(key, a.find(key), entry{value, true, decoded})
	}
	return decoded
}

// Evict removes a key from the cache, but not from the store.
func Evict(view kv.View, key []byte) {
	if a, ok := view.(*Active); ok {
		a.remove(key)
	}
}
