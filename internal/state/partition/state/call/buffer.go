package call

import (
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/stateindex"
	"github.com/elasticcode/flow/messages"
)

// Limits of what a buffer retains.
const (
	maxFree  = 4 * messages.MaxPageRows // calls
	maxWords = 4 << 10
)

// Buffer reads the records of a long list into memory that its reader has released. A Call has over a kilobyte, so
// allocating and collecting one costs more than reading it. The events of ended calls may be missing.
//
// The zero value is ready. A Buffer is not safe for concurrent use.
type Buffer struct {
	free  []*messages.Call
	words map[string]string // the names that records repeat
}

// Release lets the buffer overwrite some calls.
func (b *Buffer) Release(calls []*messages.Call) {
	b.free = append(b.free, calls[:min(len(calls), maxFree-len(b.free))]...)
}

// At is like the function At. The record shares the memory of the view's value. b can be nil.
func (b *Buffer) At(view kv.View, p Place) *Record {
	if b != nil {
		if value, ok := view.Get(key(records, p.Seq)); ok && !isGone(value) {
			if r := b.decode(value); r != nil {
				return (&opened{view: view}).fill(p.Seq, r)
			}
		}
	}
	return At(view, p)
}

// decode returns the record of an ended call without its events, or nil if the call is open or has a rare field.
func (b *Buffer) decode(value []byte) *Record {
	if len(b.free) == 0 {
		b.free = append(b.free, new(messages.Call))
	}
	head, last := codec.Reader{What: "record of a call", Rest: value}, len(b.free)-1
	r := &Record{Call: b.free[last], Block: head.Uint(), Expires: int64(head.Uint())}
	*r.Call = messages.Call{}
	for rest := head.Rest; len(rest) > 0; {
		tag, n := protowire.ConsumeVarint(rest)
		number, m := protowire.ConsumeVarint(rest[max(n, 0):]) // or the length of a text
		if n < 0 || m < 0 {
			return nil
		}
		rest = rest[n+m:]
		switch field, kind := protowire.DecodeTag(tag); {
		case kind == protowire.VarintType && setListedNumber(r, field, number):
		case kind == protowire.BytesType && number <= uint64(len(rest)) && b.setListedBytes(r, field, rest[:number:number]):
			rest = rest[number:]
		default:
			return nil
		}
	}
	if stateindex.Of(r.State) == stateindex.Open { // its events explain what it waits for
		return nil
	}
	b.free = b.free[:last]
	return r
}

// setListedNumber is like setNumber, but knows all fields that most records have.
func setListedNumber(r *Record, field protowire.Number, n uint64) bool {
	switch field {
	case 6:
		r.Received = int64(n)
	case 7:
		r.Started = int64(n)
	case 9:
		r.Lastupdated = int64(n)
	case 15:
		r.Tries = uint32(n)
	case 19:
		r.Priority = int32(n)
	default:
		return r.setNumber(field, n)
	}
	return true
}

// setListedBytes is like setBytes, but knows all fields that most records have.
func (b *Buffer) setListedBytes(r *Record, field protowire.Number, text []byte) bool {
	var name *string
	switch field {
	case 2:
		name = &r.Socket
	case 3:
		name = &r.Name
	case 5:
		name = &r.Owner
	case 11:
		r.Parent = text
		return true
	case 22:
		name = &r.Session
	case 23:
		name = &r.Slot
	case 24:
		name = &r.Commit
	case 25:
		name = &r.Node
	case 27: // an event
		return true
	case 70:
		r.Trace = text
		return true
	default:
		return r.setBytes(field, text)
	}
	word, known := b.words[string(text)]
	if !known {
		if !utf8.Valid(text) {
			return false
		}
		if b.words == nil || len(b.words) == maxWords {
			b.words = map[string]string{}
		}
		word = string(text)
		b.words[word] = word
	}
	*name = word
	return true
}
