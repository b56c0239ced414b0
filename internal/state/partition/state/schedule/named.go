package schedule

import (
	"cmp"
	"encoding/binary"
	"iter"
	"math"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// The keys of named schedules:
//
//	N/s/ socket(4) name                  NamedSchedule
//	N/d/ socket(4) next(8) revision(8)   the name of a schedule that is not paused
//	N/h/ socket(4)                       Head
//	N/w/ first(8) socket(4)              the sockets, by Head.First
//	N/p                                  Totals
//
// next is 0 until the leader has planned the schedule's first tick.
const (
	namedPrefix = "N/s/"
	duePrefix   = "N/d/"
	headPrefix  = "N/h/"
	wakePrefix  = "N/w/"
	totalsKey   = "N/p"
)

// Never is later than every tick.
const Never = math.MaxInt64

func socketKey(prefix string, socket uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte(prefix), socket)
}

func namedKey(socket uint32, name string) []byte {
	return append(socketKey(namedPrefix, socket), name...)
}

// Place is the position of a schedule in the order of next ticks.
type Place struct {
	Next     int64
	Revision uint64
}

// PlaceOf returns the place of a schedule that is not paused.
func PlaceOf(s *messages.NamedSchedule) Place { return Place{s.Next, s.Revision} }

func dueKey(socket uint32, p Place) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(socketKey(duePrefix, socket), uint64(p.Next)), p.Revision)
}

func wakeKey(first int64, socket uint32) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64([]byte(wakePrefix), uint64(first)), socket)
}

// Head summarizes the named schedules of a socket. Scans start at its two places. Otherwise each would
// pass a tombstone for every tick and every new schedule before it.
type Head struct {
	Count     uint64
	Unplanned uint64 // the lowest revision of the schedules without a next tick, or 0
	Planned   Place  // the first place of the other schedules; its Next is Never if there are none
}

// NoSchedules returns the head of a socket without named schedules.
func NoSchedules() Head { return Head{Planned: Place{Next: Never}} }

// First returns when the leader must next look at the schedules, or Never.
func (h Head) First() int64 {
	if h.Unplanned != 0 {
		return 0
	}
	return h.Planned.Next
}

// Including returns the head after a schedule was listed at a place.
func (h Head) Including(p Place) Head {
	switch {
	case p.Next == 0:
		h.Unplanned = min(cmp.Or(h.Unplanned, p.Revision), p.Revision)
	case p.Next < h.Planned.Next || p.Next == h.Planned.Next && p.Revision < h.Planned.Revision:
		h.Planned = p
	}
	return h
}

// LoadHead returns the summary of a socket's named schedules.
func LoadHead(view kv.View, socket uint32) Head {
	value, ok := view.Get(socketKey(headPrefix, socket))
	if !ok {
		return NoSchedules()
	}
	r := codec.Reader{What: "the head of named schedules", Rest: value}
	return Head{Count: r.Uint(), Unplanned: r.Uint(), Planned: Place{r.Int(), r.Uint()}}
}

// Table changes the named schedules of one socket. Close must follow the changes.
type Table struct {
	tx     kv.Tx
	socket uint32
	stored Head
	Head
}

// Open returns the table of a socket.
func Open(tx kv.Tx, socket uint32) *Table {
	head := LoadHead(tx, socket)
	return &Table{tx: tx, socket: socket, stored: head, Head: head}
}

// Remove deletes a schedule. s must be as it is stored.
func (t *Table) Remove(s *messages.NamedSchedule) {
	t.tx.Delete(namedKey(t.socket, s.Name))
	t.Unlist(s)
}

// Unlist must precede changes to a stored schedule, and Put must follow them.
func (t *Table) Unlist(s *messages.NamedSchedule) {
	t.Count--
	if !s.Paused {
		t.tx.Delete(dueKey(t.socket, PlaceOf(s)))
	}
}

// Put stores a new or unlisted schedule.
func (t *Table) Put(s *messages.NamedSchedule) {
	saveNamed(t.tx, t.socket, s)
	t.Count++
	if !s.Paused {
		t.tx.Set(dueKey(t.socket, PlaceOf(s)), []byte(s.Name))
		t.Head = t.Including(PlaceOf(s))
	}
}

func saveNamed(tx kv.Tx, socket uint32, s *messages.NamedSchedule) {
	value, err := proto.MarshalOptions{Deterministic: true}.Marshal(s)
	if err != nil {
		codec.Fail("cannot encode schedule %q: %v", s.Name, err)
	}
	tx.Set(namedKey(socket, s.Name), value)
}

// Close stores the head. It reports whether the socket is due earlier than before.
func (t *Table) Close() (earlier bool) {
	from := t.Head
	t.Unplanned, t.Planned = 0, Place{Next: Never}
	for _, part := range from.parts(t.tx, t.socket) {
		for place := range part {
			t.Head = t.Including(place)
			break
		}
	}
	first, before := t.First(), t.stored.First()
	if first != before {
		if before != Never {
			t.tx.Delete(wakeKey(before, t.socket))
		}
		if first != Never {
			t.tx.Set(wakeKey(first, t.socket), nil)
		}
	}
	if t.Count == 0 {
		t.tx.Delete(socketKey(headPrefix, t.socket))
	} else if t.Head != t.stored {
		value := binary.AppendUvarint(binary.AppendUvarint(nil, t.Count), t.Unplanned)
		t.tx.Set(socketKey(headPrefix, t.socket), binary.AppendUvarint(binary.AppendVarint(value, t.Planned.Next), t.Planned.Revision))
	}
	return first < before
}

// LoadNamed returns a named schedule, or nil.
func LoadNamed(view kv.View, socket uint32, name string) *messages.NamedSchedule {
	value, ok := view.Get(namedKey(socket, name))
	if !ok {
		return nil
	}
	return decodeNamed(value)
}

func decodeNamed(value []byte) *messages.NamedSchedule {
	s := new(messages.NamedSchedule)
	if err := proto.Unmarshal(value, s); err != nil {
		codec.Fail("cannot decode a named schedule: %v", err)
	}
	return s
}

// Named yields the named schedules of a socket in the order of their names, starting at a name.
func Named(view kv.View, socket uint32, from string) iter.Seq[*messages.NamedSchedule] {
	return func(yield func(*messages.NamedSchedule) bool) {
		for _, value := range view.Scan(namedKey(socket, from), kv.PrefixEnd(socketKey(namedPrefix, socket))) {
			if !yield(decodeNamed(value)) {
				return
			}
		}
	}
}

// Due yields the places and names of a socket's schedules in order. It omits those that never tick.
func Due(view kv.View, socket uint32) iter.Seq2[Place, string] {
	return func(yield func(Place, string) bool) {
		for _, part := range LoadHead(view, socket).parts(view, socket) {
			for place, name := range part {
				if !yield(place, name) {
					return
				}
			}
		}
	}
}

// parts returns the unplanned schedules, if there are any, and then the planned ones.
func (h Head) parts(view kv.View, socket uint32) (parts []iter.Seq2[Place, string]) {
	if h.Unplanned != 0 {
		parts = append(parts, Listed(view, socket, Place{0, h.Unplanned}, Place{Next: 1}))
	}
	return append(parts, Listed(view, socket, h.Planned, Place{Next: Never}))
}

// Listed yields the places and names of a socket's schedules, from one place to just before another.
func Listed(view kv.View, socket uint32, from, to Place) iter.Seq2[Place, string] {
	return func(yield func(Place, string) bool) {
		if from == to {
			return
		}
		for key, name := range view.Scan(dueKey(socket, from), dueKey(socket, to)) {
			key = key[len(duePrefix)+4:]
			if !yield(Place{int64(binary.BigEndian.Uint64(key)), binary.BigEndian.Uint64(key[8:])}, string(name)) {
				return
			}
		}
	}
}

// Waking yields the earliest next tick of each socket with the socket's number, in order of time.
func Waking(view kv.View) iter.Seq2[int64, uint32] {
	return func(yield func(int64, uint32) bool) {
		for key := range view.Scan([]byte(wakePrefix), kv.PrefixEnd([]byte(wakePrefix))) {
			if key = key[len(wakePrefix):]; !yield(int64(binary.BigEndian.Uint64(key)), binary.BigEndian.Uint32(key[8:])) {
				return
			}
		}
	}
}

// WithNamed returns the numbers of the sockets that have named schedules, in order.
func WithNamed(view kv.View) (sockets []uint32) {
	for key := range view.Scan([]byte(headPrefix), kv.PrefixEnd([]byte(headPrefix))) {
		sockets = append(sockets, binary.BigEndian.Uint32(key[len(headPrefix):]))
	}
	return sockets
}

// Totals is the state that all named schedules of a partition share.
type Totals struct {
	Revision uint64 // the last one that a schedule got
	Clock    int64  // the latest time of a leader that has planned ticks
}

// LoadTotals returns the partition's totals.
func LoadTotals(view kv.View) Totals {
	value, ok := view.Get([]byte(totalsKey))
	if !ok {
		return Totals{}
	}
	r := codec.Reader{What: "the totals of named schedules", Rest: value}
	return Totals{Revision: r.Uint(), Clock: r.Int()}
}

// Save stores the totals.
func (t Totals) Save(tx kv.Tx) {
	tx.Set([]byte(totalsKey), binary.AppendVarint(binary.AppendUvarint(nil, t.Revision), t.Clock))
}
