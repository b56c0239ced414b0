package gate

import (
	"bytes"
	"encoding/binary"
	"iter"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/messages"
)

// These keys exist from Level080 on:
//
//	g/p/ socket(4) length input seq(8)   a placeholder that waits at a gate
//	g/o/ call(16) seq(8)                 an arrival, by the call that it replaces
//	g/u/ socket(4) after(8) order(8)     protobuf SendPlaceholder: see Unsent
const (
	placeholders = "g/p/"
	byOrigin     = "g/o/"
	unsent       = "g/u/"
)

func placeholderPrefix(socket uint32, input string) []byte {
	return codec.Text(binary.BigEndian.AppendUint32([]byte(placeholders), socket), input)
}

func originPrefix(origin []byte) []byte { return append([]byte(byOrigin), origin...) }

// positions yields the numbers at the end of the keys with a prefix.
func positions(view kv.View, prefix []byte) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for k := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
			if !yield(binary.BigEndian.Uint64(k[len(k)-8:])) {
				return
			}
		}
	}
}

// OldestPlaceholder returns the position of an input's oldest placeholder, or 0.
func OldestPlaceholder(view kv.View, socket uint32, input string) uint64 {
	for seq := range positions(view, placeholderPrefix(socket, input)) {
		return seq
	}
	return 0
}

// AwaitedRun returns the run that can replace an input's oldest placeholder. It reports false if there is none.
func AwaitedRun(view kv.View, socket uint32, input string) (messages.CallID, bool) {
	seq := OldestPlaceholder(view, socket, input)
	if seq == 0 {
		return messages.CallID{}, false
	}
	p := Get(view, seq).Placeholder
	return messages.CallIDFrom(p.Run), !p.Items
}

// HasPlaceholder reports whether a placeholder waits at a gate.
func HasPlaceholder(view kv.View, socket uint32) bool {
	for range positions(view, binary.BigEndian.AppendUint32([]byte(placeholders), socket)) {
		return true
	}
	return false
}

// Blocking returns the placeholders that are the oldest arrivals of their inputs.
func (h Held) Blocking(view kv.View, socket uint32) (all []*messages.Arrival) {
	for _, w := range h {
		if seq := OldestPlaceholder(view, socket, w.Key); seq != 0 && seq == h.Nth(view, socket, w.Key, 0) {
			all = append(all, Get(view, seq))
		}
	}
	return all
}

// Nth returns the position of the arrival that waits behind n others for an input, or 0.
func (h Held) Nth(view kv.View, socket uint32, input string, n int) uint64 {
	for seq := range h.Waiting(view, socket, input) {
		if n--; n < 0 {
			return seq
		}
	}
	return 0
}

// Replacing returns the newest placeholder or value that an input has received for a failed or
// cancelled call, or nil. It can have left the gate.
func Replacing(view kv.View, origin []byte, socket, input string) (newest *messages.Arrival) {
	for seq := range positions(view, originPrefix(origin)) {
		if a := Get(view, seq); a.Socket == socket && a.Input == input {
			newest = a
		}
	}
	return newest
}

// Unsent is a placeholder that a socket holds back, so that it does not overtake the results of
// older calls.
type Unsent struct {
	Socket      uint32
	After       uint64 // it follows the calls up to this position
	Order       uint64 // orders those with the same position
	Hops        uint32
	Placeholder *messages.Placeholder
}

func (u Unsent) key() []byte {
	return at(at(binary.BigEndian.AppendUint32([]byte(unsent), u.Socket), u.After), u.Order)
}

// Save writes the placeholder.
func (u Unsent) Save(tx kv.Tx) {
	value, err := proto.MarshalOptions{Deterministic: true}.Marshal(&messages.SendPlaceholder{Placeholder: u.Placeholder, Hops: u.Hops})
	if err != nil {
		codec.Fail("encode a placeholder: %v", err)
	}
	tx.Set(u.key(), value)
}

// Delete removes the placeholder.
func (u Unsent) Delete(tx kv.Tx) { tx.Delete(u.key()) }

// UnsentOf yields the placeholders that a socket holds back, in order.
func UnsentOf(view kv.View, socket uint32) iter.Seq[Unsent] {
	return func(yield func(Unsent) bool) {
		prefix := binary.BigEndian.AppendUint32([]byte(unsent), socket)
		for k, value := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
			m, rest := decodeUnsent(value), k[len(prefix):]
			if !yield(Unsent{socket, binary.BigEndian.Uint64(rest), binary.BigEndian.Uint64(rest[8:]), m.Hops, m.Placeholder}) {
				return
			}
		}
	}
}

// FindUnsent returns the position that a call's placeholder follows, if a socket holds it back. It compares
// the encoded values, because decoding all of them would be slow.
func FindUnsent(view kv.View, socket uint32, call []byte) (after uint64, held bool) {
	prefix := binary.BigEndian.AppendUint32([]byte(unsent), socket)
	for k, value := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
		if bytes.Contains(value, call) && bytes.Equal(decodeUnsent(value).Placeholder.GetCall(), call) {
			return binary.BigEndian.Uint64(k[len(prefix):]), true
		}
	}
	return 0, false
}

func decodeUnsent(value []byte) *messages.SendPlaceholder {
	m := new(messages.SendPlaceholder)
	if err := proto.Unmarshal(value, m); err != nil {
		codec.Fail("decode a placeholder: %v", err)
	}
	return m
}

// CountPlaceholders returns the sizes of the indexes of waiting placeholders and of replaced calls.
func CountPlaceholders(view kv.View) (waiting, replacing int) {
	for range positions(view, []byte(placeholders)) {
		waiting++
	}
	for range positions(view, []byte(byOrigin)) {
		replacing++
	}
	return waiting, replacing
}
