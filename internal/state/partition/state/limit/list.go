package limit

import (
	"encoding/binary"
	"iter"
	"math"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

// Entry is a call in a lane, or a key's offer in a queue.
type Entry struct {
	Priority int32
	Order    uint64 // the call's seq, or the key's ticket
	Key      string // of an offer
}

// Before reports whether e is served before other.
func (e Entry) Before(other Entry) bool {
	return e.Priority > other.Priority || e.Priority == other.Priority && e.Order < other.Order
}

// List is a sorted list of entries. Its owner's record has the first one, so a list with one entry
// needs no store key, and scans skip the tombstones of earlier entries.
type List struct {
	Len   uint64
	First Entry
}

// listName locates the other entries of a list.
type listName struct {
	prefix string
	limit  uint32
	queue  uint64
	key    string
}

func (n listName) start() []byte {
	b := binary.BigEndian.AppendUint32(append(make([]byte, 0, 32+len(n.key)), n.prefix...), n.limit)
	return codec.Text(binary.BigEndian.AppendUint64(b, n.queue), n.key)
}

func (n listName) at(e Entry) []byte {
	rank := uint32(int64(math.MaxInt32) - int64(e.Priority))
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(n.start(), rank), e.Order)
}

func (l *List) push(tx kv.Tx, name listName, e Entry) {
	if l.Len++; l.Len == 1 {
		l.First = e
		return
	}
	if e.Before(l.First) {
		e, l.First = l.First, e
	}
	tx.Set(name.at(e), []byte(e.Key))
}

func (l *List) remove(tx kv.Tx, name listName, e Entry) {
	if l.Len == 0 || l.Len == 1 && e != l.First {
		codec.Fail("list %v of a shared limit does not have the entry %v", name, e)
	}
	if l.Len--; l.Len == 0 {
		l.First = Entry{}
		return
	}
	if e == l.First {
		e = l.second(tx, name)
		l.First = e
	}
	tx.Delete(name.at(e))
}

func (l *List) second(view kv.View, name listName) Entry {
	e := Entry{Priority: l.First.Priority, Order: l.First.Order + 1}
	if value, ok := view.Get(name.at(e)); ok { // much cheaper than a scan
		e.Key = string(value)
		return e
	}
	for e := range l.rest(view, name) {
		return e
	}
	codec.Fail("list %v of a shared limit counts %d entries but has none", name, l.Len)
	return e
}

func (l *List) rest(view kv.View, name listName) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		for k, value := range view.Scan(name.at(l.First), kv.PrefixEnd(name.start())) {
			k = k[len(k)-12:]
			priority := int32(int64(math.MaxInt32) - int64(binary.BigEndian.Uint32(k)))
			if !yield(Entry{priority, binary.BigEndian.Uint64(k[4:]), string(value)}) {
				return
			}
		}
	}
}

func (l *List) all(view kv.View, name listName) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		if l.Len > 0 && yield(l.First) && l.Len > 1 {
			l.rest(view, name)(yield)
		}
	}
}

func (l *List) append(b []byte) []byte { return l.First.append(appendUints(b, l.Len)) }

func readList(r *codec.Reader) List { return List{r.Uint(), readEntry(r)} }

func (e Entry) append(b []byte) []byte {
	return codec.Text(appendUints(binary.AppendVarint(b, int64(e.Priority)), e.Order), e.Key)
}

func readEntry(r *codec.Reader) Entry { return Entry{int32(r.Int()), r.Uint(), r.Text()} }
