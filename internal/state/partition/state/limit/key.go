package limit

import (
	"encoding/binary"
	"iter"
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

// KeyID identifies a key.
type KeyID struct {
	Limit uint32 // its number
	Name  string
}

func (id KeyID) storeKey() []byte {
	return append(binary.BigEndian.AppendUint32(append(make([]byte, 0, 8+len(id.Name)), keys...), id.Limit), id.Name...)
}

// Key is the state of one key of a limit.
type Key struct {
	KeyID
	Usage
	Ticket uint64 // its position among the keys that take turns; 0 while it is blocked or has no waiting call
	Lanes  []Lane // none is empty after UpdateOffers
	stored bool
}

// Lane has a key's calls in one queue.
type Lane struct {
	Queue   uint64
	Waiting uint64 // its calls, and those after them in their mailbox keys
	Calls   List
	Offer   Entry // its entry in the queue's offers, or the zero value
}

// Lane returns the key's lane in a queue. It must exist.
func (k *Key) Lane(queue uint64) *Lane {
	i := slices.IndexFunc(k.Lanes, func(lane Lane) bool { return lane.Queue == queue })
	if i < 0 {
		codec.Fail("key %q of a shared limit has no call in queue %d", k.Name, queue)
	}
	return &k.Lanes[i]
}

func (k *Key) laneName(queue uint64) listName { return listName{calls, k.Limit, queue, k.Name} }

// Calls returns the calls of the key's lane in a queue, in order.
func (k *Key) Calls(view kv.View, queue uint64) iter.Seq[Entry] {
	return k.Lane(queue).Calls.all(view, k.laneName(queue))
}

// Push adds a call that counts as n waiting calls, and returns the number of its queue.
func (l *Limit) Push(tx kv.Tx, k *Key, route Route, e Entry, n uint64) (queue uint64) {
	queue = l.queueFor(route).Number
	if !slices.ContainsFunc(k.Lanes, func(lane Lane) bool { return lane.Queue == queue }) {
		k.Lanes = append(k.Lanes, Lane{Queue: queue})
	}
	k.Lane(queue).Calls.push(tx, k.laneName(queue), e)
	l.Recount(k, queue, 0, n)
	return queue
}

// Remove reverses Push.
func (l *Limit) Remove(tx kv.Tx, k *Key, queue uint64, e Entry, n uint64) {
	k.Lane(queue).Calls.remove(tx, k.laneName(queue), e)
	l.Recount(k, queue, n, 0)
}

// Recount changes the number of waiting calls that one call counts as.
func (l *Limit) Recount(k *Key, queue, from, to uint64) {
	for _, waiting := range [...]*uint64{&l.Waiting, &k.Waiting, &l.Queue(queue).Waiting, &k.Lane(queue).Waiting} {
		*waiting = *waiting - from + to
	}
}

// NextTicket returns a number that is greater than those of all earlier keys and stand-ins.
func (l *Limit) NextTicket() uint64 {
	l.tickets++
	return l.tickets
}

// UpdateOffers must follow each change of a key. A key without a ticket goes to the back.
func (l *Limit) UpdateOffers(tx kv.Tx, k *Key) {
	if l.KeyBlocked(k) || k.Waiting == 0 {
		k.Ticket = 0
	} else if k.Ticket == 0 {
		k.Ticket = l.NextTicket()
	}
	for i := range k.Lanes {
		lane, offer := &k.Lanes[i], Entry{}
		if k.Ticket != 0 && lane.Calls.Len > 0 {
			offer = Entry{lane.Calls.First.Priority, k.Ticket, k.Name}
		}
		if offer == lane.Offer {
			continue
		}
		list, name := &l.Queue(lane.Queue).Offers, listName{offers, l.Number, lane.Queue, ""}
		if lane.Offer.Order != 0 {
			list.remove(tx, name, lane.Offer)
		}
		if lane.Offer = offer; offer.Order != 0 {
			list.push(tx, name, offer)
		}
	}
	k.Lanes = slices.DeleteFunc(k.Lanes, func(lane Lane) bool { return lane.Waiting == 0 })
	l.Queues = slices.DeleteFunc(l.Queues, func(q *Queue) bool { return q.Waiting == 0 })
}

// LoadKey reads a key. An idle key is returned empty.
func (l *Limit) LoadKey(view kv.View, name string) *Key {
	id := KeyID{l.Number, name}
	if value, ok := view.Get(id.storeKey()); ok {
		return decodeKey(id, value)
	}
	return &Key{KeyID: id}
}

// Keys returns the keys that are not idle, sorted, and starting at a name.
func (l *Limit) Keys(view kv.View, from string) iter.Seq[*Key] {
	return func(yield func(*Key) bool) {
		prefix := KeyID{Limit: l.Number}.storeKey()
		for k, value := range view.Scan(KeyID{l.Number, from}.storeKey(), kv.PrefixEnd(prefix)) {
			if !yield(decodeKey(KeyID{l.Number, string(k[len(prefix):])}, value)) {
				return
			}
		}
	}
}

// Save writes the key, or deletes it if it is idle.
func (k *Key) Save(tx kv.Tx) {
	if k.Usage == (Usage{}) {
		if k.stored {
			tx.Delete(k.storeKey())
		}
		k.stored = false
		return
	}
	b := appendUints(k.Usage.append(make([]byte, 0, 64)), k.Ticket, uint64(len(k.Lanes)))
	for _, lane := range k.Lanes {
		b = lane.Offer.append(lane.Calls.append(appendUints(b, lane.Queue, lane.Waiting)))
	}
	if k.hasCosts() {
		b = k.appendCosts(b)
	}
	tx.Set(k.storeKey(), b)
	k.stored = true
}

func decodeKey(id KeyID, value []byte) *Key {
	r := &codec.Reader{What: "key of a shared limit", Rest: value}
	k := &Key{KeyID: id, Usage: readUsage(r), Ticket: r.Uint(), stored: true}
	for range r.Uint() {
		k.Lanes = append(k.Lanes, Lane{r.Uint(), r.Uint(), readList(r), readEntry(r)})
	}
	if r.More() {
		k.readCosts(r)
	}
	return k
}
