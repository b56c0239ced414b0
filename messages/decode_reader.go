package messages

import (
	"bytes"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// The two ways in which the fields of these messages are written.
const (
	number = uint64(protowire.VarintType)
	text   = uint64(protowire.BytesType)
)

// small is up to how many bytes a message is copied whole: its fields share the
// copy, and whoever keeps one of them keeps no more than that.
const small = 1 << 10

// reader reads the fields of a message, and of those in it.
type reader struct {
	body    []byte
	at, end int
	bad     bool // it is not as this version writes it
	stay    bool // bytes stay in body
	own     bool // large texts do, too

	recursing bool // it reads a message within one of the same type

	shared []byte // of body, from offset on, or a copy of that; nil: each field is copied
	words  string // the same, for strings; made when there is one
	offset int
}

// newReader reads a message whose bytes may stay in body, or must not.
func newReader(body []byte, stay bool) reader {
	r := reader{body: body, end: len(body), stay: stay}
	r.share()
	return r
}

// share has the fields of what is to be read share memory, if it is small.
func (r *reader) share() {
	if r.end-r.at > small {
		return
	}
	r.shared, r.words, r.offset = r.body[r.at:r.end], "", r.at
	if !r.stay {
		r.shared = bytes.Clone(r.shared)
	}
}

// outer is what is read on when a message inside has been read.
type outer struct {
	end    int
	shared bool
}

// enter begins with a message inside.
func (r *reader) enter() outer {
	from, to := r.span()
	o := outer{r.end, r.shared != nil}
	if r.at, r.end = from, to; !o.shared {
		r.share()
	}
	return o
}

func (r *reader) leave(o outer) {
	if r.end = o.end; !o.shared {
		r.shared, r.words = nil, ""
	}
}

func (r *reader) more() bool { return !r.bad && r.at < r.end }

func (r *reader) varint() uint64 {
	if r.at < r.end && r.body[r.at] < 0x80 {
		r.at++
		return uint64(r.body[r.at-1])
	}
	if r.at+1 < r.end && r.body[r.at+1] < 0x80 { // as the tags of fields from 16 on
		r.at += 2
		return uint64(r.body[r.at-2]&0x7f) | uint64(r.body[r.at-1])<<7
	}
	v, n := protowire.ConsumeVarint(r.body[r.at:r.end])
	if n < 0 {
		r.bad = true
		return 0
	}
	r.at += n
	return v
}

func (r *reader) span() (from, to int) {
	if from = r.at + 1; from <= r.end { // most are so short that one byte has their length
		if n := int(r.body[r.at]); n < 0x80 && from+n <= r.end {
			r.at = from + n
			return from, r.at
		}
	}
	n := r.varint()
	if r.bad || n > uint64(r.end-r.at) {
		r.bad = true
		return r.at, r.at
	}
	from = r.at
	r.at += int(n)
	return from, r.at
}

func (r *reader) bytes() []byte {
	from, to := r.span()
	switch {
	case from == to:
		return nil
	case r.stay:
		return r.body[from:to:to]
	case r.shared == nil:
		return bytes.Clone(r.body[from:to])
	}
	return r.shared[from-r.offset : to-r.offset : to-r.offset]
}

func (r *reader) string() string { return r.word("") }

// word is a string that may be the same again.
func (r *reader) word(before string) string {
	from, to := r.span()
	if string(r.body[from:to]) == before {
		return before
	}
	r.bad = r.bad || !utf8.Valid(r.body[from:to])
	if r.own && to-from > small {
		return SharedText(r.body[from:to])
	}
	if r.words == "" {
		r.words = string(r.shared)
	}
	if r.words == "" {
		return string(r.body[from:to])
	}
	return r.words[from-r.offset : to-r.offset]
}

// orEmpty is what protobuf gives for an empty element of a list.
func orEmpty(b []byte) []byte {
	if b == nil {
		return []byte{}
	}
	return b
}

// byProtobuf reads a message inside that has no decoder here.
func (r *reader) byProtobuf(m proto.Message) {
	from, to := r.span()
	r.bad = r.bad || proto.Unmarshal(r.body[from:to], m) != nil
}
