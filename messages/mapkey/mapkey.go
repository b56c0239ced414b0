// Package mapkey converts the keys of stored maps between JSON and a binary form that sorts like them.
//
// Integers come first, then strings by code point, and then tuples by their elements.
package mapkey

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/elasticcode/flow/messages"
)

// Limits of a key. A string counts with its UTF-8 bytes, and an integer with 8.
const (
	MaxSize     = 512
	MaxElements = 16
)

// Each value starts with one of these bytes. The bytes of a string are incremented, which UTF-8 has
// room for, so that 0 can end it.
const (
	integer = 1 + iota
	text
	tuple
)

// Encode returns the binary form and the size of a key. It reports false if the key is invalid or too
// large.
func Encode(key string) (encoded []byte, size int, ok bool) {
	elements := []json.RawMessage{json.RawMessage(strings.TrimSpace(key))}
	if bytes.HasPrefix(elements[0], []byte("[")) {
		if json.Unmarshal([]byte(key), &elements) != nil {
			return nil, 0, false
		}
		encoded = append(encoded, tuple)
	}
	for _, element := range elements {
		if n, err := strconv.ParseInt(string(element), 10, 64); err == nil {
			encoded, size = binary.BigEndian.AppendUint64(append(encoded, integer), uint64(n)^1<<63), size+8
			continue
		}
		var s string
		if !bytes.HasPrefix(element, []byte(`"`)) || !utf8.Valid(element) || json.Unmarshal(element, &s) != nil {
			return nil, 0, false
		}
		encoded = append(encoded, text)
		for _, b := range []byte(s) {
			encoded = append(encoded, b+1)
		}
		encoded, size = append(encoded, 0), size+len(s)
	}
	return encoded, size, size <= MaxSize && len(elements) <= MaxElements
}

// Decode returns the JSON of a key that Encode returned.
func Decode(encoded []byte) string {
	rest, isTuple := bytes.CutPrefix(encoded, []byte{tuple})
	var elements []string
	for len(rest) > 0 {
		if rest[0] == integer {
			elements, rest = append(elements, strconv.FormatInt(int64(binary.BigEndian.Uint64(rest[1:])^1<<63), 10)), rest[9:]
			continue
		}
		end := bytes.IndexByte(rest, 0)
		s := bytes.Clone(rest[1:end])
		for i := range s {
			s[i]--
		}
		quoted, _ := json.Marshal(string(s)) // a string always has a JSON form
		elements, rest = append(elements, string(quoted)), rest[end+1:]
	}
	if isTuple {
		return "[" + strings.Join(elements, ",") + "]"
	}
	return elements[0]
}

// Interval has the encoded keys from From up to, but not including, To. It is empty unless From < To.
type Interval struct{ From, To string }

// Contains reports whether an encoded key is in the interval.
func (i Interval) Contains(key []byte) bool { return i.From <= string(key) && string(key) < i.To }

// Select returns the keys that a range selects, or an error of the kind Invalid.
func Select(r *messages.MapRange) (Interval, error) {
	var bounds [4]string
	for i, key := range [...]string{r.GetKey(), r.GetStart(), r.GetStop(), r.GetAfter()} {
		if key == "" {
			continue
		}
		encoded, _, ok := Encode(key)
		if !ok {
			return Interval{}, messages.Errorf(messages.Invalid, "read", "map "+r.Map, "invalid key %.60q", key).
				WithHint("a key is the JSON of a string, a 64-bit integer or a list of up to %d of them, with at most %d bytes", MaxElements, MaxSize)
		}
		bounds[i] = string(encoded)
	}
	key, after := bounds[0], bounds[3]
	in := Interval{bounds[1], cmp.Or(bounds[2], "\xff")}
	if key != "" {
		in = Interval{max(in.From, key), min(in.To, key+"\x00")}
	}
	if after != "" && r.Reverse {
		in.To = min(in.To, after)
	} else if after != "" {
		in.From = max(in.From, after+"\x00")
	}
	return in, nil
}
