// Package keyed stores the mailboxes that sockets and actor classes have for each key.
//
// Store keys, where ID is scope(4) shard(2) length(varint) key:
//
//	K/k/ ID                   Key; absent while the key is idle
//	K/q/ ID rank(4) seq(8)    a waiting call behind Key.Next: its socket's number
//	K/c/ ID                   a cached result: call id(16), JSON
//	K/g/ group(8)             Group
//	K/f/ group(8) seq(8)      a follower
package keyed

import (
	"encoding/binary"
	"iter"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/ratelimit"
	"github.com/elasticcode/flow/messages"
)

const (
	records   = "K/k/"
	queues    = "K/q/"
	results   = "K/c/"
	groups    = "K/g/"
	followers = "K/f/"
)

// shards divides a scope into contiguous ranges, so that a range of keys can be moved as a unit.
const shards = 4096

// ClassScope is set in the scopes of actor classes. Any other scope is the number of a socket.
const ClassScope = 1 << 31

// ID identifies a mailbox.
type ID struct {
	Scope uint32
	Name  string
}

// Of returns the ID of a call's mailbox.
func Of(c *messages.Call) ID { return ID{c.Scope, c.MailboxKey} }

// IsActor reports whether the mailbox belongs to an actor.
func (id ID) IsActor() bool { return id.Scope&ClassScope != 0 }

// StoreKey returns the encoded ID after a prefix. No encoded ID is a prefix of another.
func (id ID) StoreKey(prefix string) []byte {
	b := binary.BigEndian.AppendUint32(append(make([]byte, 0, 24+len(id.Name)), prefix...), id.Scope)
	return codec.Text(binary.BigEndian.AppendUint16(b, uint16(xxhash.Sum64String(id.Name)%shards)), id.Name)
}

// ReadID decodes the ID at the start of b, and returns the bytes after it.
func ReadID(b []byte) (ID, []byte) {
	r := codec.Reader{What: "mailbox key", Rest: b}
	scope := r.Uint32()
	r.Bytes(2)
	return ID{scope, r.Text()}, r.Rest
}

// Scan returns the entries of a scope under a prefix. It starts behind the key named after, if
// that is not nil.
func Scan(view kv.View, prefix string, scope uint32, after *string) iter.Seq2[ID, []byte] {
	return func(yield func(ID, []byte) bool) {
		from := binary.BigEndian.AppendUint32([]byte(prefix), scope)
		to := kv.PrefixEnd(from)
		if after != nil {
			from = kv.PrefixEnd(ID{scope, *after}.StoreKey(prefix))
		}
		for k, value := range view.Scan(from, to) {
			if id, _ := ReadID(k[len(prefix):]); !yield(id, value) {
				return
			}
		}
	}
}

// Key is the state of one mailbox.
type Key struct {
	ID
	Waiting uint64     // calls without a permit, including Next
	Next    Entry      // the first of them
	Ticket  uint64     // Next's ticket in its socket's ready queue; 0 while the key is blocked
	Limited LimitOffer // replaces Ticket if Next has a shared limit

	Permits uint64
	Holders []uint64 // up to messages.MaxBusyLimit of the calls with a permit, oldest first
	Chain   Chain

	Pace        ratelimit.Limit
	Pending     uint64 // the waiting call that the next debounced call replaces
	Since       int64  // when the first call that Pending has replaced arrived
	QuietAt     int64  // when the debounce period ends, or the next batch is due; 0 once it has or is
	Bytes       uint64 // the size of the waiting calls, until that batch is due
	CachedUntil int64  // 0 without a cached result
	Timer       int64  // when the key's timer fires; 0 without a timer

	Overrides

	// Remote counts the calls that hold a permit in other shards, by the route under which the key left them.
	Remote []RemotePermits
	// Left is the version of the route under which the key has left this shard, or 0 if it is here. The record
	// then remains only for the calls that have a permit.
	Left uint32

	stored bool
}

// LimitOffer is the position of a call in a shared limit.
type LimitOffer struct {
	Limit, Key string
	Queue      uint64
	Calls      uint64 // the waiting calls that the limit counts for it; 0 if there is no offer
}

// Overrides are the settings that a user gave to one key.
type Overrides struct {
	Paused      bool
	Concurrency *int32
	Rate        *string
}

// Load reads a key. An idle key is returned empty.
func Load(view kv.View, id ID) *Key {
	if value, ok := view.Get(id.StoreKey(records)); ok {
		return decode(id, value)
	}
	return &Key{ID: id}
}

// Prefetch names the key that Load reads.
func Prefetch(p kv.Prefetcher, id ID) { p.Prefetch(id.StoreKey(records)) }

// In returns the keys of a scope that are not idle. See Scan for after.
func In(view kv.View, scope uint32, after *string) iter.Seq[*Key] {
	return func(yield func(*Key) bool) {
		for id, value := range Scan(view, records, scope, after) {
			if !yield(decode(id, value)) {
				return
			}
		}
	}
}

// All returns every stored key.
func All(view kv.View) (all []*Key) {
	for k, value := range view.Scan([]byte(records), kv.PrefixEnd([]byte(records))) {
		id, _ := ReadID(k[len(records):])
		all = append(all, decode(id, value))
	}
	return all
}

// Idle reports whether the key has nothing to store.
func (k *Key) Idle() bool {
	return k.Waiting+k.Permits == 0 && k.Timer == 0 && k.Overrides == Overrides{} && len(k.Remote) == 0
}

// Grant counts a call's permit.
func (k *Key) Grant(seq uint64) {
	k.Permits++
	if len(k.Holders) < messages.MaxBusyLimit {
		k.Holders = append(k.Holders, seq)
	}
}

// Release returns a call's permit.
func (k *Key) Release(seq uint64) {
	if k.Permits == 0 {
		codec.Fail("call %d releases a permit of key %q, which has granted none", seq, k.Name)
	}
	k.Permits--
	if i := slices.Index(k.Holders, seq); i >= 0 {
		k.shortenChain(i)
		k.Holders = slices.Delete(k.Holders, i, i+1)
	}
}

// Save writes the key.
func (k *Key) Save(tx kv.Tx) {
	b := make([]byte, 0, 48)
	for _, n := range [...]uint64{k.Waiting, k.Next.Seq, uint64(k.Next.Socket), k.Ticket, k.Permits, k.Pending, uint64(len(k.Holders))} {
		b = binary.AppendUvarint(b, n)
	}
	for _, seq := range k.Holders {
		b = binary.AppendUvarint(b, seq)
	}
	for _, n := range [...]int64{int64(k.Next.Priority), k.Since, k.QuietAt, k.CachedUntil, k.Timer} {
		b = binary.AppendVarint(b, n)
	}
	b = codec.Flag(k.Pace.Append(b), k.Paused)
	if b = codec.Flag(b, k.Concurrency != nil); k.Concurrency != nil {
		b = binary.AppendVarint(b, int64(*k.Concurrency))
	}
	if b = codec.Flag(b, k.Rate != nil); k.Rate != nil {
		b = codec.Text(b, *k.Rate)
	}
	hasMoved := k.Left != 0 || len(k.Remote) > 0
	hasTail := hasMoved || k.QuietAt != 0 && k.Bytes != 0
	if k.Chain != (Chain{}) || k.Limited.Calls != 0 || hasTail {
		b = binary.AppendUvarint(append(b, byte(k.Chain.Stage)), k.Chain.Void)
	}
	if o := k.Limited; o.Calls != 0 || hasTail {
		b = binary.AppendUvarint(binary.AppendUvarint(codec.Text(codec.Text(b, o.Limit), o.Key), o.Queue), o.Calls)
	}
	if hasTail {
		b = binary.AppendUvarint(binary.AppendUvarint(b, k.Bytes), uint64(k.Left))
		for _, r := range k.Remote {
			b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(r.Left)), r.Calls)
		}
	}
	tx.Set(k.StoreKey(records), b)
	k.stored = true
}

// Delete removes the key's record, if it has one.
func (k *Key) Delete(tx kv.Tx) {
	if k.stored {
		tx.Delete(k.StoreKey(records))
		k.stored = false
	}
}

func decode(id ID, value []byte) *Key {
	r := codec.Reader{What: "record of a mailbox key", Rest: value}
	k := &Key{ID: id, stored: true, Waiting: r.Uint(), Next: Entry{Seq: r.Uint(), Socket: uint32(r.Uint())}, Ticket: r.Uint(), Permits: r.Uint(), Pending: r.Uint()}
	for range r.Uint() {
		k.Holders = append(k.Holders, r.Uint())
	}
	k.Next.Priority, k.Since, k.QuietAt, k.CachedUntil, k.Timer = int32(r.Int()), r.Int(), r.Int(), r.Int(), r.Int()
	k.Pace, k.Paused = ratelimit.Read(&r), r.Flag()
	if r.Flag() {
		n := int32(r.Int())
		k.Concurrency = &n
	}
	if r.Flag() {
		rate := r.Text()
		k.Rate = &rate
	}
	if r.More() {
		k.Chain = Chain{ChainStage(r.Uint()), r.Uint()}
	}
	if r.More() {
		k.Limited = LimitOffer{r.Text(), r.Text(), r.Uint(), r.Uint()}
	}
	if r.More() {
		k.Bytes, k.Left = r.Uint(), uint32(r.Uint())
	}
	for r.More() {
		k.Remote = append(k.Remote, RemotePermits{uint32(r.Uint()), r.Uint()})
	}
	return k
}

// Cache stores a call's result for a key.
func Cache(tx kv.Tx, id ID, call messages.CallID, result []byte) {
	tx.Set(id.StoreKey(results), slices.Concat(call[:], result))
}

// Cached returns a copy of a key's cached result, and the call that produced it.
func Cached(view kv.View, id ID) (call messages.CallID, result []byte) {
	value, ok := view.Get(id.StoreKey(results))
	if !ok {
		codec.Fail("key %q has no cached result", id.Name)
	}
	return messages.CallID(value[:len(call)]), slices.Clone(value[len(call):])
}

// Producers returns the encoded IDs of the keys with a cached result, from one on, each with the call that
// produced the result.
func Producers(view kv.View, from []byte) iter.Seq2[[]byte, messages.CallID] {
	return func(yield func([]byte, messages.CallID) bool) {
		for k, value := range view.Scan(append([]byte(results), from...), kv.PrefixEnd([]byte(results))) {
			if !yield(slices.Clone(k[len(results):]), messages.CallID(value)) {
				return
			}
		}
	}
}

// FindCached decodes an ID from Producers, if that key still has a cached result.
func FindCached(view kv.View, encoded []byte) (id ID, ok bool) {
	if _, ok = view.Get(append([]byte(results), encoded...)); ok {
		id, _ = ReadID(encoded)
	}
	return id, ok
}

// Uncache deletes a key's cached result.
func Uncache(tx kv.Tx, id ID) { tx.Delete(id.StoreKey(results)) }

// Count returns the numbers of stored queue entries, cached results, groups and followers.
func Count(view kv.View) (n [4]int) {
	for i, prefix := range [...]string{queues, results, groups, followers} {
		for range view.Scan([]byte(prefix), kv.PrefixEnd([]byte(prefix))) {
			n[i]++
		}
	}
	return n
}
