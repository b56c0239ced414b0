package api

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/messages"
)

// longString is the length from which a string bypasses protojson, which inspects every character
// (internal/encoding/json, indexNeedEscapeInString). For a 1 MiB argument and result, that was 40
// percent of the node's cost per call.
const longString = 16 << 10

// placeholder is the prefix of the numbered placeholders that replace long strings. Clients cannot guess
// it.
var placeholder = func() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // it never fails (crypto/rand)
	return hex.EncodeToString(b[:]) + ":"
}()

// errNotPlain leaves unusual input to protojson, which reports the precise error.
var errNotPlain = errors.New("internal error: cannot decode a long JSON string")

// unmarshalJSON is protojson.Unmarshal.
func unmarshalJSON(text []byte, into proto.Message) error {
	if readBulk(text, into) {
		return nil
	}
	if len(text) >= longString {
		if short, long, err := extractLong(text); err == nil && len(long) > 0 {
			if err = protojson.Unmarshal(short, into); err == nil && restoreLong(into.ProtoReflect(), long) == len(long) {
				return nil
			}
		}
	}
	return protojson.Unmarshal(text, into) // which resets the message
}

// extractLong replaces the long strings of a JSON document with placeholders.
func extractLong(text []byte) (short []byte, long []string, err error) {
	for {
		begin := bytes.IndexByte(text, '"')
		if begin < 0 {
			return append(short, text...), long, nil
		}
		size := stringEnd(text[begin+1:])
		if size < 0 {
			return nil, nil, errNotPlain
		}
		end := begin + 1 + size
		if size < longString {
			short, text = append(short, text[:end+1]...), text[end+1:]
			continue
		}
		value, err := unquote(text[begin+1 : end])
		if err != nil {
			return nil, nil, err
		}
		short = fmt.Appendf(append(short, text[:begin]...), "%q", placeholder+strconv.Itoa(len(long)))
		long, text = append(long, value), text[end+1:]
	}
}

// stringEnd returns the index of a string's closing quote, or -1.
func stringEnd(text []byte) int {
	for from := 0; ; {
		quote := bytes.IndexByte(text[from:], '"')
		if quote < 0 {
			return -1
		}
		quote += from
		escapes := quote
		for escapes > 0 && text[escapes-1] == '\\' {
			escapes--
		}
		if (quote-escapes)%2 == 0 {
			return quote
		}
		from = quote + 1
	}
}

// unquote decodes the contents of a string. It leaves unpaired surrogates to protojson.
func unquote(quoted []byte) (string, error) {
	if !utf8.Valid(quoted) || firstControl(quoted) < len(quoted) {
		return "", errNotPlain
	}
	var b strings.Builder
	b.Grow(len(quoted))
	for {
		plain, rest, escape := bytes.Cut(quoted, []byte(`\`))
		b.Write(plain)
		if !escape {
			return b.String(), nil
		}
		if len(rest) == 0 {
			return "", errNotPlain
		}
		i := strings.IndexByte(`"\/bfnrt`, rest[0])
		if i < 0 {
			return "", errNotPlain
		}
		b.WriteByte("\"\\/\b\f\n\r\t"[i])
		quoted = rest[1:]
	}
}

// firstControl returns the index of the first control character, or the length if there is none.
func firstControl(text []byte) int {
	const ones = 0x0101010101010101
	rest := text
	for ; len(rest) >= 32; rest = rest[32:] { // one branch per four words is four times as fast as one per word
		a, b, c, d := binary.LittleEndian.Uint64(rest), binary.LittleEndian.Uint64(rest[8:]), binary.LittleEndian.Uint64(rest[16:]), binary.LittleEndian.Uint64(rest[24:])
		if ((a-' '*ones)&^a|(b-' '*ones)&^b|(c-' '*ones)&^c|(d-' '*ones)&^d)&(0x80*ones) != 0 {
			break
		}
	}
	i := len(text) - len(rest)
	for i < len(text) && text[i] >= ' ' {
		i++
	}
	return i
}

// restoreLong replaces placeholders with their long strings, and returns how many it found.
func restoreLong(m protoreflect.Message, long []string) (found int) {
	value := func(kind protoreflect.Kind, v protoreflect.Value, set func(protoreflect.Value)) {
		switch kind {
		case protoreflect.MessageKind:
			found += restoreLong(v.Message(), long)
		case protoreflect.StringKind:
			if number, ok := strings.CutPrefix(v.String(), placeholder); ok {
				i, _ := strconv.Atoi(number) // we wrote it
				set(protoreflect.ValueOfString(long[i]))
				found++
			}
		}
	}
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.IsMap():
			v.Map().Range(func(k protoreflect.MapKey, v2 protoreflect.Value) bool {
				value(f.MapValue().Kind(), v2, func(text protoreflect.Value) { v.Map().Set(k, text) })
				return true
			})
		case f.IsList():
			for i := range v.List().Len() {
				value(f.Kind(), v.List().Get(i), func(text protoreflect.Value) { v.List().Set(i, text) })
			}
		default:
			value(f.Kind(), v, func(text protoreflect.Value) { m.Set(f, text) })
		}
		return true
	})
	return found
}

// marshalJSON is protojson.Marshal.
func marshalJSON(m proto.Message) ([]byte, error) {
	if response, ok := m.(*messages.WaitResponse); ok {
		return marshalWait(response)
	}
	if call, ok := m.(*messages.CallInfo); ok && len(call.GetResult()) < longString && len(call.GetLog()) < longString && len(call.GetOutput()) < longString {
		return protojson.Marshal(m) // the common case, and much cheaper to detect than by visiting each field
	}
	from := m.ProtoReflect()
	short := from.New()
	var long []string
	size := 0
	from.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		if f.Kind() == protoreflect.StringKind && f.Cardinality() != protoreflect.Repeated && len(v.String()) >= longString && utf8.ValidString(v.String()) {
			long, size = append(long, v.String()), size+len(v.String())
			v = protoreflect.ValueOfString(placeholder + strconv.Itoa(len(long)-1))
		}
		short.Set(f, v)
		return true
	})
	if len(long) == 0 {
		return protojson.Marshal(m)
	}
	text, err := protojson.Marshal(short.Interface())
	if err != nil {
		return nil, err
	}
	all := make([]byte, 0, len(text)+size+size/16)
	for {
		before, rest, found := bytes.Cut(text, []byte(placeholder))
		all = append(all, before...)
		if !found {
			return all, nil
		}
		number, _, _ := bytes.Cut(rest, []byte(`"`))
		i, _ := strconv.Atoi(string(number)) // we wrote it
		all, text = appendQuoted(all, messages.SharedBytes(long[i])), rest[len(number):]
	}
}

// appendQuoted escapes a string as protojson does, without the surrounding quotes.
func appendQuoted(to, text []byte) []byte {
	quote, escape, control := -1, -1, -1 // next index of each, searched again only once it is passed
	after := func(place, from int, find func([]byte) int) int {
		if place >= from {
			return place
		}
		if n := find(text[from:]); n >= 0 {
			return from + n
		}
		return len(text)
	}
	for from := 0; ; {
		quote = after(quote, from, func(rest []byte) int { return bytes.IndexByte(rest, '"') })
		escape = after(escape, from, func(rest []byte) int { return bytes.IndexByte(rest, '\\') })
		control = after(control, from, firstControl)
		n := min(quote, escape, control)
		to = append(to, text[from:n]...)
		if n == len(text) {
			return to
		}
		if i := strings.IndexByte("\"\\\b\f\n\r\t", text[n]); i >= 0 {
			to = append(to, '\\', `"\bfnrt`[i])
		} else {
			to = fmt.Appendf(to, `\u%04x`, text[n])
		}
		from = n + 1
	}
}
