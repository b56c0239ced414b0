// Package sink stores each socket's backlog of ended calls to export, and the progress of each
// sink.
package sink

import (
	"encoding/binary"
	"iter"
	"sort"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/sinkurl"
)

// All keys start with "S/". A socket without sinks has none.
//
//	S/h/ socket(4)             the start, end and total bytes of the backlog
//	S/e/ socket(4) number(8)   a call in the backlog: its position, end time and size
//	S/p/ socket(4) sink id     protobuf SinkProgress, without the fields computed on read
const (
	heads      = "S/h/"
	ended      = "S/e/"
	progresses = "S/p/"
)

// Limits on the backlog of a stalled sink. Beyond MaxWaiting, the oldest calls leave the backlog
// and are never exported. Retention waits for a sink only within the other three limits.
const (
	MaxWaiting = 1_000_000 // calls per socket
	HeldCalls  = sinkurl.HeldCalls
	HeldBytes  = sinkurl.HeldBytes
	HeldFor    = sinkurl.HeldFor
)

// Line is a socket's backlog: the ended calls that some sink has not received, numbered in the
// order in which they ended.
type Line struct {
	Socket uint32
	First  uint64 // number of the oldest call
	Next   uint64 // number for the next call that ends
	Bytes  uint64
}

// Call is an entry of a backlog.
type Call struct {
	Number uint64
	Seq    uint64 // position in the partition's order of arrival; 0 if the call was erased
	Ended  int64  // microseconds
	Size   uint64 // bytes of arguments and result
}

func socketKey(prefix string, socket uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte(prefix), socket)
}

func callKey(socket uint32, number uint64) []byte {
	return binary.BigEndian.AppendUint64(socketKey(ended, socket), number)
}

// LoadLine reads a socket's backlog, which is empty if none is stored.
func LoadLine(view kv.View, socket uint32) Line {
	l := Line{Socket: socket, First: 1, Next: 1}
	if value, ok := view.Get(socketKey(heads, socket)); ok {
		r := codec.Reader{What: "sink backlog of a socket", Rest: value}
		l.First, l.Next, l.Bytes = r.Uint(), r.Uint(), r.Uint()
	}
	return l
}

// Save writes the backlog's header.
func (l Line) Save(tx kv.Tx) {
	b := binary.AppendUvarint(binary.AppendUvarint(nil, l.First), l.Next)
	tx.Set(socketKey(heads, l.Socket), binary.AppendUvarint(b, l.Bytes))
}

// Len returns the number of calls in the backlog.
func (l Line) Len() uint64 { return l.Next - l.First }

// Add appends an ended call.
func (l *Line) Add(tx kv.Tx, seq uint64, at int64, size uint64) {
	l.put(tx, Call{Number: l.Next, Seq: seq, Ended: at, Size: size})
	l.Next++
	l.Bytes += size
}

func (l Line) put(tx kv.Tx, c Call) {
	b := binary.AppendUvarint(binary.AppendUvarint(nil, c.Seq), uint64(c.Ended))
	tx.Set(callKey(l.Socket, c.Number), binary.AppendUvarint(b, c.Size))
}

// Erase marks a call in the backlog, so that sinks skip it and do not count it as missed.
func (l Line) Erase(tx kv.Tx, seq uint64, at int64) {
	if number, ok := l.Find(tx, seq, at); ok {
		l.put(tx, Call{Number: number, Ended: at, Size: l.At(tx, number).Size})
	}
}

// Cut removes up to most calls before a number from the front, and reports whether more remain.
func (l *Line) Cut(tx kv.Tx, before uint64, most int) (more bool) {
	for ; l.First < before && most > 0; most-- {
		l.Bytes -= l.At(tx, l.First).Size
		tx.Delete(callKey(l.Socket, l.First))
		l.First++
	}
	return l.First < before
}

// At returns the call with a number, which must be in the backlog.
func (l Line) At(view kv.View, number uint64) Call {
	value, ok := view.Get(callKey(l.Socket, number))
	if !ok {
		codec.Fail("call %d of socket number %d is outside the sink backlog (%d to %d)", number, l.Socket, l.First, l.Next)
	}
	return readCall(number, value)
}

// From returns the calls starting at a number.
func (l Line) From(view kv.View, number uint64) iter.Seq[Call] {
	return func(yield func(Call) bool) {
		for k, value := range view.Scan(callKey(l.Socket, number), kv.PrefixEnd(socketKey(ended, l.Socket))) {
			if !yield(readCall(binary.BigEndian.Uint64(k[len(k)-8:]), value)) {
				return
			}
		}
	}
}

func readCall(number uint64, value []byte) Call {
	r := codec.Reader{What: "entry of a sink backlog", Rest: value}
	return Call{Number: number, Seq: r.Uint(), Ended: int64(r.Uint()), Size: r.Uint()}
}

// Holds reports whether retention must keep a call that ended at the given time for a sink. The
// caller checks HeldFor.
func Holds(view kv.View, socket uint32, at int64) bool {
	l := LoadLine(view, socket)
	if l.Len() == 0 || l.Len() > HeldCalls || l.Bytes > HeldBytes {
		return false
	}
	return at >= l.At(view, l.First).Ended
}

// Drop deletes a socket's empty backlog.
func (l Line) Drop(tx kv.Tx) { tx.Delete(socketKey(heads, l.Socket)) }

func progressKey(socket uint32, sink string) []byte {
	return append(socketKey(progresses, socket), sink...)
}

// SaveProgress writes a sink's progress for a socket.
func SaveProgress(tx kv.Tx, socket uint32, p *messages.SinkProgress) {
	value, err := proto.MarshalOptions{Deterministic: true}.Marshal(p)
	if err != nil {
		codec.Fail("cannot encode the progress of sink %s: %v", p.Sink, err)
	}
	tx.Set(progressKey(socket, p.Sink), value)
}

// DropProgress deletes a sink's progress for a socket.
func DropProgress(tx kv.Tx, socket uint32, sink string) { tx.Delete(progressKey(socket, sink)) }

// Progress returns a sink's progress for a socket, if the socket uses the sink.
func Progress(view kv.View, socket uint32, sink string) (*messages.SinkProgress, bool) {
	value, ok := view.Get(progressKey(socket, sink))
	if !ok {
		return nil, false
	}
	return decode(value), true
}

// Of returns the progress of each of a socket's sinks, by ID.
func Of(view kv.View, socket uint32) (all []*messages.SinkProgress) {
	prefix := socketKey(progresses, socket)
	for _, value := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
		all = append(all, decode(value))
	}
	return all
}

// Sockets returns the numbers of the sockets that have sinks, or that have the given sink.
func Sockets(view kv.View, sink string) (numbers []uint32) {
	for k := range view.Scan([]byte(progresses), kv.PrefixEnd([]byte(progresses))) {
		number := binary.BigEndian.Uint32(k[len(progresses):])
		if id := string(k[len(progresses)+4:]); (sink == "" || id == sink) && (len(numbers) == 0 || numbers[len(numbers)-1] != number) {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

func decode(value []byte) *messages.SinkProgress {
	p := new(messages.SinkProgress)
	if err := proto.Unmarshal(value, p); err != nil {
		codec.Fail("cannot decode the progress of a sink: %v", err)
	}
	return p
}

// Find returns the backlog number of the call with the given position and end time, if it is in the
// backlog.
func (l Line) Find(view kv.View, seq uint64, at int64) (number uint64, ok bool) {
	n := sort.Search(int(l.Len()), func(i int) bool { return l.At(view, l.First+uint64(i)).Ended >= at })
	for c := range l.From(view, l.First+uint64(n)) {
		if c.Seq == seq || c.Ended > at {
			return c.Number, c.Seq == seq
		}
	}
	return 0, false
}
