// Package ready stores queues of calls that need only a slot. Unlike a mailbox, such a queue is
// ordered by when a call joined it, so keys that rejoin after each lease take turns.
package ready

import (
	"encoding/binary"
	"iter"
	"math"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

// Name identifies a queue. The store key of an entry is:
//
//	K/r/ socket(4) rank(4) ticket(8)   seq of a keyed call; rank is the inverted priority
//	K/w/ socket(4) rank(4) ticket(8)   seq of a woken durable call
//	K/v/ version woken(1) socket(4) rank(4) ticket(8)   seq of a call that waits for a version
type Name struct {
	prefix string
	socket uint32
}

// Keyed returns the name of a socket's queue of keyed calls.
func Keyed(socket uint32) Name { return Name{"K/r/", socket} }

// Woken returns the name of a socket's queue of durable calls that are due for another turn.
func Woken(socket uint32) Name { return Name{"K/w/", socket} }

// OfVersion returns the name of a socket's queue of new or woken calls that wait for a version.
func OfVersion(socket uint32, version string, woken bool) Name {
	return Name{string(codec.Flag(codec.Text([]byte("K/v/"), version), woken)), socket}
}

func (n Name) start() []byte {
	return binary.BigEndian.AppendUint32(append(make([]byte, 0, 20), n.prefix...), n.socket)
}

func (n Name) key(at Position) []byte {
	rank := uint32(int64(math.MaxInt32) - int64(at.Priority))
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(n.start(), rank), at.Ticket)
}

// Position is where a call is in a queue.
type Position struct {
	Priority int32
	Ticket   uint64 // from 1
}

func (p Position) before(q Position) bool {
	return p.Priority > q.Priority || p.Priority == q.Priority && p.Ticket < q.Ticket
}

// Queue holds the counters of a queue. Its zero value is an empty queue.
type Queue struct {
	Calls   uint64
	Tickets uint64   // issued so far
	head    Position // no entry is before it, so scans can skip the tombstones there
}

// Put adds a call behind all others of its priority, and returns its ticket.
func (q *Queue) Put(tx kv.Tx, n Name, priority int32, seq uint64) uint64 {
	q.Tickets++
	at := Position{priority, q.Tickets}
	if q.Calls == 0 || at.before(q.head) {
		q.head = at
	}
	q.Calls++
	tx.Set(n.key(at), binary.AppendUvarint(nil, seq))
	return at.Ticket
}

// Remove deletes the entry at a position.
func (q *Queue) Remove(tx kv.Tx, n Name, at Position) {
	if q.Calls == 0 {
		codec.Fail("queue %s%d is empty but has an entry to remove", n.prefix, n.socket)
	}
	q.Calls--
	tx.Delete(n.key(at))
	if at == q.head {
		q.head.Ticket++
	}
}

// First returns the first call of a queue that is not empty.
func (q *Queue) First(view kv.View, n Name) uint64 {
	if value, ok := view.Get(n.key(q.head)); ok { // much cheaper than a scan, and usually a hit
		return readSeq(value)
	}
	for at, seq := range n.from(view, n.key(q.head)) {
		q.head = at
		return seq
	}
	codec.Fail("queue %s%d counts %d calls but has none", n.prefix, n.socket, q.Calls)
	return 0
}

// NextBatch returns up to size calls from the front of the queue, but only at every size-th ticket. Call
// First before it.
func (q *Queue) NextBatch(view kv.View, n Name, size int) (seqs []uint64) {
	if q.Calls < 2 || q.head.Ticket%uint64(size) != 1 {
		return nil
	}
	for _, seq := range n.from(view, n.key(q.head)) {
		if seqs = append(seqs, seq); len(seqs) == min(size, int(q.Calls)) {
			break
		}
	}
	return seqs
}

// All returns a queue's entries in order.
func (n Name) All(view kv.View) iter.Seq2[Position, uint64] { return n.from(view, n.start()) }

func (n Name) from(view kv.View, start []byte) iter.Seq2[Position, uint64] {
	return func(yield func(Position, uint64) bool) {
		for k, value := range view.Scan(start, kv.PrefixEnd(n.start())) {
			k = k[len(k)-12:]
			at := Position{int32(int64(math.MaxInt32) - int64(binary.BigEndian.Uint32(k))), binary.BigEndian.Uint64(k[4:])}
			if !yield(at, readSeq(value)) {
				return
			}
		}
	}
}

func readSeq(value []byte) uint64 {
	r := codec.Reader{What: "entry of a ready queue", Rest: value}
	return r.Uint()
}

// Append appends the encoded counters to b.
func (q *Queue) Append(b []byte) []byte {
	b = binary.AppendUvarint(binary.AppendUvarint(b, q.Calls), q.Tickets)
	return binary.AppendUvarint(binary.AppendVarint(b, int64(q.head.Priority)), q.head.Ticket)
}

// Read decodes the counters that Append encoded.
func Read(r *codec.Reader) Queue {
	return Queue{Calls: r.Uint(), Tickets: r.Uint(), head: Position{int32(r.Int()), r.Uint()}}
}
