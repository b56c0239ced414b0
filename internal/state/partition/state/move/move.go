// Package move stores where the actors of a spread class belong, and which of them are on their way.
// Package moves transfers them. A socket's mailbox keys have the same records, under the name from shard.KeysOf.
// This package also indexes relayed calls.
//
// Store keys, where CLASS is a processor's ID and a class's name, and ACTOR is CLASS and an actor's ID:
//
//	V/c/ CLASS          partition(1) ClassMove; every partition has it, because any of them can send to the class
//	V/s/ socket         the CLASS of a method's socket
//	V/t/ ACTOR          ActorTransit; absent unless the actor is awaited or must leave
//	V/q/ ACTOR          the actor may be ready to leave
//	V/p/ CLASS to(1) id the actor is ready, but waits for disk space or for other large actors
//	V/d                 the set of partitions that are low on disk space
//	V/h/ ACTOR seq(8)   a call that waits for the actor to arrive: the version of its route, and 1 if it merges
//	V/w/ CLASS          the class waits for acknowledgements of the outbox
//	V/b/ from(16) held(16)         a Wait: its ACTOR
//	V/a/ ACTOR from(16) held(16)   the same Wait
//	V/r/ seq(8)                    a relayed call, which lists omit
package move

import (
	"encoding/binary"
	"iter"
	"math"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/cache"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

const (
	classes  = "V/c/"
	sockets  = "V/s/"
	transits = "V/t/"
	queued   = "V/q/"
	parked   = "V/p/"
	lowSpace = "V/d"
	held     = "V/h/"
	waiting  = "V/w/"
	relayed  = "V/r/"

	waitsByCall  = "V/b/"
	waitsByActor = "V/a/"
)

// Name identifies a class in all partitions.
type Name struct{ Processor, Class string }

func (n Name) key(prefix string) []byte {
	b := append(make([]byte, 0, len(prefix)+len(n.Processor)+len(n.Class)+4), prefix...)
	return codec.Text(codec.Text(b, n.Processor), n.Class)
}

func (n Name) actorKey(prefix, actor string) []byte { return codec.Text(n.key(prefix), actor) }

// String returns the encoded name, which ReadName decodes.
func (n Name) String() string { return string(n.key("")) }

// ReadName decodes the name at the start of b, and returns the bytes after it.
func ReadName(b []byte) (Name, []byte) {
	r := codec.Reader{What: "name of a class", Rest: b}
	return Name{r.Text(), r.Text()}, r.Rest
}

func decode[M proto.Message](value []byte, m M) M {
	if err := proto.Unmarshal(value, m); err != nil {
		codec.Fail("cannot decode %T: %v", m, err)
	}
	return m
}

func encode(m proto.Message) []byte {
	value, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend([]byte{}, m)
	if err != nil {
		codec.Fail("cannot encode %T: %v", m, err)
	}
	return value
}

func scan(view kv.View, prefix []byte) iter.Seq2[[]byte, []byte] {
	return view.Scan(prefix, kv.PrefixEnd(prefix))
}

// Class is what a partition knows about the route of a class.
type Class struct {
	Name
	Here messages.GroupID // the partition that stores the record
	*messages.ClassMove
}

func decodeClass(n Name, value []byte) *Class {
	return &Class{n, messages.GroupID(value[0]), decode(value[1:], new(messages.ClassMove))}
}

// Load returns a class, or nil if the partition has no route for it.
func Load(view kv.View, n Name) *Class {
	value, ok := view.Get(n.key(classes))
	if !ok {
		return nil
	}
	return decodeClass(n, value)
}

// Peek is like Load, but reuses a decoded class, which the caller must not change.
func Peek(view kv.View, n Name) *Class {
	return cache.Decode(view, n.key(classes), func(value []byte) *Class { return decodeClass(n, value) })
}

// OfSocket returns the class of a method's socket in any partition, or nil if it has no route. The caller must not
// change it.
func OfSocket(view kv.View, socket string) *Class {
	value, ok := view.Get([]byte(sockets + socket))
	if !ok {
		return nil
	}
	n, _ := ReadName(value)
	return Peek(view, n)
}

// All returns every class that has a route.
func All(view kv.View) (all []*Class) {
	for key, value := range scan(view, []byte(classes)) {
		n, _ := ReadName(key[len(classes):])
		all = append(all, decodeClass(n, value))
	}
	return all
}

// Save writes the class.
func (c *Class) Save(tx kv.Tx) {
	tx.Set(c.key(classes), append([]byte{byte(c.Here)}, encode(c.ClassMove)...))
}

// SetSockets replaces the sockets of the class's methods. The caller saves the class.
func (c *Class) SetSockets(tx kv.Tx, ids []string) {
	for _, id := range c.Sockets {
		tx.Delete([]byte(sockets + id))
	}
	c.Sockets = ids
	for _, id := range ids {
		tx.Set([]byte(sockets+id), c.key(""))
	}
}

// Delete removes the class and the records of its actors. Held calls remove their own entries.
func (c *Class) Delete(tx kv.Tx) {
	c.SetSockets(tx, nil)
	dropWaits(tx, c.key(waitsByActor), math.MaxInt)
	keys := [][]byte{c.key(classes), c.key(waiting)}
	for _, prefix := range []string{transits, queued, parked} {
		for key := range scan(tx, c.key(prefix)) {
			keys = append(keys, append([]byte(nil), key...))
		}
	}
	for _, key := range keys {
		tx.Delete(key)
	}
}

// SetWaiting records whether the class waits for acknowledgements.
func (c *Class) SetWaiting(tx kv.Tx, waits bool) {
	if waits {
		tx.Set(c.key(waiting), []byte{})
	} else {
		tx.Delete(c.key(waiting))
	}
}

// Waiting returns the classes that wait for acknowledgements.
func Waiting(view kv.View) (names []Name) {
	for key := range scan(view, []byte(waiting)) {
		n, _ := ReadName(key[len(waiting):])
		names = append(names, n)
	}
	return names
}

// Transit is an actor that this partition awaits or must send on.
type Transit struct {
	Actor string
	*messages.ActorTransit

	stored bool
}

// IsStored reports whether the actor had a record when it was loaded or last saved.
func (t *Transit) IsStored() bool { return t.stored }

// Transit returns an actor's record, which is empty if it has none.
func (c *Class) Transit(view kv.View, actor string) *Transit {
	t := &Transit{Actor: actor, ActorTransit: new(messages.ActorTransit)}
	if c.Transits > 0 {
		if value, ok := view.Get(c.actorKey(transits, actor)); ok {
			t.stored = true
			decode(value, t.ActorTransit)
		}
	}
	return t
}

// IsInTransit reports whether an actor has a record. It is cheaper than loading the class.
func (n Name) IsInTransit(view kv.View, actor string) bool {
	_, ok := view.Get(n.actorKey(transits, actor))
	return ok
}

// SaveTransit writes an actor's record, or deletes it if nothing is left to do. The caller saves the class.
func (c *Class) SaveTransit(tx kv.Tx, t *Transit) {
	needed := t.Leaves != 0 || len(t.Awaited) > 0 || t.stored && len(c.Held(tx, t.Actor, 1)) > 0
	switch {
	case needed && !t.stored:
		c.Transits++
	case !needed && t.stored:
		c.Transits--
		tx.Delete(c.actorKey(transits, t.Actor))
	}
	if t.stored = needed; needed {
		tx.Set(c.actorKey(transits, t.Actor), encode(t.ActorTransit))
	}
}

// InTransit returns up to limit actors that have a record, after the given one if that is not nil.
func (c *Class) InTransit(view kv.View, after *string, limit int) []string {
	return c.actors(view, transits, after, limit)
}

func (c *Class) actors(view kv.View, prefix string, after *string, limit int) (actors []string) {
	all := c.key(prefix)
	from := all
	if after != nil {
		from = kv.PrefixEnd(c.actorKey(prefix, *after))
	}
	for key := range view.Scan(from, kv.PrefixEnd(all)) {
		if len(actors) == limit {
			break
		}
		actors = append(actors, readActor(key[len(all):]))
	}
	return actors
}

func readActor(b []byte) string {
	r := codec.Reader{What: "key of a moving actor", Rest: b}
	return r.Text()
}

// Queue notes that an actor may be ready to leave.
func (c *Class) Queue(tx kv.Tx, actor string) { tx.Set(c.actorKey(queued, actor), []byte{}) }

// Queued returns up to limit actors that may be ready to leave. It continues after the last one that was
// unqueued, and wraps around. Otherwise a steady load would keep the actors with the highest IDs waiting.
func (c *Class) Queued(view kv.View, limit int) []string {
	actors := c.actors(view, queued, c.LastUnqueued, limit)
	if c.LastUnqueued == nil {
		return actors
	}
	for _, actor := range c.actors(view, queued, nil, limit-len(actors)) {
		if len(actors) > 0 && actor == actors[0] { // the queue has no others
			break
		}
		actors = append(actors, actor)
	}
	return actors
}

// Unqueue reverses Queue. The caller saves the class.
func (c *Class) Unqueue(tx kv.Tx, actor string) {
	tx.Delete(c.actorKey(queued, actor))
	c.LastUnqueued = &actor
}

// HeldCall is a call that waits for its actor to arrive.
type HeldCall struct {
	Seq     uint64
	Version uint32 // of the route that has sent it here
	Merges  bool   // the rules of its key had busy, debounce or cache when it arrived
}

func (n Name) heldKey(actor string, seq uint64) []byte {
	return binary.BigEndian.AppendUint64(n.actorKey(held, actor), seq)
}

// Hold adds a call to those that wait for an actor.
func (n Name) Hold(tx kv.Tx, actor string, h HeldCall) {
	value := binary.BigEndian.AppendUint32(nil, h.Version)
	if h.Merges {
		value = append(value, 1)
	}
	tx.Set(n.heldKey(actor, h.Seq), value)
}

// Unhold reverses Hold.
func (n Name) Unhold(tx kv.Tx, actor string, seq uint64) { tx.Delete(n.heldKey(actor, seq)) }

// HeldVersion returns the Version of a call, if it is among those that wait for an actor.
func (n Name) HeldVersion(view kv.View, actor string, seq uint64) (uint32, bool) {
	value, ok := view.Get(n.heldKey(actor, seq))
	if !ok {
		return 0, false
	}
	return binary.BigEndian.Uint32(value), true
}

// Held returns the first calls that wait for an actor, up to limit.
func (n Name) Held(view kv.View, actor string, limit int) []HeldCall {
	return n.HeldFrom(view, actor, 0, limit)
}

// HeldFrom is like Held, but starts at a position.
func (n Name) HeldFrom(view kv.View, actor string, from uint64, limit int) (calls []HeldCall) {
	for key, value := range view.Scan(n.heldKey(actor, from), kv.PrefixEnd(n.actorKey(held, actor))) {
		if len(calls) == limit {
			break
		}
		calls = append(calls, HeldCall{binary.BigEndian.Uint64(key[len(key)-8:]), binary.BigEndian.Uint32(value), len(value) > 4})
	}
	return calls
}

// CountHeld returns the number of held calls of all classes. It is for checks.
func CountHeld(view kv.View) (n int) {
	for range scan(view, []byte(held)) {
		n++
	}
	return n
}
