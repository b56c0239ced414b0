// Package limit stores the limits that the functions and steps of a processor share.
//
// A limit has a Queue for each socket with waiting calls, and a Key has a Lane in each queue that has
// one of its calls. A key that is not blocked offers the first call of each lane to the lane's queue.
// Choosing the next call therefore never visits a blocked key, or the calls of a blocked socket.
//
// Store keys, where limit is Limit.Number:
//
//	U/l/ processor name                          Limit
//	U/k/ limit(4) key                            Key; absent while the key is idle
//	U/o/ limit(4) queue(8) rank(4) ticket(8)     an offer after the queue's first: its key
//	U/c/ limit(4) queue(8) key rank(4) seq(8)    a call after the lane's first
package limit

import (
	"encoding/binary"
	"iter"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

const (
	limits = "U/l/"
	keys   = "U/k/"
	offers = "U/o/"
	calls  = "U/c/"
)

// ID identifies a limit.
type ID struct{ Processor, Name string }

// Append appends the encoded ID to b.
func (id ID) Append(b []byte) []byte { return codec.Text(codec.Text(b, id.Processor), id.Name) }

// ReadID decodes the ID at the start of b, and returns the bytes after it.
func ReadID(b []byte) (ID, []byte) {
	r := codec.Reader{What: "ID of a shared limit", Rest: b}
	id := ID{r.Text(), r.Text()}
	return id, r.Rest
}

// Declaration is the part of a limit that follows the code.
type Declaration struct {
	Total, PerKey Rules
	PerTag        string
	Undeclared    bool // only other code than the current declares the limit
	Dropped       bool // the limit was pruned; its record remains, so that steps can still name it

	Home     messages.GroupID // the partition that counts the places, or 0 if this one does
	Expected bool             // only another shard has received the declaration so far
}

// Limit is the state of one shared limit.
type Limit struct {
	ID
	Number uint32
	Declaration
	Usage
	Sharing
	Queues []*Queue // none is empty

	Sweeping  bool   // a timer is applying a new declaration to the keys
	SweepFrom string // the key at which that timer continues

	tickets, queues uint64 // issued so far
}

// Class distinguishes the calls of a socket that can start under different conditions.
type Class uint8

// The classes of calls.
const (
	Ordinary Class = iota
	Exempt         // the call is exempt from its socket's backpressure
	Holder         // the call holds an ordered socket
)

// Route is what the calls of a queue have in common.
type Route struct {
	Socket  uint32
	Version string // the version whose slots the calls needed when they arrived
	Class   Class

	Shard  messages.GroupID // that of the calls if they are stand-ins, whose entries have positions in that shard
	Remote uint64           // that shard's number of the queue
}

// Queue has the waiting calls of one route.
type Queue struct {
	Route
	Number  uint64
	Waiting uint64 // the sum of its lanes' Waiting
	Offers  List   // ordered by the keys' tickets
	Parked  bool   // its shard has declined a grant, and has not asked again
}

// Queue returns the queue with a number, which must exist.
func (l *Limit) Queue(number uint64) *Queue {
	i := slices.IndexFunc(l.Queues, func(q *Queue) bool { return q.Number == number })
	if i < 0 {
		codec.Fail("shared limit %s has no queue %d", l.Name, number)
	}
	return l.Queues[i]
}

// QueueOf returns the queue of a route, or nil.
func (l *Limit) QueueOf(route Route) *Queue {
	if i := slices.IndexFunc(l.Queues, func(q *Queue) bool { return q.Route == route }); i >= 0 {
		return l.Queues[i]
	}
	return nil
}

func (l *Limit) queueFor(route Route) *Queue {
	if q := l.QueueOf(route); q != nil {
		return q
	}
	l.queues++
	q := &Queue{Route: route, Number: l.queues}
	l.Queues = append(l.Queues, q)
	return q
}

// KeyOf returns a call's key, unless the call is a step and the limit has no PerTag.
func (l *Limit) KeyOf(c *messages.Call) string {
	if l.PerTag == "" {
		return c.MailboxKey
	}
	value, _ := c.SentTag(l.PerTag)
	return value
}

// Ready reports whether the limit allows one of its waiting calls to start. Away from home, it reports
// whether the limit needs a slot.
func (l *Limit) Ready() bool {
	if l.IsAway() {
		return l.AskedUntil != 0 || !l.Dropped && slices.ContainsFunc(l.Queues, l.NeedsSlot)
	}
	cause, _ := l.Blocked(l.Total)
	return cause == "" && !l.Dropped && !l.Expected && slices.ContainsFunc(l.Queues, l.HasOffer)
}

// Offers returns the offers of a queue in order.
func (l *Limit) Offers(view kv.View, q *Queue) iter.Seq[Entry] {
	return q.Offers.all(view, listName{offers, l.Number, q.Number, ""})
}

// Load reads a limit. It returns nil if there is none.
func Load(view kv.View, id ID) *Limit {
	if value, ok := view.Get(id.Append([]byte(limits))); ok {
		return decode(id, value)
	}
	return nil
}

// All returns the limits of a processor, or those of all processors if the ID is empty.
func All(view kv.View, processor string) (all []*Limit) {
	prefix := []byte(limits)
	if processor != "" {
		prefix = codec.Text(prefix, processor)
	}
	for k, value := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
		id, _ := ReadID(k[len(limits):])
		all = append(all, decode(id, value))
	}
	return all
}

// Save writes the limit.
func (l *Limit) Save(tx kv.Tx) {
	b := l.PerKey.append(l.Total.append(binary.AppendUvarint(make([]byte, 0, 128), uint64(l.Number))))
	b = codec.Flag(codec.Flag(codec.Text(b, l.PerTag), l.Undeclared), l.Dropped)
	b = codec.Text(codec.Flag(l.Usage.append(b), l.Sweeping), l.SweepFrom)
	b = appendUints(b, l.tickets, l.queues, uint64(len(l.Queues)))
	for _, q := range l.Queues {
		b = codec.Text(appendUints(b, uint64(q.Socket)), q.Version)
		b = q.Offers.append(appendUints(b, uint64(q.Class), q.Number, q.Waiting))
	}
	if l.hasCosts() || l.Total.CostRate != "" || l.PerKey.CostRate != "" || l.hasSharing() {
		b = l.appendCosts(codec.Text(codec.Text(b, l.Total.CostRate), l.PerKey.CostRate))
	}
	if l.hasSharing() {
		b = l.appendSharing(b)
	}
	tx.Set(l.ID.Append([]byte(limits)), b)
}

// Delete removes a limit that has no keys.
func (l *Limit) Delete(tx kv.Tx) { tx.Delete(l.ID.Append([]byte(limits))) }

func decode(id ID, value []byte) *Limit {
	r := &codec.Reader{What: "record of a shared limit", Rest: value}
	l := &Limit{ID: id, Number: uint32(r.Uint()),
		Declaration: Declaration{Total: readRules(r), PerKey: readRules(r), PerTag: r.Text(), Undeclared: r.Flag(), Dropped: r.Flag()},
		Usage:       readUsage(r), Sweeping: r.Flag(), SweepFrom: r.Text(), tickets: r.Uint(), queues: r.Uint()}
	for range r.Uint() {
		route := Route{Socket: uint32(r.Uint()), Version: r.Text(), Class: Class(r.Uint())}
		l.Queues = append(l.Queues, &Queue{Route: route, Number: r.Uint(), Waiting: r.Uint(), Offers: readList(r)})
	}
	if r.More() {
		l.Total.CostRate, l.PerKey.CostRate = r.Text(), r.Text()
		l.readCosts(r)
	}
	if r.More() {
		l.readSharing(r)
	}
	return l
}

func appendUints(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

// Count returns the number of store keys of all limits.
func Count(view kv.View) (n uint64) {
	for _, prefix := range [...]string{limits, keys, offers, calls, waitingStandIns, placedStandIns, placedCalls} {
		for range view.Scan([]byte(prefix), kv.PrefixEnd([]byte(prefix))) {
			n++
		}
	}
	return n
}
