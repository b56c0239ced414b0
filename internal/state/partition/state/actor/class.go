// Package actor stores actor classes, and the state and reminders of their actors.
//
// Store keys, where ID is a keyed.ID:
//
//	A/n/ length processor class   the class's scope
//	A/c/ scope(4)                 Class
//	A/m/ scope(4) method          the ID of the method's socket
//	A/d/ ID                       the number of delayed calls that are not reminders
//	A/f/ ID                       Feed
//	A/i/ scope(4)                 the class's list of Index
//	A/j/ index(4) value actor     an Entry of an index; empty, except for the note of a Mark
//	A/k/ hash(2)                  when an actor with that short hash was last erased
//	A/l/                          the version of the visits of all actors that have none
//	A/o/ node                     the last two Senders
//	A/r/ ID method                Reminder
//	A/s/ ID                       State
//	A/t/ ID                       messages.ActorVisits
//	A/u/ length server ID         empty: the server has a visit to the actor
//	A/v/ seq(8)                   a snapshot: the State that a running read-only call uses
//	A/w/ length processor method  Absence
//	A/x/ ID                       Expiry; only in a class whose state expires
package actor

import (
	"bytes"
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

const (
	names     = "A/n/"
	classes   = "A/c/"
	methods   = "A/m/"
	delays    = "A/d/"
	reminders = "A/r/"
	states    = "A/s/"
	snapshots = "A/v/"
	expiries  = "A/x/"
)

// Class is an actor class. It outlives the sockets of its methods.
type Class struct {
	Scope  uint32
	Expire int64  // milliseconds; 0 if state never expires
	Actors uint64 // those that have state

	LoadTime int64 // milliseconds that the constructor last took; 0 unless that exceeds messages.SlowLoad
	HasMaps  bool  // an actor has written a stored map; otherwise no call needs to look for one

	HasVisits bool // an actor has had a visit; otherwise no call needs to look for one

	hasIndexes bool   // otherwise no write needs to look for them
	readers    []byte // see AddReader
}

// The flags of a stored class.
const (
	flagMaps = 1 << iota
	flagIndexes
	flagVisits
)

func nameKey(processor, class string) []byte {
	return append(codec.Text([]byte(names), processor), class...)
}

func scoped(prefix string, scope uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte(prefix), scope)
}

// FindClass returns a processor's class by name.
func FindClass(view kv.View, processor, name string) (*Class, bool) {
	value, ok := view.Get(nameKey(processor, name))
	if !ok {
		return nil, false
	}
	return LoadClass(view, binary.BigEndian.Uint32(value))
}

// LoadClass returns the class with a scope, unless it was removed.
func LoadClass(view kv.View, scope uint32) (*Class, bool) {
	value, ok := view.Get(scoped(classes, scope))
	if !ok {
		return nil, false
	}
	r := codec.Reader{What: "actor class", Rest: value}
	c := &Class{Scope: scope, Expire: r.Int(), Actors: r.Uint()}
	if r.More() {
		c.LoadTime = r.Int()
	}
	if r.More() {
		flags := r.Uint()
		c.HasMaps, c.hasIndexes, c.HasVisits = flags&flagMaps != 0, flags&flagIndexes != 0, flags&flagVisits != 0
	}
	c.readers = bytes.Clone(r.Rest)
	return c, true
}

// ClassNames returns the names of a processor's classes.
func ClassNames(view kv.View, processor string) (all []string) {
	prefix := nameKey(processor, "")
	for k := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
		all = append(all, string(k[len(prefix):]))
	}
	return all
}

// NewClass names a class. The caller saves it.
func NewClass(tx kv.Tx, processor, name string, scope uint32) *Class {
	tx.Set(nameKey(processor, name), binary.BigEndian.AppendUint32(nil, scope))
	return &Class{Scope: scope}
}

// Save writes the class.
func (c *Class) Save(tx kv.Tx) {
	b := binary.AppendUvarint(binary.AppendVarint(nil, c.Expire), c.Actors)
	var flags byte
	if c.HasMaps {
		flags |= flagMaps
	}
	if c.hasIndexes {
		flags |= flagIndexes
	}
	if c.HasVisits {
		flags |= flagVisits
	}
	if c.LoadTime > 0 || flags != 0 {
		b = binary.AppendVarint(b, c.LoadTime)
	}
	hasReaders := c.LoadTime > 0 && len(c.readers) > 0
	if flags != 0 || hasReaders {
		b = append(b, flags)
	}
	if hasReaders {
		b = append(b, c.readers...)
	}
	tx.Set(scoped(classes, c.Scope), b)
}

// Delete removes the class, but not the entries that Remains returns.
func (c *Class) Delete(tx kv.Tx, processor, name string) {
	tx.Delete(nameKey(processor, name))
	tx.Delete(scoped(classes, c.Scope))
}

// SetMethod records the socket of a method.
func SetMethod(tx kv.Tx, scope uint32, method, socket string) {
	tx.Set(append(scoped(methods, scope), method...), []byte(socket))
}

// Method returns the ID of the socket that a method last had, or "".
func Method(view kv.View, scope uint32, method string) string {
	value, _ := view.Get(append(scoped(methods, scope), method...))
	return string(value)
}

// HookMethod returns the name under which SetMethod records a class's hook. No method can have it.
func HookMethod(event string) string { return "." + event }

// AnyMethod returns the socket ID of one of a class's methods, or "" if it has none.
func AnyMethod(view kv.View, scope uint32) string {
	all := scoped(methods, scope)
	for _, value := range view.Scan(all, kv.PrefixEnd(all)) {
		return string(value)
	}
	return ""
}

// Remains returns up to limit store keys of a class's methods, reminders, states, visits and expiries,
// from the store key from on.
func Remains(view kv.View, scope uint32, from []byte, limit int) (keys [][]byte) {
	for _, prefix := range [...]string{methods, reminders, states, visits, expiries} { // in store order
		start := scoped(prefix, scope)
		end := kv.PrefixEnd(start)
		if bytes.Compare(from, end) >= 0 {
			continue
		}
		if bytes.Compare(from, start) > 0 {
			start = from
		}
		for k := range view.Scan(start, end) {
			if keys = append(keys, bytes.Clone(k)); len(keys) >= limit {
				return keys
			}
		}
	}
	return keys
}
