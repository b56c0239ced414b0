// Package spread turns the JSON text that a client sends as data into a call's
// arguments by cutting it up: no value is decoded and encoded again, so that
// 2**63+1, 1 and 1.0 arrive as they left.
package spread

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/elasticcode/flow/messages"
)

// MaxDepth is how deep lists and objects may lie in each other. Readers in
// other languages recurse: Python's gives up at about a thousand.
const MaxDepth = 500

// MaxArguments is how many arguments one call may have.
const MaxArguments = 4096

// Data gives the arguments that a JSON text stands for: a list is spread over
// the positional ones, an object over the named ones, anything else is the one
// argument. The arguments share the text's memory. An error is a sentence
// without a subject.
func Data(text []byte) (*messages.Arguments, error) {
	text, err := Value(text)
	if err != nil {
		return nil, err
	}
	switch text[0] {
	case '[':
		return list(text)
	case '{':
		return object(text)
	default:
		return messages.Only(text), nil
	}
}

// Value checks that a text is one JSON value that functions can take, and gives it without the white
// space around it. It accepts stored handles, so package blobs must check a client's text first.
func Value(text []byte) ([]byte, error) {
	if messages.IsPlainString(text) {
		return text, nil
	}
	if !utf8.Valid(text) && !isValidWithBlobs(text) {
		return nil, fmt.Errorf("the JSON data is not valid UTF-8")
	}
	if messages.IsOrdinaryJSON(text) {
		return trim(text), nil
	}
	if !json.Valid(text) {
		return nil, syntax(text)
	}
	if depth(text) > MaxDepth {
		return nil, fmt.Errorf("the JSON data is nested deeper than %d levels", MaxDepth)
	}
	if err := numbers(text); err != nil {
		return nil, err
	}
	return trim(text), nil
}

// isValidWithBlobs reports whether a text is valid UTF-8, except for the marks of stored handles.
func isValidWithBlobs(text []byte) bool {
	marks := -1
	for part := range bytes.SplitSeq(text, []byte{0xFF}) {
		if marks++; !utf8.Valid(part) {
			return false
		}
	}
	return marks == len(messages.BlobsIn(text))
}

// Named gives named arguments in an order of their names, and those that it lacks behind, sorted.
// Each text is one JSON value.
func Named(texts map[string]string, order []string) ([]*messages.NamedValue, error) {
	if len(texts) > MaxArguments {
		return nil, tooMany(len(texts))
	}
	named := make([]*messages.NamedValue, 0, len(texts))
	for name, text := range texts {
		value, err := Value(messages.SharedBytes(text))
		if err != nil {
			return nil, fmt.Errorf("argument %s: %w", name, err)
		}
		named = append(named, &messages.NamedValue{Name: name, Value: value})
	}
	sortByName(named)
	if len(order) > 0 {
		place := make(map[string]int, len(order))
		for i, name := range order {
			place[name] = i - len(order)
		}
		slices.SortStableFunc(named, func(a, b *messages.NamedValue) int { return place[a.Name] - place[b.Name] })
	}
	return named, nil
}

// Positional gives positional arguments, each text one JSON value.
func Positional(texts []string) ([][]byte, error) {
	if len(texts) > MaxArguments {
		return nil, tooMany(len(texts))
	}
	positional := make([][]byte, len(texts))
	for i, text := range texts {
		value, err := Value(messages.SharedBytes(text))
		if err != nil {
			return nil, fmt.Errorf("argument %d: %w", i+1, err)
		}
		positional[i] = value
	}
	return positional, nil
}

func list(text []byte) (*messages.Arguments, error) {
	elements, err := members(text)
	if err != nil {
		return nil, err
	}
	return &messages.Arguments{Positional: elements}, nil
}

func object(text []byte) (*messages.Arguments, error) {
	pairs, err := members(text)
	if err != nil {
		return nil, err
	}
	named := make([]*messages.NamedValue, 0, len(pairs))
	for _, pair := range pairs {
		end := stringEnd(pair)
		var name string
		if err := json.Unmarshal(pair[:end], &name); err != nil {
			return nil, fmt.Errorf("cannot parse argument name %s: %w", pair[:end], err)
		}
		if name == "$flow.blob" || name == "$flow.dir" || name == "$flow.float" { // a tag represents one value
			return messages.Only(text), nil
		}
		value := trim(trim(pair[end:])[1:]) // behind the colon
		named = append(named, &messages.NamedValue{Name: name, Value: value})
	}
	sorted := slices.Clone(named) // **kwargs keep the order in which they were sent
	sortByName(sorted)
	for i := 1; i < len(sorted); i++ {
		if sorted[i].Name == sorted[i-1].Name {
			return nil, fmt.Errorf("duplicate argument name %q", sorted[i].Name)
		}
	}
	return &messages.Arguments{Named: named}, nil
}

func members(text []byte) ([][]byte, error) { return membersUpTo(text, MaxArguments) }

// membersUpTo cuts a valid list or object at its own commas. Each piece is trimmed.
// Members past the limit are only counted: a piece takes twelve times the memory of "0,".
func membersUpTo(text []byte, limit int) ([][]byte, error) {
	inside := trim(text[1 : len(text)-1])
	if len(inside) == 0 {
		return nil, nil
	}
	var pieces [][]byte
	level, start, count := 0, 0, 1
	for i := 0; i < len(inside); i++ {
		switch inside[i] {
		case '"':
			i += stringEnd(inside[i:]) - 1
		case '[', '{':
			level++
		case ']', '}':
			level--
		case ',':
			if level > 0 {
				i += numericPrefix(inside[i+1:])
				continue
			}
			if count++; count <= limit {
				pieces = append(pieces, piece(inside[start:i]))
				start = i + 1
			}
		}
	}
	if count > limit {
		return nil, tooMany(count)
	}
	return append(pieces, piece(inside[start:])), nil
}

// piece trims, and sees to it that nobody who appends to one argument writes
// over the next.
func piece(text []byte) []byte { return slices.Clip(trim(text)) }

// stringEnd is the length of the valid JSON string that text begins with,
// quotes included.
func stringEnd(text []byte) int {
	for i := 1; ; i++ {
		i += bytes.IndexByte(text[i:], '"')
		escaped := false
		for before := i - 1; text[before] == '\\'; before-- {
			escaped = !escaped
		}
		if !escaped {
			return i + 1
		}
	}
}

// depth is how deep a valid text nests.
func depth(text []byte) (deepest int) {
	level := 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			i += stringEnd(text[i:]) - 1
		case '[', '{':
			level++
			deepest = max(deepest, level)
		case ']', '}':
			level--
		}
	}
	return deepest
}

// trim takes off what JSON calls white space, which is less than what Unicode does.
func trim(text []byte) []byte { return bytes.Trim(text, " \t\r\n") }

func sortByName(named []*messages.NamedValue) {
	slices.SortFunc(named, func(a, b *messages.NamedValue) int { return strings.Compare(a.Name, b.Name) })
}

func tooMany(n int) error {
	return fmt.Errorf("too many arguments: %d (limit %d)", n, MaxArguments)
}

// syntax says why a text is not JSON.
func syntax(text []byte) error {
	if len(trim(text)) == 0 {
		return fmt.Errorf("expected JSON, but the input is empty")
	}
	var raw json.RawMessage
	err := json.Unmarshal(text, &raw)
	return fmt.Errorf("the data is not JSON: %w", err)
}

// numericPrefix returns the length of a prefix of text that has no letters, brackets or quotes. It
// checks eight bytes at a time, so the prefix need not be the longest.
func numericPrefix(text []byte) (n int) {
	const ones = 0x0101010101010101
	for ; n+8 <= len(text); n += 8 {
		w := binary.LittleEndian.Uint64(text[n:])
		if (w|((w^'"'*ones)-ones))&(0xC0*ones) != 0 {
			break
		}
	}
	return n
}
